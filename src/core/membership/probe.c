/* SPDX-License-Identifier: MIT
 *
 * See probe.h.
 */
#include "core/membership/probe.h"

#include "core/spread/packing.h"
#include "core/turn/recorder.h"
#include "core/spread/rumors.h"
#include "core/membership/abilities.h"

#define PROBE_PMAX_STREAM 3 /* protocol versions from which a peer knows stream pings and nacks */
#define PROBE_PMAX_NACK 4
#define PROBE_PMAX_CRC 5

static uint64_t interval_us(const struct turn *turn)
{
    return turn_ms(turn->options->probe_interval_ms);
}

void probe_init(struct probe *p, struct turn *turn)
{
    *p = (struct probe){.round.kind = TIMER_PROBE};
    for (uint32_t i = 0; i < PROBES_MAX; i++) {
        p->flights[i].timeout = (struct timer){.kind = TIMER_PROBE_TIMEOUT, .number = i};
        p->flights[i].end = (struct timer){.kind = TIMER_PROBE_END, .number = i};
    }
    if (interval_us(turn) > 0) {
        timers_set(turn->timers, &p->round, turn->now + rng_below(turn->rng, interval_us(turn)));
    }
}

void probe_deinit(struct probe *p, struct membership *b)
{
    for (uint32_t i = 0; i < PROBES_MAX; i++) {
        pool_release(b->members.pool, p->flights[i].target);
        p->flights[i].target = NULL;
    }
}

static size_t encode(uint8_t *bytes, size_t capacity, const struct message *m)
{
    struct writer w = writer_of(bytes, capacity);
    message_encode(&w, m);
    return w.is_full ? 0 : w.size;
}

static struct message ping_message(struct membership *b, struct turn *turn, struct hearsay_bytes name, uint32_t sequence)
{
    const struct identity *self = members_at(&b->members, b->members.self)->identity;
    struct message m = {.type = MESSAGE_PING, .ping = {.node = name, .sequence = sequence, .source = self->address,
                                                       .source_node = pool_name(self)}};
    m.ping.abilities = abilities_own(turn->options) | turn->abilities;
    return m;
}

void probe_send_ping(struct membership *b, struct turn *turn, struct hearsay_bytes name, const struct hearsay_address *to, uint32_t sequence,
                     bool carries_rumors)
{
    uint8_t bytes[1024];
    struct message m = ping_message(b, turn, name, sequence);
    size_t size = encode(bytes, sizeof bytes, &m);
    packing_send(turn, to, bytes_of(bytes, size), carries_rumors);
}

void probe_send_accusation(struct membership *b, struct turn *turn, const struct member *member, uint32_t sequence)
{
    uint8_t ping[1024], suspect[1024];
    const struct identity *self = members_at(&b->members, b->members.self)->identity;
    struct message m = ping_message(b, turn, pool_name(member->identity), sequence);
    struct message s = {.type = MESSAGE_SUSPECT, .accusation = {.incarnation = member->incarnation, .node = pool_name(member->identity),
                                                                .from = pool_name(self)}};
    struct hearsay_bytes parts[2] = {bytes_of(ping, encode(ping, sizeof ping, &m)), bytes_of(suspect, encode(suspect, sizeof suspect, &s))};
    packing_send_parts(turn, &member->identity->address, parts, 2, member->identity->versions[1] >= PROBE_PMAX_CRC);
}

void probe_send_question(struct membership *b, struct turn *turn, const struct member *member, uint32_t sequence, uint64_t events_from)
{
    uint8_t bytes[1024];
    struct message m = ping_message(b, turn, pool_name(member->identity), sequence);
    m.ping.events_from = events_from;
    packing_send(turn, &member->identity->address, bytes_of(bytes, encode(bytes, sizeof bytes, &m)), true);
}

uint32_t probe_send_test(struct membership *b, struct turn *turn, uint32_t slot, uint32_t words)
{
    uint8_t bytes[1024];
    const struct identity *to = members_at(&b->members, slot)->identity;
    struct message m = ping_message(b, turn, pool_name(to), ++b->members.next_sequence);
    m.ping.abilities |= words;
    struct hearsay_bytes ping = bytes_of(bytes, encode(bytes, sizeof bytes, &m));
    ((words & SURVEY_UDP_ONLY) != 0 ? packing_send_datagram : packing_send_parts)(turn, &to->address, &ping, 1, false);
    return m.ping.sequence;
}

bool probe_may_dial(const struct turn *turn, const struct identity *target)
{
    return turn->options->stream_ping && target->versions[1] >= PROBE_PMAX_STREAM;
}

