/* SPDX-License-Identifier: MIT
 *
 * One node, n1, and its neighbours n2, n3, …, whom the test plays: what they say reaches the node sealed, as datagrams or on streams, and
 * the test sees every output of the node. Inputs stand in memory of their own that is gone afterwards. Time passes only when the test says
 * so.
 */
#ifndef HEARSAY_TESTS_NEIGHBOURS_H
#define HEARSAY_TESTS_NEIGHBOURS_H

#include "allocator_counting.h"
#include "cipher_nettle.h"

#include "core/wire/envelope.h"
#include "core/wire/store_message.h"

#include <hearsay/hearsay.h>

#define NEIGHBOURS_NOON 1700000000000u /* Unix time in ms at the host's time 0 */

struct neighbours {
    struct hearsay_options options; /* of the node: change them before neighbours_start */
    struct hearsay_node *node;
    struct allocator_counting counting;
    struct envelope envelope;
    struct cipher_nettle cipher;
    struct buffer scratch[2];
    uint64_t now;
    void (*on_output)(struct neighbours *n, const struct hearsay_output *output);
};

/* Options of a node with a store, without probes. */
void neighbours_init(struct neighbours *n, void (*on_output)(struct neighbours *n, const struct hearsay_output *output));
void neighbours_start(struct neighbours *n);
/* False when the node left memory behind. */
bool neighbours_stop(struct neighbours *n);

struct hearsay_address neighbour_address(unsigned number);
/* The neighbour is alive and holds the store, if the node has one. */
void neighbour_appears(struct neighbours *n, unsigned number);

/* Shows all outputs. */
void neighbours_take(struct neighbours *n);
void neighbours_wait(struct neighbours *n, uint64_t us);

/* The head of a message with the clocks of now. */
struct writer neighbours_begin(const struct neighbours *n, void *bytes, size_t capacity, enum store_message_kind kind);
/* Neither takes the outputs. */
void neighbour_says(struct neighbours *n, unsigned number, struct hearsay_bytes message);
void neighbour_writes(struct neighbours *n, uint32_t stream, struct hearsay_bytes bytes);
/* A store message on a stream. */
void neighbour_writes_frame(struct neighbours *n, uint32_t stream, struct hearsay_bytes message);
/* The neighbour opens a stream and says who it is. 0: the node does not take it. */
uint32_t neighbour_calls(struct neighbours *n, unsigned number);

#endif
