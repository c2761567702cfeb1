/* SPDX-License-Identifier: MIT
 *
 * Remembers the peers that list our name at another address, and therefore ignore us. While one of them objects, no other peer's list frees
 * the name. Hosts that have moved together list each other at their new addresses, and would otherwise take that for the cluster's consent.
 *
 * When another peer calls the name free, the node asks the objectors again. An objection that is not repeated then lapses, so a peer that
 * has died holds up nothing.
 */
#ifndef HEARSAY_STREAMS_OBJECTIONS_H
#define HEARSAY_STREAMS_OBJECTIONS_H

#include "core/lifecycle/phase.h"
#include "core/membership/members.h"

/* This many objecting peers are remembered and asked again. With only one, its death would free the name while the others still object. */
#define OBJECTIONS_MAX 3

struct objections {
    struct objection {
        struct hearsay_address from;
        uint64_t until; /* UINT64_MAX until we ask again */
    } list[OBJECTIONS_MAX];
    uint64_t settled_at; /* before this, the node may have met only other newcomers; 0 = it has seen no list yet */
    uint64_t failed_at;  /* since then, objectors have shown our old entry as failed; 0 = not yet */
    bool are_doubted;    /* the last list has called the name free */
};

/* What one peer's list says about our name. */
struct objections_word {
    const struct hearsay_address *from;
    bool objects;    /* it has the name at a third address */
    bool has_failed; /* that entry has failed */
    bool has_twin;   /* another node answers to our name, so a vote decides */
};

/* Weighs one list against the others. `said` is its own input for the lifecycle, and the result is the one that counts. */
enum phase_input objections_weigh(struct objections *o, const struct members *m, const struct turn *turn,
                                  const struct objections_word *word, enum phase_input said);
/* Returns the slot of the next objector that must be asked again now, or MEMBERS_NONE. */
uint32_t objections_take_doubted(struct objections *o, const struct members *m, const struct turn *turn);

#endif
