/* SPDX-License-Identifier: MIT
 *
 * Numbered messages, by sender. A sender has a random life and counts from 1. A life's first event names the sender's
 * former life, if it knows one, and waits for that life's events. A node has three histories:
 *  - User events. Each sender's are delivered once and in order, or reported as missed.
 *  - Notices: queries and intents. They count as they come, and are only kept for a minute.
 *  - Large events, as user events. Their lives are even, and all others odd. Their entries are fetched (replication/large_events.h).
 * Recent messages are kept for members that missed them. This file sends nothing: catch_up.c asks and answers.
 */
#ifndef HEARSAY_SERF_HISTORY_H
#define HEARSAY_SERF_HISTORY_H

#include "core/base/sketch.h"
#include "core/turn/turn.h"
#include "core/wire/repair_message.h"
#include "core/wire/serf_message.h"
#include "core/serf/gap.h"
#include "core/serf/event_start.h"

#include <hearsay/hearsay.h>

enum history_kind { HISTORY_EVENTS, HISTORY_NOTICES, HISTORY_LARGE, HISTORY_KINDS };

#define HISTORY_LARGE_HEAD 9 /* of a large event: a number that makes it unique 8, size of the name 1; then name and payload */

struct history_entry {
    struct history_entry *newer; /* by arrival, of any sender */
    struct history_sender *sender;
    uint64_t number, id;      /* id: by which it is fetched */
    int64_t sent_at, came_at; /* host times; the first at the latest */
    uint32_t size;
    bool is_spent;    /* the host has had it without its number */
    bool is_withheld; /* no judge has approved it, so nobody gets it from us */
    uint8_t bytes[];  /* a type byte, then the user message with its stamp, or the large event */
};

struct history_sender {
    uint64_t life;
    uint64_t next;                        /* all numbers below are delivered or skipped */
    uint64_t end;                         /* one more than the highest number that is known to exist */
    uint64_t fact;                        /* stands in the sketch; 0 = none */
    int64_t last_at, gone_at, touched_at; /* host times: end - 1 was sent; the newest that is not kept was sent; the last change */
    struct history_entry **entries;       /* by number, from `first` on */
    uint32_t first, count, capacity;
    uint64_t former_life, former_end; /* our number 1 waits for that life's numbers below former_end */
    int64_t succeeded_at;             /* host time of the next life's first event, once that is delivered */
    bool is_anchored;                 /* we have had one of its messages, so all later ones concern us */
    bool has_successor;               /* a later life of the sender waits for this one */
    bool is_age_restored;             /* last_at may leave out our downtime */
    struct gap search;                /* for the number `next`, while next < end */
    uint8_t name_size;
    char name[]; /* as we first heard it. A sender that restarts under another name puts the new one into its stamps */
};

struct history {
    enum history_kind kind;
    struct sketch *sketch;           /* has a fact for each sender that has sent lately */
    struct history_sender **senders; /* by life */
    uint32_t count, capacity;
    uint64_t life;              /* ours; 0 = not chosen yet */
    struct history_sender *own; /* NULL = that life has no message yet */
    uint64_t restored[2];       /* our former lives: the latest, and the one before it */
    struct history_entry *oldest, *newest;
    size_t bytes;
    struct event_start start;
    uint64_t skipped_at;                 /* host time when we last passed numbers whose events we have not seen; 0 = never */
    int64_t needed_from[2], reviewed_at; /* host times: the last two results of history_review, and when it ran */
    struct timer timer;                  /* number: kind */
};

void history_init(struct history *h, enum history_kind kind, struct sketch *sketch);
void history_deinit(struct history *h, const struct hearsay_allocator *memory);
/* Another member is known. */
void history_on_member(struct history *h, const struct turn *turn);
/* A former run became a member at this host time. */
void history_restore_join(struct history *h, int64_t at);

static inline enum history_kind history_kind_of(uint64_t life)
{
    return life % 2 == 0 ? HISTORY_LARGE : HISTORY_EVENTS;
}

