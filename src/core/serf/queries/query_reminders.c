/* SPDX-License-Identifier: MIT
 *
 * Divides a query's timeout into rounds, and ends each with reminders. Silence is normal, because a member without a handler only
 * acknowledges. So a missing answer counts only while it is the exception, or after a flood of replies that may have overflowed the asker's
 * socket. Every member replies to an internal query, so there it always counts.
 *
 * The budget of reminders grows with the cluster, so that a round reaches all silent members within about a second. It also paces them, so
 * that their replies fit into the socket. Internal queries have a budget of their own, which the users' queries cannot use up.
 */
#include "core/serf/queries/query_reminders.h"

#include "core/base/bucket.h"
#include "core/membership/abilities.h"
#include "core/membership/recipient.h"
#include "core/serf/queries/filters.h"
#include "core/serf/history/history.h"
#include "core/wire/serf_inner.h"

/* A query's timeout is divided into at most this many parts, and all but the last end with reminders. With fewer, lost replies would more
 * often stay lost; with more, silent members would be reminded needlessly often. */
#define ROUNDS_MAX 8

/* Rounds of reminders are at least this far apart. With much less, reminders would go to members whose replies are simply on their way;
 * with much more, a short query would get none. */
#define ROUND_LEAST_US 300000u

/* If the silent members outnumber those that have answered by more than this, they probably have no answer, and are not reminded of it.
 * With a much higher limit, a query that few handle would cause reminders to all others. */
#define FEW_SILENT 8

/* More replies than this in one round may have overflowed our socket; it is half of what a stock kernel's buffer holds. With a much higher
 * threshold, answers that were lost there would not be requested again. */
#define FLOOD_REPLIES 128

/* A flood of acknowledgements with hardly any answers counts as an overflow only if more than one in this many is lost. With a much larger
 * number, ordinary loss would make the asker remind every member. */
#define FLOOD_LOSS_SHARE 8

/* A node sends this many reminders a second, and one more for each member. With far fewer, lost replies would not be recovered before the
 * timeout; with many more, steady queries under loss would flood the cluster. */
#define REMINDERS_PER_S 50

/* The most reminders at once, so that most of the replies fit into our socket. Many more would lose the replies a second time. */
#define REMINDER_BURST 256

/* A round that has used up its budget goes on when there is enough for this many reminders. Much smaller steps would wake the node more
 * often, and much larger ones would bring the replies in bursts. */
#define REMINDER_STEP 64

/* A vote on a name needs only a majority, so it has a single round. */
static uint32_t count_rounds(const struct turn *turn, enum query_kind kind, uint64_t timeout_us)
{
    uint64_t rounds = timeout_us / ROUND_LEAST_US;
    if (kind == QUERY_CONFLICT || !features_repair(turn->options) || rounds == 0) {
        return 1;
    }
    return rounds < ROUNDS_MAX ? (uint32_t)rounds : ROUNDS_MAX;
}

static void await_round(struct own_query *own, struct turn *turn)
{
    uint64_t left_us = own->until > turn->now ? own->until - turn->now : 0; /* the timer may have come late */
    uint32_t rounds = left_us == 0 ? 1 : own->rounds_left;

    own->rounds_left = rounds - 1;
    timers_set(turn->timers, &own->timer, turn->now + left_us / rounds);
}

void query_reminders_begin(struct own_query *own, struct turn *turn, const struct serf_query *query)
{
    own->until = turn->now + (uint64_t)query->timeout_ns / 1000;
    own->rounds_left = count_rounds(turn, own->kind, own->until - turn->now);
    own->wants_acks = (query->flags & SERF_QUERY_ACK) != 0;
    own->wants_answers = !msgpack_is(query->name, SERF_INNER_PREFIX "ping");
    own->filters_size = (uint32_t)query->filters.size;
    bytes_copy(own->filters, query->filters.data, query->filters.size);
    await_round(own, turn);
}

/* Returns what this member still owes. Serf repeats no reply, so it owes nothing. */
static struct repair_reminder debt_of(const struct own_query *own, query_has_reply *has_reply, const struct members *m, uint32_t slot)
{
    struct repair_reminder debt = {.ltime = own->ltime, .id = own->id};
    if (members_is_other_living(m, slot, NULL) && (own->reminds_all || !abilities_is_go(members_read(m, slot)))) {
        const struct identity *member = members_read(m, slot)->identity;
        debt.lacks_ack = own->wants_acks && !has_reply(own, member, SERF_QUERY_ACK);
        debt.lacks_answer = own->wants_answers && !has_reply(own, member, 0) && !has_reply(own, member, SERF_QUERY_TOO_LARGE);
    }
    return debt;
}

static bool owes_reply(const struct own_query *own, query_has_reply *has_reply, const struct members *m, uint32_t slot)
{
    struct repair_reminder debt = debt_of(own, has_reply, m, slot);
    return debt.lacks_ack || debt.lacks_answer;
}

