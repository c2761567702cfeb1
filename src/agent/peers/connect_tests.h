/* SPDX-License-Identifier: MIT
 *
 * A connect test is one connection to a member's address, which sends nothing. Members open none to a failed member, so their facts about
 * it grow old; a connect test renews them. It shows whether the host is silent, refuses, has a frozen process or a running one. Its
 * handshake also measures the path alone, because the kernel answers that even for a slow process.
 *
 * The agent tests only while somebody looks (survey.h).
 */
#ifndef HEARSAY_AGENT_CONNECT_TESTS_H
#define HEARSAY_AGENT_CONNECT_TESTS_H

#include "agent/agent.h"
#include "common/explain/evidence.h"

#define CONNECT_TESTS_MAX 32 /* members; others get their turn when these are no longer wanted */

enum connect_test_aim {
    CONNECT_TEST_STATE, /* of a member that is gone */
    CONNECT_TEST_DELAY  /* of one that answers late */
};

struct connect_test {
    char name[HEARSAY_NAME_MAX + 1];
    struct hearsay_address address;
    enum connect_test_aim aim;
    enum { CONNECT_TEST_OVER, CONNECT_TEST_CONNECTING, CONNECT_TEST_CONNECTED, CONNECT_TEST_CLOSED } stage;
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

struct connect_tests {
    struct agent *agent;
    struct connect_test at[CONNECT_TESTS_MAX];
    size_t count;
    uint32_t round;    /* the survey's newest */
    uint32_t punctual; /* members that answered the last round in time */
};

/* Begins a test, unless that is under way. AGENT_CHANGED follows when all connect tests are over. */
void connect_tests_begin(struct connect_tests *k, const char *name, const struct hearsay_address *address, enum connect_test_aim aim);
/* Only the connect tests of this round and of earlier ones count. */
bool connect_tests_are_waiting(const struct connect_tests *k, uint32_t round);
/* Forgets the delays that earlier connect tests have measured before this time. */
void connect_tests_forget_delays(struct connect_tests *k, uint64_t before);
/* Adds the last results as facts. */
void connect_tests_report(const struct connect_tests *k, struct evidence *e);
void connect_tests_deinit(struct connect_tests *k);

#endif
