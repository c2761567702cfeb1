/* SPDX-License-Identifier: MIT
 *
 * Decides whether a suspect is dead once its suspicion has timed out. final_probe.c gathers the facts, so the rule itself is a pure
 * table.
 */
#ifndef HEARSAY_DETECTOR_VERDICT_H
#define HEARSAY_DETECTOR_VERDICT_H

#include "core/membership/suspicion.h"

/* What this node knows about its own link. */
enum connectivity {
    CONNECTIVITY_CONNECTED, /* other members answered while the suspect was silent, or the hold of an isolation has ended */
    CONNECTIVITY_HEALING,   /* as connected, but a partition has just ended */
    CONNECTIVITY_IN_DOUBT   /* too few answered: this node still checks its link, or is isolated */
};

bool verdict_is_death(enum suspicion_kind kind, enum connectivity connectivity, uint32_t silent_probes);

#endif