/* This runs only once for a query, because each match of a filter compiles an expression. */
static void list_silent(struct own_query *own, query_has_reply *has_reply, const struct members *m, struct turn *turn)
{
    own->silent = memory_zeros(turn->memory, m->used * sizeof *own->silent);
    if (own->silent == NULL) {
        turn->counters->drop_no_memory++;
        return;
    }

    struct hearsay_bytes filters = bytes_of(own->filters, own->filters_size);
    for (uint32_t slot = 0; slot < m->used; slot++) {
        const struct identity *member = members_read(m, slot)->identity;
        if (owes_reply(own, has_reply, m, slot) && filters_match(&turn->options->matcher, filters, pool_name(member), pool_meta(member))) {
            own->silent[own->silent_count++] = slot;
        }
    }
}

static void shorten_silent(struct own_query *own, query_has_reply *has_reply, const struct members *m)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < own->silent_count; i++) {
        if (owes_reply(own, has_reply, m, own->silent[i])) {
            own->silent[count++] = own->silent[i];
        }
    }
    own->silent_count = count;
}

static void remind(const struct history *notices, const struct membership *b, struct turn *turn, uint32_t slot,
                   const struct repair_reminder *debt)
{
    uint8_t body[REPAIR_POSITION_BYTES + REPAIR_REMINDER_BYTES];
    struct writer w = writer_of(body, sizeof body);

    history_put_position(notices, turn, notices->own, &w);
    repair_message_put_reminder(&w, debt);
    recipient_send_repair(b, turn, slot, REPAIR_POSITIONS, writer_bytes(&w));
}

/* A flood of acknowledgements alone means that hardly anybody handles the query. It counts only if it has lost more than random loss does.
 */
static bool may_have_overflowed(const struct own_query *own, query_has_reply *has_reply, const struct members *m)
{
    uint32_t replies = own->acks + own->answers - own->earlier_replies;
    if (replies <= FLOOD_REPLIES) {
        return false;
    }

    uint32_t lost = 0;
    for (uint32_t i = 0; i < own->silent_count; i++) {
        lost += debt_of(own, has_reply, m, own->silent[i]).lacks_ack;
    }
    return own->answers > FEW_SILENT || lost > replies / FLOOD_LOSS_SHARE;
}

static void begin_reminding(struct own_query *own, query_has_reply *has_reply, const struct members *m, struct turn *turn)
{
    /* A member also looks like Serf if its answer to our ping was lost, as many are while replies overflow the socket. */
    own->reminds_all = own->is_internal && !conditions_hold(turn, WHEN_OTHER_PROGRAM);

    if (own->silent == NULL) {
        list_silent(own, has_reply, m, turn);
    } else {
        shorten_silent(own, has_reply, m);
    }

    own->expects_answers = own->is_internal || own->silent_count <= FEW_SILENT + own->answers || may_have_overflowed(own, has_reply, m);
    own->earlier_replies = own->acks + own->answers;

    /* The time may not last for all, so each round begins elsewhere. */
    own->first_silent = own->silent_count > FEW_SILENT ? (uint32_t)rng_below(turn->rng, own->silent_count) : 0;
    own->unreminded = own->silent_count;
}

void query_reminders_send(struct queries *q, struct own_query *own, query_has_reply *has_reply, const struct history *notices,
                          const struct membership *b, struct turn *turn)
{
    if (own->unreminded == 0) {
        begin_reminding(own, has_reply, &b->members, turn);
    }

    uint64_t *bucket = own->is_internal ? &q->internal_reminders_at : &q->reminders_at;
    uint64_t cost_us = 1 + 1000000U / (REMINDERS_PER_S + turn->population);
    for (; own->unreminded > 0; own->unreminded--) {
        uint32_t slot = own->silent[(own->first_silent + own->silent_count - own->unreminded) % own->silent_count];
        struct repair_reminder debt = debt_of(own, has_reply, &b->members, slot);
        if (notices->own == NULL || !(debt.lacks_ack || (debt.lacks_answer && own->expects_answers))) {
            continue;
        }
        if (!bucket_take(bucket, turn->now, cost_us, REMINDER_BURST * cost_us)) {
            break;
        }
        remind(notices, b, turn, slot, &debt);
    }

    /* The round goes on where it has stopped. A new one would remind members whose replies are still on their way. */
    uint64_t pause_us = REMINDER_STEP * cost_us < ROUND_LEAST_US ? REMINDER_STEP * cost_us : ROUND_LEAST_US;
    if (own->unreminded > 0 && turn->now + 2 * pause_us < own->until) {
        timers_set(turn->timers, &own->timer, turn->now + pause_us);
    } else {
        own->unreminded = 0;
        await_round(own, turn);
    }
}
