/* SPDX-License-Identifier: MIT
 *
 * Measures round trips and keeps the horizon up to date, so that the node does not suspect members that are only far away. Samples are
 * stored with each member's path (paths.h).
 */
#include "core/detector/network/round_trips.h"

#include "core/membership/detection.h"
#include "core/detector/detector.h"

/* At most this many extra pings in a probe interval measure round trips again. With many more, they would add to the congestion that made
 * acks late; with fewer, timeouts would adapt more slowly. */
#define EXTRA_PINGS_PER_ROUND 8

/* A queue counts as cleared once more than this many long round trips have halved. With fewer, a few quick acks would shorten the timeouts
 * of distant members; with many more, timeouts would stay long after a congestion. */
#define CLEARED_FALLS 4

#define REMEASURE_ROUNDS 2 /* an extra ping in each round would double the idle traffic */

/* The farthest member is measured again after this many probe intervals, since it may have come near. Much more often would add idle
 * traffic, and much less often would keep timeouts needlessly long. */
#define HORIZON_ROUNDS 64

static uint64_t with_margin(uint32_t round_trip_us)
{
    return (uint64_t)round_trip_us * 3 / 2;
}

/* A member is far if its ack could miss the shortest wait of the detector, which follows a final probe. */
static bool is_far(const struct turn *turn, uint32_t round_trip_us)
{
    return with_margin(round_trip_us) > turn_ms(detection_second_opinion_ms(turn->options));
}

uint32_t round_trips_longest_us(const struct path_delay *delay)
{
    return delay->outlier_us > delay->usual_us ? delay->outlier_us : delay->usual_us;
}

static uint64_t measured_far_us(const struct detector *d, const struct turn *turn, uint32_t slot)
{
    const struct path *path = paths_find(&d->paths, slot);
    uint32_t us = d->round_trips.horizon_us;
    if (path != NULL && round_trips_longest_us(&path->delay) > 0) {
        us = round_trips_longest_us(&path->delay);
    }

    return is_far(turn, us) ? with_margin(us) : 0;
}

/* A member behind a hub gets the time to change its hub. Otherwise a silent hub would make suspects of all its members at once. */
uint64_t round_trips_far_us(const struct detector *d, const struct turn *turn, uint32_t slot)
{
    return measured_far_us(d, turn, slot) + (d->hub_failover_us == NULL ? 0 : d->hub_failover_us(d->context, slot));
}

uint64_t round_trips_timeout_us(const struct detector *d, const struct turn *turn, uint32_t slot)
{
    uint64_t far = round_trips_far_us(d, turn, slot), least = turn_ms(turn->options->probe_timeout_ms);
    return far > least ? far : least;
}

void round_trips_time(struct detector *d, const struct turn *turn, uint32_t sequence)
{
    struct ping *ping = ping_table_find(&d->pings, sequence);
    if (ping != NULL) {
        ping->is_timed = detection_adapts(turn->options);
    }
}

static void measure_again(struct detector *d, struct turn *turn, uint32_t slot)
{
    if (detection_adapts(turn->options) && d->round_trips.extra_pings < EXTRA_PINGS_PER_ROUND) {
        d->round_trips.extra_pings++;
        round_trips_time(d, turn, ping_table_send(d, turn, PING_PATH, slot, 0));
    }
}

void round_trips_on_suspicion(struct detector *d, struct turn *turn, uint32_t slot)
{
    const struct path *path = paths_find(&d->paths, slot);
    bool is_measured = path != NULL && path->delay.usual_us > 0; /* its timeout then does not follow the horizon */
    if (is_measured || (d->round_trips.extra_pings == 0 && turn->now >= d->round_trips.explains_until)) {
        measure_again(d, turn, slot);
    }
}

