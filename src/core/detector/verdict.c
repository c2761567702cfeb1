/* SPDX-License-Identifier: MIT
 *
 * See verdict.h.
 */
#include "core/detector/verdict.h"

#define VERDICT_NEVER UINT8_MAX

bool verdict_is_death(enum suspicion_kind kind, enum connectivity connectivity, uint32_t silent_probes)
{
    /* When a partition ends, thousands of final probes are under way, and some are lost. A move explains the silence even in isolation:
     * if all others have moved, only these verdicts end it. A member that leaves still answers pings. */
    static const uint8_t probes_needed[][CONNECTIVITY_IN_DOUBT + 1] = {
        /* connected, healing, in doubt */
        [SUSPICION_ACCUSED] = {1, 6, VERDICT_NEVER},
        [SUSPICION_DECLARED] = {1, 6, VERDICT_NEVER},
        [SUSPICION_MOVED] = {1, 1, 1},
        [SUSPICION_LEAVING] = {0, 0, 0},
    };
    uint8_t needed = probes_needed[kind][connectivity];
    return needed != VERDICT_NEVER && silent_probes >= needed;
}
