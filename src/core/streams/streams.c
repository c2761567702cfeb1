/* SPDX-License-Identifier: MIT
 *
 * See streams.h. A conversation without a stream yet is waiting for its timer: that is how busy peers are tried again and how the second
 * healing exchange follows the first.
 */
#include "core/streams/streams.h"

#include "core/streams/answers.h"
#include "core/streams/list_digests.h"
#include "core/streams/conversations.h"
#include "core/streams/join.h"
#include "core/streams/link_streams.h"
#include "core/streams/watch_streams.h"
#include "core/streams/cluster_check.h"
#include "core/streams/stream_slots.h"
#include "core/turn/outbox.h"
#include "core/membership/push_pull.h"
#include "core/spread/rumors.h"

#define HEAL_PAUSE_TICKS 3        /* gossip intervals between the two exchanges: time for accusations to be refuted */
#define CROWD_EXCHANGE_US 400000u /* … after one of many that join: lists tell more of them than packets hold */
#define CROWD_MEMBER_US 500u      /* for each member known, since longer lists cost more */
#define AFTER_LULL_EXCHANGE_US 1500000u
#define DOOR_FAILURES_MAX 5
#define SECOND_LOOK_US 1500000u /* a node that has just started needs this long for all attempts of its join */
#define KEY_MISSING "no installed keys could decrypt the message: the cluster may have a newer key"
#define RIVAL_EXCHANGE_US 2000000u /* … and a dispute about our name, which may be free by then */

void streams_start(struct streams *s, struct turn *turn)
{
    link_streams_init(s, turn);
    s->push_pull.kind = TIMER_PUSH_PULL;
    if (turn->options->push_pull_interval_ms > 0) {
        timers_set(turn->timers, &s->push_pull, turn->now + rng_below(turn->rng, turn_ms(turn->options->push_pull_interval_ms)));
    }
}

void streams_deinit(struct streams *s, const struct hearsay_allocator *memory)
{
    conversations_deinit(s, s->pool, memory);
    buffer_deinit(&s->handout);
    buffer_deinit(&s->report);
    join_forget_all(s, memory);
}

void streams_push_pull_soon(struct streams *s, struct turn *turn, uint64_t after_us)
{
    uint64_t soon = turn->now + after_us + rng_below(turn->rng, after_us);
    if (turn->options->healing && s->push_pull.is_armed && soon < s->push_pull.at) {
        timers_set(turn->timers, &s->push_pull, soon);
    }
}

/* Somebody else claims the name of a member that just died: soon it may have it, and must be heard again then. */
static bool is_inherited_soon(const struct turn *turn, const struct member *member, enum member_change change, const struct hearsay_cause *cause)
{
    bool is_claimed = change == MEMBERS_CONFLICT || (change == MEMBERS_DIED && cause->reason == HEARSAY_BECAUSE_NAME_RECLAIMED);
    return is_claimed && member->state == MESSAGE_STATE_DEAD && turn->options->dead_reclaim_ms > 0;
}

void streams_on_change(struct streams *s, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause)
{
    bool has_outgrown = s->door.size > 0 && s->membership->members.listed == RUMORS_SMALL_CLUSTER + 1;
    if (change == MEMBERS_JOINED && (has_outgrown || rumors_are_many(turn) || rumors_are_of_a_crowd(turn))) {
        streams_push_pull_soon(s, turn, CROWD_EXCHANGE_US + s->membership->members.listed * CROWD_MEMBER_US);
    }
    if (is_inherited_soon(turn, members_at(&s->membership->members, slot), change, cause)) {
        streams_push_pull_soon(s, turn, turn_ms(turn->options->dead_reclaim_ms));
    }
}

/* ---- how outgoing conversations end -------------------------------------------------------------------------------------------- */

static void ask_door_again(struct streams *s, struct turn *turn, const struct conversation *c)
{
    s->door = c->address;
    streams_push_pull_soon(s, turn, CROWD_EXCHANGE_US + turn->population * CROWD_MEMBER_US);
}

