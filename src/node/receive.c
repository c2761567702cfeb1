/* SPDX-License-Identifier: MIT
 *
 * The journey of a received datagram: opened by wire/, then one call per message. Everything that makes no sense is counted and dropped.
 *
 * Answers go to the address a message asks for only if that is where the datagram came from or a known member's; else to where it came
 * from. At most eight answers per datagram. Otherwise a forged packet would make us shoot at others.
 */
#include "streams/answers.h"
#include "streams/list_digests.h"
#include "replication/replication.h"
#include "items/swarm.h"
#include "serf/user_messages.h"
#include "node/node.h"

#include "spread/packing.h"
#include "membership/detection.h"
#include "membership/final_probe.h"
#include "membership/recipient.h"
#include "membership/push_pull.h"
#include "wire/packet.h"

#define RECEIVE_ANSWERS_MAX 8
#define RECEIVE_SOONER 30 /* times, than exchanges come usually */

/* One received datagram. */
struct arrival {
    struct hearsay_node *node;
    struct turn *turn;
    const struct hearsay_address *from;
    unsigned answers;
    bool is_tunnelled;
    bool is_accusing; /* a ping comes with a suspicion: it is about whoever is pinged */
    bool is_doubtful; /* who sent it may belong to another cluster: what follows in it is not believed */
};

static bool may_answer(struct arrival *a)
{
    if (a->answers >= RECEIVE_ANSWERS_MAX) {
        a->turn->counters->drop_ack_limit++;
        return false;
    }
    a->answers++;
    return true;
}

/* slot: of the member that asks, or MEMBERS_NONE. */
static struct hearsay_address answer_address(const struct arrival *a, const struct hearsay_address *asked, uint32_t slot)
{
    if (asked->size == 0 || asked->port == 0 || address_same_place(asked, a->from)) {
        return *a->from;
    }
    const struct members *m = &a->node->membership.members;
    return slot != MEMBERS_NONE && address_same_place(members_address(m, slot), asked) ? *asked : *a->from;
}

static void learn_abilities(struct arrival *a, uint32_t slot, uint32_t abilities)
{
    struct members *m = &a->node->membership.members;
    if (slot != MEMBERS_NONE && members_at(m, slot)->identity != NULL && address_same_place(members_address(m, slot), a->from)) {
        uint32_t fresh = abilities_learn(m, slot, abilities);
        if ((abilities & HEARSAY_TAKES_OFFERS) == 0) {
            rumors_on_other_program(a->turn);
        }
        replication_on_able(&a->node->replication, a->turn, slot, fresh);
        sets_on_able(a->node->sets, a->turn, slot, abilities);
        if ((fresh & HEARSAY_CAN_WATCH) != 0) {
            watch_on_able(&a->node->watch, a->turn, slot);
        }
    }
}

static bool is_for_us(struct arrival *a, struct hearsay_bytes name)
{
    const struct members *m = &a->node->membership.members;
    return name.size == 0 || bytes_equal(name, pool_name(members_at(m, m->self)->identity));
}

/* Differs: memberlist never tells those who left, so a member that returned after its goodbye with the same incarnation, which some still hold
 * against it, would never hear of that. Who asks us by name, from its own place, is not gone. The same of those we show as leaving: a merge may
 * bring an old goodbye with a time above that of the greeting that followed it, and who came back must greet again. */
static void tell_the_gone(struct arrival *a, uint32_t slot)
{
    const struct members *m = &a->node->membership.members;
    if (!a->turn->options->healing || slot == MEMBERS_NONE || !address_same_place(members_address(m, slot), a->from)) {
        return;
    }
    const struct member *member = members_at(m, slot);
    if (slot == m->self || member->is_remembered) {
        return;
    }
    if (member->state == MESSAGE_STATE_LEFT || member->state == MESSAGE_STATE_DEAD) {
        claims_tell_own_death(&a->node->membership, a->turn, slot);
    } else if (member->status == MEMBERS_STATUS_LEAVING) {
        presence_tell_leaving(&a->node->membership, a->turn, slot);
    }
}

