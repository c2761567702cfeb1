/* SPDX-License-Identifier: MIT
 *
 * Runs the sweep, which gathers accusers quickly after a mass failure. Each step lasts one probe timeout. It accuses the members that
 * were silent twice, pings those again that were silent once, and goes further along the ring if too few have answered.
 */
#include "core/detector/early/sweep.h"

#include "core/detector/detector.h"
#include "core/membership/recipient.h"

/* A smaller cluster never sweeps, because its suspicions wait for no confirmations. With a higher limit, a small cluster that loses half of
 * its members would confirm those failures late. */
#define SWEEP_LEAST_MEMBERS 4

/* Two sweeps are at least this many probe intervals apart, and a suspicion counts as fresh for as long. With much less, too few suspicions
 * would be fresh together; with much more, a second mass failure would wait for its sweep. */
#define SWEEP_APART_PROBES 5

/* The first step pings this many members for each answer that it needs. With fewer, a sweep would more often need a second step; with more,
 * it would ping many healthy members. */
#define SWEEP_FIRST_WINDOW 3

/* Up to this cluster size, a suspicion must last three probe intervals before it starts a sweep. An immediate sweep among so few would take
 * away a slow member's time to refute. */
#define SWEEP_FEW_MEMBERS 8

/* Up to this cluster size, a needless sweep costs little. A larger cluster first lets its suspicions last two probe intervals, or a brief
 * partition would cause a flood of accusations. */
#define SWEEP_CHEAP_MEMBERS 100

/* A later step pings this many times as many members as all steps before. Slower growth would need more steps to cross a long run of failed
 * members, and faster growth would ping far beyond it. */
#define SWEEP_GROWTH 16

/* One step pings at most this many members of a ring. A lower limit would need more steps to get past a lost site, and a higher one would
 * allow larger bursts of pings. */
#define SWEEP_WINDOW_MAX 1536

#define SWEEP_DIALS 3 /* TCP pings for each ring and step; if more members are silent, UDP is hardly the cause */

enum sweep_state { SWEEP_ASKED, SWEEP_ASKED_AGAIN, SWEEP_JUDGED, SWEEP_ANSWERED };

struct sweep_target {
    uint32_t slot, incarnation;
    enum sweep_state state;
};

static void end_ring(struct sweep_ring *ring, const struct hearsay_allocator *memory)
{
    memory_free(memory, ring->targets);
    *ring = (struct sweep_ring){0};
}

void sweep_deinit(struct sweep *s, const struct hearsay_allocator *memory)
{
    for (unsigned i = 0; i < RINGS; i++) {
        end_ring(&s->rings[i], memory);
    }
}

static uint64_t apart_us(const struct turn *turn)
{
    return SWEEP_APART_PROBES * turn_ms(turn->options->probe_interval_ms);
}

/* Returns how many fresh suspicions start a sweep. A small cluster needs fewer, because a sweep costs little there. Its few survivors may
 * need seconds to raise a second suspicion, so two silent controls (isolation.h) count as the second. Without controls, one is enough. */
static uint32_t suspicions_needed(const struct detector *d, const struct turn *turn)
{
    if (!conditions_hold(turn, WHEN_SMALL)) {
        return 3;
    }

    if (!detection_has_controls(turn->options)) {
        return 1;
    }
    return isolation_silent_controls(&d->isolation, turn, apart_us(turn)) >= 2 ? 1 : 2;
}

static bool has_site(const struct detector *d)
{
    return site_map_site(&d->membership->sites, members_read(d->members, d->members->self)->identity) != 0;
}

/* Returns how many members must answer before the walk along a ring ends. Each failed member gets as many accusers on that ring.
 * Usually each ring supplies other accusers. But the last survivors of a site precede its failed members on every ring. */
static uint32_t answers_needed(const struct detector *d, const struct turn *turn)
{
    uint32_t confirmations = turn->options->suspicion_mult > 4 ? turn->options->suspicion_mult - 2 : 2;
    if (route_has_rings_for_claims(turn) && !has_site(d)) {
        return confirmations;
    }
    return confirmations + 1; /* one ring must then supply the first accusation too: see direct_copies */
}

/* Returns the age from which a suspicion counts. A brief partition is over by then, and its suspects have refuted. A needless sweep
 * costs each node about 0.6 kB for each member, so a smaller cluster need not wait. Among few members, the probes soon reach everybody
 * anyway, and an early sweep would only take a slow member's time to refute. */
static uint64_t ripening_us(const struct turn *turn)
{
    uint64_t interval_us = turn_ms(turn->options->probe_interval_ms);
    if (turn->population <= SWEEP_FEW_MEMBERS) {
        return 3 * interval_us;
    }
    return turn->population > SWEEP_CHEAP_MEMBERS ? 2 * interval_us : 0;
}

