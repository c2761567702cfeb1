/* SPDX-License-Identifier: MIT
 *
 * Decides what a node accepts from a datagram. Addresses are reused, so a datagram may come from another cluster, or be meant for the
 * former owner of our address. To believe its rumours would merge two clusters. detector/arrival.h gathers the facts for this table.
 */
#ifndef HEARSAY_LIFECYCLE_ADMISSION_H
#define HEARSAY_LIFECYCLE_ADMISSION_H

#include "core/lifecycle/phase.h"

/* Who has sent the message, as far as the message shows. */
enum admission_sender {
    SENDER_NAMELESS,   /* the message names nobody, as an inspector's ping does */
    SENDER_MEMBER,     /* a member at its address; without extensions, any sender that gives a name */
    SENDER_UNKNOWN,    /* perhaps a newcomer */
    SENDER_FOREIGN,    /* the member of this name has another address, or the message is meant for another node */
    SENDER_ACQUAINTED, /* unknown or foreign, but it knows our generation, so we have only missed its join or move */
    SENDERS
};

enum admission_message {
    ADMIT_PING,
    ADMIT_ACCUSING_PING, /* a ping and one suspicion, which is usually of this node (part_is_accusing_ping) */
    ADMIT_INDIRECT_PING,
    ADMIT_MARK,
    ADMIT_OTHER, /* it names no sender; a ping or a mark earlier in the datagram has done that */
    ADMIT_MESSAGES
};

enum admission {
    ADMISSION_DROP,   /* the node drops this part and the rest of the datagram */
    ADMISSION_SKIP,   /* it drops only this part */
    ADMISSION_ANSWER, /* it answers this part, and drops the rest */
    ADMISSION_ACCEPT
};

enum admission admission_of(enum phase phase, bool is_on_trial, enum admission_sender sender, enum admission_message message);

#endif
