/* SPDX-License-Identifier: MIT
 *
 * The operations of counters and gauges. The agent has one share of each name, which all its clients change.
 */
#ifndef HEARSAY_AGENT_OPS_TOTALS_H
#define HEARSAY_AGENT_OPS_TOTALS_H

#include "agent/ops/ops.h"
#include "driver/totals/uv_totals.h"

struct total_answer {
    struct hearsay_total total;
    const char *gap;     /* why shares may be missing, or NULL */
    bool has_overflowed; /* only after a change: the change has counted, but the total is only the largest or smallest number */
};

/* An incomplete store is no error here: see answer->gap. */
struct op_result ops_read_total(const struct agent *agent, enum total_kind kind, struct hearsay_bytes name, struct total_answer *answer);
/* Also reads the new total. After an error, nothing has been counted. */
struct op_result ops_change_total(const struct agent *agent, const struct total_change *change, struct total_answer *answer);

#endif
