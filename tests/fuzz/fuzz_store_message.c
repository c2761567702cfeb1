/* SPDX-License-Identifier: MIT
 *
 * Messages of the shared store: whatever decodes can be walked to its end within its bytes, and written again section by section means the
 * same. The first byte chooses how much room the writing gets, so that what does not fit is tried too.
 */
#include "fuzz.h"

#include "core/wire/store_message.h"

#include <string.h>

static uint64_t sum; /* reads every byte, so that the sanitizer sees it */

static void touch(struct hearsay_bytes b)
{
    for (size_t i = 0; i < b.size; i++) {
        sum = sum * 31 + b.data[i];
    }
}

static void copy_entries(struct reader body, struct writer *w)
{
    struct store_message_entry e;
    size_t begun = store_message_begin(w, STORE_MESSAGE_ENTRIES);
    while (store_message_next_entry(&body, &e)) {
        size_t before = w->size;
        touch(e.key);
        touch(e.value);
        store_message_put_entry(w, &e);
        FUZZ_CHECK(w->is_full || w->size - before == store_message_entry_bytes(&e));
    }
    FUZZ_CHECK(!body.is_bad);
    store_message_end(w, begun);
}

static void copy_nodes(struct reader body, struct writer *w)
{
    struct store_message_nodes group = {0};
    uint8_t level = reader_u8(&body);
    uint32_t next = 0;
    size_t begun = store_message_begin(w, STORE_MESSAGE_NODES);
    writer_u8(w, level);
    while (store_message_next_nodes(&body, level, &group)) {
        FUZZ_CHECK(((uint64_t)group.parent >> (level - 4)) == 0);
        store_message_put_nodes(w, &next, &group);
    }
    FUZZ_CHECK(!body.is_bad);
    store_message_end(w, begun);
}

static void copy_prints(struct reader body, enum store_message_section_type type, struct writer *w)
{
    static uint32_t prints[STORE_MESSAGE_MAX / 4];
    struct store_message_prints group = {0};
    uint8_t level = reader_u8(&body);
    uint32_t next = 0;
    size_t begun = store_message_begin(w, type);
    writer_u8(w, level);
    while (store_message_next_prints(&body, level, &group)) {
        size_t count = 0;
        while (reader_left(&group.prints) > 0) {
            prints[count++] = reader_u32(&group.prints);
        }
        store_message_put_prints(w, &next, group.index, prints, count);
    }
    FUZZ_CHECK(!body.is_bad);
    store_message_end(w, begun);
}

static void copy_section(enum store_message_section_type type, struct reader body, const struct store_message *m, struct writer *w)
{
    size_t begun;
    switch (type) {
    case STORE_MESSAGE_BEACON:
        store_message_put_beacon(w, &m->beacon);
        break;
    case STORE_MESSAGE_SESSION:
        store_message_put_session(w, &m->session);
        break;
    case STORE_MESSAGE_RANGE:
        store_message_put_range(w, &m->range);
        break;
    case STORE_MESSAGE_STATUS:
        store_message_put_status(w, m->status, m->retry_ms);
        break;
    case STORE_MESSAGE_ENTRIES:
        copy_entries(body, w);
        break;
    case STORE_MESSAGE_NODES:
        copy_nodes(body, w);
        break;
    case STORE_MESSAGE_PRINTS:
    case STORE_MESSAGE_WANTED_PRINTS:
        copy_prints(body, type, w);
        break;
    default:
        begun = store_message_begin(w, type);
        touch(bytes_of(body.at, reader_left(&body)));
        writer_put(w, body.at, reader_left(&body));
        store_message_end(w, begun);
    }
}

static void copy(const struct store_message *m, struct writer *w)
{
    struct reader sections = m->sections, body;
    enum store_message_section_type type;
    store_message_put_head(w, &m->head);
    while (store_message_next_section(&sections, &type, &body)) {
        copy_section(type, body, m, w);
    }
    FUZZ_CHECK(!sections.is_bad);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct store_message m, again;
    if (size < 1 || !store_message_decode(bytes_of(data + 1, size - 1), &m, NULL)) {
        return 0;
    }
    size_t capacity = data[0] == 255 ? 2 * size + 64 : data[0];
    uint8_t *first = malloc(capacity + 1), *second = malloc(capacity + 1);
    struct writer w = writer_of(first, capacity), v = writer_of(second, capacity);
    copy(&m, &w);
    FUZZ_CHECK(w.size <= capacity);
    if (!w.is_full) {
        FUZZ_CHECK(store_message_decode(writer_bytes(&w), &again, NULL));
        FUZZ_CHECK(again.head.kind == m.head.kind && again.head.hlc == m.head.hlc);
        copy(&again, &v);
        FUZZ_CHECK(bytes_equal(writer_bytes(&w), writer_bytes(&v)));
    }
    free(first);
    free(second);
    return 0;
}
