/* SPDX-License-Identifier: MIT
 *
 * Whom a packet of rumours is for. An address may belong to a machine of another cluster a second after its last owner died, and rumours
 * would then join the two clusters. So the first message says who is meant and who speaks. If that is not us, or the speaker is no member
 * that we know, we do not believe the rest.
 *
 * memberlist, Serf and earlier versions read it as a suspicion of a member without a name, and ignore it.
 */
#ifndef HEARSAY_MEMBERSHIP_RECIPIENT_H
#define HEARSAY_MEMBERSHIP_RECIPIENT_H

#include "core/membership/claims.h"
#include "core/wire/repair_message.h"

#define RECIPIENT_BYTES_MAX (HEARSAY_NAME_MAX + 16)

/* What we know of a speaker. */
enum recipient_speaker {
    RECIPIENT_OURS,    /* a member, at its address */
    RECIPIENT_UNKNOWN, /* newly come, perhaps */
    RECIPIENT_SOMEBODY /* the member of this name lives elsewhere, or does not mean us */
};

/* The mark of a speaker who advertises this address. */
struct hearsay_bytes recipient_encode(struct hearsay_bytes meant, struct hearsay_bytes speaker, const struct hearsay_address *address,
                                      uint8_t room[RECIPIENT_BYTES_MAX]);
/* The mark for packets to the member in slot. */
struct hearsay_bytes recipient_write(const struct membership *b, uint32_t slot, uint8_t room[RECIPIENT_BYTES_MAX]);
/* Says who speaks to us in this mark (part_is_mark). Who is alone knows nobody, and listens to everybody who means it: the place that
 * the packet came from is then taken for the speaker's. */
enum recipient_speaker recipient_read(const struct membership *b, struct hearsay_bytes mark, const struct hearsay_address *from,
                                      uint32_t *slot);
/* The same of who says in a ping to have this name and address. */
enum recipient_speaker recipient_speaker(const struct membership *b, struct hearsay_bytes name, const struct hearsay_address *address);
/* Have we met nobody in this life? */
bool recipient_is_alone(const struct membership *b);

/* Messages for one member, sent behind a mark in as few datagrams as hold them. Set the first three fields and `head`. */
struct recipient_batch {
    const struct membership *membership;
    struct turn *turn;
    uint32_t slot;
    struct hearsay_bytes head; /* follows the mark in each datagram; may be empty */
    uint32_t count, size;
    struct hearsay_bytes parts[64];
    uint8_t bytes[1400];
};

/* Bytes for messages in a marked datagram, if each counts two more. */
size_t recipient_space(const struct membership *b, const struct turn *turn);
/* Copies the message. Each datagram counts in turn->answers. */
void recipient_add(struct recipient_batch *batch, struct hearsay_bytes message);
void recipient_flush(struct recipient_batch *batch);
/* Sends one message behind a mark. */
void recipient_send(const struct membership *b, struct turn *turn, uint32_t slot, struct hearsay_bytes message);
void recipient_send_repair(const struct membership *b, struct turn *turn, uint32_t slot, enum repair_kind kind, struct hearsay_bytes body);

#endif
