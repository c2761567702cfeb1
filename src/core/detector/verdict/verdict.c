/* SPDX-License-Identifier: MIT
 *
 * The table of how many final probes a suspect must miss before it is declared dead. It keeps this decision in one place.
 */
#include "core/detector/verdict/verdict.h"

#define VERDICT_NEVER UINT8_MAX

bool verdict_is_death(enum suspicion_kind kind, enum connectivity connectivity, uint32_t silent_probes)
{
    /* When a partition ends, thousands of final probes are under way and some are lost, so a verdict needs more of them. A member that
     * claims a new address may be declared dead at its old one even by an isolated node. If all others have moved, nothing else would end
     * the isolation. A member that leaves still answers pings, so its verdict needs no missed probe. */
    static const uint8_t probes_needed[][CONNECTIVITY_IN_DOUBT + 1] = {
        /* connected, healing, in doubt */
        [SUSPICION_ACCUSED] = {1, 6, VERDICT_NEVER},
        [SUSPICION_UNREACHABLE] = {1, 6, VERDICT_NEVER},
        [SUSPICION_DECLARED] = {1, 6, VERDICT_NEVER},
        [SUSPICION_MOVED] = {1, 1, 1},
        [SUSPICION_LEAVING] = {0, 0, 0},
    };

    uint8_t needed = probes_needed[kind][connectivity];
    return needed != VERDICT_NEVER && silent_probes >= needed;
}
