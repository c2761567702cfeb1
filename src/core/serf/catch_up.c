/* SPDX-License-Identifier: MIT
 *
 * See catch_up.h.
 */
#include "core/serf/catch_up.h"

#include "core/membership/abilities.h"
#include "core/membership/recipient.h"
#include "core/spread/packing.h"

#define RANGES_MAX 24
#define RESENT_PACKETS_MAX 16 /* in answer to one input */
#define ASKS_AT_ONCE 32       /* senders that one turn asks about */
#define ASK_AGAIN_US 200000u
#define ASKS_QUICK 20          /* later ones follow every second */
#define HORIZON_SLACK_MS 5000u /* for the time that the question takes */
#define DENIALS_ENOUGH 10
#define PATIENCE_US 3000000u         /* when members answer, but nobody has the number or has had it */
#define PATIENCE_ABSENT_US 10000000u /* the same, while the sender is failed or unknown: all who answer may have just restarted */
#define PATIENCE_SENDER_US 30000000u /* the same, while the sender lives and has not answered */
#define DOUBT_MOST_US 120000000u
#define FETCHED_MAX 64               /* ids in one answer */
#define PATIENCE_ALONE_US 600000000u /* when nobody answers */

static bool may_ask(const struct members *m, uint32_t slot)
{
    if (slot >= m->used || !members_is_other_living(m, slot, NULL)) {
        return false;
    }
    return (abilities_of(members_at(m, slot)) & HEARSAY_CAN_REPAIR) != 0 || !members_at(m, slot)->can_fetch;
}

static uint32_t slot_of_sender(const struct members *m, const struct history_sender *s)
{
    return members_find(m, bytes_of(s->name, s->name_size));
}

static uint32_t choose_holder(const struct members *m, struct turn *turn, struct history_sender *s)
{
    struct history_search *search = &s->search;
    uint32_t preferred = search->asks == 0 ? search->teller : search->asks % 4 == 1 ? slot_of_sender(m, s) : MEMBERS_NONE;
    if (may_ask(m, preferred) && !(search->asks > 0 && search->has_sender_answered)) {
        return preferred;
    }
    search->cursor = search->cursor == 0 ? 1 + (uint32_t)rng_below(turn->rng, m->used) : search->cursor;
    for (uint32_t tries = 0; tries < m->used; tries++) {
        uint32_t slot = search->cursor++ % m->used;
        if (may_ask(m, slot)) {
            return slot;
        }
    }
    return MEMBERS_NONE;
}

static void ask(struct history *h, const struct membership *b, struct turn *turn, struct history_sender *s)
{
    uint8_t body[REPAIR_MESSAGE_BODY_MAX];
    struct writer w = writer_of(body, sizeof body);
    uint32_t slot = choose_holder(&b->members, turn, s), horizon_ms = history_horizon_ms(h, turn, s);
    s->search.ask_at = turn->now + (s->search.asks++ < ASKS_QUICK ? ASK_AGAIN_US : 5 * ASK_AGAIN_US) + turn->far_us;
    history_wake(h, turn, s->search.ask_at);
    struct repair_ask question = {
        .history = (uint8_t)h->kind, .life = s->life, .horizon_ms = horizon_ms == UINT32_MAX ? horizon_ms : horizon_ms + HORIZON_SLACK_MS};
    uint64_t from = s->next;
    for (uint32_t at = history_index(s, from), last = s->first + s->count; at <= last && question.count < RANGES_MAX; at++) {
        uint64_t end = at < last ? s->entries[at]->number : s->end;
        if (from < end) {
            question.ranges[question.count++] = (struct repair_range){from, end};
        }
        from = end + 1;
    }
    if (slot != MEMBERS_NONE && question.count > 0) {
        repair_message_encode_ask(&w, &question);
        recipient_send_repair(b, turn, slot, REPAIR_ASK, writer_bytes(&w));
    }
}

