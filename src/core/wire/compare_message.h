/* SPDX-License-Identifier: MIT
 *
 * The messages with which two members compare their hash trees: `size 4 | backlog 1 | item…`. The first message of each side has a
 * greeting before its items. internals/repair-wire.md describes them.
 *
 * The numbers in the layout are sizes in bytes. A "node" is a node of the tree: all positions whose first `level` bits equal `index`. A
 * "print" is a short hash for one position.
 */
#ifndef HEARSAY_WIRE_COMPARE_MESSAGE_H
#define HEARSAY_WIRE_COMPARE_MESSAGE_H

#include "core/base/cursor.h"

#define COMPARE_MESSAGE_HEAD 5
#define COMPARE_MESSAGE_MAX (1u << 20)
#define COMPARE_MESSAGE_LIST_MAX 256
#define COMPARE_MESSAGE_ITEM_MAX (16 + 9 * COMPARE_MESSAGE_LIST_MAX)
#define COMPARE_MESSAGE_GREETING 29

struct compare_greeting {
    uint32_t salt;
    uint64_t first, last, root; /* the compared range of positions, and its root hash */
};

enum compare_item_type { COMPARE_CHILDREN = 1, COMPARE_PRINTS = 2, COMPARE_UNMATCHED = 3, COMPARE_FOUND = 4 };

struct compare_item {
    enum compare_item_type type;
    uint8_t level; /* of the node; not in FOUND */
    uint64_t index;
    uint16_t bitmap; /* CHILDREN: which of the 16 children have rows, and so a digest */
    uint32_t digests[16];
    struct hearsay_bytes numbers; /* PRINTS: 4 bytes each. UNMATCHED: positions that the prints did not match, 8 bytes each */
    struct hearsay_bytes lacking; /* UNMATCHED: which of the prints the sender lacks, 1 byte each */
    uint8_t difference;           /* FOUND: an enum hearsay_difference_type, as the receiver sees it */
    uint64_t position;
};

/* Both return false for malformed bytes. *previous is the index of the last node in the message, and 0 at first. */
bool compare_message_get_greeting(struct reader *r, struct compare_greeting *greeting);
bool compare_message_get_item(struct reader *r, uint64_t *previous, struct compare_item *item);

void compare_message_put_greeting(struct writer *w, const struct compare_greeting *greeting);
void compare_message_put_item(struct writer *w, uint64_t *previous, const struct compare_item *item);

#endif
