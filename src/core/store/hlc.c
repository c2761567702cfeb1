/* SPDX-License-Identifier: MIT
 *
 * See hlc.h.
 */
#include "core/store/hlc.h"

/* In 2106 the seconds since 1970, which are the epochs of the Merkle tree, no longer fit into 32 bits. A clock that shows more is wrong: ours stands
 * still an hour before that. */
#define HLC_MS_MAX ((uint64_t)(UINT32_MAX - 3600) * 1000)

static uint64_t capped(uint64_t ms)
{
    return ms < HLC_MS_MAX ? ms : HLC_MS_MAX;
}

void hlc_init(struct hlc *h, uint32_t drift_max_ms, uint64_t mark)
{
    *h = (struct hlc){.drift_max_ms = drift_max_ms, .last = hlc_ms(mark) < HLC_MS_MAX ? mark : hlc_of_ms(HLC_MS_MAX)};
}

void hlc_set_wall_clock(struct hlc *h, uint64_t host_now, uint64_t unix_ms)
{
    uint64_t before = hlc_wall_ms(h, host_now);
    unix_ms = capped(unix_ms);
    for (unsigned i = 0; before != 0 && i < h->peer_count; i++) { /* the peers' clocks did not move with ours */
        h->peers[i].ahead_ms -= (int64_t)unix_ms - (int64_t)before;
    }
    if (before > unix_ms + h->drift_max_ms) {
        h->set_back_ms += before - unix_ms;
    } else if (before != 0 && unix_ms > before + h->drift_max_ms) { /* and forward again */
        h->steady_since = h->last > hlc_of_ms(before) ? h->last : hlc_of_ms(before);
        h->set_back_ms -= unix_ms - before < h->set_back_ms ? unix_ms - before : h->set_back_ms;
    }
    h->median_ms -= before != 0 && h->peer_count >= 2 ? (int64_t)unix_ms - (int64_t)before : 0;
    h->wall_ms = unix_ms;
    h->wall_at = host_now;
    if (before == 0) {
        h->steady_since = h->last;
        hlc_continue(h, host_now, h->last, h->last);
    }
}

void hlc_continue(struct hlc *h, uint64_t host_now, uint64_t former, uint64_t steady_since)
{
    uint64_t wall = hlc_wall_ms(h, host_now), former_ms = capped(hlc_ms(former));
    if (wall != 0 && former_ms + h->drift_max_ms >= wall) {
        h->set_back_ms = former_ms > wall + h->drift_max_ms ? former_ms - wall : h->set_back_ms;
        h->steady_since = hlc_of_ms(capped(hlc_ms(steady_since)));
    }
}

void hlc_skip(struct hlc *h, uint64_t ms)
{
    h->wall_ms = h->wall_ms == 0 ? 0 : capped(h->wall_ms + capped(ms));
}

uint64_t hlc_wall_ms(const struct hlc *h, uint64_t host_now)
{
    return h->wall_ms == 0 ? 0 : h->wall_ms + (host_now - h->wall_at) / 1000;
}

int64_t hlc_offset_ms(const struct hlc *h)
{
    bool is_ahead_of_one = h->peer_count == 1 && h->peers[0].ahead_ms < -(int64_t)h->drift_max_ms;
    return is_ahead_of_one ? h->peers[0].ahead_ms : h->median_ms;
}

bool hlc_is_astray(const struct hlc *h)
{
    int64_t most = h->drift_max_ms, offset = hlc_offset_ms(h);
    return offset > most || offset < -most;
}

/* The time by which we judge. Set far back, our clock goes on as before until somebody confirms the new time. */
static uint64_t true_ms(const struct hlc *h, uint64_t host_now)
{
    uint64_t wall = hlc_wall_ms(h, host_now);
    if (wall == 0 || !hlc_is_astray(h)) {
        return wall == 0 ? 0 : capped(wall + h->set_back_ms);
    }
    int64_t corrected = (int64_t)wall + h->median_ms;
    return corrected < 1 ? 1 : capped((uint64_t)corrected);
}

uint64_t hlc_now(const struct hlc *h, uint64_t host_now)
{
    uint64_t physical = hlc_of_ms(true_ms(h, host_now));
    return physical > h->last ? physical : h->last;
}

uint64_t hlc_next_mark(const struct hlc *h, uint64_t host_now)
{
    uint64_t now = hlc_now(h, host_now), own = hlc_of_ms(capped(hlc_wall_ms(h, host_now) + h->set_back_ms));
    return own > now && !hlc_is_plausible(h, host_now, now) ? own : now;
}

