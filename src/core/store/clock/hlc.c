/* SPDX-License-Identifier: MIT
 *
 * See hlc.h.
 */
#include "core/store/clock/hlc.h"

/* In 2106 the seconds since 1970, which are the epochs of the Merkle tree, no longer fit into 32 bits. A clock that shows more is wrong: ours stands
 * still an hour before that. */
#define HLC_MS_MAX ((uint64_t)(UINT32_MAX - 3600) * 1000)
#define HLC_BACKLOG_MS 1000 /* datagrams that have waited together arrive within this */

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
    h->median_ms -= before != 0 && h->peer_count >= 2 ? (int64_t)unix_ms - (int64_t)before : 0;
    h->backlog_ms += (int64_t)unix_ms - (before != 0 ? (int64_t)before : HLC_BACKLOG_MS);
    h->wall_ms = unix_ms;
    h->wall_at = host_now;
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

int64_t hlc_disputed_ms(const struct hlc *h, uint64_t peer)
{
    int64_t most = h->drift_max_ms, ahead_ms = 0;
    unsigned far = 0;
    for (unsigned i = 0; i < h->peer_count; i++) {
        if (h->peers[i].ahead_ms > most || h->peers[i].ahead_ms < -most) {
            far++;
            ahead_ms = h->peers[i].peer == peer ? h->peers[i].ahead_ms : ahead_ms;
        }
    }
    return 2 * far > h->peer_count && !hlc_is_astray(h) ? ahead_ms : 0;
}

/* The time by which we judge. */
static uint64_t true_ms(const struct hlc *h, uint64_t host_now)
{
    uint64_t wall = hlc_wall_ms(h, host_now);
    if (wall == 0 || !hlc_is_astray(h)) {
        return capped(wall);
    }
    int64_t corrected = (int64_t)wall + h->median_ms;
    return corrected < 1 ? 1 : capped((uint64_t)corrected);
}

/* We accept moments that are ahead by the drift allowed, and our wall clock may step back by as much. */
static uint64_t last_unless_far(const struct hlc *h, uint64_t ms)
{
    return ms != 0 && hlc_ms(h->last) > ms + 2 * (uint64_t)h->drift_max_ms ? 0 : h->last;
}

uint64_t hlc_now(const struct hlc *h, uint64_t host_now)
{
    uint64_t ms = true_ms(h, host_now), last = last_unless_far(h, ms);
    return hlc_of_ms(ms) > last ? hlc_of_ms(ms) : last;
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
    uint64_t now = hlc_now(h, host_now);
    h->last = now + (now == h->last);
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
    h->last = hlc > last_unless_far(h, true_ms(h, host_now)) ? hlc : h->last;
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

/* After a pause or a stalled queue, old datagrams make their senders' clocks look set back by lag_ms. They come in one burst, and none
 * is older than the burst before. A clock that is really set back still looks so afterwards. */
static bool note_backlog(struct hlc *h, int64_t now_ms, int64_t lag_ms)
{
    if (lag_ms > HLC_BACKLOG_MS + h->drift_max_ms / 2 && now_ms - lag_ms >= h->backlog_ms) {
        h->backlog_ms = now_ms;
    }
    return lag_ms > HLC_BACKLOG_MS && now_ms - h->backlog_ms < HLC_BACKLOG_MS;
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
    int64_t ahead_ms = (int64_t)unix_ms - (int64_t)ours, expected_ms = i < h->peer_count ? h->peers[i].ahead_ms : hlc_offset_ms(h);
    if (note_backlog(h, (int64_t)ours, expected_ms - ahead_ms)) {
        return;
    }
    if (i == h->peer_count && h->peer_count < HLC_PEERS) {
        h->peer_count++;
    } else if (i == h->peer_count) {
        i = h->peer_next;
        h->peer_next = (h->peer_next + 1) % HLC_PEERS;
    }
    h->peers[i].peer = peer;
    h->peers[i].ahead_ms = ahead_ms;
    find_median(h);
}

void hlc_forget_peer(struct hlc *h, uint64_t peer)
{
    for (unsigned i = 0; i < h->peer_count; i++) {
        if (h->peers[i].peer == peer) {
            h->peers[i] = h->peers[--h->peer_count];
            find_median(h);
            return;
        }
    }
}
