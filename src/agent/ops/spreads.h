/* SPDX-License-Identifier: MIT
 *
 * How the events that somebody looks at have spread: the cluster is asked, what it says is kept for a while, and whoever wants to know the
 * same meanwhile gets the same. Bounded: so many events at once, and nobody is asked again at once.
 */
#ifndef HEARSAY_AGENT_SPREADS_H
#define HEARSAY_AGENT_SPREADS_H

#include "agent/ops/op.h"
#include "agent/peers/cache.h"
#include "agent/peers/spread.h"

#define SPREADS_KEPT 4
#define SPREADS_WAIT_MS 4000u /* for answers */

struct spreading {
    struct cached cached;          /* first; the key is the question as it is sent */
    struct hearing_question event; /* borrows from the key */
    struct spread spread;          /* finished unless the entry is asking */
    uint32_t members;              /* who were there to answer */
    uint64_t began_ms;             /* once finished: Unix time of the sending, or of the first hearing */
};

/* Asks how the newest event of that name (size 0 = any) and Lamport time (0 = any) spread. The value is a struct spreading. */
void ops_spread(struct hearsay_bytes name, uint64_t ltime, struct op *op);
/* The same of the newest event for those who look at it again and again: it is asked seldom, and not before the event had time. NULL =
 * nothing to show. */
const struct spreading *spreads_glance(struct agent *agent);
static inline const char *spreads_how(enum hearsay_heard how)
{
    static const char *const words[] = {"ours", "rumour", "exchange"};
    return words[how];
}

#endif
