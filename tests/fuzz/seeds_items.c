/* SPDX-License-Identifier: MIT
 *
 * Seeds for fuzz_items.c: a manifest, and a node that fetches an item and serves it.
 */
#include "driver/items/manifest.h"
#include "seeds.h"
#include "core/wire/item_message.h"

static void put_message_step(struct writer *w, uint8_t what, uint8_t argument, struct item_message m)
{
    writer_put(w, (uint8_t[]){what, argument, (uint8_t)(ITEM_MESSAGE_HEAD_BYTES + m.name.size + m.body.size)}, 3);
    item_message_encode(w, &m);
}

void seeds_items(void)
{
    uint8_t bytes[512] = {0}, entry[ITEM_MESSAGE_ENTRY_BYTES] = {[ITEM_MESSAGE_ID_BYTES] = ITEM_MESSAGE_OFFERS};
    struct manifest m = {.name = "app", .from = "a", .size = 200000};
    manifest_finish(&m, bytes);
    seed("items", -1, bytes_of(bytes, manifest_size(&m)));
    m = (struct manifest){.name = "app", .from = "a", .marks = "\tk", .tags = "role=web|db\nzone=a.*"};
    manifest_finish(&m, bytes);
    seed("items", -1, bytes_of(bytes, manifest_size(&m)));

    struct writer w = writer_of(bytes, sizeof bytes);
    put_message_step(&w, 0, 0, (struct item_message){ITEM_MESSAGE_ANNOUNCE, 0, bytes_of_string("a"), {entry, sizeof entry}});
    writer_put(&w, "\2\1\0", 3); /* time passes */
    put_message_step(&w, 1, 0, (struct item_message){.kind = ITEM_MESSAGE_OFFER, .body = bytes_of("\1", 1)});
    put_message_step(&w, 1, 128, (struct item_message){.kind = ITEM_MESSAGE_PIECE, .number = HEARSAY_PIECE_MANIFEST});
    writer_put(&w, "\4\10\0\3\0\0", 6); /* the host adds two pieces, and answers */
    put_message_step(&w, 1, 4, (struct item_message){ITEM_MESSAGE_OPEN, 0, bytes_of_string("b"), {entry, ITEM_MESSAGE_ID_BYTES}});
    put_message_step(&w, 1, 0, (struct item_message){.kind = ITEM_MESSAGE_HAVE, .body = bytes_of("\0\1", 2)});
    for (uint8_t piece = 0; piece < 2; piece++) {
        put_message_step(&w, 1, 128, (struct item_message){.kind = ITEM_MESSAGE_PIECE, .number = piece});
        writer_put(&w, "\3\0\0", 3);
        put_message_step(&w, 1, 4, (struct item_message){ITEM_MESSAGE_WANT, ITEM_MESSAGE_ACKS, .body = {(uint8_t[]){0, piece}, 2}});
        writer_put(&w, "\3\0\0", 3);
    }
    writer_put(&w, "\5\0\0\6\2\0\2\377\0", 9); /* accept, drop, time passes */
    for (int fail_every = 0; fail_every < 12; fail_every++) {
        seed("items", fail_every, writer_bytes(&w));
    }
}