static bool dial_target(struct membership *b, struct turn *turn, const struct identity *target, uint32_t sequence, uint64_t until)
{
    bool may_dial = b->host.dial != NULL && probe_may_dial(turn, target);
    if (may_dial) {
        b->host.dial(b->host.context, turn, target, sequence, until);
    }
    return may_dial;
}

void probe_dial(struct membership *b, struct turn *turn, uint32_t slot, uint64_t until)
{
    (void)dial_target(b, turn, members_at(&b->members, slot)->identity, ++b->members.next_sequence, until);
}

void probe_repeat_over_tcp(struct membership *b, struct turn *turn, uint32_t slot, uint32_t sequence)
{
    if (survey_needs_tunnel(b, slot)) {
        (void)dial_target(b, turn, members_at(&b->members, slot)->identity, sequence, turn->now + 2 * round_trips_timeout_us(b, turn, slot));
    }
}

/* Who holds the store too gets our beacon along with it, when there is one. */
static void send_ping_with_rider(struct probe_flight *p, struct membership *b, struct turn *turn, const struct member *member)
{
    uint8_t ping[1024], rider[64];
    struct message m = ping_message(b, turn, pool_name(member->identity), p->sequence);
    size_t size = member->can_store && turn->write_rider != NULL ? turn->write_rider(turn->rider, turn, rider, sizeof rider) : 0;
    if (size == 0) {
        probe_send_ping(b, turn, pool_name(p->target), &p->target->address, p->sequence, true);
    } else {
        packing_send_with(turn, &p->target->address, bytes_of(ping, encode(ping, sizeof ping, &m)), bytes_of(rider, size));
    }
}

static void finish(struct probe_flight *p, struct membership *b, struct turn *turn)
{
    troubles_on_probe(&b->troubles, !p->timeout.is_armed);
    timers_cancel(turn->timers, &p->timeout);
    timers_cancel(turn->timers, &p->end);
    pool_release(b->members.pool, p->target);
    p->target = NULL;
}

static void start(struct probe_flight *p, struct membership *b, struct turn *turn, uint32_t slot)
{
    const struct member *member = members_at(&b->members, slot);
    uint32_t patience = turn->options->lha_probe && b->isolation.since == 0 ? b->health.score + 1u : 1;
    p->target = pool_hold(member->identity);
    p->sequence = ++b->members.next_sequence;
    p->started_at = turn->now;
    p->nacks_expected = 0;
    p->evidence = (struct hearsay_cause){.probe.direct = HEARSAY_PATH_SILENT};
    turn->counters->probes++;
    if (member->state == MESSAGE_STATE_SUSPECT && turn->options->buddy) {
        probe_send_accusation(b, turn, member, p->sequence);
    } else {
        send_ping_with_rider(p, b, turn, member);
    }
    /* Differs: memberlist asks others after the usual time, although it waits longer. On a busy machine their packets make it busier. */
    uint64_t whole = interval_us(turn) * patience, timeout = turn_ms(turn->options->probe_timeout_ms);
    timeout += turn->options->healing ? whole - interval_us(turn) : 0;
    timers_set(turn->timers, &p->timeout, turn->now + (timeout < whole ? timeout : whole));
    timers_set(turn->timers, &p->end, turn->now + whole);
    p->patient_until = turn->now + whole;
    round_trips_time(b, turn, slot, p->sequence);
}

/* Members dead or gone for long leave the list; whether their slot stays is the listener's business. */
static void purge(struct membership *b, struct turn *turn)
{
    struct members *m = &b->members;
    static const struct hearsay_cause silent;
    for (uint32_t place = m->listed; place-- > 0;) {
        uint32_t slot = m->list[place];
        const struct member *member = members_at(m, slot);
        bool is_gone = member->state == MESSAGE_STATE_DEAD || member->state == MESSAGE_STATE_LEFT;
        if (slot != m->self && is_gone && members_state_age_ms(member, turn) > turn->options->gossip_to_the_dead_ms) {
            members_delist(m, turn, slot);
            members_report(m, turn, slot, MEMBERS_PURGED, &silent);
        }
    }
    members_shuffle(m, turn->rng);
}

static uint32_t next_target(struct probe *p, struct membership *b, struct turn *turn)
{
    struct members *m = &b->members;
    for (uint32_t skips = 0; skips <= m->listed; skips++) {
        if (p->next_place >= m->listed) {
            purge(b, turn);
            p->next_place = 0;
        }
        uint32_t slot = m->list[p->next_place++];
        uint8_t state = members_at(m, slot)->state;
        if (slot != m->self && (state == MESSAGE_STATE_ALIVE || state == MESSAGE_STATE_SUSPECT)) {
            return slot;
        }
    }
    return MEMBERS_NONE;
}

