/* SPDX-License-Identifier: MIT
 *
 * What benchmarks wait for with agents_listen: that all agents hear an event, that the others call an agent failed.
 */
#ifndef HEARSAY_BENCH_SEEN_H
#define HEARSAY_BENCH_SEEN_H

#include <stdbool.h>
#include <stdint.h>

/* Who has heard the event of this kind and name (see rpc_read), and when. */
struct hearing {
    const char *event, *name;
    uint64_t *heard_at; /* per agent, 0 = not yet */
    unsigned heard, count;
};
void seen_hear(void *hearing, unsigned agent, const char *event, const char *name);
bool seen_by_all(void *hearing);
/* After how many ms each agent heard, sorted; who did not counts never_ms. To be freed. Frees heard_at. */
double *seen_times(struct hearing *h, uint64_t begun_at, double never_ms);

/* When the first and the last of the others called the victim failed; others called failed are wrong. */
struct noticing {
    const char *victim;
    uint64_t first_at, last_at;
    bool *has_noticed; /* per agent */
    unsigned noticed, others, wrong;
};
void seen_failed(void *noticing, unsigned agent, const char *event, const char *name);
bool seen_failed_by_all(void *noticing);

#endif