/* Are there enough open suspicions that began lately, and after the start of the last sweep? */
static bool is_called_for(const struct detector *d, const struct turn *turn, uint64_t least_age_us)
{
    uint32_t count = 0, needed = suspicions_needed(d, turn);
    const struct suspicion *s = d->membership->suspicions.first;
    for (; s != NULL && count < needed && s->started_at > d->sweep.began_at; s = s->next) {
        uint64_t age_us = turn->now - s->started_at;
        if (age_us > apart_us(turn) + least_age_us) {
            break;
        }
        bool is_open_accusation = s->kind != SUSPICION_LEAVING && s->declarer == SUSPICION_UNDECLARED;
        if (is_open_accusation && age_us >= least_age_us) {
            count++;
        }
    }

    return count == needed && !isolation_holds(&d->isolation) && !d->members->is_leaving && !congestion_holds(d, turn);
}

void sweep_on_suspicion(struct detector *d, struct turn *turn)
{
    struct sweep *s = &d->sweep;
    bool is_on = features_repair(turn->options) && detection_has_rounds(turn->options) && detection_has_final_probe(turn->options);
    bool is_idle = !s->timer.is_armed && s->step == 0;
    if (!is_on || turn->population < SWEEP_LEAST_MEMBERS || !is_idle || !is_called_for(d, turn, 0)) {
        return;
    }

    uint64_t earliest = s->began_at == 0 ? 0 : s->began_at + apart_us(turn), ripe_at = turn->now + ripening_us(turn);
    s->timer.kind = TIMER_SWEEP;
    timers_set(turn->timers, &s->timer, earliest > ripe_at ? earliest : ripe_at);
}

void sweep_on_ack(struct sweep *s, uint32_t slot)
{
    for (struct sweep_ring *ring = s->rings; ring < s->rings + RINGS; ring++) {
        for (uint32_t i = 0; i < ring->count; i++) {
            if (ring->targets[i].slot == slot) {
                ring->targets[i].state = SWEEP_ANSWERED;
                s->is_answered = true;
            }
        }
    }
}

static bool needs_accusers(const struct members *m, uint32_t slot, const void *suspicions)
{
    const struct suspicion *s = members_at(m, slot)->state == MESSAGE_STATE_SUSPECT ? suspicion_find(suspicions, slot) : NULL;
    return s == NULL || s->confirmed < s->wanted;
}

/* Pings the next members on a ring. Returns false if none is left, or memory is out. The members of a lost site form one long run on
 * each ring, so a silent run that reaches another site gets the largest window at once. */
static bool ask_further(struct detector *d, struct turn *turn, unsigned number, uint32_t answers)
{
    struct sweep_ring *ring = &d->sweep.rings[number];
    uint32_t most = ring->count == 0 ? SWEEP_FIRST_WINDOW * answers_needed(d, turn) : ring->count * SWEEP_GROWTH;
    uint32_t last = ring->count > 0 && answers == 0 ? ring->targets[ring->count - 1].slot : d->members->self;
    if (most > SWEEP_WINDOW_MAX || (members_is_living(d->members, last) && !site_map_is_near(&d->membership->sites, d->members, last))) {
        most = SWEEP_WINDOW_MAX;
    }

    struct ring_member *found = memory_resize(turn->memory, NULL, most * sizeof *found);
    struct sweep_target *targets =
        found == NULL ? NULL : memory_resize(turn->memory, ring->targets, (ring->count + most) * sizeof *targets);
    uint32_t count = 0;
    if (targets == NULL) {
        turn->counters->drop_no_memory++;
    } else {
        ring->targets = targets;
        count = rings_walk(d->membership, number, ring->distance, needs_accusers, &d->membership->suspicions, found, most);
    }

    for (uint32_t i = 0; i < count; i++) {
        targets[ring->count++] = (struct sweep_target){found[i].slot, members_read(d->members, found[i].slot)->incarnation, SWEEP_ASKED};
        ring->distance = found[i].distance;
        (void)ping_table_send(d, turn, PING_SWEEP, found[i].slot, 0);
    }

    memory_free(turn->memory, found);
    return count > 0;
}

static void ask_again(struct detector *d, struct turn *turn, uint32_t slot, bool dials)
{
    uint32_t sequence = ping_table_send(d, turn, PING_SWEEP, slot, 0);
    (void)ping_table_send(d, turn, PING_SWEEP, slot, 0);
    if (dials) {
        (void)ping_table_dial(d, turn, members_read(d->members, slot)->identity, sequence, d->sweep.timer.at);
    }
}

