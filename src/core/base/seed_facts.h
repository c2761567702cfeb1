/* SPDX-License-Identifier: MIT
 *
 * What the join rounds have found at the configured seeds. A new store decides by these facts whether a cluster may exist that it has not
 * met (replication/completeness.h).
 */
#ifndef HEARSAY_CORE_BASE_SEED_FACTS_H
#define HEARSAY_CORE_BASE_SEED_FACTS_H

#include <hearsay/types.h>

/* A node without configured seeds has all zeros. */
struct seed_facts {
    uint32_t hosts, silent; /* silent: so many have never admitted this node, because they do not answer or have another key */
    struct hearsay_address first_silent;
    uint32_t unheard; /* entries of the list of which no address has ever admitted this node, or which have no address */
    uint64_t digest;  /* of their addresses */
    bool is_first_round;
    bool met_other_key; /* in this round or the one before */
    bool names_self;
};

#endif