/* No (usable) answer. text says why, in words. */
static void failed(struct streams *s, struct turn *turn, struct conversation *c, const char *text, bool has_stream)
{
    uint32_t ticket = c->ticket;
    size_t place = c->place;
    bool is_join = c->purpose == PURPOSE_JOIN;
    const struct link_listener *listener = c->listener;
    uint32_t id = c->timer.number;
    if (c->only_asks && (text != NULL || !c->is_acked) && s->door_failures++ < DOOR_FAILURES_MAX) { /* it may be busy with joins */
        ask_door_again(s, turn, c);
    }
    conversation_drop(s, turn, c, has_stream);
    if (is_join) {
        join_done(s, turn, ticket, place, text);
    } else if (listener != NULL) {
        listener->on_closed(listener->context, turn, id);
    }
}

static const char *close_text(enum hearsay_close how, const struct conversation *c)
{
    switch (how) {
    case HEARSAY_CLOSE_REFUSED:
        return "connection refused: nobody listens there";
    case HEARSAY_CLOSE_RESET:
        return "connection reset: the other side is too busy, or has another label";
    case HEARSAY_CLOSE_TIMEOUT:
        return c->stage == STAGE_CONNECTING ? "no connection in time" : "no answer in time";
    case HEARSAY_CLOSE_UNREACHABLE:
        return "the address is unreachable: there is no route to it, its host is down, or a firewall rejects it";
    case HEARSAY_CLOSE_END:
        break;
    }
    return "closed without an answer: too busy, another label, or incompatible versions";
}

void streams_on_closed(struct streams *s, struct turn *turn, uint32_t id, enum hearsay_close how)
{
    struct conversation *c = conversation_find(s, id);
    if (c == NULL || c->stage == STAGE_WAITING) {
        return;
    }
    if (c->purpose == PURPOSE_PING) {
        bool is_refused = how == HEARSAY_CLOSE_REFUSED || how == HEARSAY_CLOSE_RESET;
        probe_on_stream(s->probe, c->sequence, is_refused ? HEARSAY_PATH_REFUSED : HEARSAY_PATH_SILENT);
    }
    if (c->purpose == PURPOSE_WATCH || c->is_held) {
        conversation_drop(s, turn, c, false);
        watch_on_closed(s->watch, turn, id, how == HEARSAY_CLOSE_REFUSED);
        return;
    }
    if (c->purpose == PURPOSE_JOIN && join_retry(s, turn, c, how, false)) {
        return;
    }
    failed(s, turn, c, close_text(how, c), false);
}

/* ---- beginning ----------------------------------------------------------------------------------------------------------------- */

static void begin_with(struct streams *s, struct turn *turn, enum purpose purpose, const struct identity *target)
{
    struct conversation *c = conversation_add(s, turn, purpose, &target->address);
    if (c != NULL) {
        c->target = pool_hold(target);
        conversation_begin(s, turn, c);
    }
}

/* The member through which we joined a large cluster, until we heard there of those who came after us; or MEMBERS_NONE. */
static uint32_t find_door(struct streams *s)
{
    const struct members *m = &s->membership->members;
    for (uint32_t i = 0; i < m->listed && s->door.size > 0 && m->listed > RUMORS_SMALL_CLUSTER; i++) {
        const struct member *member = members_at(m, m->list[i]);
        if (m->list[i] != m->self && members_is_living(m, m->list[i]) && address_same_place(&member->identity->address, &s->door)) {
            return m->list[i];
        }
    }
    return MEMBERS_NONE;
}

