/* SPDX-License-Identifier: MIT
 *
 * See rivals.h.
 */
#include "cli/keys/rivals.h"

#include <string.h>

bool rivals_own(const struct keyring *known, const char *key)
{
    return known->message_count == 0 && keyring_count(known, key) == 0; /* a shortened list proves nothing */
}

bool rivals_are_certain(const struct keyring *known, const struct keyring *now, const char *key)
{
    for (size_t i = 0; i < now->key_count; i++) {
        const struct keyring_pair *other = &now->keys[i];
        if (strcmp(other->name, key) != 0 && rivals_own(known, other->name) && other->count == now->members) {
            return true;
        }
    }
    return false;
}

enum rivals rivals_before_switch(const struct keyring *known, const struct keyring *now, const char *key)
{
    enum rivals rivals = RIVALS_NONE;
    for (size_t i = 0; i < now->key_count; i++) {
        const char *other = now->keys[i].name;
        int order = strcmp(other, key);
        bool has_switched = keyring_is_primary(now, other) && !keyring_is_primary(known, other);

        if (order != 0 && (has_switched || (order < 0 && rivals_own(known, other)))) {
            return RIVALS_WIN;
        }
        if (order != 0 && rivals_own(known, other)) {
            rivals = RIVALS_YIELD;
        }
    }
    return rivals;
}

enum rivals rivals_after_switch(const struct keyring *known, const struct keyring *now, const char *key)
{
    bool is_age_known = keyring_count(known, key) == 0; /* or both rotations may take the other's key for the older one */
    enum rivals rivals = RIVALS_NONE;

    for (size_t i = 0; i < now->primary_count; i++) {
        const char *other = now->primaries[i].name;
        if (strcmp(other, key) == 0) {
            continue;
        }
        bool is_everywhere = keyring_count(now, other) == now->members;
        if (is_everywhere && (!is_age_known || rivals_own(known, other))) {
            return RIVALS_WIN;
        }
        rivals = RIVALS_YIELD;
    }
    return rivals;
}
