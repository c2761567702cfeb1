/* SPDX-License-Identifier: MIT
 *
 * Copies a public struct that contains other structs from one release's layout to another's. A size alone cannot describe such a struct,
 * because a nested struct that grows moves the fields behind it.
 */
#ifndef HEARSAY_ABI_LAYOUT_H
#define HEARSAY_ABI_LAYOUT_H

#include <hearsay/hearsay.h>

#include <string.h>

static inline bool layout_same(const struct hearsay_layout *a, const struct hearsay_layout *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

/* Copies the fields that both layouts have. The rest of `to` stays as it is. */
static inline void layout_copy(void *to, const struct hearsay_layout *to_layout, const void *from, const struct hearsay_layout *from_layout)
{
    for (uint32_t i = 0; i < to_layout->count && i < from_layout->count; i++) {
        uint32_t ours = to_layout->parts[i].size, theirs = from_layout->parts[i].size;
        memcpy((char *)to + to_layout->parts[i].at, (const char *)from + from_layout->parts[i].at, ours < theirs ? ours : theirs);
    }
}

/* A reason that the caller does not know is shown as unknown. */
static inline void layout_limit_reason(struct hearsay_cause *cause, const struct hearsay_layout *layout)
{
    if ((uint32_t)cause->reason >= layout->reasons) {
        cause->reason = HEARSAY_BECAUSE_UNKNOWN;
    }
}

/* Do the options with this layout have that row of HEARSAY_NUMBERS? */
#define LAYOUT_HAS_NUMBER(layout, field)                                                                                                   \
    (offsetof(struct hearsay_options, probe_interval_ms) + (layout)->parts[1].size > offsetof(struct hearsay_options, field))

/* Lets calls mean what they meant in the release of the caller. set_grace_ms came with 0.6.0, like the renewal of holds. */
static inline void layout_keep_meanings(struct hearsay_options *ours, const struct hearsay_layout *layout)
{
    if (!LAYOUT_HAS_NUMBER(layout, set_grace_ms)) {
        ours->stream_hold_renewal = 0;
    }
}

#endif
