/* SPDX-License-Identifier: MIT
 *
 * Counts the requests that fail, on all interfaces, and reports the problem clients-failing when one sort of failure goes on. It knows no
 * causes: it quotes the error that the clients get. Callers leave out a client's own mistakes, such as a missing key or a bad parameter.
 * Like the list of problems, it exists once in the process. Use it on the loop only.
 */
#ifndef HEARSAY_AGENT_FAILURES_H
#define HEARSAY_AGENT_FAILURES_H

#include "agent/log/streak.h"

enum failure {
    FAILURE_REFUSED,     /* the token or the user lacks a right */
    FAILURE_UNAVAILABLE, /* the agent has no room, or cannot answer yet */
    FAILURE_UNCONFIRMED, /* a write has timed out, or has not reached the disk or enough members */
    FAILURE_NO_INSTANCE, /* a lookup of a service that is down, or has vanished */
    FAILURE_SORTS
};

/* All members can read the error, so it must contain nothing that the client chose. For FAILURE_NO_INSTANCE, use the next functions. */
void failures_note(enum failure sort, const char *error);

/* Only counts it. */
void failures_count(enum failure sort);
/* Reports that clients ask for a service that has vanished, if the streak of their lookups has lasted. */
void failures_report_service(const char *name, const struct streak *lookups);
void failures_end_service(const char *name);

uint64_t failures_total(enum failure sort);
/* The value of the metric's label. */
const char *failures_word(enum failure sort);

#endif
