/* SPDX-License-Identifier: MIT
 *
 * See detector.h.
 */
#include "core/detector/detector.h"

#include "core/membership/detection.h"
#include "core/membership/witness.h"

#define WARM_EVERY_US 10000000u

/* Without UDP, events and the check of a crash should not have to wait for connections. */
static void prepare_tunnels(struct detector *d, struct turn *turn)
{
    struct membership *b = d->membership;
    struct event_flow *flow = &d->streams->serf->events.flow;
    if (b->tunnels.warm_until == 0) {
        abilities_forget_silence(&b->members);
    }
    b->tunnels.warm_until = turn->now + WARM_EVERY_US;
    event_flow_choose_links(flow, &b->members, turn);
    for (uint32_t i = 0; i < flow->link_count; i++) {
        tunnels_keep_warm(b, turn, flow->links[i]);
    }
    watch_on_tcp_only(&d->watch, turn);
}

void detector_on_round(struct detector *d, struct turn *turn)
{
    struct membership *b = d->membership;
    probe_on_round(&d->probe, b, turn);
    round_trips_on_round(b, turn);
    if (detection_surveys(turn->options) && !b->members.is_leaving) {
        survey_on_round(b, turn);
    }
    tunnels_on_round(b, turn);
    troubles_on_round(b, turn);
    paths_sweep(&b->members.paths, turn->memory);
    if (!b->surveys.has_no_udp) {
        b->tunnels.warm_until = 0;
    } else if (turn->copy_packet != NULL && turn->now >= b->tunnels.warm_until) {
        prepare_tunnels(d, turn);
    }
}

void detector_on_change(struct detector *d, struct turn *turn, uint32_t slot, enum member_change change, const struct hearsay_cause *cause)
{
    watch_on_change(&d->watch, turn, slot, change, cause);
    witness_on_change(d->membership, turn, slot, change, cause);
    if (change == MEMBERS_LEARNED || change == MEMBERS_DIED) {
        rejoin_on_failure(&d->rejoin, d->membership, turn);
    }
}

void detector_deinit(struct detector *d, struct turn *turn)
{
    watch_deinit(&d->watch, turn);
    rejoin_deinit(&d->rejoin, d->membership);
    relays_deinit(&d->relays, turn->memory);
    probe_deinit(&d->probe, d->membership);
    coordinates_deinit(&d->coordinates, turn->memory);
}
