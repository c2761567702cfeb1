/* SPDX-License-Identifier: MIT
 *
 * The time by which items are dated: the median of the wall clocks of this node and of the last members that announced theirs. One wrong
 * clock among three therefore changes nothing. Clocks are kept as offsets from the host's steady clock.
 */
#ifndef HEARSAY_ITEMS_ITEM_CLOCK_H
#define HEARSAY_ITEMS_ITEM_CLOCK_H

#include <hearsay/items.h>

#define ITEM_CLOCK_PEERS 6

struct item_clock {
    uint64_t started_at; /* 0 = the host has not set the clock */
    int64_t offset_ms;
    struct {
        uint64_t heard_at; /* 0 = unused */
        int64_t offset_ms;
        uint32_t slot;
    } peers[ITEM_CLOCK_PEERS];
};

void item_clock_set(struct item_clock *c, uint64_t host_now, uint64_t unix_ms);
void item_clock_hear(struct item_clock *c, uint64_t host_now, uint32_t slot, uint64_t unix_ms);
uint64_t item_clock_own_ms(const struct item_clock *c, uint64_t host_now);
/* True during the first seconds, while fewer than two members, and fewer than `others`, have told their clocks. */
bool item_clock_is_asking(const struct item_clock *c, uint64_t host_now, uint32_t others);
/* Returns the own clock, and sets *is_agreed to false, unless most of at least two clocks agree. */
uint64_t item_clock_ms(const struct item_clock *c, uint64_t host_now, bool *is_agreed);

#endif
