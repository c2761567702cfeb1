/* SPDX-License-Identifier: MIT
 *
 * See confirmations.h.
 */
#include "core/replication/confirmations.h"

#include "core/base/search.h"
#include "core/membership/abilities.h"
#include "core/turn/outbox.h"
#include "core/turn/store_confirm.h"

/* A peer whose disk is still busy with the write does not answer. So the question is repeated, after pauses that double between these. */
constexpr uint64_t CONFIRM_PAUSE_LEAST_US = 20000;
constexpr uint64_t CONFIRM_PAUSE_MOST_US = 200000;

/* A peer may confirm some writes and not others, as when its store is full. So a receipt ends its lag only after this time. */
constexpr uint64_t CONFIRM_LAG_US = 60000000;

struct confirmation {
    struct timer timer; /* it comes first, because confirmations_on_timer casts it */
    struct confirmation *next;
    struct own_write write;
    uint64_t asked_at, patient_until;
    uint32_t ticket;
    bool has_strangers; /* some members have not said whether they hold a store */
    uint32_t count;
    uint64_t owed[]; /* by peer: its digest while it owes a receipt, or else 0 */
};

/* ---- whom we wait for ---- */

static bool holds_store_and_lives(const struct exchange *x, uint32_t peer)
{
    const struct members *m = &x->membership->members;
    const struct peer *p = &x->peers.list[peer];
    return !p->is_free && p->slot != MEMBERS_NONE && members_is_other_living(m, p->slot, nullptr) && members_read(m, p->slot)->can_store;
}

static bool owes_receipt(const struct exchange *x, const struct confirmation *c, uint32_t peer)
{
    return c->owed[peer] != 0 && peer < x->peers.count && c->owed[peer] == x->peers.list[peer].digest && holds_store_and_lives(x, peer);
}

static bool should_answer(const struct exchange *x, uint32_t peer)
{
    const struct peer *p = &x->peers.list[peer];
    return exchange_is_up(x, peer) && !p->is_foreign && p->lagged_at == 0;
}

static bool is_anybody_awaited(const struct exchange *x, const struct turn *turn, const struct confirmation *c)
{
    bool is_patient = turn->now < c->patient_until;
    for (uint32_t peer = 0; peer < c->count; peer++) {
        if (owes_receipt(x, c, peer) && (is_patient || should_answer(x, peer))) {
            return true;
        }
    }
    return is_patient && c->has_strangers;
}

/* Returns the name of one of the peers that have let the time run out. */
static const char *note_lagging_peers(struct exchange *x, const struct turn *turn, const struct confirmation *c)
{
    const char *name = nullptr;
    for (uint32_t peer = 0; peer < c->count; peer++) {
        if (owes_receipt(x, c, peer) && should_answer(x, peer)) {
            peers_note_lag(&x->peers, peer, turn->now);
            name = members_name(&x->membership->members, x->peers.list[peer].slot);
        }
    }
    return name;
}

/* ---- asking ---- */

static void end_confirmation(struct confirmations *all, struct turn *turn, struct confirmation *c, const char *lagging)
{
    struct hearsay_event done = {.type = HEARSAY_PUT_DONE, .ticket = c->ticket, .is_ok = lagging == nullptr, .member.name = lagging};
    outbox_notify(turn->outbox, &done);

    LIST_UNLINK(confirmation, all->first, c, next);
    timers_cancel(turn->timers, &c->timer);
    memory_free(turn->memory, c);
}

/* The write spreads by itself, so at first a question is enough. A peer that stays silent gets the entry. */
static void ask_owing_peers(struct confirmations *all, struct turn *turn, const struct confirmation *c)
{
    const struct exchange *x = all->copies->exchange;
    bool sends_entry = turn->now - c->asked_at >= CONFIRM_PAUSE_MOST_US + turn->far_us;
    for (uint32_t peer = 0; peer < c->count; peer++) {
        if (owes_receipt(x, c, peer) && !x->peers.list[peer].is_foreign) {
            copies_ask_about_own(all->copies, turn, peer, c->write, sends_entry);
        }
    }
}