/* Who speaks? What else is in the packet is believed of members only. Without healing it is believed of anybody, as in memberlist. */
static enum recipient_speaker speaker_of(struct arrival *a, struct hearsay_bytes name, const struct hearsay_address *address)
{
    bool is_trusted = name.size == 0 || !a->turn->options->healing;
    enum recipient_speaker speaker = is_trusted ? RECIPIENT_OURS : recipient_speaker(&a->node->membership, name, address);
    if (speaker != RECIPIENT_OURS) {
        a->turn->counters->drop_not_for_us++;
        a->is_doubtful = true;
    }
    return speaker;
}

/* The first message of a packet of rumours. Who is alone and just joining a cluster listens to no other. A speaker whom we do not know may be a new
 * member that the others know already: an exchange with one of them tells us soon. */
static void on_recipient(struct arrival *a, struct hearsay_bytes mark)
{
    const struct membership *b = &a->node->membership;
    enum recipient_speaker speaker = recipient_read(b, mark, a->from);
    if (speaker == RECIPIENT_OURS && (a->node->streams.joins == NULL || !recipient_is_alone(b))) {
        return;
    }
    if (speaker == RECIPIENT_UNKNOWN) {
        streams_push_pull_soon(&a->node->streams, a->turn, push_pull_delay_us(a->turn) / RECEIVE_SOONER);
    }
    a->turn->counters->drop_not_for_us++;
    a->is_doubtful = true;
}

static void on_ping(struct arrival *a, const struct message_ping *ping)
{
    if (!is_for_us(a, ping->node)) {
        a->turn->counters->drop_not_for_us++;
        a->is_doubtful = true; /* its sender means somebody who had our address before */
        return;
    }
    if (!may_answer(a)) {
        return;
    }
    enum recipient_speaker speaker = speaker_of(a, ping->source_node, &ping->source);
    if (speaker == RECIPIENT_SOMEBODY || (speaker == RECIPIENT_UNKNOWN && a->is_accusing)) {
        return; /* another cluster, whose member had our name and address: it shall notice that he is gone */
    }
    uint32_t source = members_find(&a->node->membership.members, ping->source_node);
    learn_abilities(a, source, ping->abilities);
    troubles_on_ping(&a->node->membership, a->turn, source, ping, a->from);
    uint8_t bytes[128 + COORDINATES_WIRE_BYTES], room[COORDINATES_WIRE_BYTES];
    struct writer w = writer_of(bytes, sizeof bytes);
    struct message ack = {.type = MESSAGE_ACK, .ack.sequence = ping->sequence};
    ack.ack.payload = coordinates_payload(&a->node->coordinates, room);
    ack.ack.abilities = a->turn->options->announce_abilities && ping->abilities != 0 ? abilities_own(a->turn->options) | a->turn->abilities : 0;
    ack.ack.clock_ms = ack.ack.abilities != 0 && (ping->abilities & HEARSAY_ASKS_CLOCK) ? node_wall_ms(a->node) : 0;
    if (ping->events_from != 0 && ack.ack.abilities != 0 && speaker == RECIPIENT_OURS) {
        list_digests_answer(&a->node->streams, a->turn, ping, &ack.ack);
    }
    ack.ack.abilities |= ack.ack.abilities != 0 && a->node->membership.troubles.complaints.count > 0 ? SURVEY_NO_TCP : 0;
    message_encode(&w, &ack);
    struct hearsay_address to = answer_address(a, &ping->source, source);
    struct hearsay_bytes part = writer_bytes(&w);
    if ((ping->abilities & SURVEY_UDP_ONLY) != 0) {
        packing_send_datagram(a->turn, &to, &part, 1, false);
        return;
    }
    if (a->is_accusing && detection_has_final_probe(a->turn->options)) {
        final_probe_answer(&a->node->membership, a->turn, &to, part);
    } else {
        packing_send(a->turn, &to, part, speaker == RECIPIENT_OURS);
    }
    tell_the_gone(a, source);
}