/* Gives up on the first missing numbers if the answers so far are reason enough. */
static bool give_up(struct history *h, const struct members *m, struct turn *turn, struct history_sender *s)
{
    const struct history_search *search = &s->search;
    uint32_t sender = slot_of_sender(m, s), enough = m->listed + 1 < DENIALS_ENOUGH ? m->listed + 1 : DENIALS_ENOUGH;
    bool awaits_sender = !search->has_sender_answered && may_ask(m, sender);
    bool is_absent =
        h->kind != HISTORY_NOTICES && !search->has_sender_answered && (sender == MEMBERS_NONE || !members_is_living(m, sender));
    uint64_t patience = search->answers == 0 ? PATIENCE_ALONE_US
                        : awaits_sender      ? PATIENCE_SENDER_US
                                             : (is_absent ? PATIENCE_ABSENT_US : PATIENCE_US) + 10 * turn->far_us;
    bool is_denied = search->denials >= (h->kind == HISTORY_NOTICES ? 2 : enough) && !awaits_sender && !is_absent;
    if (!is_denied &&
        (turn->now - search->since < patience || (search->answers < enough && turn->now - search->since < PATIENCE_SENDER_US))) {
        return false;
    }
    uint64_t next = s->next;
    bool is_dated = search->denials > 0 && h->former_clock != 0; /* the date tells whether a former run has had them */
    history_skip(h, turn, s, search->denials > 0 ? search->kept_from : s->end, is_dated ? search->gone_at : s->last_at, false);
    return s->next != next;
}

/* A node that is alone or isolated does not know who is away. */
static uint32_t longest_absence_ms(const struct members *m, const struct turn *turn, bool is_isolated)
{
    uint64_t longest = turn->population <= 1 || is_isolated ? UINT32_MAX : 0;
    for (uint32_t slot = 0; slot < m->used; slot++) {
        const struct member *member = members_at(m, slot);
        uint64_t away = member->identity == NULL || member->state == MESSAGE_STATE_ALIVE ? 0 : members_state_age_ms(member, turn);
        longest = member->is_remembered ? UINT32_MAX : away > longest ? away : longest;
    }
    return longest < UINT32_MAX ? (uint32_t)longest : UINT32_MAX;
}

/* Doubts of this age are over. They end early when every member that may have sent a numbered event has shown that it did not. */
static uint64_t doubt_us(struct events *e, const struct members *m, const struct turn *turn)
{
    uint64_t us = turn->host_now - e->doubted_at;
    for (uint32_t slot = 0; slot < m->used; slot++) {
        const struct member *member = members_at(m, slot);
        bool may_send = slot != m->self && member->identity != NULL && member->status != MEMBERS_STATUS_LEFT &&
                        (members_lives(member) || members_state_age_ms(member, turn) < DOUBT_MOST_US / 1000);
        if (may_send && (slot >= EVENTS_CLEARED_MAX || (e->cleared[slot / 64] >> slot % 64 & 1) == 0)) {
            return DOUBT_MOST_US;
        }
    }
    e->doubted_at = turn->host_now;
    memset(e->cleared, 0, sizeof e->cleared);
    return us < DOUBT_MOST_US ? us : DOUBT_MOST_US;
}

/* Has an isolation left us with members of Serf only? Then the senders that we buried meanwhile may live, and keep the numbers. */
static bool is_cut_off_from_numbers(const struct members *m, const struct turn *turn, uint64_t isolated_until)
{
    bool has_buried = false;
    for (uint32_t slot = 0; slot < m->used && isolated_until != 0; slot++) {
        const struct member *member = members_at(m, slot);
        if (slot == m->self || member->identity == NULL || (abilities_of(member) & HEARSAY_CAN_REPAIR) == 0) {
            continue;
        }
        if (members_lives(member)) {
            return false;
        }
        uint64_t age_us = members_state_age_ms(member, turn) * UINT64_C(1000);
        has_buried |= member->status == MEMBERS_STATUS_FAILED && age_us >= turn->now - isolated_until &&
                      age_us < turn->options->event_history_s * UINT64_C(1000000);
    }
    return has_buried;
}

