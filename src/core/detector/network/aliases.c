/* SPDX-License-Identifier: MIT
 *
 * Learns and resolves aliases, so that the node recognises a member behind NAT or on a host with several addresses. Each alias is stored
 * with the member's path (paths.h).
 */
#include "core/detector/network/aliases.h"

#include "core/detector/detector.h"

/* At most this many pings in a probe interval test whether an unknown address belongs to a member. With fewer, aliases would be learned
 * more slowly; with many more, stray datagrams could cause a flood of pings. */
#define ALIAS_PINGS_PER_ROUND 8

struct hearsay_address aliases_resolve(const struct detector *d, const struct hearsay_address *from)
{
    for (uint32_t i = 0; i < d->paths.count && d->has_aliases; i++) {
        if (d->paths.list[i].alias.size > 0 && address_same_place(&d->paths.list[i].alias, from)) {
            return *members_address(d->members, d->paths.list[i].slot);
        }
    }
    return *from;
}

void aliases_on_claim(struct detector *d, struct turn *turn, uint32_t slot)
{
    if (!features_repair(turn->options) || !members_is_other_living(d->members, slot, NULL)) {
        return;
    }

    bool may_ping = d->alias_pings < ALIAS_PINGS_PER_ROUND;
    d->alias_pings++;
    if (may_ping) {
        (void)ping_table_send(d, turn, PING_ABILITIES, slot, 0);
    }
}

static bool is_advertised(const struct members *m, const struct hearsay_address *address)
{
    for (uint32_t i = 0; i < m->listed; i++) {
        if (members_is_living(m, m->list[i]) && address_same_place(members_address(m, m->list[i]), address)) {
            return true;
        }
    }
    return false;
}

bool aliases_on_ack(struct detector *d, struct turn *turn, uint32_t slot, const struct hearsay_address *from)
{
    bool may_learn = features_repair(turn->options) && members_is_other_living(d->members, slot, NULL) && !is_advertised(d->members, from);
    if (!may_learn) {
        return false;
    }

    struct path *path = paths_add(&d->paths, turn, slot);
    if (path == NULL) {
        return false;
    }

    path->alias = *from;
    d->has_aliases = true;
    return true;
}

void aliases_on_change(struct detector *d, uint32_t slot)
{
    for (uint32_t i = 0; i < d->paths.count && d->has_aliases; i++) {
        struct path *path = &d->paths.list[i];
        if (path->slot == slot || address_same_place(&path->alias, members_address(d->members, slot))) {
            path->alias.size = 0;
        }
    }
}
