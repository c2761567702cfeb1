/* SPDX-License-Identifier: MIT
 *
 * A mark names the sender and the recipient of a datagram with rumours. A machine of another cluster may take over an address a second
 * after its owner died, and rumours sent there would merge the two clusters. So the mark comes first in the datagram. A node ignores the
 * rest if the mark names another recipient, or a sender that it does not know.
 *
 * memberlist and Serf read a mark as a suspicion of a member without a name, and ignore it.
 */
#ifndef HEARSAY_MEMBERSHIP_RECIPIENT_H
#define HEARSAY_MEMBERSHIP_RECIPIENT_H

#include "core/membership/claims.h"
#include "core/wire/repair_message.h"

#define RECIPIENT_BYTES_MAX (HEARSAY_NAME_MAX + 16)

/* What we know about the sender of a message. */
enum recipient_speaker {
    RECIPIENT_OURS,    /* a member, at its address */
    RECIPIENT_UNKNOWN, /* not in our list; it may have just joined */
    RECIPIENT_SOMEBODY /* the member of this name has another address, or the message is meant for another node */
};

/* Encodes the mark from `speaker`, which advertises this address, to the member named `meant`. */
struct hearsay_bytes recipient_encode(struct hearsay_bytes meant, struct hearsay_bytes speaker, const struct hearsay_address *address,
                                      uint8_t room[RECIPIENT_BYTES_MAX]);
/* The mark for packets to the member in slot. */
struct hearsay_bytes recipient_write(const struct membership *b, uint32_t slot, uint8_t room[RECIPIENT_BYTES_MAX]);
/* Identifies the sender of this mark (part_is_mark). A node that knows no members accepts every mark that is meant for it. It then takes
 * the datagram's source as the sender's advertised address. */
enum recipient_speaker recipient_read(const struct membership *b, struct hearsay_bytes mark, const struct hearsay_address *from,
                                      uint32_t *slot);
/* Identifies the sender of a ping by the name and address that the ping gives. */
enum recipient_speaker recipient_speaker(const struct membership *b, struct hearsay_bytes name, const struct hearsay_address *address);
/* Has this process met no other member yet? */
bool recipient_is_alone(const struct membership *b);

/* Packs messages for one member into as few datagrams as possible. Each datagram begins with a mark. The caller sets the fields up to
 * `head`, and zeroes the rest. */
struct recipient_batch {
    const struct membership *membership;
    struct turn *turn;
    uint32_t slot;
    struct hearsay_bytes head; /* follows the mark in each datagram; may be empty */
    uint32_t count, size;
    struct hearsay_bytes parts[64];
    uint8_t bytes[1400];
};

/* Returns the room for messages in a marked datagram. Each message needs two bytes more than its size. */
size_t recipient_space(const struct membership *b, const struct turn *turn);
/* Copies the message. Each datagram counts in turn->answers. */
void recipient_add(struct recipient_batch *batch, struct hearsay_bytes message);
void recipient_flush(struct recipient_batch *batch);
/* Sends one message behind a mark. */
void recipient_send(const struct membership *b, struct turn *turn, uint32_t slot, struct hearsay_bytes message);
void recipient_send_repair(const struct membership *b, struct turn *turn, uint32_t slot, enum repair_kind kind, struct hearsay_bytes body);

#endif
