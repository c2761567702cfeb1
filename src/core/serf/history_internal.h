/* SPDX-License-Identifier: MIT
 *
 * Holds the limits, lifetimes and helpers that history.c and history_expiry.c share. Other files use history.h.
 */
#ifndef HEARSAY_SERF_HISTORY_INTERNAL_H
#define HEARSAY_SERF_HISTORY_INTERNAL_H

#include "core/serf/history.h"

#define HISTORY_SENDERS_MAX 65536  /* above it the oldest are forgotten */
#define HISTORY_SENDERS_FEW 1024   /* up to this many senders of events, none expires */
#define HISTORY_REVIEW_US 30000000 /* a member that is back has at least this long to ask */
#define HISTORY_MINUTE_US INT64_C(60000000)

/* A *fact* is the hash of a sender's position in the sketch that anti-entropy compares. All nodes must use the same lifetimes for facts
 * and senders, or their sketches differ. */
static inline int64_t history_fact_lifetime_us(const struct history *h)
{
    return h->kind != HISTORY_NOTICES ? 60 * HISTORY_MINUTE_US : HISTORY_MINUTE_US;
}

static inline int64_t history_sender_lifetime_us(const struct history *h)
{
    return h->kind != HISTORY_NOTICES ? HISTORY_MINUTE_US * 60 * 24 : 2 * HISTORY_MINUTE_US;
}

static inline int64_t history_entry_lifetime_us(const struct history *h, const struct turn *turn)
{
    int64_t us = h->kind != HISTORY_NOTICES ? (int64_t)turn->options->event_history_s * 1000000 : HISTORY_MINUTE_US;
    if (h->kind == HISTORY_LARGE && us < 5 * HISTORY_MINUTE_US) {
        return 5 * HISTORY_MINUTE_US; /* members of older versions fetch them for this long */
    }
    return us;
}

/* Returns the host time that lies age_ms in the past. */
static inline int64_t history_host_time(const struct turn *turn, uint32_t age_ms)
{
    return (int64_t)turn->host_now - (int64_t)age_ms * 1000;
}

void history_drop_oldest(struct history *h, struct turn *turn);
/* Keeps the sender's position in the sketch while its last message is recent, and takes it out afterwards. */
void history_update_fact(struct history *h, const struct turn *turn, struct history_sender *s);
/* Makes the timer fire shortly after this host time. */
void history_wake_by_host_time(struct history *h, struct turn *turn, int64_t at);
/* Makes the timer fire when the oldest message expires, or for the next review. */
void history_wake_for_entries(struct history *h, struct turn *turn);

#endif