static void on_ack_of_probe(struct arrival *a, const struct probe_flight *probe, const struct message_ack *ack)
{
    struct membership *b = &a->node->membership;
    uint32_t slot = members_find(&b->members, pool_name(probe->target));
    learn_abilities(a, slot, ack->abilities);
    if (probe->evidence.probe.indirect == HEARSAY_PATH_NOT_TRIED) {
        coordinates_on_ack(&a->node->coordinates, a->turn, pool_name(probe->target), a->turn->now - probe->started_at, ack->payload);
    }
    if (slot != MEMBERS_NONE && members_at(&b->members, slot)->state == MESSAGE_STATE_DEAD) {
        a->is_doubtful = true; /* declared dead meanwhile, so its address may belong to another cluster */
    } else if (slot != MEMBERS_NONE && (ack->abilities & SURVEY_NO_TCP) != 0) {
        survey_dial(b, a->turn, slot);
    }
}

static void on_ack(struct arrival *a, const struct message_ack *ack)
{
    struct hearsay_node *node = a->node;
    const struct probe_flight *probe = probe_find(&node->probe, ack->sequence);
    bool is_expected = round_trips_on_ack(&node->membership, a->turn, ack->sequence, a->from);
    if (!a->is_tunnelled) {
        survey_on_udp_ack(&node->membership, a->turn, ack->sequence);
    }
    if (probe != NULL) {
        on_ack_of_probe(a, probe, ack);
    } else {
        uint32_t asked = abilities_on_ack(&node->abilities, ack->sequence);
        asked = asked != MEMBERS_NONE ? asked : connection_check_pinged(&node->watch.checks, ack->sequence);
        learn_abilities(a, asked, ack->abilities);
        is_expected |= asked != MEMBERS_NONE;
        list_digests_on_ack(&node->streams, a->turn, ack);
    }
    if (ack->sequence == node->rejoin.sequence) {
        a->is_doubtful = true; /* somebody answers at a dead member's address: healing looks first whether it is kin */
    }
    if (connection_check_on_ack(&node->watch.checks, a->turn, ack, a->from)) {
        return;
    }
    if (probe_on_ack(&node->probe, &node->membership, a->turn, ack->sequence, a->from) ||
        relay_on_ack(&node->relays, a->turn, ack->sequence, &a->is_doubtful)) {
        return;
    }
    a->is_doubtful = a->is_doubtful || (!is_expected && a->turn->options->healing); /* else it was asked for before this address was ours, perhaps */
    const struct identity *found = rejoin_on_ack(&node->rejoin, a->turn, ack->sequence);
    if (found != NULL) {
        streams_heal(&node->streams, a->turn, found);
        rejoin_release(&node->rejoin, &node->membership);
    }
}

/* It does not say whom it asks: who is alone may have the address of another. */
static void on_indirect_ping(struct arrival *a, const struct message_indirect_ping *request)
{
    if (!may_answer(a)) {
        return;
    }
    enum recipient_speaker speaker = speaker_of(a, request->source_node, &request->source);
    a->is_doubtful = a->is_doubtful || (a->turn->options->healing && recipient_is_alone(&a->node->membership));
    if (speaker != RECIPIENT_SOMEBODY && !watch_streams_on_request(&a->node->streams, a->turn, request, a->from)) {
        uint32_t source = members_find(&a->node->membership.members, request->source_node);
        struct hearsay_address to = answer_address(a, &request->source, source);
        relay_on_request(&a->node->relays, &a->node->membership, a->turn, request, &to, !a->is_doubtful);
    }
}

