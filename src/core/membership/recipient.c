/* SPDX-License-Identifier: MIT
 *
 * Writes and checks marks, and sends messages behind them. A mark is a suspicion with one field that other programs do not know, "To".
 * It holds a seal of four bytes and the sender's name. The seal is a hash of the recipient's name and the sender's address, since two
 * clusters may use the same names.
 */
#include "core/membership/recipient.h"

#include "core/wire/message.h"
#include "core/wire/msgpack.h"
#include "core/wire/part.h"

#define SEAL_BYTES 4

static void put_seal(uint8_t out[SEAL_BYTES], struct hearsay_bytes meant, const struct hearsay_address *speaker)
{
    struct hearsay_address normal = address_normal(speaker);
    uint64_t hash = bytes_hash(bytes_of(normal.bytes, normal.size), bytes_hash(meant, normal.port));
    bytes_put_u32(out, (uint32_t)(hash ^ hash >> 32));
}

struct hearsay_bytes recipient_encode(struct hearsay_bytes meant, struct hearsay_bytes speaker, const struct hearsay_address *address,
                                      uint8_t room[RECIPIENT_BYTES_MAX])
{
    uint8_t value[SEAL_BYTES + HEARSAY_NAME_MAX];
    put_seal(value, meant, address);
    memcpy(value + SEAL_BYTES, speaker.data, speaker.size);

    struct writer w = writer_of(room, RECIPIENT_BYTES_MAX);
    writer_put(&w, PART_MARK_OPENING, sizeof PART_MARK_OPENING);
    msgpack_put_raw(&w, bytes_of(value, SEAL_BYTES + speaker.size));
    return writer_bytes(&w);
}

struct hearsay_bytes recipient_write(const struct membership *b, uint32_t slot, uint8_t room[RECIPIENT_BYTES_MAX])
{
    const struct members *m = &b->members;
    return recipient_encode(pool_name(members_at(m, slot)->identity), pool_name(members_at(m, m->self)->identity),
                            members_address(m, m->self), room);
}

bool recipient_is_alone(const struct membership *b)
{
    const struct members *m = &b->members;
    for (uint32_t slot = 0; slot < m->used; slot++) {
        const struct member *member = members_at(m, slot);
        if (slot != m->self && member->identity != NULL && !member->is_remembered) {
            return false;
        }
    }
    return true;
}

/* Does the seal fit a member that has left or failed, and is back at another address? It must be able to refute from there. */
static bool is_returning(const struct membership *b, uint32_t slot, const uint8_t *given)
{
    const struct members *m = &b->members;
    if (slot == MEMBERS_NONE || members_is_living(m, slot)) {
        return false;
    }

    uint8_t seal[SEAL_BYTES];
    for (unsigned i = 0; i < CLAIMS_MOVES; i++) {
        if (b->moves[i].slot == slot) {
            put_seal(seal, pool_name(members_at(m, m->self)->identity), &b->moves[i].address);
            if (bytes_same(seal, given, SEAL_BYTES)) {
                return true;
            }
        }
    }
    return false;
}

enum recipient_speaker recipient_read(const struct membership *b, struct hearsay_bytes mark, const struct hearsay_address *from,
                                      uint32_t *slot)
{
    const struct members *m = &b->members;
    struct hearsay_bytes self = pool_name(members_at(m, m->self)->identity);
    struct reader r = reader_of(bytes_of(mark.data + sizeof PART_MARK_OPENING, mark.size - sizeof PART_MARK_OPENING));
    struct hearsay_bytes value = msgpack_get_raw(&r);
    uint8_t seal[SEAL_BYTES];
    if (r.is_bad || value.size <= SEAL_BYTES) {
        return RECIPIENT_SOMEBODY;
    }

    uint32_t speaker = members_find(m, bytes_of(value.data + SEAL_BYTES, value.size - SEAL_BYTES));
    *slot = speaker;
    if (speaker == MEMBERS_NONE && !recipient_is_alone(b)) {
        return RECIPIENT_UNKNOWN;
    }

    put_seal(seal, self, speaker == MEMBERS_NONE ? from : members_address(m, speaker));
    bool is_sealed = bytes_same(seal, value.data, SEAL_BYTES) || is_returning(b, speaker, value.data);
    return is_sealed ? RECIPIENT_OURS : RECIPIENT_SOMEBODY;
}

