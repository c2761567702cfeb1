/* SPDX-License-Identifier: MIT
 *
 * A switch as Serf's flags spell it: what Go's strconv.ParseBool takes.
 */
#ifndef HEARSAY_RPC_SWITCH_H
#define HEARSAY_RPC_SWITCH_H

#include <string.h>

/* value NULL: the flag stands alone, and is on. False when value is no switch. */
static inline bool switch_read(const char *value, bool *is_on)
{
    static const char *const words[][2] = {{"false", "true"}, {"0", "1"}, {"f", "t"}, {"F", "T"}, {"FALSE", "TRUE"}, {"False", "True"}};
    *is_on = value == NULL;
    for (size_t i = 0; value != NULL && i < sizeof words / sizeof words[0]; i++) {
        *is_on = strcmp(value, words[i][1]) == 0;
        if (*is_on || strcmp(value, words[i][0]) == 0) {
            return true;
        }
    }
    return value == NULL;
}

#endif