static void on_message(struct arrival *a, const struct message *m)
{
    struct hearsay_node *node = a->node;
    struct claim_source source = {.from = a->from};
    switch (m->type) {
    case MESSAGE_PING:
        on_ping(a, &m->ping);
        break;
    case MESSAGE_INDIRECT_PING:
        on_indirect_ping(a, &m->indirect_ping);
        break;
    case MESSAGE_ACK:
        on_ack(a, &m->ack);
        break;
    case MESSAGE_NACK:
        a->is_doubtful = !probe_on_nack(&node->probe, m->nack_sequence) && a->turn->options->healing;
        break;
    case MESSAGE_SUSPECT:
        claims_suspect(&node->membership, a->turn, &m->accusation, &source);
        break;
    case MESSAGE_ALIVE:
        claims_alive(&node->membership, a->turn, &m->alive, &source);
        break;
    case MESSAGE_DEAD:
        claims_dead(&node->membership, a->turn, &m->accusation, &source);
        break;
    case MESSAGE_USER:
        user_messages_receive(&node->serf, &node->membership, a->turn, m->user, a->from);
        break;
    default:
        a->turn->counters->drop_unknown_type++;
    }
}

static bool is_known_type(uint8_t type)
{
    return type <= MESSAGE_DEAD || type == MESSAGE_USER || type == MESSAGE_NACK;
}

static void receive_packet(struct arrival a, const void *data, size_t size)
{
    struct hearsay_node *node = a.node;
    const struct hearsay_address *from = a.from;
    struct packet packet;
    node->counters.packets_in++;
    node->counters.bytes_in += size;
    enum envelope_fault fault = packet_open(&node->envelope, bytes_of(data, size), node->opened, &packet);
    answers_count_fault(&node->counters, fault);
    refusals_note(&node->streams.refusals, a.turn, from, fault);
    node->counters.drop_truncated += fault == ENVELOPE_OK && packet.was_cut;
    if (fault == ENVELOPE_OK && node->options.personality == HEARSAY_SERF) {
        events_put_in_order(packet.parts, packet.count);
    }
    a.is_accusing = fault == ENVELOPE_OK && packet.count == 2 && packet.parts[0].data[0] == MESSAGE_PING &&
                    packet.parts[1].data[0] == MESSAGE_SUSPECT && !recipient_is(packet.parts[1]);
    for (unsigned i = 0; fault == ENVELOPE_OK && !a.is_doubtful && i < packet.count; i++) {
        struct message message;
        struct event_offer offer;
        if (packet.parts[i].data[0] == MESSAGE_STORE) {
            replication_on_packet(&node->replication, a.turn, packet.parts[i], from);
        } else if (packet.parts[i].data[0] == ITEM_MESSAGE_TYPE) {
            swarm_on_packet(node->swarm, a.turn, packet.parts[i], from);
        } else if (recipient_is(packet.parts[i])) {
            on_recipient(&a, packet.parts[i]);
        } else if (packet.parts[i].data[0] == MESSAGE_SET) {
            sets_on_packet(node->sets, a.turn, packet.parts[i], from);
        } else if (event_offer_decode(packet.parts[i], &offer)) {
            if (may_answer(&a)) {
                events_on_offer(&node->serf.events, &node->membership, a.turn, &offer);
            }
        } else if (rumors_hear(a.turn, packet.parts[i])) {
            continue;
        } else if (message_decode(packet.parts[i], &message)) {
            on_message(&a, &message);
        } else if (is_known_type(packet.parts[i].data[0])) {
            node->counters.drop_malformed++;
        } else {
            node->counters.drop_unknown_type++;
        }
    }
}

void hearsay_receive_packet(struct hearsay_node *node, uint64_t now, const struct hearsay_address *from, const void *data, size_t size)
{
    if (data == NULL && size > 0) {
        node->counters.drop_malformed++;
        return;
    }
    receive_packet((struct arrival){.node = node, .turn = node_begin(node, now), .from = from}, data, size);
    node_end(node);
}

void receive_tunnelled(void *node, struct turn *turn, const struct hearsay_address *from, struct hearsay_bytes packet)
{
    receive_packet((struct arrival){.node = node, .turn = turn, .from = from, .is_tunnelled = true}, packet.data, packet.size);
}
