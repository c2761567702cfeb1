/* SPDX-License-Identifier: MIT
 *
 * See detector.h.
 */
#include "node/detector.h"

#include "membership/detection.h"
#include "membership/witness.h"
#include "node/node.h"

#define WARM_EVERY_US 10000000u

static void dial_member(void *context, struct turn *turn, const struct identity *target, uint32_t sequence, uint64_t until)
{
    struct hearsay_node *node = context;
    streams_ping(&node->streams, turn, target, sequence, until);
}

void detector_init(struct hearsay_node *node, struct turn *turn)
{
    node->membership.host = (struct membership_host){node, dial_member, receive_tunnelled};
    tunnels_init(&node->membership, turn);
}

/* Without UDP, events and the check of a crash should not have to wait for connections. */
static void prepare_tunnels(struct hearsay_node *node, struct turn *turn)
{
    struct membership *b = &node->membership;
    struct event_flow *flow = &node->serf.events.flow;
    if (b->tunnels.warm_until == 0) {
        abilities_forget_silence(&b->members);
    }
    b->tunnels.warm_until = turn->now + WARM_EVERY_US;
    event_flow_choose_links(flow, &b->members, turn);
    for (uint32_t i = 0; i < flow->link_count; i++) {
        tunnels_keep_warm(b, turn, flow->links[i]);
    }
    watch_on_tcp_only(&node->watch, turn);
}

void detector_on_round(struct hearsay_node *node, struct turn *turn)
{
    struct membership *b = &node->membership;
    probe_on_round(&node->probe, b, turn);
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
        prepare_tunnels(node, turn);
    }
}

void detector_on_change(struct hearsay_node *node, struct turn *turn, uint32_t slot, enum member_change change,
                        const struct hearsay_cause *cause)
{
    struct membership *b = &node->membership;
    if (change == MEMBERS_LEARNED) {
        rejoin_on_failure(&node->rejoin, b, turn);
    }
    witness_on_change(b, turn, slot, change, cause);
}

void hearsay_each_trouble(const struct hearsay_node *node, hearsay_trouble_visitor *visit, void *context)
{
    troubles_each(&node->membership, &node->turn, visit, context);
}

const struct hearsay_correction *hearsay_correction_at(const struct hearsay_node *node, size_t index)
{
    return index < node->corrections.count ? &node->corrections.list[index] : NULL;
}
