/* SPDX-License-Identifier: MIT
 *
 * Encodes and decodes the messages of a comparison, so that the comparison sees only items that were checked. A node's index is sent as
 * its XOR with the previous one, which keeps it short.
 */
#include "core/wire/compare_message.h"

#include "core/wire/store_message.h"

#define COMPARE_VERSION 1

bool compare_message_get_greeting(struct reader *r, struct compare_greeting *greeting)
{
    uint8_t version = reader_u8(r);
    greeting->salt = reader_u32(r);
    greeting->first = reader_u64(r);
    greeting->last = reader_u64(r);
    greeting->root = reader_u64(r);
    return !r->is_bad && version == COMPARE_VERSION;
}

void compare_message_put_greeting(struct writer *w, const struct compare_greeting *greeting)
{
    writer_u8(w, COMPARE_VERSION);
    writer_u32(w, greeting->salt);
    writer_u64(w, greeting->first);
    writer_u64(w, greeting->last);
    writer_u64(w, greeting->root);
}

static struct hearsay_bytes get_counted(struct reader *r, size_t width)
{
    uint64_t count = reader_varint(r);
    r->is_bad = r->is_bad || count > COMPARE_MESSAGE_LIST_MAX;
    return reader_take(r, (size_t)count * width);
}

static void put_counted(struct writer *w, struct hearsay_bytes numbers, size_t width)
{
    store_message_put_varint(w, numbers.size / width);
    writer_put(w, numbers.data, numbers.size);
}

static bool get_node_body(struct reader *r, struct compare_item *item)
{
    switch (item->type) {
    case COMPARE_CHILDREN:
        item->bitmap = reader_u16(r);
        for (unsigned i = 0; i < 16; i++) {
            item->digests[i] = (item->bitmap >> i & 1) != 0 ? reader_u32(r) : 0;
        }
        return item->level < 64;
    case COMPARE_PRINTS:
        item->numbers = get_counted(r, 4);
        return true;
    case COMPARE_UNMATCHED:
        item->lacking = get_counted(r, 1);
        item->numbers = get_counted(r, 8);
        return true;
    default:
        return false;
    }
}

bool compare_message_get_item(struct reader *r, uint64_t *previous, struct compare_item *item)
{
    uint8_t tag = reader_u8(r), detail = tag & 31;
    item->type = (enum compare_item_type)(tag >> 5);

    if (item->type == COMPARE_FOUND) {
        item->difference = detail;
        item->position = reader_u64(r);
        return !r->is_bad && detail >= 1 && detail <= 3;
    }

    item->level = (uint8_t)(4 * detail);
    item->index = *previous ^= reader_varint(r);
    bool is_node = item->level == 64 || (item->level < 64 && item->index >> item->level == 0);
    return is_node && get_node_body(r, item) && !r->is_bad;
}

void compare_message_put_item(struct writer *w, uint64_t *previous, const struct compare_item *item)
{
    if (item->type == COMPARE_FOUND) {
        writer_u8(w, (uint8_t)(item->type << 5 | item->difference));
        writer_u64(w, item->position);
        return;
    }

    writer_u8(w, (uint8_t)(item->type << 5 | item->level / 4u));
    store_message_put_varint(w, item->index ^ *previous);
    *previous = item->index;

    if (item->type == COMPARE_PRINTS) {
        put_counted(w, item->numbers, 4);
    } else if (item->type == COMPARE_UNMATCHED) {
        put_counted(w, item->lacking, 1);
        put_counted(w, item->numbers, 8);
    } else {
        writer_u16(w, item->bitmap);
        for (unsigned i = 0; i < 16; i++) {
            if ((item->bitmap >> i & 1) != 0) {
                writer_u32(w, item->digests[i]);
            }
        }
    }
}
