/* SPDX-License-Identifier: MIT
 *
 * Finds paths that silently drop large packets (RFC 8899, simplified). After something large went to a member, the next round sends it a
 * padded ping. If that is lost, large and small pings follow. When only the small ones are answered, again and again, this node sends
 * smaller packets to everybody, and the host makes its TCP segments as small. Full size is tried again every minute. A quiet node sends
 * none of this.
 */
#ifndef HEARSAY_DETECTOR_PACKET_SIZE_H
#define HEARSAY_DETECTOR_PACKET_SIZE_H

#include "core/membership/members.h"

/* At most this many paths are tested within KNOWN_US. More would cost more padded pings, and fewer would take longer to find the one path
 * that drops large packets. */
#define PACKET_SIZE_KNOWN 8

struct detector;

struct packet_size {
    uint32_t slot, first_sequence;                  /* of the running test */
    uint32_t large, small;                          /* the acks for its large and its small pings */
    uint8_t size, rounds;                           /* the index of the tested size, and the rounds so far; 0 = no test runs */
    uint8_t limit;                                  /* the index of the size that passes; 0 = the full size */
    uint32_t limited_by;                            /* the slot of the member whose path set the limit */
    uint64_t since, retry_at;                       /* when the limit began (host time), and when we try the full size again */
    uint64_t due_at;                                /* the deadline for the acks of this round */
    uint32_t known[PACKET_SIZE_KNOWN], known_count; /* slots that were tested lately */
    uint64_t known_until;                           /* when `known` is cleared */
};

void packet_size_on_round(struct detector *d, struct turn *turn);
void packet_size_on_ack(struct packet_size *p, bool is_large, uint32_t sequence);
/* The largest datagram that passes all paths; 0 = no limit was found. */
uint32_t packet_size_limit(const struct packet_size *p);

#endif
