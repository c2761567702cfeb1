/* SPDX-License-Identifier: MIT
 *
 * See event_ledger.h.
 */
#include "driver/storage/event_ledger.h"

#include "core/base/cursor.h"
#include <search.h>

#define LEDGER_HEAD "hearsay events 1\n"
#define LEDGER_FRAME 12
#define LEDGER_FIXED 50
#define LEDGER_POSITION_MS (UINT64_C(24) * 3600 * 1000) /* as long as the node remembers a sender */
#define LEDGER_LARGE_MS 180000u                         /* members offer a large event for a minute after they got it */

static void ledger_encode(const struct ledger_record *r, struct text *out)
{
    const char *from = r->from == NULL ? "" : r->from, *name = r->name == NULL ? "" : r->name;
    const uint64_t numbers[] = {r->reader, r->at_ms, r->life, r->number, r->last_number, r->ltime};
    size_t size = LEDGER_FIXED + strlen(from) + 1 + strlen(name) + 1 + r->payload.size;
    uint8_t *frame = (uint8_t *)text_extend(out, LEDGER_FRAME + size);
    struct writer w = writer_of(frame + LEDGER_FRAME, size);
    writer_u8(&w, (uint8_t)r->kind);
    writer_u8(&w, (uint8_t)((r->coalesce ? 1 : 0) | (r->is_missed ? 2 : 0)));
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        writer_u64(&w, numbers[i]);
    }
    writer_put(&w, from, strlen(from) + 1);
    writer_put(&w, name, strlen(name) + 1);
    writer_put(&w, r->payload.data, r->payload.size);
    bytes_put_u32(frame, (uint32_t)size);
    bytes_put_u64(frame + 4, bytes_hash(writer_bytes(&w), 0));
}

static const char *ledger_take_text(struct reader *in)
{
    const char *text = (const char *)reader_take(in, 1).data;
    for (uint8_t last = text == NULL ? 0 : (uint8_t)text[0]; last != 0 && !in->is_bad;) {
        last = reader_u8(in);
    }
    return text;
}

static bool ledger_decode(struct ledger_entry *e)
{
    struct ledger_record *r = &e->record;
    struct reader in = reader_of(bytes_of(e->bytes + LEDGER_FRAME, e->size - LEDGER_FRAME));
    uint64_t *numbers[] = {&r->reader, &r->at_ms, &r->life, &r->number, &r->last_number, &r->ltime};
    r->kind = (enum ledger_kind)reader_u8(&in);
    uint8_t flags = reader_u8(&in);
    r->coalesce = (flags & 1) != 0;
    r->is_missed = (flags & 2) != 0;
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        *numbers[i] = reader_u64(&in);
    }
    r->from = ledger_take_text(&in);
    r->name = ledger_take_text(&in);
    r->payload = reader_take(&in, reader_left(&in));
    return !in.is_bad;
}

/* ---- lists ---- */

static void ledger_insert(struct ledger_list *list, struct ledger_entry *e, struct ledger_entry *after)
{
    e->previous = after;
    e->next = after == NULL ? list->first : after->next;
    *(e->previous == NULL ? &list->first : &e->previous->next) = e;
    *(e->next == NULL ? &list->last : &e->next->previous) = e;
    list->bytes += e->size;
}

static int ledger_by_life(const void *a, const void *b)
{
    uint64_t one = ((const struct ledger_record *)a)->life, other = ((const struct ledger_record *)b)->life;
    return (one > other) - (one < other);
}

static void ledger_remove(struct event_ledger *l, struct ledger_list *list, struct ledger_entry *e)
{
    if (list == &l->positions) {
        tdelete(e, &l->positions_by_life, ledger_by_life);
    }
    *(e == list->first ? &list->first : &e->previous->next) = e->next;
    *(e == list->last ? &list->last : &e->next->previous) = e->previous;
    list->bytes -= e->size;
    free(e);
}

void event_ledger_deinit(struct event_ledger *l)
{
    struct ledger_list *lists[] = {&l->positions, &l->own, &l->waiting};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        while (lists[i]->first != NULL) {
            ledger_remove(l, lists[i], lists[i]->first);
        }
    }
}

static struct ledger_entry *ledger_find_position(const struct event_ledger *l, uint64_t life)
{
    struct ledger_entry *const *found = tfind(&(struct ledger_record){.life = life}, &l->positions_by_life, ledger_by_life);
    return found == NULL ? NULL : *found;
}

const struct ledger_record *event_ledger_position(const struct event_ledger *l, uint64_t life)
{
    return (const struct ledger_record *)ledger_find_position(l, life);
}

