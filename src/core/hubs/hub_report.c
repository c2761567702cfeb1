/* SPDX-License-Identifier: MIT
 *
 * See hub_report.h.
 */
#include "core/hubs/hub_report.h"

struct hub_view hub_report_view(const struct hubs *h, const struct turn *turn)
{
    const struct uplink *line = uplinks_attached(h);
    return (struct hub_view){.is_on = h->is_on,
                             .can_serve =
                                 features_repair(turn->options) && envelope_encrypts(turn->envelope) && turn->envelope->verify_incoming,
                             .has_key = turn->envelope->key_count > 0,
                             .is_hub = h->is_hub,
                             .has_line = line != NULL && uplink_works(line, turn)};
}

bool hub_report_reaches(const struct hubs *h, const struct turn *turn, const struct hearsay_member *member)
{
    for (const struct uplink *u = h->uplinks; u < h->uplinks + HUBS_MAX && u->hub != NULL; u++) {
        if (bytes_equal(pool_name(u->hub), bytes_of_string(member->name))) {
            return uplink_works(u, turn);
        }
    }
    return directory_find(&h->routes, &member->address) != NULL;
}
