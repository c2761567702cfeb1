/* SPDX-License-Identifier: MIT
 *
 * What the join rounds have found at the configured seeds. A new store decides by these facts whether a cluster may exist that it has not
 * met (replication/completeness.h).
 */
#ifndef HEARSAY_CORE_BASE_SEED_FACTS_H
#define HEARSAY_CORE_BASE_SEED_FACTS_H

#include <hearsay/types.h>

/* So many of so many seeds have never answered. Each address of a name counts. */
struct unheard_seeds {
    uint32_t count, of;
};

/* A node without configured seeds has all zeros. */
struct seed_facts {
    uint32_t hosts, silent; /* silent: so many have never admitted this node, because they do not answer or have another key */
    uint32_t unheard;       /* as silent, but with the addresses that were not asked yet, and with the names that have none */
    uint64_t digest;        /* of their addresses */
    bool is_first_round;
    bool met_other_key; /* in this round or the one before */
    bool names_self;
};

#endif
