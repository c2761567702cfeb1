/* SPDX-License-Identifier: MIT
 *
 * The state machine of a node's lifecycle. Each phase is a public state, except that the states JOINING and LEAVING have two phases
 * each. The other parts report what happens to them, and keep no flags of their own.
 */
#ifndef HEARSAY_LIFECYCLE_PHASE_H
#define HEARSAY_LIFECYCLE_PHASE_H

#include <hearsay/lifecycle.h>

enum phase {
    PHASE_ALONE,
    PHASE_JOINING,
    PHASE_DISPLACED, /* the node knows the cluster, but the cluster lists its name at another address and ignores it */
    PHASE_MEMBER,
    PHASE_REFUSED, /* its data is from another cluster (belonging.h) */
    PHASE_LEAVING,
    PHASE_EVICTING, /* it was evicted, and still sends its leave message */
    PHASE_EVICTED,
    PHASE_COUNT
};

enum phase_input {
    ON_JOIN,       /* the node gets seeds, a snapshot or a join */
    ON_NOBODY,     /* it is the first node, or no seed is left to wait for */
    ON_MEETING,    /* it learns of a living member */
    ON_OBJECTION,  /* on trial, it hears another cluster's id */
    ON_NAME_HELD,  /* a peer lists its name as suspect or failed at another address */
    ON_NAME_GIVEN, /* a peer lists its name as alive at another address */
    ON_NAME_FREE,  /* a peer lists its name at no other address, or the node wins the vote on the name */
    ON_LEAVE,
    ON_EVICTION,
    ON_GOODBYE_DONE, /* it has finished sending its leave message */
    ON_WAKING,       /* it has given up its member list after a long suspension */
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
