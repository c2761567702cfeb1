/* SPDX-License-Identifier: MIT
 *
 * Seeds of the shared store's messages: one or more of every kind, bare for store_message, framed for frames. See seeds.h.
 */
#include "seeds.h"

#include "fuzz.h"

#include "core/wire/frames.h"

static void both(const struct writer *w)
{
    struct envelope e;
    struct cipher_nettle cipher;
    struct hearsay_bytes message = writer_bytes(w);
    seed("store_message", 255, message);
    seed("store_message", 40, message);
    for (int settings = 0; settings < 256; settings += 85) { /* of exchange: twice by datagram, once on a stream, after the head */
        uint8_t bytes[3 * 4100];
        struct writer v = writer_of(bytes, sizeof bytes);
        for (int how = 0; how < 3 && message.size >= STORE_MESSAGE_HEAD_BYTES; how++) {
            writer_u8(&v, how == 2 ? 1 : 30);
            writer_u8(&v, message.data[1] & 15);
            writer_u16(&v, (uint16_t)(message.size - STORE_MESSAGE_HEAD_BYTES));
            writer_put(&v, message.data + STORE_MESSAGE_HEAD_BYTES, message.size - STORE_MESSAGE_HEAD_BYTES);
        }
        seed("exchange", settings, writer_bytes(&v));
    }
    for (int settings = 0; settings < 4; settings++) {
        struct buffer out;
        static const uint8_t piece = 9;
        fuzz_envelope(&e, &cipher, (uint8_t)settings);
        buffer_init(&out, e.memory);
        if (!buffer_append(&out, &piece, 1) || !frames_seal(&e, message, &out) || !frames_seal(&e, message, &out)) {
            seed_stop("frames", "out of memory");
        }
        seed("frames", settings, buffer_bytes(&out));
        buffer_deinit(&out);
    }
}

static struct writer begin(uint8_t *bytes, size_t capacity, enum store_message_kind kind)
{
    struct writer w = writer_of(bytes, capacity);
    struct store_message_head head = {
        .kind = kind, .hlc = UINT64_C(1795521600000) << 16, .wall_ms = UINT64_C(1795521599000), .purge_minute = 29925000};
    store_message_put_head(&w, &head);
    return w;
}

static void put_entries(struct writer *w)
{
    struct store_message_entry list[] = {
        {.key = bytes_of_string("config/a"), .value = bytes_of_string("value"), .hlc = UINT64_C(1795521600000) << 16, .origin = 77},
        {.flags = STORE_MESSAGE_ENTRY_TOMBSTONE | STORE_MESSAGE_ENTRY_RECEIPT, .key = bytes_of_string("gone"), .hlc = 5, .origin = 6},
        {.flags = STORE_MESSAGE_ENTRY_EXPIRES,
         .key = bytes_of_string("e"),
         .value = bytes_of_string("x"),
         .hlc = 5,
         .origin = 6,
         .expires_hlc = 9},
        {.flags = STORE_MESSAGE_ENTRY_OFFER, .key = bytes_of_string("large"), .value_size = 500000, .hlc = 5, .origin = 6},
    };
    size_t begun = store_message_begin(w, STORE_MESSAGE_ENTRIES);
    for (size_t i = 0; i < 4; i++) {
        store_message_put_entry(w, &list[i]);
    }
    store_message_end(w, begun);
}

static void put_tree(struct writer *w, enum store_message_section_type prints_type)
{
    static const uint32_t prints[] = {1, 0xffffffff};
    struct store_message_nodes nodes[] = {{.parent = 3, .bitmap = 0x8101, .digests = {[0] = 1, [8] = 2, [15] = 3}},
                                          {.parent = 200, .bitmap = 1}};
    uint32_t next = 0;
    size_t begun = store_message_begin(w, STORE_MESSAGE_NODES);
    writer_u8(w, 12);
    store_message_put_nodes(w, &next, &nodes[0]);
    store_message_put_nodes(w, &next, &nodes[1]);
    store_message_end(w, begun);
    begun = store_message_begin(w, prints_type);
    writer_u8(w, 16);
    next = 0;
    store_message_put_prints(w, &next, 5, prints, 2);
    store_message_put_prints(w, &next, 6, NULL, 0);
    store_message_end(w, begun);
}

