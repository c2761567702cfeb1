/* SPDX-License-Identifier: MIT
 *
 * How the events that somebody looks at have spread: the cluster is asked, what it says is kept for a while, and whoever wants to know the
 * same meanwhile gets the same. Bounded: so many events at once, and nobody is asked again at once.
 */
#ifndef HEARSAY_AGENT_SPREADS_H
#define HEARSAY_AGENT_SPREADS_H

#include "agent/peers/cache.h"
#include "agent/peers/spread.h"
#include "agent/rpc/session.h"
#include "agent/views/view.h"

#define SPREADS_KEPT 4
#define SPREADS_WAIT_MS 4000u /* for answers */

struct spreading {
    struct cached cached;          /* first; the key is the question as it is sent */
    struct hearing_question event; /* borrows from the key */
    struct spread spread;          /* finished unless the entry is asking */
    uint32_t members;              /* who were there to answer */
    uint64_t began_ms;             /* once finished: Unix time of the sending, or of the first hearing */
};

/* The spread of the newest event of that name (size 0 = any) and Lamport time (0 = any); finished, or under way. NULL with a line in *error
 * and its HTTP status: this node remembers no such event, or too much is asked at once. */
const struct spreading *spreads_want(struct agent *agent, struct hearsay_bytes name, uint64_t ltime, const char **error, int *status);
/* The same of the newest event for those who look at it again and again: it is asked seldom, and not before the event had time. NULL =
 * nothing to show. */
const struct spreading *spreads_glance(struct agent *agent);
/* Appends a spread that is over, in msgpack. */
void spreads_view(const struct spreading *s, enum face face, struct text *out);
static inline const char *spreads_how(enum hearsay_heard how)
{
    static const char *const words[] = {"ours", "rumour", "exchange"};
    return words[how];
}
/* The RPC request "spread". */
bool spreads_answer(struct session *session, uint64_t seq, struct hearsay_bytes body);

#endif