void streams_push_pull(struct streams *s, struct turn *turn)
{
    uint32_t door = turn->options->healing ? find_door(s) : MEMBERS_NONE;
    if (turn->now < s->serf->presence.disputed_until) {
        streams_push_pull_soon(s, turn, RIVAL_EXCHANGE_US); /* is our name free by now? */
    }
    uint32_t slot = door == MEMBERS_NONE ? push_pull_choose(s->membership, turn) : door;
    if (s->membership->members.listed > RUMORS_SMALL_CLUSTER) { /* the first of a crowd join a cluster that is still small */
        s->door.size = 0;
    }
    if (slot != MEMBERS_NONE && !list_digests_begin(s, turn, slot, slot == door)) {
        begin_with(s, turn, PURPOSE_EXCHANGE, members_at(&s->membership->members, slot)->identity);
    }
}

void streams_on_first_list(struct streams *s, struct turn *turn)
{
    if (s->push_pull.is_armed) {
        timers_set(turn->timers, &s->push_pull, turn->now + 1 + rng_below(turn->rng, push_pull_delay_us(turn)));
    }
}

void streams_on_round(struct streams *s, struct turn *turn)
{
    timers_set(turn->timers, &s->push_pull, turn->now + push_pull_delay_us(turn));
    if (rumors_are_in_lull(turn) && find_door(s) == MEMBERS_NONE) {
        streams_push_pull_soon(s, turn, turn->rumors->lull_until - turn->now);
        return;
    }
    if (mass_join_was_lately(turn)) { /* nobody gossiped these joins, and the seed may have failed before all had its list */
        streams_push_pull_soon(s, turn, AFTER_LULL_EXCHANGE_US);
    }
    streams_push_pull(s, turn);
}

void streams_heal(struct streams *s, struct turn *turn, const struct identity *target)
{
    begin_with(s, turn, PURPOSE_LOOK, target);
}

void streams_ping(struct streams *s, struct turn *turn, const struct identity *target, uint32_t sequence, uint64_t until)
{
    struct conversation *c = conversation_add(s, turn, PURPOSE_PING, &target->address);
    if (c != NULL) {
        c->target = pool_hold(target);
        c->sequence = sequence;
        timers_set(turn->timers, &c->timer, until);
        conversation_begin(s, turn, c);
    }
}

/* Differs: memberlist and Serf believe the others' lists. But who returns at another address finds itself in them where it was before, and that
 * its name is taken by somebody who is gone. */
void streams_on_rival(struct streams *s, struct turn *turn, const struct hearsay_address *rival)
{
    struct queries *q = &s->serf->queries;
    const struct members *m = &s->membership->members;
    bool is_asking = turn->options->personality == HEARSAY_SERF && turn->options->name_conflicts;
    if (is_asking && !queries_is_asking(q, QUERY_CONFLICT)) { /* a new dispute: node.c asks the others next */
        struct conversation *c = conversation_add(s, turn, PURPOSE_RIVAL, rival);
        q->rival.is_there = false;
        q->rival.against = 0;
        if (c != NULL) {
            c->target = pool_hold(members_at(m, m->self)->identity); /* it is asked by our name */
            conversation_begin(s, turn, c);
        }
    }
    if (s->teller != NULL && !address_same_place(s->teller, rival)) {
        q->rival.against++;
    }
    streams_push_pull_soon(s, turn, RIVAL_EXCHANGE_US);
}

uint32_t streams_accept(struct streams *s, struct turn *turn, const struct hearsay_address *from)
{
    const struct hearsay_options *o = turn->options;
    if (!stream_slots_have_room(s, turn, from) || s->open_in + s->open_out >= o->streams_max) {
        turn->counters->drop_stream_limit++;
        return 0;
    }
    struct conversation *c = conversation_add(s, turn, PURPOSE_ANSWER, from);
    if (c == NULL) {
        return 0;
    }
    c->stage = STAGE_TALKING;
    c->is_open = true;
    s->open_in++;
    turn->counters->streams_in++;
    timers_set(turn->timers, &c->timer, turn->now + turn_ms(o->stream_timeout_ms));
    return c->timer.number;
}