void catch_up_on_timer(struct serf *serf, const struct membership *b, struct turn *turn, enum history_kind kind, uint64_t isolated_until)
{
    bool is_isolated = isolated_until == turn->now;
    struct history *h = &serf->histories[kind];
    bool is_searching = is_isolated;
    for (uint32_t i = 0, asked = 0; i < h->count; i++) {
        struct history_sender *s = h->senders[i];
        is_searching |= s->next < s->end;
        if (s->search.ask_at == 0 || s->search.ask_at > turn->now) {
            continue;
        }
        history_deliver(h, turn, s);
        uint32_t at = history_index(s, s->next);
        bool is_held = at < s->first + s->count && s->entries[at]->number == s->next; /* by a former life, or for lack of memory */
        if (is_held || asked++ >= ASKS_AT_ONCE) {
            s->search.ask_at = turn->now + ASK_AGAIN_US / 10;
        } else if (s->next < s->end && !give_up(h, &b->members, turn, s)) {
            ask(h, b, turn, s);
        }
    }
    if (history_wants_review(h, turn)) {
        history_review(h, turn, longest_absence_ms(&b->members, turn, is_isolated));
    }
    if (kind == HISTORY_EVENTS && serf->events.has_doubts) {
        is_searching = is_searching || is_cut_off_from_numbers(&b->members, turn, isolated_until);
        events_settle_doubts(&serf->events, turn, is_searching ? UINT64_MAX : doubt_us(&serf->events, &b->members, turn));
    }
    history_tidy(h, turn);
}

void catch_up_tell_own(const struct serf *serf, struct membership *b, struct turn *turn)
{
    uint8_t body[2 * REPAIR_POSITION_BYTES];
    struct writer w = writer_of(body, sizeof body);
    for (const struct history *h = serf->histories; h < serf->histories + HISTORY_KINDS; h++) {
        if (h->own != NULL && h->kind != HISTORY_NOTICES) {
            history_put_position(h, turn, h->own, &w);
        }
    }
    struct ring_links links = rings_links(b, turn);
    for (uint32_t i = 0; i < links.count && w.size > 0; i++) {
        recipient_send_repair(b, turn, links.slots[i], REPAIR_POSITIONS, writer_bytes(&w));
    }
}

/* ---- answering ---- */

/* Some paths drop large datagrams, so the asker also learns the ids by which it can fetch long messages over TCP. */
static void resend(struct serf *serf, struct recipient_batch *batch, struct history_entry *e, enum history_kind kind,
                   struct repair_words *ids)
{
    if (kind != HISTORY_NOTICES && (kind == HISTORY_LARGE || e->size > PACKING_LARGE) && !e->is_withheld) {
        ids->words[ids->count++] = e->id;
    }
    if (kind != HISTORY_LARGE) {
        serf_message_set_age(e->bytes + 1, e->size - 1, history_age_ms(batch->turn, e->sent_at));
        recipient_add(batch, bytes_of(e->bytes, e->size));
        events_charge(&serf->events, batch->turn, e->size);
    }
    batch->turn->counters->events_resent++;
}

/* What the asker need not wait for: the lowest number that we can send, and when the one before it was sent. 0 = we lack `first` too. */
static uint64_t first_kept(const struct history_sender *s, const struct turn *turn, uint64_t first, uint32_t horizon_ms, int64_t *gone_at)
{
    uint32_t at = history_index(s, first), last = s->first + s->count;
    bool has_first = at < last && s->entries[at]->number == first;
    *gone_at = has_first ? INT64_MIN / 2 : s->gone_at;
    if (has_first ? s->entries[at]->is_withheld && history_age_ms(turn, s->entries[at]->sent_at) <= horizon_ms : first >= s->next) {
        return 0;
    }
    for (; at < last && s->entries[at]->number < s->next && history_age_ms(turn, s->entries[at]->sent_at) > horizon_ms; at++, first++) {
        if (has_first && s->entries[at]->number != first) {
            break; /* those of the gap may be younger, so they need an answer of their own */
        }
        *gone_at = s->entries[at]->sent_at > *gone_at ? s->entries[at]->sent_at : *gone_at;
    }
    return has_first ? first : at < last && s->entries[at]->number < s->next ? s->entries[at]->number : s->next;
}

