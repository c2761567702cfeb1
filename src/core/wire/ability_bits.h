/* SPDX-License-Identifier: MIT
 *
 * The abilities that pings and acks announce beyond those of the public header. A node uses an extension only with members that announce
 * it. The bits are part of the wire format (internals/membership-wire.md). membership/abilities.h stores them for each member, except those
 * marked "not kept".
 */
#ifndef HEARSAY_WIRE_ABILITY_BITS_H
#define HEARSAY_WIRE_ABILITY_BITS_H

#define HEARSAY_CAN_REPAIR 0x200000u          /* compares facts, numbers its events, and introduces itself on links */
#define HEARSAY_TAKES_OFFERS 0x400000u        /* asks for offered user events, and needs no repeated copies */
#define HEARSAY_CAN_RINGS 0x800000u           /* passes news and writes on to its successors */
#define HEARSAY_KNOWS_SITES 0x1000000u        /* orders its rings by site; not kept */
#define HEARSAY_COMPARES_GONE 0x2000000u      /* its probes carry a checksum of the members that died or left lately; not kept */
#define HEARSAY_TELLS_LIFE 0x4000000u         /* sends generations, takes reliable messages; a known generation implies it */
#define HEARSAY_SHORT_COORDINATES 0x10000000u /* reads coordinates of single precision in acks */
#define HEARSAY_FEEDS_WRITES 0x20000000u      /* passes on bursts of writes, and uses the rings in small clusters; not kept */

#endif