void streams_on_connected(struct streams *s, struct turn *turn, uint32_t id)
{
    struct conversation *c = conversation_find(s, id);
    if (c == NULL || c->stage != STAGE_CONNECTING) {
        return;
    }
    c->stage = STAGE_TALKING;
    if (c->purpose == PURPOSE_PING || c->purpose == PURPOSE_RIVAL) {
        answers_send_ping(s, turn, id, c->target, c->sequence, abilities_own(turn->options));
        return;
    }
    if (c->purpose == PURPOSE_WATCH) {
        watch_streams_on_connected(s, turn, c);
        return;
    }
    if (c->has_frames) {
        link_streams_on_connected(turn, c);
        return;
    }
    timers_set(turn->timers, &c->timer, turn->now + turn_ms(turn->options->stream_timeout_ms));
    bool is_look = c->purpose == PURPOSE_LOOK || (c->purpose == PURPOSE_JOIN && c->target != NULL);
    bool is_first_meeting = c->purpose == PURPOSE_MEET && c->rounds_left > 1; /* by the second, the address may have changed hands */
    bool is_wish = !is_look && (c->purpose == PURPOSE_JOIN || is_first_meeting); /* the other side may have forgotten us */
    if (c->only_asks && c->is_acked) { /* else the address may belong to another cluster by now */
        answers_ask_for_list(s, turn, id);
    } else {
        answers_send_push_pull(s, turn, id, true, is_wish, is_look);
    }
}

void streams_on_timer(struct streams *s, struct turn *turn, uint32_t id)
{
    struct conversation *c = conversation_find(s, id);
    if (c == NULL) {
        return;
    }
    if (c->stage == STAGE_WAITING) {
        conversation_begin(s, turn, c);
        return;
    }
    turn->counters->drop_stream_timeout += c->purpose != PURPOSE_PING && c->purpose != PURPOSE_WATCH && !(c->has_frames && c->stage == STAGE_TALKING);
    failed(s, turn, c, close_text(HEARSAY_CLOSE_TIMEOUT, c), true);
}

/* ---- answers to what we asked ---------------------------------------------------------------------------------------------------- */

static void heard_look(struct streams *s, struct turn *turn, struct conversation *c, const struct push_pull *theirs)
{
    struct membership *b = s->membership;
    bool is_kin = turn->envelope->label_size > 0 || cluster_check_is_family(s, theirs, pool_name(c->target));
    uint32_t slot = members_find(&b->members, pool_name(c->target));
    if (is_kin) {
        c->purpose = PURPOSE_MEET;
        c->rounds_left = 2;
        conversation_again(s, turn, c, 0, true);
        return;
    }
    if (slot != MEMBERS_NONE && members_at(&b->members, slot)->state == MESSAGE_STATE_ALIVE) { /* it refused an exchange */
        cluster_check_note_foreign(s, turn, c->target);
    } else if (slot != MEMBERS_NONE && !members_at(&b->members, slot)->is_strange) {
        members_at(&b->members, slot)->is_strange = true; /* perhaps it only just started, and has met none of ours yet: look once more */
    } else {
        turn->counters->drop_foreign++;
        if (slot != MEMBERS_NONE) {
            struct hearsay_cause cause = {.reason = HEARSAY_BECAUSE_ADDRESS_BOOK};
            members_at(&b->members, slot)->is_foreign = true;
            presence_notify(b, turn, slot, HEARSAY_FOREIGN_CLUSTER, &cause, &c->address);
        }
    }
    conversation_drop(s, turn, c, true);
}

/* Differs: memberlist joins whoever answers. But seeds and snapshots may be older than the cluster that has the address of one of them by now. */
static void heard_successor(struct streams *s, struct turn *turn, struct conversation *c, const struct push_pull *theirs)
{
    if (!cluster_check_is_heir(s, theirs, pool_name(c->target))) {
        turn->counters->drop_foreign++;
        failed(s, turn, c, "a former member's address belongs to another cluster now; to merge the two, join another of its members", true);
        return;
    }
    if (!c->was_lone && cluster_check_is_lone_stranger(s, theirs, pool_name(c->target))) {
        c->was_lone = true;
        conversation_again(s, turn, c, SECOND_LOOK_US, true);
        return;
    }
    pool_release(s->pool, c->target);
    c->target = NULL;
    conversation_again(s, turn, c, 0, true);
}

