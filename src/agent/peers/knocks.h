/* SPDX-License-Identifier: MIT
 *
 * A knock is one connection to a member's address, which sends nothing. Members open none to a failed member, so their facts about it grow
 * old; a knock renews them. It shows whether the host is silent, refuses, has a frozen process or a running one. Its handshake also
 * measures the path alone, because the kernel answers that even for a slow process.
 *
 * The agent knocks only while somebody looks (survey.h).
 */
#ifndef HEARSAY_AGENT_KNOCKS_H
#define HEARSAY_AGENT_KNOCKS_H

#include "agent/agent.h"
#include "common/explain/evidence.h"

#define KNOCKS_MAX 32 /* members; others get their turn when these are no longer wanted */

enum knock_aim {
    KNOCK_STATE, /* of a member that is gone */
    KNOCK_DELAY  /* of one that answers late */
};

struct knock {
    char name[HEARSAY_NAME_MAX + 1];
    struct hearsay_address address;
    enum knock_aim aim;
    enum { KNOCK_OVER, KNOCK_CONNECTING, KNOCK_CONNECTED, KNOCK_CLOSED } stage;
    int fd;                                    /* -1 = none; it stays open after a mute process */
    uint32_t doubtful_ms;                      /* a round trip that a second one must confirm; 0 = none */
    uint64_t began_at, connected_at, until_at; /* on the node's clock */
    uint32_t round;                            /* the survey's round that began it */
    /* The last result. */
    enum fact_kind outcome; /* FACT_OTHER = none */
    uint64_t ended_at;
    uint32_t round_trip_ms;
    uint64_t late_since;   /* the first of the long round trips in a row; 0 = none */
    const char *own_fault; /* why this host cannot send there, or NULL; static */
};

struct knocks {
    struct agent *agent;
    struct knock at[KNOCKS_MAX];
    size_t count;
    uint32_t round;    /* the survey's newest */
    uint32_t punctual; /* members that answered the last round in time */
};

/* Knocks, unless that is under way. AGENT_CHANGED follows when all knocks are over. */
void knocks_begin(struct knocks *k, const char *name, const struct hearsay_address *address, enum knock_aim aim);
/* Only the knocks of this round and of earlier ones count. */
bool knocks_are_waiting(const struct knocks *k, uint32_t round);
/* Forgets the delays that earlier knocks have measured before this time. */
void knocks_forget_delays(struct knocks *k, uint64_t before);
/* Adds the last results as facts. */
void knocks_report(const struct knocks *k, struct evidence *e);
void knocks_deinit(struct knocks *k);

#endif
