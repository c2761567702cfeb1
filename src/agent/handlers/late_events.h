/* SPDX-License-Identifier: MIT
 *
 * Holds back the events that reach a node while it catches up. Repair brings them sender by sender, and before the writes that were
 * made with them. The wait lets those writes arrive, and the events then go on in the order in which they were sent. None is dropped, and
 * the journal keeps those that wait.
 *
 * A large event may be old only because its transfer was slow. So its age makes it late only if it was sent before the node returned.
 */
#ifndef HEARSAY_AGENT_HANDLERS_LATE_EVENTS_H
#define HEARSAY_AGENT_HANDLERS_LATE_EVENTS_H

#include "agent/handlers/validation.h"

/* Validation keeps only large events, and gets all of those after a restart, so the two can share a reader. An agent drops the events of
 * a reader that it does not know, so a new one would lose them in a rollback after a crash. */
constexpr uint64_t LATE_READER = VALIDATION_READER;
constexpr uint32_t LATE_EVENTS_MAX = 4096;  /* so many end the wait */
constexpr size_t LATE_BYTES_MAX = 64 << 20; /* and so do payloads of this size in all */

struct late_events {
    uint64_t period_ms, quiet_ms; /* those of coalesce.h; they can shorten the wait, but not prolong it */
    const char *self;
    void (*deliver)(void *context, const struct hearsay_event *event);
    /* 0, unless this node may just have lost packets. Even a fresh event can then be ahead of earlier writes and events, and the quiet
     * time counts only from the returned time, which is now or later. */
    uint64_t (*recovered_at)(void *context);
    bool (*was_frozen)(void *context);      /* has the process only just resumed? */
    uint64_t (*returned_at)(void *context); /* when the node last started, recovered, or met a member */
    void *context;
    struct event_journal *journal; /* may be nullptr */

    struct late_event *oldest, *newest; /* in the order of arrival */
    struct late_sender *senders;
    uint32_t count, large_count;
    size_t bytes;
    uint64_t first_ms, last_ms; /* the period and the quiet time count from these */
};

/* Takes any event, and delivers it now or later. */
void late_events_take(struct late_events *l, const struct hearsay_event *event, uint64_t now_ms);
/* The journal has kept this event for LATE_READER. */
void late_events_resume(struct late_events *l, const struct hearsay_event *event, uint64_t now_ms);
/* When the wait is over; 0 = no event waits. */
[[nodiscard]] uint64_t late_events_due_ms(const struct late_events *l);
/* Delivers all that wait. */
void late_events_release(struct late_events *l, uint64_t now_ms);
/* The journal still has those that waited. */
void late_events_deinit(struct late_events *l);

#endif