struct history_origin {
    uint32_t teller; /* slot, or UINT32_MAX */
    bool is_own;     /* of this life or a former one */
};

/* Keeps a message, given without its first byte. NULL if it is known, or if memory is out. Call history_deliver next. */
struct history_entry *history_add(struct history *h, struct turn *turn, const struct serf_stamp *stamp, struct hearsay_bytes message,
                                  struct history_origin origin);
/* Appends the stamp to a message of ours in w, which begins with MESSAGE_USER, and keeps the message. It delivers an event too. Does
 * nothing if this node does not number its messages. False without memory: then w is as it was. */
bool history_add_own(struct history *h, struct turn *turn, struct hearsay_bytes self, struct writer *w);
/* Our life, which begins now if there is none. */
uint64_t history_own_life(struct history *h, struct turn *turn, struct hearsay_bytes self);
/* Completes a stamp of ours. former_life came before the life of the stamp, or is 0. */
struct serf_stamp history_stamp(const struct history *h, const struct turn *turn, struct serf_stamp stamp, uint64_t former_life);
/* Delivers the sender's events as far as none is missing. */
void history_deliver(struct history *h, struct turn *turn, struct history_sender *s);
/* Was this notice sent while the node was a member? */
bool history_concerns_us(const struct history *h, const struct turn *turn, const struct history_sender *s, int64_t sent_at);
/* The numbers below `to` will never come; the newest was sent by gone_at. They are reported as missed, unless is_silent. */
void history_skip(struct history *h, struct turn *turn, struct history_sender *s, uint64_t to, int64_t gone_at, bool is_silent);

/* Another member says how far a sender has got. starts_here: we begin at that position, unless we have had messages of the sender. */
void history_hear_position(struct history *h, struct turn *turn, const struct repair_position *position, uint32_t teller, bool starts_here);
void history_put_position(const struct history *h, const struct turn *turn, const struct history_sender *s, struct writer *w);
/* The position that a former run had reached. Our own lives come oldest first. Unless is_exact, a run without a journal
 * may have gone further. False without memory. */
bool history_restore(struct history *h, struct turn *turn, const struct repair_position *position, bool is_own, bool is_exact);
/* The life that came before a restored one under its name, or 0. A copy of a disk has such lives of another member. */
uint64_t history_restored_before(const struct history *h, const struct history_sender *s);

struct history_sender *history_find(const struct history *h, uint64_t life);
/* NULL if no kept message has this id. */
struct history_entry *history_find_id(const struct history *h, uint64_t id);
/* Would a message of this size displace one of ours that the members have had no time to fetch? */
bool history_is_crowded(const struct history *h, const struct turn *turn, size_t size);
/* The event of a kept message. False if it is malformed. */
bool history_describe(const struct history *h, const struct turn *turn, const struct history_entry *e, struct hearsay_past_event *event);
/* The index in s->entries of the first kept message from this number on; first + count if there is none. */
uint32_t history_index(const struct history_sender *s, uint64_t number);
uint32_t history_age_ms(const struct turn *turn, int64_t at);
/* Is a message that was sent at this host time too old to be kept? */
bool history_has_expired(const struct history *h, const struct turn *turn, int64_t sent_at);
/* The age beyond which no message of this sender can concern us; UINT32_MAX = all do. */
uint32_t history_horizon_ms(const struct history *h, const struct turn *turn, const struct history_sender *s);
/* Events are kept for a minute, and beyond that only while a member is away. Call history_review whenever this returns true. */
bool history_wants_review(const struct history *h, const struct turn *turn);
/* away_ms: for how long the member that has been away longest is away; UINT32_MAX = unknown. */
void history_review(struct history *h, const struct turn *turn, uint32_t away_ms);
/* Events that were sent before this host time are not needed any more. */
int64_t history_needed_from(const struct history *h);
/* Forgets what is too old, and sets the timer for that and for the next search. */
void history_tidy(struct history *h, struct turn *turn);
/* Makes the timer fire by this instant. */
void history_wake(struct history *h, struct turn *turn, uint64_t at);

#endif