/* Adds a sample. Returns true if it differs so much from the earlier ones that another is needed. */
static bool take_sample(struct path_delay *delay, const struct turn *turn, uint32_t us, uint32_t expected_us)
{
    uint32_t usual_us = delay->usual_us > 0 ? delay->usual_us : expected_us;
    if (is_far(turn, us) && us > with_margin(usual_us) && delay->outlier_us == 0) {
        delay->outlier_us = us;
        delay->outlier_until = turn->now + 2 * with_margin(us);
        return true;
    }

    delay->outlier_us = 0;
    if (us > delay->usual_us) {
        delay->usual_us = us;
    } else {
        delay->usual_us = (delay->usual_us + us) / 2;
    }
    return is_far(turn, delay->usual_us) && us < delay->usual_us / 2;
}

/* A queue makes many members seem far. If round trips keep falling, it has cleared, and one quick answer from each member is enough. */
static bool has_queue_cleared(struct round_trips *r, const struct turn *turn, uint32_t usual_us, uint32_t us)
{
    if (usual_us > 0 && is_far(turn, us) && us > 2 * usual_us) {
        r->falls = 0;
    }
    return is_far(turn, usual_us) && us < usual_us / 2 && ++r->falls > CLEARED_FALLS;
}

static void note_round_trip(struct detector *d, struct turn *turn, uint32_t slot, uint32_t us)
{
    struct round_trips *r = &d->round_trips;
    bool needs_entry = is_far(turn, us) || r->horizon_us > 0;
    struct path *path = needs_entry ? paths_add(&d->paths, turn, slot) : paths_find(&d->paths, slot);

    if (is_far(turn, us) && us > r->horizon_us) {
        if (us > with_margin(r->horizon_us)) {
            r->explains_until = turn->now + 2 * with_margin(us);
        }
        r->horizon_us = us;
        turn->far_us = with_margin(us);
    }

    if (path != NULL && has_queue_cleared(r, turn, path->delay.usual_us, us)) {
        path->delay.usual_us = us;
    }

    uint32_t expected_us = turn->now < r->explains_until ? 0 : r->horizon_us;
    if (path != NULL && take_sample(&path->delay, turn, us, expected_us)) {
        measure_again(d, turn, slot);
    }
}

void round_trips_on_ack(struct detector *d, struct turn *turn, struct ping *ping)
{
    bool is_sample = ping->is_timed && turn->now - ping->sent_at <= turn_ms(turn->options->round_trip_max_ms);
    ping->is_timed = false;
    if (is_sample) {
        note_round_trip(d, turn, ping->slot, (uint32_t)(turn->now - ping->sent_at) + 1);
    }
}

void round_trips_on_round(struct detector *d, struct turn *turn)
{
    struct round_trips *r = &d->round_trips;
    uint32_t farthest = MEMBERS_NONE;
    bool was_anybody_far = r->horizon_us > 0;

    r->extra_pings = r->horizon_us = 0;
    for (uint32_t i = 0; i < d->paths.count; i++) {
        struct path *path = &d->paths.list[i];
        if (turn->now >= path->delay.outlier_until) {
            path->delay.outlier_us = 0;
        }

        uint32_t us = round_trips_longest_us(&path->delay);
        if (!is_far(turn, us) && !was_anybody_far) {
            path->delay.usual_us = 0;
        } else if (is_far(turn, us) && us > r->horizon_us && members_is_living(d->members, path->slot)) {
            r->horizon_us = us;
            farthest = path->slot;
        }
    }
    turn->far_us = measured_far_us(d, turn, MEMBERS_NONE);

    r->rounds++;
    if (r->rounds % REMEASURE_ROUNDS != 0) {
        return;
    }

    /* If the farthest member has come near, we measure the next too, because a slow link of our own makes all members seem far. */
    bool has_come_near = r->remeasured != 0 && measured_far_us(d, turn, r->remeasured - 1) == 0;
    r->remeasured = 0;
    if ((r->rounds % HORIZON_ROUNDS == 0 || has_come_near) && farthest != MEMBERS_NONE) {
        r->remeasured = farthest + 1;
        measure_again(d, turn, farthest);
    }
}