/* NULL while a patient probe waits, or all places are taken. */
static struct probe_flight *free_flight(struct probe *all, struct membership *b, struct turn *turn)
{
    struct probe_flight *found = NULL;
    for (uint32_t i = PROBES_MAX; i-- > 0;) {
        struct probe_flight *p = &all->flights[i];
        if (p->target != NULL && p->end.at <= turn->now) {
            probe_on_end(p, b, turn);
        }
        if (p->target == NULL) {
            found = p;
        } else if (turn->now < p->patient_until) {
            return NULL;
        }
    }
    return found;
}

void probe_on_round(struct probe *p, struct membership *b, struct turn *turn)
{
    isolation_on_round(b, turn);
    uint64_t next = p->round.at + interval_us(turn);
    if (next <= turn->now) {
        next = turn->now + interval_us(turn) - (turn->now - p->round.at) % interval_us(turn);
    }
    timers_set(turn->timers, &p->round, next);
    struct probe_flight *flight = rumors_are_in_lull(turn) ? NULL : free_flight(p, b, turn);
    if (flight == NULL || members_at(&b->members, b->members.self)->state == MESSAGE_STATE_LEFT) {
        return; /* a patient probe is still waiting; or we have left and blame nobody any more */
    }
    uint32_t slot = next_target(p, b, turn);
    if (slot != MEMBERS_NONE) {
        start(flight, b, turn, slot);
    }
}

struct relay_choice {
    const struct identity *target;
};

static bool may_relay(const struct members *m, uint32_t slot, const void *context)
{
    const struct relay_choice *choice = context;
    const struct member *member = members_at(m, slot);
    return slot != m->self && member->state == MESSAGE_STATE_ALIVE && !bytes_equal(pool_name(member->identity), pool_name(choice->target));
}

static void ask_relay(struct probe_flight *p, struct membership *b, struct turn *turn, const struct identity *relay)
{
    uint8_t bytes[1280];
    const struct identity *self = members_at(&b->members, b->members.self)->identity;
    bool nack = turn->options->nacks && relay->versions[1] >= PROBE_PMAX_NACK;
    struct message m = {.type = MESSAGE_INDIRECT_PING,
                        .indirect_ping = {.sequence = p->sequence, .target = p->target->address, .node = pool_name(p->target), .nack = nack,
                                          .source = self->address, .source_node = pool_name(self)}};
    packing_send(turn, &relay->address, bytes_of(bytes, encode(bytes, sizeof bytes, &m)), true);
    p->nacks_expected += nack;
    p->evidence.probe.relays_asked++;
    p->evidence.probe.indirect = HEARSAY_PATH_SILENT;
}

/* Moves the timer to so many timeouts of a far member after the start. False if that moment has passed. The distance is looked up when the
 * timer fires, since it may have become known after the start. */
static bool waits_for_distance(struct probe_flight *p, struct membership *b, struct turn *turn, struct timer *timer, uint32_t timeouts)
{
    uint64_t at = p->started_at + timeouts * round_trips_far_us(b, turn, members_find(&b->members, pool_name(p->target)));
    if (at > turn->now) {
        timers_set(turn->timers, timer, at);
    }
    return at > turn->now;
}

void probe_on_timeout(struct probe_flight *p, struct membership *b, struct turn *turn)
{
    if (p->target == NULL || waits_for_distance(p, b, turn, &p->timeout, 1)) {
        return;
    }
    uint32_t slot = members_find(&b->members, pool_name(p->target));
    uint64_t until = turn->now + 2 * round_trips_far_us(b, turn, slot); /* a connection takes two round trips */
    tunnels_reset(b, turn, slot);
    uint32_t relays[255];
    struct relay_choice choice = {p->target};
    uint32_t count = members_choose(&b->members, turn->rng, turn->options->indirect_checks, may_relay, &choice, relays);
    for (uint32_t i = 0; i < count; i++) {
        ask_relay(p, b, turn, members_at(&b->members, relays[i])->identity);
    }
    if (dial_target(b, turn, p->target, p->sequence, until > p->end.at ? until : p->end.at)) {
        p->evidence.probe.stream = HEARSAY_PATH_SILENT;
    }
    isolation_ask(b, turn, slot);
}

struct probe_flight *probe_find(struct probe *all, uint32_t sequence)
{
    for (uint32_t i = 0; i < PROBES_MAX; i++) {
        if (all->flights[i].target != NULL && all->flights[i].sequence == sequence) {
            return &all->flights[i];
        }
    }
    return NULL;
}

bool probe_on_ack(struct probe *all, struct membership *b, struct turn *turn, uint32_t sequence, const struct hearsay_address *from)
{
    if (isolation_on_ack(b, turn, sequence) || claims_on_ack(b, turn, sequence)) {
        return true;
    }
    struct probe_flight *p = probe_find(all, sequence);
    if (p == NULL) {
        return false;
    }
    bool is_relayed = !p->timeout.is_armed && !address_same_place(from, &p->target->address);
    uint32_t slot = is_relayed ? members_find(&b->members, pool_name(p->target)) : MEMBERS_NONE;
    if (slot != MEMBERS_NONE) {
        survey_begin(b, turn, slot);
    }
    health_change(&b->health, turn, -1);
    finish(p, b, turn);
    return true;
}

