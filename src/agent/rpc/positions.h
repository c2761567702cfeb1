/* SPDX-License-Identifier: MIT
 *
 * How far a stream has got with the events of each sender: the last number of each life.
 */
#ifndef HEARSAY_AGENT_RPC_POSITIONS_H
#define HEARSAY_AGENT_RPC_POSITIONS_H

#include "common/text.h"

/* Begins with zeros. */
struct positions {
    struct text all; /* an array */
    size_t sorted;   /* how many of its first entries count */
};

/* It counts from the next positions_sort on. Of several numbers for one life, the highest counts. */
void positions_add(struct positions *p, uint64_t life, uint64_t number);
void positions_sort(struct positions *p);
/* Returns 0 for an unknown life. */
[[nodiscard]] uint64_t positions_number(const struct positions *p, uint64_t life);
void positions_deinit(struct positions *p);

#endif
