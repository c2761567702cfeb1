/* SPDX-License-Identifier: MIT
 *
 * The state machine of a node's life, as two tables: what each input does to a phase, and what each phase allows. A phase is a public
 * state, except that JOINING and LEAVING have two each. The other parts report what happens to them, and keep no flags of their own.
 */
#ifndef HEARSAY_LIFECYCLE_PHASE_H
#define HEARSAY_LIFECYCLE_PHASE_H

#include <hearsay/lifecycle.h>

enum phase {
    PHASE_ALONE,
    PHASE_JOINING,
    PHASE_DISPLACED, /* it knows the cluster, but that has its name at another address and ignores it */
    PHASE_MEMBER,
    PHASE_REFUSED,
    PHASE_LEAVING,
    PHASE_EVICTING,
    PHASE_EVICTED,
    PHASE_COUNT
};

enum phase_input {
    ON_JOIN,       /* it gets seeds, a snapshot or a join */
    ON_NOBODY,     /* it is the first node, or nobody is left to wait for */
    ON_MEETING,    /* it learns of a living member */
    ON_OBJECTION,  /* on trial, it hears another cluster's id */
    ON_NAME_HELD,  /* a peer lists its name as suspect or failed at another address */
    ON_NAME_GIVEN, /* a peer lists its name as alive at another address */
    ON_NAME_FREE,  /* a peer lists neither, or the vote on the name lets it go on */
    ON_LEAVE,
    ON_EVICTION,
    ON_GOODBYE_DONE,
    PHASE_INPUTS
};

enum phase phase_after(enum phase phase, enum phase_input input);
hearsay_err phase_check(enum phase phase, enum hearsay_action action);
/* Does a node in this phase neither send datagrams nor talk on streams? */
bool phase_is_silent(enum phase phase);
enum hearsay_state phase_state(enum phase phase);
/* NULL if a node in this phase can be ready. */
const char *phase_why_unready(enum phase phase);

#endif
