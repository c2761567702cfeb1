/* SPDX-License-Identifier: MIT
 *
 * Forgets the messages and senders of a history once no member can need them, so that its memory stays bounded.
 */
#include "core/serf/history_internal.h"

#include "core/base/memory.h"

/* Two members may date the same event this far apart. */
#define AGES_DIFFER_US 10000000

bool history_expiry_wants_review(const struct history *h, const struct turn *turn)
{
    return h->kind != HISTORY_NOTICES && h->oldest != NULL && history_host_time(turn, 0) - h->reviewed_at >= HISTORY_REVIEW_US;
}

void history_expiry_review(struct history *h, const struct turn *turn, uint32_t away_ms)
{
    h->reviewed_at = history_host_time(turn, 0);
    h->needed_from[1] = h->needed_from[0];
    h->needed_from[0] = history_host_time(turn, away_ms) - HISTORY_MINUTE_US; /* a member fails some time before we notice */
}

static bool is_expired(const struct history *h, const struct turn *turn, const struct history_entry *e)
{
    int64_t now = history_host_time(turn, 0);
    return history_has_expired(h, turn, e->sent_at) || (now - e->came_at >= HISTORY_MINUTE_US && e->sent_at < history_needed_from(h));
}

/*
 * Returns a host time: the node forgets the senders that have not changed since then. With too many senders, it forgets those in the oldest
 * eighth of their time span.
 */
static int64_t forgotten_until(const struct history *h, int64_t now)
{
    int64_t first = now;
    for (uint32_t i = 0; i < h->count && h->count > HISTORY_SENDERS_MAX; i++) {
        const struct history_sender *s = h->senders[i];
        if (s != h->own && s->next == s->end && s->touched_at < first) {
            first = s->touched_at;
        }
    }

    if (first < now) {
        return first + (now - first) / 8;
    }
    if (h->kind == HISTORY_NOTICES || h->count > HISTORY_SENDERS_FEW) {
        return now - history_sender_lifetime_us(h);
    }
    return INT64_MIN;
}

/* Forgets a sender. Without its position we cannot recognise repeats of its events. So the node's start (event_start.h) moves past its
 * last event. */
static void forget_sender(struct history *h, struct turn *turn, struct history_sender *s)
{
    int64_t half_age = (history_host_time(turn, 0) - s->last_at) / 2,
            until = s->last_at + (half_age < AGES_DIFFER_US ? half_age : AGES_DIFFER_US);

    if (h->kind != HISTORY_NOTICES) {
        event_start_forget_until(&h->start, until);
    }

    sketch_toggle(h->sketch, s->fact);
    memory_free(turn->memory, s->entries);
    memory_free(turn->memory, s);
}

void history_expiry_tidy(struct history *h, struct turn *turn)
{
    int64_t now = history_host_time(turn, 0), until = forgotten_until(h, now);
    uint32_t kept = 0;
    while (h->oldest != NULL && (is_expired(h, turn, h->oldest) || h->oldest->came_at <= until)) {
        history_drop_oldest(h, turn);
    }
    if (h->oldest != NULL) {
        history_wake_for_entries(h, turn);
    }

    for (uint32_t i = 0; i < h->count; i++) {
        struct history_sender *s = h->senders[i];
        bool is_needed = s == h->own || s->count > 0 || (s->next < s->end && h->kind != HISTORY_NOTICES);
        history_update_fact(h, turn, s);
        if (!is_needed && s->touched_at <= until) {
            forget_sender(h, turn, s);
            continue;
        }

        h->senders[kept++] = s;
        if (s->fact != 0 || (!is_needed && until != INT64_MIN)) {
            history_wake_by_host_time(
                h, turn, s->fact != 0 ? s->last_at + history_fact_lifetime_us(h) : s->touched_at + history_sender_lifetime_us(h));
        }
        if (s->search.ask_at != 0) {
            history_wake(h, turn, s->search.ask_at);
        }
    }

    h->count = kept;
    if (kept > HISTORY_SENDERS_MAX) {
        history_wake_by_host_time(h, turn, now);
    }
}

void history_expiry_on_resumed(struct history *h, struct turn *turn, uint64_t suspended_ms)
{
    int64_t slept_us = (int64_t)turn_ms(suspended_ms < UINT32_MAX ? suspended_ms : UINT32_MAX);
    for (struct history_entry *e = h->oldest; e != NULL; e = e->newer) {
        if (e->sender->unconfirmed == 0 || e->number < e->sender->unconfirmed) {
            e->sent_at -= slept_us;
        }
    }

    for (uint32_t i = 0; i < h->count; i++) {
        struct history_sender *s = h->senders[i];
        s->gone_at -= slept_us;
        if (s->unconfirmed == 0 || s->end <= s->unconfirmed) {
            s->last_at -= slept_us;
        }
    }
    history_expiry_tidy(h, turn);
}
