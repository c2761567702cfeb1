/* SPDX-License-Identifier: MIT
 *
 * Decides which events concern a node that has just started, so that it neither repeats old events nor misses new ones. A known position of
 * the sender always decides (history.h). Otherwise the state does:
 *
 *     state     entered by                      delivers                                      reports as missed
 *     ALONE     creation                        its own events
 *     NEWCOMER  the first member                what is sent after the join
 *     JOURNAL   restoring the former join       what is sent after that join
 *               or admitting the first member   or after the start
 *     SNAPSHOT  a Lamport clock of a run that   Lamport times above the clock, and what is    other events that were sent after
 *               kept no positions               sent after the start                          that run had stopped
 *
 * Only event_start.c changes the fields, or looks at the state. Times are host times.
 */
#ifndef HEARSAY_SERF_EVENT_START_H
#define HEARSAY_SERF_EVENT_START_H

#include "core/turn/turn.h"

/* A node's time as a member is capped at 40 days, so that it fits into 32 bits of milliseconds. */
#define EVENT_START_AGE_MAX_MS 3456000000U

enum event_start_state { EVENT_START_ALONE, EVENT_START_NEWCOMER, EVENT_START_JOURNAL, EVENT_START_SNAPSHOT };

struct event_start {
    enum event_start_state state;
    int64_t started_at;
    int64_t since;      /* when the node started or joined, as in the table */
    int64_t stopped_at; /* when the former run stopped, by a clock that may be wrong; INT64_MAX = unknown */
    uint64_t clock;     /* the former run has had the events up to this Lamport time */
    uint64_t least;     /* events without numbers are delivered from this Lamport time on */
    bool has_merged;    /* the node has merged the state of another node */
};

enum event_fate { FATE_DELIVER, FATE_SKIP, FATE_REPORT };

/* What a state sync does with the events in it. */
enum event_merge {
    MERGE_BY_NUMBERS, /* the events wait for their numbered copies */
    MERGE_MARK_OLD,   /* the same, but those below the clock count as delivered */
    MERGE_TAKE,       /* a newcomer's positions start after these events, so it gets them from this state or never */
    MERGE_START_HERE  /* the same, and it starts at the senders' positions in this state */
};

void event_start_init(struct event_start *start, int64_t now, uint64_t clock);
/* Call it when the node learns of another member. own_events: how many events the former runs of this node have sent. */
void event_start_on_member(struct event_start *start, int64_t at, uint64_t own_events);
void event_start_on_journal(struct event_start *start, int64_t joined_at);
/* A lone node joins this one, which has thus been the cluster since its start. A short job may send an event before they meet. */
void event_start_on_admission(struct event_start *start);
/* These two restore the Lamport clock of the former run, and when it stopped. See hearsay_restore_clock and hearsay_restore_downtime. */
void event_start_on_clock(struct event_start *start, const struct turn *turn, uint64_t clock, uint32_t age_ms);
void event_start_on_downtime(struct event_start *start, int64_t stopped_at);
/* Moves the start back by `ms`, because the host's clock may have stood still for that long. */
void event_start_on_lost_time(struct event_start *start, uint64_t ms);
/* Moves the start forward to `until`, because the node can no longer tell earlier events from repeats. */
void event_start_forget_until(struct event_start *start, int64_t until);
/* Decides what to do with the events in another node's state. clock: the event clock of that state. */
enum event_merge event_start_on_state(struct event_start *start, const struct turn *turn, uint64_t clock, bool replays);

/* Decides whether the node delivers, skips or reports an event. ltime is 0 if it is unknown. */
enum event_fate event_start_judge(const struct event_start *start, const struct turn *turn, int64_t sent_at, uint64_t ltime);
/* Decides whether the node skips or reports an event that it does not deliver. */
enum event_fate event_start_judge_undelivered(const struct event_start *start, const struct turn *turn, int64_t sent_at, uint64_t ltime);
/* Returns the age of the oldest event that the node asks for. */
uint32_t event_start_horizon_ms(const struct event_start *start, const struct turn *turn);
bool event_start_is_alone(const struct event_start *start);
/* False if a run without a journal may have gone beyond the restored positions. */
bool event_start_has_exact_positions(const struct event_start *start);

#endif