static void plan_next_question(struct turn *turn, struct confirmation *c)
{
    uint64_t pause_us = min_u64(max_u64(turn->now - c->asked_at, CONFIRM_PAUSE_LEAST_US), CONFIRM_PAUSE_MOST_US);

    uint64_t limit = c->asked_at + turn_ms(STORE_CONFIRM_MS);
    if (turn->now < c->patient_until && c->patient_until < limit) {
        limit = c->patient_until;
    }
    timers_set(turn->timers, &c->timer, turn->now + pause_us < limit ? turn->now + pause_us : limit);
}

static void advance_confirmation(struct confirmations *all, struct turn *turn, struct confirmation *c)
{
    struct exchange *x = all->copies->exchange;
    if (!copies_hold_own(all->copies, c->write)) { /* it has expired */
        end_confirmation(all, turn, c, nullptr);
        return;
    }
    if (turn->now >= c->asked_at + turn_ms(STORE_CONFIRM_MS)) {
        end_confirmation(all, turn, c, note_lagging_peers(x, turn, c));
        return;
    }

    ask_owing_peers(all, turn, c); /* even if nobody is awaited, because only a receipt ends a lag */
    if (is_anybody_awaited(x, turn, c)) {
        plan_next_question(turn, c);
    } else {
        end_confirmation(all, turn, c, nullptr);
    }
}

bool confirmations_start(struct confirmations *all, struct turn *turn, struct own_write write, uint32_t patience_ms, uint32_t ticket)
{
    const struct exchange *x = all->copies->exchange;
    struct confirmation *c = memory_zeros(turn->memory, sizeof *c + x->peers.count * sizeof c->owed[0]);
    if (c == nullptr) {
        return false;
    }

    *c = (struct confirmation){.timer.kind = TIMER_CONFIRMATION,
                               .next = all->first,
                               .write = write,
                               .asked_at = turn->now,
                               .patient_until = turn->now + turn_ms(patience_ms),
                               .ticket = ticket,
                               .has_strangers = abilities_are_missing(&x->membership->members),
                               .count = x->peers.count};
    for (uint32_t peer = 0; peer < c->count; peer++) {
        c->owed[peer] = x->peers.list[peer].digest;
    }

    all->first = c;
    advance_confirmation(all, turn, c);
    return true;
}

void confirmations_on_timer(struct confirmations *all, struct turn *turn, struct timer *timer)
{
    advance_confirmation(all, turn, (struct confirmation *)timer);
}

/* ---- receipts ---- */

static void take_confirmation(void *context, struct turn *turn, uint32_t peer, uint64_t receipt)
{
    struct confirmations *all = context;
    struct exchange *x = all->copies->exchange;
    if (turn->now - x->peers.list[peer].lagged_at >= CONFIRM_LAG_US) {
        peers_note_lag(&x->peers, peer, 0);
    }

    for (struct confirmation *c = all->first, *next; c != nullptr; c = next) {
        next = c->next;
        if (peer >= c->count || copies_receipt(c->write.place, c->write.hlc) != receipt) {
            continue;
        }

        c->owed[peer] = 0;
        if (!is_anybody_awaited(x, turn, c)) {
            end_confirmation(all, turn, c, nullptr);
        }
    }
}

void confirmations_init(struct confirmations *all, struct copies *copies)
{
    *all = (struct confirmations){.copies = copies};
    copies_listen(copies, COPIES_FOR_EVENTS, take_confirmation, all);
}

void confirmations_deinit(struct confirmations *all, const struct hearsay_allocator *memory)
{
    for (struct confirmation *next; all->first != nullptr; all->first = next) {
        next = all->first->next;
        memory_free(memory, all->first);
    }
}
