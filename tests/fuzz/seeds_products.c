/* SPDX-License-Identifier: MIT
 *
 * Seeds in the formats of other products: a ring of dskit, its packet in a capture, and the states of Alertmanager and Serf. See seeds.h.
 */
#include "seeds.h"

#include "core/base/bytes.h"

#define SEED(target, text) seed(target, -1, bytes_of(text, sizeof(text) - 1))

/* The instance a-1 at 10.0.0.1:9095 in zone z, with one token. Snappy has it as a literal, a copy and a literal. */
#define RING                                                                                                                               \
    "\x24\x34\x0a\x22\x0a\x03"                                                                                                             \
    "a-1\x12\x1b\x0a\x0d"                                                                                                                  \
    "10.\x01\x02\x44"                                                                                                                      \
    "1:9095\x10\x80\xe2\xcf\xaa\x06\x32\x01\x09\x3a\x01z"

void seeds_products(void)
{
    SEED("snappy", RING);
    SEED("product", "\0\0\0\x36\x0a\x04ring\x12\x24" RING "\x1a\x08ringDesc");
    SEED("product", "\x0a\x05\x0a\x03nfl\x0a\x0b\x0a\x03sil\x12\x04\x03xyz");
    SEED("product", "\x02\x83\xa5LTime\x03\xabLeftMembers\x91\xa2s2\xacStatusLTimes\x82\xa2s2\x02\xa2s3\x01");
    SEED("capture",
         "450000360000000040060000 0a000001 0a000002 9c401f0a 00000001 00000001 5019ffff 00000000 0109 5b3a3a315d3a373934 0080ff\n");
}