enum recipient_speaker recipient_speaker(const struct membership *b, struct hearsay_bytes name, const struct hearsay_address *address)
{
    const struct members *m = &b->members;
    uint32_t slot = members_find(m, name);
    if (slot == MEMBERS_NONE) {
        return recipient_is_alone(b) ? RECIPIENT_OURS : RECIPIENT_UNKNOWN;
    }

    bool is_elsewhere = address->size > 0 && slot != m->self && members_at(m, slot)->state == MESSAGE_STATE_ALIVE &&
                        !address_same_place(members_address(m, slot), address);
    return is_elsewhere ? RECIPIENT_SOMEBODY : RECIPIENT_OURS;
}

size_t recipient_space(const struct membership *b, const struct turn *turn)
{
    size_t mark = features_mark_recipient(turn->options) ? members_at(&b->members, b->members.self)->identity->name_size + 18u : 0;
    size_t taken = envelope_overhead(turn->envelope) + 2 + mark;
    return turn->packet_bytes > taken ? turn->packet_bytes - taken : 0;
}

void recipient_flush(struct recipient_batch *batch)
{
    uint8_t mark[RECIPIENT_BYTES_MAX];
    unsigned first = batch->head.size == 0; /* the first two parts are kept for the mark and the head */
    if (batch->count > 0) {
        batch->parts[1] = batch->head;
        batch->parts[first] = recipient_write(batch->membership, batch->slot, mark);
        members_send(&batch->membership->members, batch->turn, batch->slot, batch->parts + first, batch->count + 2 - first);
        batch->turn->answers++;
    }

    batch->count = batch->size = 0;
}

static bool is_batch_full(const struct recipient_batch *batch, size_t message_size)
{
    size_t size = batch->size + message_size;
    if (size > sizeof batch->bytes) {
        return true;
    }

    size_t datagram_size = size + batch->head.size + 2 * ((size_t)batch->count + 2);
    return datagram_size > recipient_space(batch->membership, batch->turn) ||
           batch->count + 2 == sizeof batch->parts / sizeof batch->parts[0];
}

void recipient_add(struct recipient_batch *batch, struct hearsay_bytes message)
{
    if (is_batch_full(batch, message.size)) {
        recipient_flush(batch);
    }

    if (message.size > sizeof batch->bytes) { /* an oversized message gets a datagram of its own */
        batch->parts[2 + batch->count++] = message;
        recipient_flush(batch);
        return;
    }

    memcpy(batch->bytes + batch->size, message.data, message.size);
    batch->parts[2 + batch->count++] = bytes_of(batch->bytes + batch->size, message.size);
    batch->size += (uint32_t)message.size;
}

void recipient_send(const struct membership *b, struct turn *turn, uint32_t slot, struct hearsay_bytes message)
{
    uint8_t mark[RECIPIENT_BYTES_MAX];
    const struct hearsay_bytes parts[2] = {recipient_write(b, slot, mark), message};
    members_send(&b->members, turn, slot, parts, 2);
}

void recipient_send_repair(const struct membership *b, struct turn *turn, uint32_t slot, enum repair_kind kind, struct hearsay_bytes body)
{
    uint8_t bytes[REPAIR_MESSAGE_HEAD + REPAIR_MESSAGE_BODY_MAX];
    struct writer w = writer_of(bytes, sizeof bytes);
    repair_message_encode(&w, kind, body);
    recipient_send(b, turn, slot, writer_bytes(&w));
}
