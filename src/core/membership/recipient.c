/* SPDX-License-Identifier: MIT
 *
 * See recipient.h. A mark is a suspicion with one field that nobody else knows, "To": four bytes, then the speaker's name. The four bytes
 * are a hash of the name of whom it is for and of the speaker's address, since two clusters may use the same names.
 */
#include "core/membership/recipient.h"

#include "core/wire/message.h"
#include "core/wire/msgpack.h"

#define SEAL_BYTES 4

static const uint8_t opening[] = {MESSAGE_SUSPECT, 0x81, 0xa2, 'T', 'o'};

static void put_seal(uint8_t out[SEAL_BYTES], struct hearsay_bytes meant, const struct hearsay_address *speaker)
{
    struct hearsay_address place = address_normal(speaker);
    uint64_t hash = bytes_hash(bytes_of(place.bytes, place.size), bytes_hash(meant, place.port));
    bytes_put_u32(out, (uint32_t)(hash ^ hash >> 32));
}

struct hearsay_bytes recipient_write(const struct membership *b, uint32_t slot, uint8_t room[RECIPIENT_BYTES_MAX])
{
    uint8_t value[SEAL_BYTES + HEARSAY_NAME_MAX];
    const struct members *m = &b->members;
    struct hearsay_bytes speaker = pool_name(members_at(m, m->self)->identity);
    struct writer w = writer_of(room, RECIPIENT_BYTES_MAX);
    put_seal(value, pool_name(members_at(m, slot)->identity), members_address(m, m->self));
    memcpy(value + SEAL_BYTES, speaker.data, speaker.size);
    writer_put(&w, opening, sizeof opening);
    msgpack_put_raw(&w, bytes_of(value, SEAL_BYTES + speaker.size));
    return writer_bytes(&w);
}

bool recipient_is(struct hearsay_bytes message)
{
    return message.size > sizeof opening && bytes_same(message.data, opening, sizeof opening);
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

enum recipient_speaker recipient_read(const struct membership *b, struct hearsay_bytes mark, const struct hearsay_address *from)
{
    const struct members *m = &b->members;
    struct hearsay_bytes self = pool_name(members_at(m, m->self)->identity);
    struct reader r = reader_of(bytes_of(mark.data + sizeof opening, mark.size - sizeof opening));
    struct hearsay_bytes value = msgpack_get_raw(&r);
    uint8_t seal[SEAL_BYTES];
    if (r.is_bad || value.size <= SEAL_BYTES) {
        return RECIPIENT_SOMEBODY;
    }
    uint32_t speaker = members_find(m, bytes_of(value.data + SEAL_BYTES, value.size - SEAL_BYTES));
    if (speaker == MEMBERS_NONE && !recipient_is_alone(b)) {
        return RECIPIENT_UNKNOWN;
    }
    put_seal(seal, self, speaker == MEMBERS_NONE ? from : members_address(m, speaker));
    return bytes_same(seal, value.data, SEAL_BYTES) ? RECIPIENT_OURS : RECIPIENT_SOMEBODY;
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
