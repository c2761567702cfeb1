/* SPDX-License-Identifier: MIT
 *
 * Keeps a copy of the host's report and appends it to Serf's state, so that a tool can read it through the gossip port.
 */
#include "core/serf/report.h"

#include "core/wire/msgpack.h"

#include <hearsay/hearsay.h>

#define REPORT_HEAD_BYTES 16

hearsay_err report_set(struct buffer *kept, struct turn *turn, struct hearsay_bytes report)
{
    struct buffer copy = {.memory = turn->memory};
    if (bytes_are_missing(report)) {
        return HEARSAY_ERR_NULL;
    }
    if (report.size > HEARSAY_REPORT_MAX) {
        return turn_too_large(turn, "the report", "HEARSAY_REPORT_MAX", HEARSAY_REPORT_MAX, "bytes");
    }

    if (report.size > 0 && !buffer_append(&copy, report.data, report.size)) {
        return HEARSAY_ERR_NO_MEMORY;
    }

    buffer_deinit(kept);
    *kept = copy;
    return HEARSAY_OK;
}

bool report_append(struct buffer *state, struct hearsay_bytes report)
{
    if (report.size == 0) {
        return true;
    }
    if (!buffer_reserve(state, REPORT_HEAD_BYTES + report.size)) {
        return false;
    }

    struct writer w = writer_of(state->data, state->capacity);
    w.size = state->size;
    msgpack_add_raw((struct msgpack_map){&w, 1}, "Report", report); /* the map begins behind the type byte */
    state->size = w.size;
    return true;
}