uint64_t hlc_us_until(const struct hlc *h, uint64_t host_now, uint64_t hlc)
{
    uint64_t ms = true_ms(h, host_now), target = hlc_ms(hlc) + ((hlc & (hlc_of_ms(1) - 1)) != 0);
    if (hlc <= hlc_now(h, host_now)) {
        return 0;
    }
    return ms == 0 ? UINT64_MAX : (target - ms) * 1000 - (host_now - h->wall_at) % 1000;
}

uint64_t hlc_next(struct hlc *h, uint64_t host_now)
{
    uint64_t physical = hlc_of_ms(true_ms(h, host_now));
    h->last = physical > h->last ? physical : h->last + 1;
    return h->last;
}

bool hlc_is_plausible(const struct hlc *h, uint64_t host_now, uint64_t hlc)
{
    uint64_t now = true_ms(h, host_now);
    return now != 0 && hlc_ms(hlc) <= now + h->drift_max_ms;
}

bool hlc_witness(struct hlc *h, uint64_t host_now, uint64_t hlc)
{
    if (!hlc_is_plausible(h, host_now, hlc)) {
        return false;
    }
    h->last = hlc > h->last ? hlc : h->last;
    return true;
}

static void find_median(struct hlc *h)
{
    int64_t sorted[HLC_PEERS + 1] = {0}; /* ourselves included, we are as good a clock as they */
    unsigned count = 1;
    for (unsigned i = 0; i < h->peer_count; i++) {
        unsigned at = count++;
        for (; at > 0 && sorted[at - 1] > h->peers[i].ahead_ms; at--) {
            sorted[at] = sorted[at - 1];
        }
        sorted[at] = h->peers[i].ahead_ms;
    }
    int64_t low = sorted[(count - 1) / 2], high = sorted[count / 2];
    int64_t nearer = (low < 0 ? -low : low) < (high < 0 ? -high : high) ? low : high; /* when in doubt, ours is right */
    unsigned agreeing = 0; /* clocks that are far ahead, each by another time, must not take ours into the future */
    for (unsigned i = 0; i < count; i++) {
        agreeing += sorted[i] >= nearer - h->drift_max_ms && sorted[i] <= nearer + h->drift_max_ms;
    }
    h->median_ms = h->peer_count < 2 || (nearer > 0 && agreeing < 2) ? 0 : nearer;
}

void hlc_hear_wall_clock(struct hlc *h, uint64_t host_now, uint64_t peer, uint64_t unix_ms)
{
    uint64_t ours = hlc_wall_ms(h, host_now);
    if (ours == 0 || unix_ms == 0 || unix_ms > HLC_MS_MAX) {
        return;
    }
    unsigned i = 0;
    while (i < h->peer_count && h->peers[i].peer != peer) {
        i++;
    }
    if (i == h->peer_count && h->peer_count < HLC_PEERS) {
        h->peer_count++;
    } else if (i == h->peer_count) {
        i = h->peer_next;
        h->peer_next = (h->peer_next + 1) % HLC_PEERS;
    }
    h->peers[i].peer = peer;
    h->peers[i].ahead_ms = (int64_t)unix_ms - (int64_t)ours;
    find_median(h);
}

uint64_t hlc_excess_ms(const struct hlc *h, uint64_t host_now)
{
    uint64_t wall = hlc_wall_ms(h, host_now), now = hlc_ms(hlc_now(h, host_now)), most = h->drift_max_ms;
    bool is_confirmed = false;
    for (unsigned i = 0; i < h->peer_count; i++) {
        int64_t ahead = h->peers[i].ahead_ms;
        is_confirmed = is_confirmed || (ahead <= (int64_t)most && ahead >= -(int64_t)most);
    }
    if (!is_confirmed || hlc_is_astray(h) || now <= wall + most) {
        return 0;
    }
    bool is_known = h->set_back_ms > 0 && now - h->set_back_ms <= wall + most;
    return is_known ? h->set_back_ms : now - wall; /* set back in a former life: the newest moment becomes the present one */
}

void hlc_move_back(struct hlc *h, uint64_t host_now, uint64_t ms)
{
    uint64_t now = hlc_of_ms(hlc_wall_ms(h, host_now)), by = hlc_of_ms(ms);
    h->last = h->last > now + by ? h->last - by : now;
    h->set_back_ms = 0;
    h->steady_since = h->last;
}