bool probe_on_nack(struct probe *all, uint32_t sequence)
{
    struct probe_flight *p = probe_find(all, sequence);
    if (p != NULL && p->evidence.probe.nacks < p->evidence.probe.relays_asked) {
        p->evidence.probe.nacks++;
    }
    return p != NULL;
}

void probe_on_stream(struct probe *all, uint32_t sequence, enum hearsay_path how)
{
    struct probe_flight *p = probe_find(all, sequence);
    if (p != NULL) {
        p->evidence.probe.stream = how;
    }
}

void probe_on_tcp_ack(struct membership *b, struct turn *turn, const struct identity *target, const struct message_ack *ack)
{
    uint32_t slot = members_find(&b->members, pool_name(target));
    if (slot == MEMBERS_NONE || !address_same_place(members_address(&b->members, slot), &target->address)) {
        return;
    }
    members_at(&b->members, slot)->can_tunnel = (ack->abilities & HEARSAY_CAN_TUNNEL) != 0;
    survey_on_tcp_ack(b, slot);
    tunnels_on_tcp_ack(b, turn, slot);
    if (!isolation_on_ack(b, turn, ack->sequence)) {
        (void)claims_on_ack(b, turn, ack->sequence);
    }
}

uint32_t probe_on_tcp_ping(struct membership *b, const struct turn *turn, const struct message_ping *ping)
{
    b->troubles.is_reached |= members_find(&b->members, ping->source_node) != MEMBERS_NONE;
    return (ping->abilities & HEARSAY_CAN_TUNNEL) != 0 ? abilities_own(turn->options) : 0;
}

static void fail(struct probe_flight *p, struct membership *b, struct turn *turn, uint32_t slot)
{
    uint32_t nacks = p->evidence.probe.nacks;
    if (p->nacks_expected > 0) {
        health_change(&b->health, turn, nacks < p->nacks_expected ? (int)(p->nacks_expected - nacks) : 0);
    } else {
        health_change(&b->health, turn, 1);
    }
    turn->counters->probes_failed++;
    const struct member *member = members_at(&b->members, slot);
    p->evidence.reason = HEARSAY_BECAUSE_PROBE_FAILED;
    p->evidence.incarnation = member->incarnation;
    p->evidence.own_health = b->health.score;
    p->evidence.own_pause_ms = turn->pause_ms;
    recorder_note(turn->recorder, turn->host_now, HEARSAY_EVENT_COUNT, p->target->name, &p->evidence);
    if (!isolation_allows_blame(b, turn, p->started_at)) {
        return; /* nobody else answers either */
    }
    struct claim_source source = {.reason = HEARSAY_BECAUSE_PROBE_FAILED, .evidence = &p->evidence};
    struct message_accusation claim = {.incarnation = member->incarnation, .node = pool_name(p->target),
                                       .from = pool_name(members_at(&b->members, b->members.self)->identity)};
    bool is_private = member->state == MESSAGE_STATE_ALIVE && isolation_is_alone(&b->isolation);
    claims_suspect(b, turn, &claim, &source);
    struct suspicion *suspicion = is_private ? suspicion_find(&b->suspicions, slot) : NULL;
    if (suspicion != NULL) {
        suspicion->sequence = p->sequence; /* nobody else hears of it, so a late ack can end it */
    }
}

void probe_on_end(struct probe_flight *p, struct membership *b, struct turn *turn)
{
    if (p->target == NULL || waits_for_distance(p, b, turn, &p->end, 2)) {
        return;
    }
    p->evidence.probe.waited_ms = (uint32_t)((turn->now - p->started_at) / 1000);
    uint32_t slot = members_find(&b->members, pool_name(p->target));
    if (p->evidence.probe.stream == HEARSAY_PATH_ANSWERED) {
        p->evidence.reason = HEARSAY_BECAUSE_PROBE_FAILED; /* datagrams are lost, but it lives: worth a note */
        recorder_note(turn->recorder, turn->host_now, HEARSAY_EVENT_COUNT, p->target->name, &p->evidence);
        health_change(&b->health, turn, -1);
        troubles_on_tcp_only(&b->troubles, turn);
        if (slot != MEMBERS_NONE) {
            survey_on_tcp_only(b, turn, slot, p->started_at);
        }
    } else if (slot != MEMBERS_NONE) {
        fail(p, b, turn, slot);
    }
    finish(p, b, turn);
}
