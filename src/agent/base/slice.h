/* SPDX-License-Identifier: MIT
 *
 * The share of one turn of the loop that the clients of one server get together. What is left waits for the next turn, so that pings are
 * answered however many clients ask.
 */
#ifndef HEARSAY_AGENT_BASE_SLICE_H
#define HEARSAY_AGENT_BASE_SLICE_H

#include <uv.h>

#define SLICE_NS 3000000u

struct slice {
    uint64_t ends_ns;
};

/* The first call of a turn begins the slice, so each turn makes progress. A slice that is NULL never ends. */
static inline bool slice_is_over(struct slice *slice)
{
    if (slice != NULL && slice->ends_ns == 0) {
        slice->ends_ns = uv_hrtime() + SLICE_NS;
        return false;
    }
    return slice != NULL && uv_hrtime() > slice->ends_ns;
}

/* Begins the next turn. After a step that took longer than a whole slice, that turn belongs to the others. */
static inline void slice_renew(struct slice *slice)
{
    slice->ends_ns = slice->ends_ns > 1 && uv_hrtime() > slice->ends_ns + SLICE_NS ? 1 : 0;
}

#endif
