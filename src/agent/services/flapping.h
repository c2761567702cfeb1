/* SPDX-License-Identifier: MIT
 *
 * The note check-flapping: a check keeps taking its instance out of rotation, although it may pass whenever somebody looks.
 */
#ifndef HEARSAY_AGENT_FLAPPING_H
#define HEARSAY_AGENT_FLAPPING_H

#include "common/text.h"

static constexpr unsigned FLAPPING_FALLS = 5;

struct registry;

/* When a check last made its healthy instance critical, on the loop's clock. The oldest comes first, and 0 stands for never. */
struct flapping {
    uint64_t fell_ms[FLAPPING_FALLS];
};

void flapping_note_fall(struct registry *r, struct flapping *f);
/* Appends the notes to items, for the field "flapping_checks". r and items may be nullptr. Returns a number that changes with them. */
uint64_t flapping_list(const struct registry *r, struct text *items);

#endif