void seeds_store_message(void)
{
    static uint8_t bytes[4096];
    static const uint64_t numbers[] = {1, UINT64_MAX, 3, 4};
    struct store_message_beacon beacon = {.epoch = 1795521597, .count = 1000000, .digest = 0x1122334455667788u};
    struct store_message_session session = {.sequence = 1, .epoch = 1795521597, .salt = 7, .part = 2, .is_last = true};
    struct store_message_range range = {.first = 0, .last = UINT64_MAX, .bytes = 262144};
    for (int kind = STORE_MESSAGE_PUSH; kind <= STORE_MESSAGE_ACK2; kind++) {
        struct writer w = begin(bytes, sizeof bytes, (enum store_message_kind)kind);
        store_message_put_beacon(&w, &beacon);
        both(&w);
        store_message_put_numbers(&w, STORE_MESSAGE_IDS, numbers, 4);
        store_message_put_numbers(&w, STORE_MESSAGE_WANTED, numbers, 2);
        store_message_put_numbers(&w, STORE_MESSAGE_ITEMS, numbers, 1);
        put_entries(&w);
        both(&w);
    }
    for (int kind = STORE_MESSAGE_ASK; kind <= STORE_MESSAGE_TELL; kind++) {
        struct writer w = begin(bytes, sizeof bytes, (enum store_message_kind)kind);
        store_message_put_session(&w, &session);
        put_tree(&w, STORE_MESSAGE_PRINTS);
        both(&w);
        w = begin(bytes, sizeof bytes, (enum store_message_kind)kind);
        store_message_put_session(&w, &session);
        put_tree(&w, STORE_MESSAGE_WANTED_PRINTS);
        store_message_put_numbers(&w, STORE_MESSAGE_OFFERS, numbers, 4);
        store_message_put_numbers(&w, STORE_MESSAGE_WANTED_KEYS, numbers, 3);
        put_entries(&w);
        both(&w);
        w = begin(bytes, sizeof bytes, (enum store_message_kind)kind);
        store_message_put_session(&w, &session);
        store_message_put_range(&w, &range);
        store_message_put_status(&w, STORE_MESSAGE_BUSY, 100);
        both(&w);
    }
    {
        struct writer w = begin(bytes, sizeof bytes, STORE_MESSAGE_PUSH);
        store_message_put_standing(&w, &(struct store_message_standing){.is_question = true, .since_ms = 1, .notes = 1, .notes_digest = 1});
        size_t begun = store_message_begin(&w, STORE_MESSAGE_NOTES);
        writer_u64(&w, 0xffffff);
        writer_u64(&w, 1);
        writer_u64(&w, (uint64_t)1795521000000 << 16);
        store_message_end(&w, begun);
        both(&w);
        store_message_put_wanted_notes(&w, &(struct store_message_wanted_notes){.digest = 1});
        both(&w);
    }
    for (int kind = STORE_MESSAGE_RECEIPT; kind <= STORE_MESSAGE_HELLO; kind++) {
        struct writer w = begin(bytes, sizeof bytes, (enum store_message_kind)kind);
        store_message_put_numbers(&w, STORE_MESSAGE_IDS, numbers, 2);
        size_t begun = store_message_begin(&w, STORE_MESSAGE_BODY);
        writer_u64(&w, 1);
        writer_u8(&w, 1);
        writer_put(&w, "payload", 7);
        store_message_end(&w, begun);
        begun = store_message_begin(&w, STORE_MESSAGE_EQUAL);
        writer_u64(&w, 1);
        writer_u32(&w, 1795521597);
        store_message_end(&w, begun);
        begun = store_message_begin(&w, STORE_MESSAGE_NAME);
        writer_put(&w, "n2", 2);
        store_message_end(&w, begun);
        both(&w);
        store_message_put_status(&w, kind == STORE_MESSAGE_ITEM ? STORE_MESSAGE_NOT_FOUND : STORE_MESSAGE_YIELD, 100);
        both(&w);
    }
}
