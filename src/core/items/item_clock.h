/* SPDX-License-Identifier: MIT
 *
 * Gives the time by which items are dated: the median of the wall clocks of this node and of the last members that announced theirs. One
 * wrong clock among three therefore changes nothing. A node without a majority takes the time of a member that has one. Two nodes that
 * disagree both take the earlier clock. Clocks are kept as offsets from the host's steady clock.
 */
#ifndef HEARSAY_ITEMS_ITEM_CLOCK_H
#define HEARSAY_ITEMS_ITEM_CLOCK_H

#include <hearsay/items.h>

/* The median is taken over our own clock and those of this many members. With fewer, a couple of wrong clocks could outvote the right
 * ones. */
#define ITEM_CLOCK_PEERS 6

struct item_clock {
    uint64_t started_at; /* 0 = the host has not set the clock */
    uint64_t met_at;     /* when the node started, or got its first message after being alone */
    uint64_t heard_at;   /* when the last message came, with or without a clock */
    int64_t offset_ms;
    struct {
        uint64_t heard_at; /* 0 = never */
        int64_t offset_ms;
        uint32_t slot;
    } peers[ITEM_CLOCK_PEERS], lent; /* lent: the time on which another member's majority agrees */
};

void item_clock_set(struct item_clock *c, uint64_t host_now, uint64_t unix_ms);
/* Forgets the members' clocks, which went on while the host's steady clock stood still. */
void item_clock_on_resumed(struct item_clock *c);
/* Notes that a member has sent a message about items. Returns true if the node was alone until now. */
bool item_clock_meet(struct item_clock *c, uint64_t host_now);
/* majority_ms is the member's item_clock_majority_ms. */
void item_clock_hear(struct item_clock *c, uint64_t host_now, uint32_t slot, uint64_t unix_ms, uint64_t majority_ms);
uint64_t item_clock_own_ms(const struct item_clock *c, uint64_t host_now);
/* Returns the time of the clock that is furthest ahead, among ours and the recently heard ones. */
uint64_t item_clock_latest_ms(const struct item_clock *c, uint64_t host_now);
/* Returns the median if there are at least two clocks and most of them agree, and otherwise 0. */
uint64_t item_clock_majority_ms(const struct item_clock *c, uint64_t host_now);
/* Does the node still wait for clocks? It waits for 3 s after met_at, until two members, or all `others`, have told theirs. */
bool item_clock_is_asking(const struct item_clock *c, uint64_t host_now, uint32_t others);
/* See hearsay_item_time. */
enum hearsay_item_clock item_clock_time(const struct item_clock *c, uint64_t host_now, uint32_t others, uint64_t *unix_ms);

#endif
