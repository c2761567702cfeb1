/* SPDX-License-Identifier: MIT
 *
 * Says how the three histories differ, what becomes of a numbered message, and how long messages and senders are kept. The functions are
 * pure: history.c and catch_up.c gather the facts and act on the answers.
 *
 * Each process numbers its messages from 1. That sequence is called a *life*, and its highest number is the sender's *position*. Members
 * compare positions, so a node notices a gap and can ask for what it lacks. Once it has had one message of a life, it *follows* that life:
 * all later messages concern it. Until then, only those concern it that were sent after it joined (event_start.h).
 *
 * For example, A sends event 1, and then B joins. A sends 2 and 3, restarts, and sends event 1 of a new life. B skips the old 1, delivers 2
 * and loses 3. The new 1 names the former life, so it waits while B asks the members for 3. If one has it, B delivers both in order. If
 * none has, B reports 3 as missed and then delivers the new 1.
 */
#ifndef HEARSAY_SERF_HISTORY_RULES_H
#define HEARSAY_SERF_HISTORY_RULES_H

#include <stdint.h>

/* Above this many senders the oldest are forgotten, so that many short-lived processes cannot fill the memory. With far fewer, a node could
 * no longer catch up on the events of senders that still matter. */
#define HISTORY_SENDERS_MAX 65536

enum history_kind {
    HISTORY_EVENTS,  /* user events */
    HISTORY_NOTICES, /* queries and intents */
    HISTORY_LARGE,   /* large events, which members fetch (replication/large/large_events.h) */
    HISTORY_KINDS
};

/* One row of the table in history_rules.c. */
struct history_traits {
    bool is_ordered;            /* the host gets each message once and in order, or a report of the gap. Others take effect on arrival */
    bool is_confirmed;          /* a receiver tells the sender what it has got, so that the sender knows when it may stop */
    bool is_kept_for_absentees; /* a message stays beyond its first minute while a member is away */
    bool keeps_old_senders;     /* a position outlasts sender_lifetime_us while there are few, so that old messages are never repeated */
    bool is_resent;             /* a member that lacks a message gets it in a datagram */
    bool can_be_fetched;        /* it can get it over TCP */

    /* All nodes must use the same two lifetimes, or their sketches differ. */
    int64_t fact_lifetime_us; /* anti-entropy compares a position for so long after the sender's last message */
    int64_t sender_lifetime_us;

    bool has_lifetime_option; /* event_history_s is the lifetime of a message, if that is longer than the next field */
    int64_t entry_lifetime_min_us;
    uint32_t size_divisor; /* the history may take event_history_mib divided by this; 0 = it may take fixed_bytes */
    uint64_t fixed_bytes;
    uint32_t entry_cost_min; /* a smaller message counts as this many bytes */
    int64_t backlog_us;      /* a newcomer also gets what was sent this long before it joined */
};

const struct history_traits *history_rules_traits(enum history_kind kind);
int64_t history_rules_entry_lifetime_us(enum history_kind kind, uint32_t event_history_s);
uint64_t history_rules_bytes_max(enum history_kind kind, uint32_t event_history_mib);

/* ---- delivering ---- */

/* The life that the first event of a new life names as its predecessor. */
struct former_life_facts {
    uint64_t next;      /* we have delivered or skipped its numbers below this */
    uint64_t named_end; /* the new life says that it had the numbers below this */
    uint64_t known_end; /* we know that it had the numbers below this */
    bool has_same_name; /* otherwise the new life began on a copy of another member's disk */
    uint64_t waited_us;
};

/* An event whose turn has come. */
struct event_facts {
    bool is_readable;
    bool is_followed;         /* we follow its life, at the latest from this event on */
    bool is_spent;            /* it counts as delivered, because a copy without a number came first, as from Serf */
    bool is_superseded;       /* we have delivered a later event of the sender's next life */
    bool was_sent_in_absence; /* after our former run had stopped, which kept no positions (event_start.h) */
};

enum history_outcome {
    OUTCOME_DELIVERED,
    OUTCOME_MISSED, /* the host is told that it has lost an event */
    OUTCOME_SKIPPED /* the host loses nothing */
};

/* Must the first event of the new life wait? */
bool history_rules_awaits_former(const struct former_life_facts *former);
enum history_outcome history_rules_outcome(const struct event_facts *event);
/* Returns the age beyond which no message of a sender concerns us; UINT32_MAX if all do. start_ms: the age of our own start. */
uint32_t history_rules_horizon_ms(enum history_kind kind, bool is_followed, uint32_t start_ms);

/* ---- searching (gap.h turns these answers into times) ---- */

/* The first missing message of a sender. */
struct search_facts {
    bool was_dropped;        /* a member has had it, and has dropped it */
    bool is_long_expired;    /* by that member's account, its lifetime ended over a minute ago */
    bool has_sender_expired; /* even the sender's last message is too old to be kept */
    bool holds_up_events;    /* later events of the sender, or of its next life, have arrived */
    bool has_unnumbered;     /* events from Serf wait for their numbered copies, and one of them may be this message */
};

/* How many members must say that they lack the message before we stop asking the others? */
uint32_t history_rules_answers_needed(enum history_kind kind, const struct search_facts *search);
/* May the search go on until a silent or failed sender returns? */
bool history_rules_can_wait(enum history_kind kind, const struct search_facts *search);

/* ---- forgetting ---- */

struct entry_facts {
    int64_t age_us, lifetime_us;
    int64_t held_us; /* since it reached us */
    bool is_needed;  /* a member that is away, or has only just returned, may have missed it */
};

/* A position that a member reports of a sender that we do not know. */
struct position_facts {
    int64_t age_us;      /* of the sender's last message */
    bool precedes_start; /* none of its messages concerns us */
    uint32_t senders;    /* that we know */
};

struct sender_facts {
    bool is_own;
    bool has_entries; /* we keep messages of it */
    bool has_gap;
};

bool history_rules_is_expired(const struct entry_facts *entry);
/* Do we add the sender? */
bool history_rules_records_position(enum history_kind kind, const struct position_facts *position);
/* Do we forget senders after their sender_lifetime_us, when we know this many? */
bool history_rules_senders_expire(enum history_kind kind, uint32_t senders);
/* Must we keep this sender, however old it is? */
bool history_rules_needs_sender(enum history_kind kind, const struct sender_facts *sender);

#endif