static void on_ask(struct serf *serf, const struct membership *b, struct turn *turn, uint32_t slot, const struct repair_ask *question)
{
    uint8_t head[REPAIR_MESSAGE_HEAD], body[REPAIR_RESENT_BYTES], bytes[REPAIR_MESSAGE_HEAD + sizeof body];
    struct writer w = writer_of(head, sizeof head);
    repair_message_encode(&w, REPAIR_FACTS, bytes_of(NULL, 0));
    struct recipient_batch batch = {.membership = b, .turn = turn, .slot = slot, .head = writer_bytes(&w)};
    const struct history_sender *s = history_find(&serf->histories[question->history], question->life);
    struct repair_words ids = {.count = 0};
    int64_t gone_at = 0;
    uint64_t first = question->ranges[0].first;
    uint64_t kept = s == NULL ? 0 : first_kept(s, turn, first, question->horizon_ms, &gone_at), sent = kept;
    for (unsigned i = 0; s != NULL && i < question->count; i++) {
        struct repair_range range = question->ranges[i];
        for (uint32_t at = history_index(s, range.first > sent ? range.first : sent);
             at < s->first + s->count && s->entries[at]->number < range.end && turn->answers < RESENT_PACKETS_MAX &&
             ids.count < FETCHED_MAX;
             at++) {
            resend(serf, &batch, s->entries[at], (enum history_kind)question->history, &ids);
            sent = s->entries[at]->number + 1;
        }
    }
    struct writer end = writer_of(body, sizeof body), whole = writer_of(bytes, sizeof bytes);
    repair_message_encode_resent(&end,
                                 &(struct repair_resent){question->history, question->life, first, kept, history_age_ms(turn, gone_at)});
    repair_message_encode(&whole, REPAIR_RESENT, writer_bytes(&end));
    recipient_add(&batch, writer_bytes(&whole));
    recipient_flush(&batch);
    if (ids.count > 0) {
        uint8_t words[8 * FETCHED_MAX];
        struct writer list = writer_of(words, sizeof words);
        repair_message_encode_words(&list, &ids);
        recipient_send_repair(b, turn, slot, REPAIR_FETCH, writer_bytes(&list));
    }
}

static void on_resent(struct history *h, const struct membership *b, struct turn *turn, uint32_t slot, const struct repair_resent *resent)
{
    struct history_sender *s = history_find(h, resent->life);
    uint64_t first = resent->first, kept = resent->kept;
    int64_t gone_at = (int64_t)turn->host_now - (int64_t)resent->gone_ms * 1000;
    if (s == NULL || s->next == s->end) {
        return;
    }
    struct history_search *search = &s->search;
    if (first == s->next && kept > first && history_age_ms(turn, gone_at) > history_horizon_ms(h, turn, s)) {
        history_skip(h, turn, s, kept, gone_at, true);
    } else if (first == s->next && kept != first) { /* else its answer was lost on the way */
        search->answers++;
        search->has_sender_answered |= slot == slot_of_sender(&b->members, s);
        if (kept > first && (search->denials++ == 0 || kept < search->kept_from)) {
            search->kept_from = kept;
            search->gone_at = gone_at;
        }
        if (!give_up(h, &b->members, turn, s) && kept > first && search->asks < 2 * DENIALS_ENOUGH) {
            ask(h, b, turn, s);
        }
        return;
    }
    if (first < s->next && s->next < s->end && search->asks == 0) { /* it has helped, so it is asked for the rest */
        search->teller = slot;
        ask(h, b, turn, s);
    }
}

void catch_up_on_message(struct serf *serf, const struct membership *b, struct turn *turn, uint32_t slot,
                         const struct repair_message *message)
{
    struct reader r = reader_of(message->body);
    struct repair_position position;
    struct repair_ask question;
    struct repair_resent resent;
    if (message->kind == REPAIR_POSITIONS) {
        while (repair_message_next_position(&r, &position)) {
            history_hear_position(&serf->histories[position.history], turn, &position, slot, false);
        }
    } else if (message->kind == REPAIR_ASK && repair_message_decode_ask(message->body, &question)) {
        if (question.history == HISTORY_EVENTS) {
            event_flow_on_asked(&serf->events.flow, turn);
        }
        on_ask(serf, b, turn, slot, &question);
    } else if (message->kind == REPAIR_RESENT && repair_message_decode_resent(message->body, &resent)) {
        on_resent(&serf->histories[resent.history], b, turn, slot, &resent);
    } else {
        turn->counters->drop_malformed++;
    }
}