/* Returns how many of the nearest members that answered get an accusation directly. Random gossip keeps only the latest accusation of a
 * member, and so loses confirmations. The rings lose it when most of our site has failed, because our successors are of that site. */
static uint32_t direct_copies(const struct detector *d, const struct turn *turn, uint32_t accused)
{
    if (!route_has_rings_for_claims(turn)) {
        return CONDITIONS_SMALL_CLUSTER;
    }
    return has_site(d) && site_map_is_near(&d->membership->sites, d->members, accused) ? answers_needed(d, turn) : 0;
}

static void accuse_target(struct detector *d, struct turn *turn, const struct sweep_ring *ring, const struct sweep_target *target)
{
    /* With a lower incarnation, another process has the name by now, and it has not been asked. */
    if (detector_leaves_to_hubs(d, target->slot) || members_read(d->members, target->slot)->incarnation < target->incarnation) {
        return;
    }

    struct hearsay_cause evidence = {
        .probe = {.direct = HEARSAY_PATH_SILENT, .waited_ms = (uint32_t)((turn->now - d->sweep.began_at) / 1000)}};
    struct claim_source source = {.reason = HEARSAY_BECAUSE_PROBE_FAILED, .evidence = &evidence};
    struct message_accusation claim = {target->incarnation, pool_name(members_read(d->members, target->slot)->identity),
                                       pool_name(members_read(d->members, d->members->self)->identity)};

    uint8_t bytes[MESSAGE_BYTES_MAX];
    uint32_t to_tell = direct_copies(d, turn, target->slot);
    for (uint32_t i = 0; i < ring->count && to_tell > 0; i++) {
        if (ring->targets[i].state == SWEEP_ANSWERED && members_is_other_living(d->members, ring->targets[i].slot, NULL)) {
            recipient_send(d->membership, turn, ring->targets[i].slot,
                           message_bytes(&(struct message){.type = MESSAGE_SUSPECT, .accusation = claim}, bytes));
            to_tell--;
        }
    }

    claims_suspect(d->membership, turn, &claim, &source);
}

/* Returns false if this ring is done. */
static bool step_on_ring(struct detector *d, struct turn *turn, unsigned number)
{
    struct sweep_ring *ring = &d->sweep.rings[number];
    uint32_t answers = 0, asked = 0;
    for (uint32_t i = 0; i < ring->count && answers < answers_needed(d, turn); i++) {
        struct sweep_target *target = &ring->targets[i];
        if (!members_is_other_living(d->members, target->slot, NULL)) {
            continue;
        }

        if (target->state == SWEEP_ANSWERED) {
            answers++;
        } else if (target->state == SWEEP_ASKED) {
            target->state = SWEEP_ASKED_AGAIN;
            ask_again(d, turn, target->slot, asked++ < SWEEP_DIALS);
        } else if (target->state == SWEEP_ASKED_AGAIN) {
            target->state = SWEEP_JUDGED;
            accuse_target(d, turn, ring, target);
        }
    }

    bool has_asked_further = answers < answers_needed(d, turn) && ask_further(d, turn, number, answers);
    return has_asked_further || asked > 0;
}

void sweep_on_timer(struct detector *d, struct turn *turn)
{
    struct sweep *s = &d->sweep;
    if (s->step == 0) {
        if (!is_called_for(d, turn, ripening_us(turn))) {
            sweep_on_suspicion(d, turn); /* younger suspicions may still reach the age */
            return;
        }

        s->began_at = turn->now;
        s->is_answered = false;
    }

    /* If nobody answers, our own link may be at fault. */
    bool may_blame = (s->is_answered || s->step < 2) && !isolation_holds(&d->isolation);
    bool goes_on = false;
    uint64_t far_us = round_trips_far_us(d, turn, MEMBERS_NONE) / 2, least_us = turn_ms(turn->options->probe_timeout_ms);
    timers_set(turn->timers, &s->timer, turn->now + (far_us > least_us ? far_us : least_us)); /* a member has two steps to answer */

    for (unsigned i = 0; i < RINGS; i++) {
        bool is_ring_open = s->step == 0 || s->rings[i].targets != NULL;
        bool has_stepped = may_blame && is_ring_open && step_on_ring(d, turn, i);
        if (has_stepped) {
            goes_on = true;
        } else {
            end_ring(&s->rings[i], turn->memory);
        }
    }

    if (goes_on) {
        s->step++;
    } else {
        s->step = 0;
        timers_cancel(turn->timers, &s->timer);
        sweep_on_suspicion(d, turn);
    }
}
