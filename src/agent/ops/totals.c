/* SPDX-License-Identifier: MIT
 *
 * See totals.h.
 */
#include "agent/ops/totals.h"

static struct op_result explain(hearsay_err err)
{
    switch (err) {
    case HEARSAY_OK:
        return OP_SUCCESS(nullptr);
    case HEARSAY_ERR_NAME:
        return OP_ERROR(OP_INVALID, hearsay_totals_error(err));
    case HEARSAY_ERR_RANGE:
    case HEARSAY_ERR_TOO_LARGE:
        return OP_ERROR(OP_CONFLICT, hearsay_totals_error(err));
    default:
        return OP_ERROR(OP_UNAVAILABLE, hearsay_totals_error(err));
    }
}

static hearsay_err read_total(const struct agent *agent, enum total_kind kind, struct hearsay_bytes name, struct total_answer *answer)
{
    hearsay_err err = totals_read(uv_totals_of(agent->uv), kind, name, &answer->total);
    answer->gap = ops_gap(agent, NEED_ALL_ENTRIES);
    answer->has_overflowed = err == HEARSAY_ERR_RANGE;
    return err;
}

struct op_result ops_read_total(const struct agent *agent, enum total_kind kind, struct hearsay_bytes name, struct total_answer *answer)
{
    struct op_result result = ops_check_read(agent);
    return result.code == OP_OK ? explain(read_total(agent, kind, name, answer)) : result;
}

struct op_result ops_change_total(const struct agent *agent, const struct total_change *change, struct total_answer *answer)
{
    struct op_result store = ops_check_store(agent, NEED_NOTHING);
    if (store.code != OP_OK) {
        return store;
    }
    if (ops_disk_fault(agent) != nullptr) {
        return OP_ERROR(OP_UNAVAILABLE, ops_disk_fault(agent));
    }

    hearsay_err err = uv_totals_change(agent->uv, change);
    if (err == HEARSAY_OK) {
        (void)read_total(agent, change->kind, change->name, answer);
    }
    return explain(err);
}
