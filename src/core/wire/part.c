/* SPDX-License-Identifier: MIT
 *
 * Tries the decoders on one part of a datagram. Our own messages come first, because memberlist's decoder would take them for suspicions
 * of a member without a name.
 */
#include "core/wire/part.h"

#include "core/wire/item_message.h"
#include "core/wire/set_message.h"

static enum part_kind decode_as_memberlist(struct part *part, enum part_kind kind)
{
    return message_decode(part->bytes, &part->message) ? kind : PART_MALFORMED;
}

static enum part_kind decode_suspect(struct part *part, bool is_alone)
{
    if (part_is_mark(part->bytes)) {
        return PART_MARK;
    }
    if (repair_message_decode(part->bytes, &part->repair)) {
        return PART_REPAIR;
    }
    if (is_alone && direct_message_decode(part->bytes, false, &part->direct)) {
        return PART_DIRECT;
    }
    if (event_offer_decode(part->bytes, &part->offer)) {
        return PART_EVENT_OFFER;
    }
    return decode_as_memberlist(part, PART_CLAIM);
}

static enum part_kind decode_by_type(struct part *part, bool is_alone, bool is_plain)
{
    switch (part->bytes.data[0]) {
    case MESSAGE_PING:
        return decode_as_memberlist(part, PART_PING);
    case MESSAGE_INDIRECT_PING:
        return decode_as_memberlist(part, PART_INDIRECT_PING);
    case MESSAGE_ACK:
        return decode_as_memberlist(part, PART_ACK);
    case MESSAGE_NACK:
        return decode_as_memberlist(part, PART_NACK);
    case MESSAGE_SUSPECT:
        return decode_suspect(part, is_alone);
    case MESSAGE_ALIVE:
    case MESSAGE_DEAD:
        return decode_as_memberlist(part, PART_CLAIM);
    case MESSAGE_USER:
        return is_alone && is_plain ? PART_LONE_USER : decode_as_memberlist(part, PART_USER);
    case MESSAGE_STORE:
        return PART_STORE;
    case ITEM_MESSAGE_TYPE:
        return PART_ITEM;
    case MESSAGE_SET:
        return PART_SET;
    default:
        return PART_UNKNOWN;
    }
}

void part_decode(struct part *part, const struct packet *packet, unsigned index, bool is_plain)
{
    part->bytes = packet->parts[index];
    part->kind = decode_by_type(part, packet->count == 1, is_plain);
}

bool part_is_accusing_ping(const struct packet *packet)
{
    return packet->count == 2 && packet->parts[0].data[0] == MESSAGE_PING && packet->parts[1].data[0] == MESSAGE_SUSPECT &&
           !part_is_mark(packet->parts[1]);
}
