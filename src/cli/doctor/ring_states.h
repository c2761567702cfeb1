/* SPDX-License-Identifier: MIT
 *
 * How many instances of each ring are in each state. dskit sends writes only to ACTIVE instances, so a ring can refuse every write while
 * all its heartbeats are fresh.
 */
#ifndef HEARSAY_CLI_RING_STATES_H
#define HEARSAY_CLI_RING_STATES_H

#include "cli/doctor/rings.h"

struct ring_tally {
    const char *ring;
    uint32_t in_state[DSKIT_UNKNOWN + 1], inactive;
    const char *active_zone, *inactive_zone;   /* of the first such instance, or NULL */
    bool has_active_zones, has_inactive_zones; /* such instances are in several */
};

/* Begins with zeros, and borrows from the entries. */
struct ring_states {
    struct ring_tally *at;
    size_t count;
    json_t *by_ring; /* the index of each */
};

/* Returns the index of the entry's ring. An instance that has left only makes its ring known. */
size_t ring_states_add(struct ring_states *states, const struct ring_entry *entry);
void ring_states_deinit(struct ring_states *states);
/* Are more instances inactive than a rolling restart or a growing ring explains? */
bool ring_tally_is_fault(const struct ring_tally *tally);

/* Prints one line for each ring, such as "ring collectors/ring: 3 ACTIVE". */
void ring_states_print(const struct rings *rings);
/* Appends the same as items of a JSON list. */
void ring_states_json(const struct rings *rings, struct text *items);

#endif
