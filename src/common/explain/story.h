/* SPDX-License-Identifier: MIT
 *
 * A flight recorder's records in plain sentences. It knows nothing of where they came from.
 */
#ifndef HEARSAY_RPC_STORY_H
#define HEARSAY_RPC_STORY_H

#include "core/base/cursor.h"

#include <stddef.h>
#include <stdint.h>

struct story_record {
    uint64_t at_ms; /* Unix time */
    char event[32], reason[32], name[256], accuser[256], direct[16], indirect[16], stream[16];
    uint64_t incarnation, relays_asked, nacks, acks, waited_ms, confirmations, confirmations_wanted, timer_min_ms, timer_max_ms,
        timer_ran_ms, own_health, own_pause_ms;
};

/* Where the evidence of this name (as agents tell it: "reason", "probe_nacks", …) is kept: text of size bytes, or a number. Both NULL: unknown. */
struct story_place {
    char *text;
    size_t size;
    uint64_t *number;
};
struct story_place story_place(struct story_record *record, const char *name, size_t length);

/* One record as a sentence. */
void story_sentence(const struct story_record *record, char *out, size_t size);
/* Reads the map of evidence that RPC sends. copy makes a string of what a member wrote. */
typedef void story_copy(char *out, size_t size, struct hearsay_bytes text);
void story_read_cause(struct reader *r, struct story_record *record, story_copy *copy);
/* Reads one value of it, or skips the value if its name is unknown. */
void story_read_value(struct reader *r, struct story_record *record, struct hearsay_bytes name, story_copy *copy);

#endif
