/* SPDX-License-Identifier: MIT
 *
 * How one user event spread, from what nodes say of their first hearing: times, hops and figures. It knows no sockets and no queries.
 *
 * Each node's time is the moment at which its answer came, less the age that it told, less the way of the answer. Nobody tells on what it
 * has not heard: who seems to have heard before its teller is moved to its teller's time, and the largest such move says how exact the
 * times are.
 */
#ifndef HEARSAY_AGENT_SPREAD_H
#define HEARSAY_AGENT_SPREAD_H

#include "agent/agent.h"
#include "core/diagnosis/diagnosis.h"

#define SPREAD_NO_HOPS UINT32_MAX /* its tellers do not lead back to the sender: some of them have not answered */

struct spread_node {
    char *name, *from; /* name is first; from NULL = nobody known */
    enum hearsay_heard how;
    uint32_t hops;
    int64_t at_us;    /* by the asker's clock */
    int64_t after_us; /* since it was sent, as far as that is known, else since the first of these heard it */
};

struct spread {
    struct spread_node *nodes; /* those who have heard; once finished, in order of time */
    size_t count, capacity;
    uint32_t answered, excused;
    /* Once finished. Times until half, nine tenths and all of those who answered, less the excused, had heard; -1 = not yet. */
    int64_t half_us, most_us, all_us, moved_us, began_at_us;
    uint32_t hops;   /* the most that are known */
    bool has_origin; /* the first of nodes has sent it */
};

/* A node's answer; arrived_at_us less the way that it had. Answers of the same name must not come twice. */
void spread_add(struct spread *s, const char *name, const struct hearing_answer *answer, int64_t arrived_at_us);
void spread_finish(struct spread *s);
/* So many of those who answered without the event do not count. */
void spread_excuse(struct spread *s, uint32_t count);
void spread_clear(struct spread *s);

#endif