static void heard_push_pull(struct streams *s, struct turn *turn, struct conversation *c, const struct push_pull *theirs)
{
    if (c->purpose == PURPOSE_LOOK) {
        heard_look(s, turn, c, theirs);
        return;
    }
    if (c->purpose == PURPOSE_JOIN && c->target != NULL) {
        heard_successor(s, turn, c, theirs);
        return;
    }
    if (c->purpose == PURPOSE_EXCHANGE && turn->options->healing && !cluster_check_is_family(s, theirs, pool_name(c->target))) {
        cluster_check_note_foreign(s, turn, c->target);
        conversation_drop(s, turn, c, true);
        return;
    }
    bool ignore_old = c->purpose == PURPOSE_JOIN && !turn->options->replay_on_join && !join_wants_replay(s, c->ticket);
    if (ignore_old && s->serf->has_merged && push_pull_is_reunion(s->membership, theirs)) {
        ignore_old = false; /* Differs: Serf drops the events that the other side of a partition has sent meanwhile */
    }
    bool is_healing = c->purpose == PURPOSE_MEET;
    struct claim_source source = {.reason = is_healing ? HEARSAY_BECAUSE_ADDRESS_BOOK : HEARSAY_BECAUSE_PUSH_PULL, .from = &c->address,
                                  .peer = c->target == NULL ? NULL : c->target->name, .is_quiet = !is_healing};
    uint32_t known = s->membership->members.listed;
    if (c->purpose == PURPOSE_JOIN && theirs->header.is_crowded) {
        mass_join_begin_lull(&s->mass_join, turn);
    }
    s->teller = &c->address;
    bool is_merged = answers_merge(s, turn, theirs, &source, ignore_old);
    s->teller = NULL;
    mass_join_prolong_lull(&s->mass_join, turn);
    if (c->only_asks && (theirs->header.is_crowded || s->membership->members.listed > known + RUMORS_MANY)) {
        ask_door_again(s, turn, c);
    }
    if (s->membership->members.listed > known && c->purpose != PURPOSE_JOIN) { /* there may be more whom we missed */
        streams_push_pull_soon(s, turn, CROWD_EXCHANGE_US + known * CROWD_MEMBER_US);
    }
    if (!is_merged) {
        failed(s, turn, c, "incompatible protocol versions: another personality, perhaps", true);
    } else if (c->purpose == PURPOSE_MEET && --c->rounds_left > 0) {
        conversation_again(s, turn, c, HEAL_PAUSE_TICKS * turn_ms(turn->options->gossip_interval_ms), true);
    } else {
        failed(s, turn, c, NULL, true); /* text NULL: it did not fail at all */
    }
}

static void heard_error(struct streams *s, struct turn *turn, struct conversation *c, struct hearsay_bytes body)
{
    char text[256];
    struct message m;
    size_t size = 0;
    if (message_decode(body, &m)) {
        size = m.error.size < sizeof text - 1 ? m.error.size : sizeof text - 1;
        bytes_copy(text, m.error.data, size);
    }
    text[size] = 0;
    bool is_own = c->purpose == PURPOSE_JOIN && bytes_equal(bytes_of(text, size), bytes_of_string(CLUSTER_CHECK_OWN));
    if (is_own && join_retry(s, turn, c, HEARSAY_CLOSE_END, true)) {
        return; /* a load balancer may choose another node next time */
    }
    if (c->purpose == PURPOSE_EXCHANGE) {
        streams_heal(s, turn, c->target); /* who refuses us by name may be of another cluster */
    }
    failed(s, turn, c, size == 0 ? "the other side reported an error" : text, true);
}