/* ---- records ---- */

/* A sender keeps its place, because our own lives must stay in their order. */
static void ledger_set_position(struct event_ledger *l, struct ledger_entry *e)
{
    struct ledger_entry *old = ledger_find_position(l, e->record.life);
    ledger_insert(&l->positions, e, old == NULL ? l->positions.last : old);
    if (old != NULL) {
        ledger_remove(l, &l->positions, old);
    }
    must(tsearch(e, &l->positions_by_life, ledger_by_life));
}

static bool ledger_is_same(const struct ledger_record *a, const struct ledger_record *b)
{
    return a->reader == b->reader && a->life == b->life && a->number == b->number;
}

/* A slow reader releases the oldest entry and a quick one the newest, so the search comes from both ends. */
static void ledger_release(struct event_ledger *l, const struct ledger_record *r)
{
    for (struct ledger_entry *a = l->waiting.first, *z = l->waiting.last; a != NULL; a = a->next, z = z->previous) {
        if (ledger_is_same(&a->record, r) || ledger_is_same(&z->record, r)) {
            ledger_remove(l, &l->waiting, ledger_is_same(&a->record, r) ? a : z);
            return;
        }
    }
}

static void ledger_trim_own(struct event_ledger *l)
{
    while (l->own.first != NULL && (l->own.bytes > l->own_bytes || l->newest_ms - l->own.first->record.at_ms > l->own_ms)) {
        ledger_remove(l, &l->own, l->own.first);
    }
}

static bool ledger_apply(struct event_ledger *l, struct hearsay_bytes frame)
{
    struct ledger_entry *e = must(malloc(sizeof *e + frame.size));
    const struct ledger_record *r = &e->record;
    e->size = frame.size;
    memcpy(e->bytes, frame.data, frame.size);
    if (!ledger_decode(e)) {
        free(e);
        return false;
    }
    l->newest_ms = r->at_ms > l->newest_ms ? r->at_ms : l->newest_ms;
    if (r->kind == LEDGER_POSITION) {
        ledger_set_position(l, e);
    } else if (r->kind == LEDGER_KEEP) {
        struct ledger_list *list = r->reader == LEDGER_CLUSTER ? &l->own : &l->waiting;
        ledger_insert(list, e, list->last);
        ledger_trim_own(l);
    } else {
        l->joined_ms = r->kind == LEDGER_JOINED ? r->at_ms : l->joined_ms;
        if (r->kind == LEDGER_RELEASE) {
            ledger_release(l, r);
        }
        free(e);
    }
    return true;
}

void event_ledger_note(struct event_ledger *l, const struct ledger_record *record, struct text *out)
{
    size_t begin = out->size;
    ledger_encode(record, out);
    (void)ledger_apply(l, bytes_of(out->data + begin, out->size - begin));
}

/* ---- files ---- */

bool event_ledger_read(struct event_ledger *l, struct hearsay_bytes content)
{
    struct reader in = reader_of(content);
    if (!bytes_equal(reader_take(&in, strlen(LEDGER_HEAD)), bytes_of_string(LEDGER_HEAD))) {
        return content.size == 0 || content.data[0] == 0; /* a power failure may leave nothing, or zeros */
    }
    for (bool is_whole = true; is_whole;) {
        struct hearsay_bytes head = reader_take(&in, LEDGER_FRAME);
        struct hearsay_bytes body = reader_take(&in, in.is_bad ? 0 : bytes_get_u32(head.data));
        is_whole = !in.is_bad && bytes_hash(body, 0) == bytes_get_u64(head.data + 4) &&
                   ledger_apply(l, bytes_of(head.data, head.size + body.size));
    }
    return true;
}

void event_ledger_write(struct event_ledger *l, struct text *out)
{
    const struct ledger_list *lists[] = {&l->positions, &l->own, &l->waiting};
    for (struct ledger_entry *e = l->positions.first, *next; e != NULL; e = next) {
        next = e->next;
        if (l->newest_ms - e->record.at_ms > (e->record.reader == LEDGER_LARGE ? LEDGER_LARGE_MS : LEDGER_POSITION_MS)) {
            ledger_remove(l, &l->positions, e);
        }
    }
    ledger_trim_own(l);
    text_puts(out, LEDGER_HEAD);
    ledger_encode(&(struct ledger_record){.kind = LEDGER_JOINED, .at_ms = l->joined_ms}, out);
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        for (const struct ledger_entry *e = lists[i]->first; e != NULL; e = e->next) {
            text_put(out, e->bytes, e->size);
        }
    }
}
