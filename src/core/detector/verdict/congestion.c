/* SPDX-License-Identifier: MIT
 *
 * Decides from false alarms and measured round trips (round_trips.h) whether a link is full, and for how long the node holds back.
 */
#include "core/detector/verdict/congestion.h"

#include "core/detector/detector.h"

/* This many members must answer late before the node assumes congestion. One is not enough, since it may just have paused; a much higher
 * number would miss a full link with few members behind it. */
#define CONGESTED_MEMBERS 2

/* Amid this many suspicions, one late ack shows congestion, since a full link may let too few through. With a much lower number, ordinary
 * failures would pass for congestion and be detected later. */
#define CONGESTED_SUSPECTS 8

/* After a false alarm that comes with signs of congestion, the node holds back for this many probe intervals. With much less, its pings
 * could refill the link before it has drained; with much more, real failures would be detected later. */
#define CONGESTED_ROUNDS 20

/* Further false alarms prolong the restraint to at most this many probe intervals. Without a limit, distant members and a flapping one
 * would look like endless congestion and hide a real failure. */
#define CONGESTED_ROUNDS_MAX 90

/* Complaints of blocked TCP are ignored for this long after a congestion. A full link makes connections fail too, and the dials that test
 * each complaint would keep it full. */
#define CONGESTED_LATELY_US 60000000u

static bool are_acks_late(const struct detector *d, const struct turn *turn)
{
    return d->round_trips.horizon_us > turn_ms(turn->options->probe_timeout_ms);
}

static bool are_many_suspected(const struct detector *d)
{
    return d->membership->suspicions.count >= CONGESTED_SUSPECTS;
}

static bool are_several_slow(const struct detector *d, const struct turn *turn)
{
    uint64_t timeout_us = turn_ms(turn->options->probe_timeout_ms);
    if (!are_acks_late(d, turn)) {
        return false;
    }

    uint32_t slow = 0;
    for (uint32_t i = 0; i < d->paths.count && slow < CONGESTED_MEMBERS; i++) {
        const struct path *path = &d->paths.list[i];
        slow += round_trips_longest_us(&path->delay) > timeout_us && members_is_living(d->members, path->slot);
    }
    return slow == CONGESTED_MEMBERS;
}

/* A full link may let too few acks through to measure it. So amid many suspicions, one late ack is enough, even an earlier one. */
void congestion_on_false_alarm(struct detector *d, const struct turn *turn)
{
    struct congestion *c = &d->congestion;
    bool is_storm = are_many_suspected(d) && (congestion_holds(d, turn) || are_acks_late(d, turn));
    if (!is_storm && !are_several_slow(d, turn)) {
        return;
    }

    /* It is a new congestion only if the probes have had time to find dead members since the last. */
    uint64_t span_us = CONGESTED_ROUNDS * turn_ms(turn->options->probe_interval_ms);
    if (c->until == 0 || turn->now >= c->until + span_us) {
        c->since = turn->now;
    }

    uint64_t latest = c->since + CONGESTED_ROUNDS_MAX * turn_ms(turn->options->probe_interval_ms);
    c->until = turn->now + span_us < latest ? turn->now + span_us : latest;
}

/* The restraint needs one of its two signs. Members that have only paused answer quickly again, and must not delay the next verdicts. */
bool congestion_holds(const struct detector *d, const struct turn *turn)
{
    return turn->now < d->congestion.until && (are_acks_late(d, turn) || are_many_suspected(d));
}

bool congestion_is_recent(const struct detector *d, const struct turn *turn)
{
    return d->congestion.until != 0 && turn->now < d->congestion.until + CONGESTED_LATELY_US;
}

bool congestion_explains_loss(const struct detector *d, const struct turn *turn, uint32_t slot)
{
    const struct path *path = paths_find(&d->paths, slot);
    bool is_quick =
        path != NULL && path->delay.usual_us > 0 && round_trips_longest_us(&path->delay) <= turn_ms(turn->options->probe_timeout_ms);
    return congestion_holds(d, turn) && !is_quick;
}