static void heard_answer(struct streams *s, struct turn *turn, struct conversation *c, struct hearsay_bytes body)
{
    struct push_pull theirs;
    struct message m;
    if (body.data[0] == MESSAGE_ERROR) {
        heard_error(s, turn, c, body);
    } else if (c->purpose == PURPOSE_PING) {
        bool is_ours = message_decode(body, &m) && m.type == MESSAGE_ACK && m.ack.sequence == c->sequence;
        probe_on_stream(s->probe, c->sequence, is_ours ? HEARSAY_PATH_ANSWERED : HEARSAY_PATH_SILENT);
        if (is_ours) {
            probe_on_tcp_ack(s->membership, turn, c->target, &m.ack);
        }
        conversation_drop(s, turn, c, true);
    } else if (c->purpose == PURPOSE_RIVAL) {
        s->serf->queries.rival.is_there = message_decode(body, &m) && m.type == MESSAGE_ACK;
        conversation_drop(s, turn, c, true);
    } else if (c->purpose == PURPOSE_WATCH) {
        watch_streams_on_answer(s, turn, c, body);
    } else if (body.data[0] == MESSAGE_PUSH_PULL && push_pull_read(body, &theirs)) {
        heard_push_pull(s, turn, c, &theirs);
    } else {
        turn->counters->drop_stream_bad++;
        failed(s, turn, c, "the answer makes no sense", true);
    }
}

static void hear_bytes(struct streams *s, struct turn *turn, uint32_t id, struct hearsay_bytes bytes)
{
    struct conversation *c = conversation_find(s, id);
    if (c == NULL || c->stage != STAGE_TALKING) {
        return;
    }
    if (c->is_held) {
        conversation_drop(s, turn, c, true);
        watch_on_goodbye(s->watch, id);
        return;
    }
    if (c->has_frames) {
        link_streams_on_bytes(s, turn, c, bytes);
        return;
    }
    switch (stream_reader_feed(&c->reader, bytes)) {
    case STREAM_MORE:
        return;
    case STREAM_FRAMES:
        if (c->purpose == PURPOSE_ANSWER && s->listener_count > 0) {
            link_streams_accept(s, turn, c);
        } else {
            turn->counters->drop_store_stranger++;
            failed(s, turn, c, "the answer makes no sense", true);
        }
        return;
    case STREAM_BAD:
        turn->counters->drop_stream_bad++;
        answers_count_fault(turn->counters, c->reader.fault);
        refusals_note(&s->refusals, turn, &c->address, c->reader.fault);
        if (c->purpose == PURPOSE_ANSWER) {
            answers_refuse(turn, id, c->reader.fault, c->reader.was_encrypted);
        }
        failed(s, turn, c, c->reader.fault == ENVELOPE_CIPHER ? KEY_MISSING : answers_fault_text(c->reader.fault), true);
        return;
    case STREAM_WHOLE:
        break;
    }
    struct buffer body = stream_reader_take_body(&c->reader); /* ours: what follows may end the conversation */
    if (c->purpose != PURPOSE_ANSWER) {
        heard_answer(s, turn, c, buffer_bytes(&body));
    } else if (!watch_streams_hold(s, turn, c, buffer_bytes(&body))) {
        struct hearsay_address from = c->address;
        if (cluster_check_is_welcome(s, turn, id, buffer_bytes(&body))) {
            answers_to(s, turn, id, buffer_bytes(&body), &from);
        }
        conversation_drop(s, turn, c, true);
    }
    buffer_deinit(&body);
}

void streams_on_bytes(struct streams *s, struct turn *turn, uint32_t id, struct hearsay_bytes bytes)
{
    hear_bytes(s, turn, id, bytes);
    for (struct conversation *c; (c = stream_slots_over_budget(s)) != NULL;) {
        turn->counters->drop_stream_limit++;
        failed(s, turn, c, "too many large messages arrive at once: try again", true);
    }
}
