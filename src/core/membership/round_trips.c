/* SPDX-License-Identifier: MIT
 *
 * See round_trips.h.
 */
#include "core/membership/round_trips.h"

#include "core/membership/detection.h"
#include "core/membership/probe.h"

#define EXTRA_PINGS_PER_ROUND 8
#define HORIZON_ROUNDS 64 /* the farthest member is measured this often, since it may have come near */

static uint64_t with_margin(uint32_t round_trip_us)
{
    return (uint64_t)round_trip_us * 3 / 2;
}

/* The second opinion is the shortest of all waits. */
static bool is_far(const struct turn *turn, uint32_t round_trip_us)
{
    return with_margin(round_trip_us) > turn_ms(detection_second_opinion_ms(turn->options));
}

static uint32_t longest_us(const struct path_delay *delay)
{
    return delay->outlier_us > delay->usual_us ? delay->outlier_us : delay->usual_us;
}

uint64_t round_trips_far_us(const struct membership *b, const struct turn *turn, uint32_t slot)
{
    const struct path *path = paths_find(&b->members.paths, slot);
    uint32_t us = path != NULL && longest_us(&path->delay) > 0 ? longest_us(&path->delay) : b->round_trips.horizon_us;
    return is_far(turn, us) ? with_margin(us) : 0;
}

uint64_t round_trips_timeout_us(const struct membership *b, const struct turn *turn, uint32_t slot)
{
    uint64_t far = round_trips_far_us(b, turn, slot), least = turn_ms(turn->options->probe_timeout_ms);
    return far > least ? far : least;
}

void round_trips_time(struct membership *b, const struct turn *turn, uint32_t slot, uint32_t sequence)
{
    struct round_trips *r = &b->round_trips;
    if (detection_adapts(turn->options)) {
        r->timed[r->next++ % ROUND_TRIPS_TIMED] = (struct timed_ping){turn->now, sequence, slot};
    }
}

static void measure_again(struct membership *b, struct turn *turn, uint32_t slot)
{
    if (detection_adapts(turn->options) && b->round_trips.extra_pings < EXTRA_PINGS_PER_ROUND) {
        b->round_trips.extra_pings++;
        round_trips_time(b, turn, slot, probe_send_test(b, turn, slot, 0));
    }
}

void round_trips_on_suspicion(struct membership *b, struct turn *turn, uint32_t slot)
{
    const struct path *path = paths_find(&b->members.paths, slot);
    bool is_measured = path != NULL && path->delay.usual_us > 0; /* then the horizon does not stand in for it */
    if (is_measured || (b->round_trips.extra_pings == 0 && turn->now >= b->round_trips.explains_until)) {
        measure_again(b, turn, slot);
    }
}

/* True if the sample is so unlike the earlier ones that another is needed. */
static bool take_sample(struct path_delay *delay, const struct turn *turn, uint32_t us, uint32_t expected_us)
{
    if (is_far(turn, us) && us > with_margin(delay->usual_us > 0 ? delay->usual_us : expected_us) && delay->outlier_us == 0) {
        delay->outlier_us = us;
        delay->outlier_until = turn->now + 2 * with_margin(us);
        return true;
    }
    delay->outlier_us = 0;
    delay->usual_us = us > delay->usual_us ? us : (delay->usual_us + us) / 2;
    return is_far(turn, delay->usual_us) && us < delay->usual_us / 2;
}

static struct timed_ping *find_timed(struct round_trips *r, uint32_t sequence)
{
    for (uint32_t age = 1; age <= ROUND_TRIPS_TIMED && sequence != 0; age++) {
        struct timed_ping *ping = &r->timed[(r->next - age) % ROUND_TRIPS_TIMED];
        if (ping->sequence == sequence) {
            return ping;
        }
    }
    return NULL;
}

static void note_round_trip(struct membership *b, struct turn *turn, uint32_t slot, uint32_t us)
{
    struct round_trips *r = &b->round_trips;
    struct members *m = &b->members;
    struct path *path = is_far(turn, us) || r->horizon_us > 0 ? paths_add(&m->paths, turn, slot) : paths_find(&m->paths, slot);
    if (is_far(turn, us) && us > r->horizon_us) {
        r->explains_until = us > with_margin(r->horizon_us) ? turn->now + 2 * with_margin(us) : r->explains_until;
        r->horizon_us = us;
    }
    if (path != NULL && take_sample(&path->delay, turn, us, turn->now < r->explains_until ? 0 : r->horizon_us)) {
        measure_again(b, turn, slot);
    }
}

bool round_trips_on_ack(struct membership *b, struct turn *turn, uint32_t sequence, const struct hearsay_address *from)
{
    const struct members *m = &b->members;
    struct timed_ping *ping = find_timed(&b->round_trips, sequence);
    if (ping == NULL || members_at(m, ping->slot)->identity == NULL || !address_same_place(members_address(m, ping->slot), from)) {
        return false;
    }
    uint32_t slot = ping->slot;
    ping->sequence = 0;
    if (turn->now - ping->sent_at <= turn_ms(turn->options->round_trip_max_ms)) {
        note_round_trip(b, turn, slot, (uint32_t)(turn->now - ping->sent_at) + 1);
    }
    return members_is_living(m, slot);
}

void round_trips_on_round(struct membership *b, struct turn *turn)
{
    struct round_trips *r = &b->round_trips;
    uint32_t farthest = MEMBERS_NONE;
    bool was_anybody_far = r->horizon_us > 0;
    r->extra_pings = r->horizon_us = 0;
    for (uint32_t i = 0; i < b->members.paths.count; i++) {
        struct path *path = &b->members.paths.list[i];
        if (turn->now >= path->delay.outlier_until) {
            path->delay.outlier_us = 0;
        }
        uint32_t us = longest_us(&path->delay);
        if (!is_far(turn, us) && !was_anybody_far) {
            path->delay.usual_us = 0;
        } else if (is_far(turn, us) && us > r->horizon_us && members_is_living(&b->members, path->slot)) {
            r->horizon_us = us;
            farthest = path->slot;
        }
    }
    if (++r->rounds % HORIZON_ROUNDS == 0 && farthest != MEMBERS_NONE) {
        measure_again(b, turn, farthest);
    }
}
