/* SPDX-License-Identifier: MIT
 *
 * See claim_checks.h.
 */
#include "core/membership/claim_checks.h"

/* Would memberlist accept these versions? It tolerates a list that is too short. */
static bool versions_acceptable(struct hearsay_bytes v)
{
    return v.size < 3 || (v.data[0] != 0 && v.data[1] != 0 && v.data[0] <= v.data[1]);
}

bool claim_checks_is_sound(struct turn *turn, const struct message_alive *claim, bool is_known)
{
    if ((!is_known && !bytes_are_name(claim->node)) || claim->meta.size > HEARSAY_META_MAX) {
        turn->counters->drop_malformed++;
        return false;
    }
    if (!versions_acceptable(claim->versions)) {
        turn->counters->drop_versions++;
        return false;
    }
    if (claim->address.size == 0) {
        turn->counters->drop_address++;
        return false;
    }
    return turn_allows(turn, &claim->address);
}

/* As Serf's validate_node_names. */
static bool is_plain(struct hearsay_bytes name)
{
    bool is_plain = name.size > 0 && name.size <= 128;
    for (size_t i = 0; is_plain && i < name.size; i++) {
        uint8_t c = name.data[i], lower = c | 0x20;
        is_plain = (c >= '0' && c <= '9') || (lower >= 'a' && lower <= 'z') || c == '-' || c == '.';
    }
    return is_plain;
}

bool claim_checks_allow_name(const struct turn *turn, struct hearsay_bytes name)
{
    return !turn->options->plain_names || is_plain(name);
}
