/* SPDX-License-Identifier: MIT
 *
 * The messages in a packet of a film, read with the core's own decoders. Each is a JSON object whose `is` is the word of the wire format:
 *
 *     ping, ack, nack, indirect-ping   sequence; the last also `of`, the member to ping
 *     suspect, dead, alive             of, incarnation
 *     store-…                          salt of the comparison, and `keys` below the sender's root, if it tells them
 *
 * The sections of a store's message follow it as objects of their own:
 *
 *     entry       key
 *     children    depth and index of a node of the Merkle tree, whose 16 hashes are sent
 *     keys        depth, index and count of a node whose keys are listed
 */
#ifndef HEARSAY_SIM_FILM_MESSAGES_H
#define HEARSAY_SIM_FILM_MESSAGES_H

#include "common/text.h"

/* Appends a JSON array. Returns true if a message of the store is in it. */
bool film_messages_write(struct text *out, struct hearsay_bytes bytes, bool is_stream);
/* Nodes are called n1, n2 …, and keys w1, w2 …. Returns the number counted from 0. */
int film_number_of(struct hearsay_bytes name);

#endif
