/* SPDX-License-Identifier: MIT
 *
 * Decides what a join round has shown, and what follows it. A node may have several lists of seeds, and a *round* tries the seeds of one
 * list. The functions are pure: rounds.c gathers the facts when a round ends, and again when the pause after it is over.
 *
 * A list gets another round for one of two reasons. It *repeats* as the host has asked, and the host hears of each round. Or the node is
 * *stranded*, and tries a finished list again of its own accord. A round that finds only this node is a *lone* round. Enough of them prove
 * that no cluster exists yet, so the node stops joining and becomes its first member.
 *
 * For example, an agent has --retry-join with a name that lists only its own address. After three lone rounds, a second apart, it is the
 * first. From then on the list repeats at the join interval, so that the agent finds the hosts that the name lists later.
 */
#ifndef HEARSAY_LIFECYCLE_ROUND_RULES_H
#define HEARSAY_LIFECYCLE_ROUND_RULES_H

#include "core/base/join_fault.h"

#include <hearsay/lifecycle.h>

#define ROUND_NEVER UINT64_MAX

/* How the four kinds of lists differ. */
struct seed_kind {
    bool is_given;         /* somebody named the seeds for this run, so they say where the node belongs; a snapshot only remembers */
    bool is_configured;    /* the operator expects the seeds to answer, so their silence is reported */
    bool is_tried_in_turn; /* one seed after the other until one answers, instead of all at once */
    bool repeats_on_trial; /* it normally has one round, but repeats while the node is on trial */
    uint32_t lone_rounds;  /* so many in a row prove that the node is the first; 0 = no number does */
};

/* What a round has learned from the addresses that it could not join. A value further down outweighs those above it. */
enum round_finding {
    FOUND_NOTHING,  /* there was no address to try */
    FOUND_NO_NODE,  /* no node runs at any of the addresses, or a name does not resolve */
    FOUND_UNKNOWN,  /* a cluster may exist at one of them */
    FOUND_UNDECIDED /* on trial: a peer answered, but the other seeds must be heard first */
};

struct round_facts {
    /* the node */
    uint32_t interval_ms;      /* the join interval; 0 = none */
    bool never_repeats;        /* the host has set the interval to 0 on purpose, and has not just left the default */
    bool heals;                /* the option `healing` */
    bool is_joining;           /* it has met nobody yet, and is not ready */
    bool is_leaving;           /* or has been evicted */
    bool is_on_trial;          /* its key or label has changed, so it exchanges no data until it has found its own cluster (belonging.h) */
    bool is_alone;             /* it knows no other living member */
    bool lacks_hub;            /* others can reach it only through a hub, and it has lost that hub */
    bool has_newest_seed_list; /* there is an interval, and a REPEATED list that is not over */

    /* the list */
    enum hearsay_seed_kind kind;
    bool is_newest;        /* of those lists */
    bool is_awaited;       /* it keeps the node joining */
    bool is_over;          /* the host has been told that no round follows */
    bool has_joined;       /* one of its rounds has reached a seed */
    bool is_newest_joined; /* it has joined, and no newer list of its kind has */
    bool has_lost_seeds;   /* it names a member that has failed so long ago that the member table has dropped it (lost_seeds.h) */
    bool holds_up_store;   /* a new store on disk waits for one of its seeds */
    uint32_t lone_rounds;  /* in a row */

    /* its last round */
    bool has_contacted; /* it has joined a seed */
    bool found_self;    /* a seed resolves to this node */
    bool began_looking; /* it began on trial, before the first rounds of all given lists were over */
    enum round_finding finding;
};

/* What becomes of a list that gets no further round for now. */
enum list_fate {
    LIST_STAYS_OPEN, /* it is not over, so it may keep the node joining */
    LIST_IS_KEPT,    /* it is over, but a stranded node can try it again */
    LIST_IS_DROPPED
};

const struct seed_kind *round_rules_kind(enum hearsay_seed_kind kind);

/* What an address shows if a join through it fails. */
enum round_finding round_rules_finding(enum join_fault fault, bool has_store);
bool round_rules_has_failed(const struct round_facts *f);
bool round_rules_found_only_self(const struct round_facts *f);
/* Must the round begin again once the other lists have been heard, instead of ending now? */
bool round_rules_is_deferred(const struct round_facts *f);

/* Returns the number of lone rounds, with the one that has just ended. */
uint32_t round_rules_count_lone(const struct round_facts *f);
bool round_rules_proves_first(const struct round_facts *f);

bool round_rules_repeats(const struct round_facts *f);
bool round_rules_is_stranded(const struct round_facts *f);
/* Returns the pause before the list's next round, or ROUND_NEVER. */
uint64_t round_rules_pause_us(const struct round_facts *f);
enum list_fate round_rules_fate(const struct round_facts *f);

#endif
