/* SPDX-License-Identifier: MIT
 *
 * See event_ledger.h.
 */
#include "common/event_ledger.h"

#include "core/base/cursor.h"
#include <search.h>

#define LEDGER_HEAD "hearsay events 1\n"
#define LEDGER_FRAME 12
#define LEDGER_FIXED 50
#define LEDGER_NEW_KIND 16
#define LEDGER_DAY_MS (UINT64_C(24) * 3600 * 1000)
#define LEDGER_SENDERS_FEW 4096 /* more are forgotten after a day; the node itself remembers fewer */
#define LEDGER_SENDERS_MAX 131072
#define LEDGER_LARGE_MS 180000u /* members offer a large event for a minute after they got it */

static void ledger_encode(const struct ledger_record *r, struct text *out)
{
    const char *from = r->from == NULL ? "" : r->from, *name = r->name == NULL ? "" : r->name;
    const uint64_t numbers[] = {r->reader, r->at_ms, r->life, r->number, r->last_number, r->ltime};
    size_t size = LEDGER_FIXED + strlen(from) + 1 + strlen(name) + 1 + r->payload.size;
    uint8_t *frame = (uint8_t *)text_extend(out, LEDGER_FRAME + size);
    struct writer w = writer_of(frame + LEDGER_FRAME, size);
    bool is_new = r->kind >= LEDGER_POSITION && r->kind <= LEDGER_RELEASE && r->life % 2 == 0 &&
                  (r->kind != LEDGER_POSITION || r->reader != LEDGER_LARGE);
    writer_u8(&w, (uint8_t)(r->kind + (is_new ? LEDGER_NEW_KIND : 0)));
    writer_u8(&w, (uint8_t)((r->coalesce ? 1 : 0) | (r->is_missed ? 2 : 0) | (r->is_large ? 4 : 0)));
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
    r->kind = (enum ledger_kind)(reader_u8(&in) % LEDGER_NEW_KIND);
    uint8_t flags = reader_u8(&in);
    r->coalesce = (flags & 1) != 0;
    r->is_missed = (flags & 2) != 0;
    r->is_large = (flags & 4) != 0;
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
    list->count++;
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
    list->count--;
    free(e);
}

void event_ledger_deinit(struct event_ledger *l)
{
    struct ledger_list *lists[] = {&l->positions, &l->own[0], &l->own[1], &l->waiting};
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

/* The positions that changed last come last, but our own lives stay in their order. */
static void ledger_set_position(struct event_ledger *l, struct ledger_entry *e)
{
    struct ledger_entry *old = ledger_find_position(l, e->record.life);
    ledger_insert(&l->positions, e, old == NULL || e->record.reader != LEDGER_CLUSTER ? l->positions.last : old);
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
    struct ledger_entry *member = ledger_find_position(l, r->life);
    if (member != NULL && member->record.reader == LEDGER_MEMBER) {
        ledger_remove(l, &l->positions, member);
        return;
    }
    for (struct ledger_entry *a = l->waiting.first, *z = l->waiting.last; a != NULL; a = a->next, z = z->previous) {
        if (ledger_is_same(&a->record, r) || ledger_is_same(&z->record, r)) {
            ledger_remove(l, &l->waiting, ledger_is_same(&a->record, r) ? a : z);
            return;
        }
    }
}

uint32_t event_ledger_age_ms(const struct event_ledger *l, uint64_t at_ms)
{
    return at_ms > l->now_ms ? 0 : l->now_ms - at_ms < UINT32_MAX ? (uint32_t)(l->now_ms - at_ms) : UINT32_MAX;
}

static void ledger_trim_own(struct event_ledger *l, uint64_t own_ms)
{
    for (struct ledger_list *own = l->own; own < l->own + 2; own++) {
        while (own->first != NULL && (own->bytes > l->own_bytes || event_ledger_age_ms(l, own->first->record.at_ms) > own_ms)) {
            ledger_remove(l, own, own->first);
        }
    }
}

/* The node goes on from that program's clock, as after an upgrade. Its positions only say what it has had at least. What waited would come
 * too late. */
static void ledger_on_foreign_run(struct event_ledger *l)
{
    for (struct ledger_entry *e = l->waiting.first; e != NULL; e = e->next) {
        e->record.last_number = e->record.is_missed ? e->record.last_number : e->record.number;
        e->record.is_missed = true;
    }
    l->joined_ms = l->started_ms = 0;
    l->has_runs = false; /* so the time of that run counts for the ages of our own events, which others have had meanwhile */
}

static void ledger_change(struct event_ledger *l, const struct ledger_record *r)
{
    if (r->kind == LEDGER_JOINED) {
        l->joined_ms = r->at_ms;
        l->started_ms = r->number;
        l->foreign_clock = r->ltime;
    } else if (r->kind == LEDGER_RELEASE) {
        ledger_release(l, r);
    } else if (r->kind == LEDGER_RUN) {
        l->has_runs = true;
        l->forgotten_ms = r->number;
        l->boot_ms = r->last_number != 0 ? r->last_number : l->boot_ms;
    } else if (r->kind == LEDGER_FOREIGN && l->has_runs && r->ltime > l->clock) {
        ledger_on_foreign_run(l);
        l->foreign_clock = r->ltime;
    }
    for (struct ledger_entry *e = r->kind == LEDGER_RENAME && r->life != LEDGER_CLUSTER ? l->waiting.first : NULL; e != NULL; e = e->next) {
        e->record.reader = e->record.reader == r->reader ? r->life : e->record.reader;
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
    l->now_ms = r->at_ms > l->now_ms ? r->at_ms : l->now_ms;
    uint64_t clock = r->kind == LEDGER_POSITION || r->kind == LEDGER_RUN || r->kind == LEDGER_FOREIGN ? r->ltime : 0;
    if (r->kind == LEDGER_POSITION) {
        ledger_set_position(l, e);
    } else if (r->kind == LEDGER_KEEP) {
        struct ledger_list *list = r->reader == LEDGER_CLUSTER ? &l->own[r->life % 2] : &l->waiting;
        ledger_insert(list, e, list->last);
        ledger_trim_own(l, UINT64_MAX);
    } else {
        ledger_change(l, r);
        free(e);
    }
    l->clock = clock > l->clock ? clock : l->clock;
    return true;
}

/* ---- what is noted ---- */

void event_ledger_note(struct event_ledger *l, const struct ledger_record *record, struct text *out)
{
    size_t begin = out->size;
    ledger_encode(record, out);
    (void)ledger_apply(l, bytes_of(out->data + begin, out->size - begin));
}

static uint64_t ledger_sent_ms(const struct event_ledger *l, const struct hearsay_event *event)
{
    return l->now_ms - (event->age_us / 1000 < UINT32_MAX ? event->age_us / 1000 : UINT32_MAX);
}

void event_ledger_keep(struct event_ledger *l, uint64_t reader, const struct hearsay_event *event, struct text *out)
{
    bool is_missed = event->type == HEARSAY_EVENTS_MISSED;
    event_ledger_note(l,
                      &(struct ledger_record){LEDGER_KEEP, event->coalesce, is_missed, event->type == HEARSAY_LARGE_EVENT, reader,
                                              ledger_sent_ms(l, event), event->life, event->number,
                                              is_missed ? event->last_number : event->number + event->copies, event->ltime, event->from,
                                              event->name, event->payload},
                      out);
}

void event_ledger_on_sent(struct event_ledger *l, const struct hearsay_event *event, struct text *out)
{
    struct ledger_record position = {.kind = LEDGER_POSITION,
                                     .reader = LEDGER_CLUSTER,
                                     .at_ms = l->now_ms,
                                     .life = event->life,
                                     .number = event->number,
                                     .from = l->self};
    if (event_ledger_position(l, event->life) == NULL) {
        event_ledger_note(l, &position, out);
    }
    event_ledger_keep(l, LEDGER_CLUSTER, event, out);
}

static struct ledger_record ledger_joined(const struct event_ledger *l, uint64_t at_ms)
{
    return (struct ledger_record){.kind = LEDGER_JOINED, .at_ms = at_ms, .number = l->started_ms, .ltime = l->foreign_clock};
}

void event_ledger_on_handled(struct event_ledger *l, const struct hearsay_event *event, struct text *out)
{
    if (event->type == HEARSAY_MEMBER_JOIN && !event->member.is_self && l->joined_ms == 0) {
        struct ledger_record joined = ledger_joined(l, l->now_ms);
        event_ledger_note(l, &joined, out);
    }
    if (event->type == HEARSAY_LARGE_EVENT) { /* older members send and pass on large events without numbers */
        event_ledger_note(
            l, &(struct ledger_record){.kind = LEDGER_POSITION, .reader = LEDGER_LARGE, .at_ms = l->now_ms, .life = event->change}, out);
    }
    if (event->life != 0 && event->number != 0) {
        const struct ledger_record *old = event_ledger_position(l, event->life);
        event_ledger_note(l,
                          &(struct ledger_record){.kind = LEDGER_POSITION,
                                                  .reader = old == NULL ? 0 : old->reader,
                                                  .at_ms = ledger_sent_ms(l, event),
                                                  .life = event->life,
                                                  .number = event->last_number + 1,
                                                  .ltime = event->ltime,
                                                  .from = event->from},
                          out);
    }
}

/* The positions hold all that the node has skipped. So every sender that they lack concerns it, unless it may be a forgotten one. */
void event_ledger_restore(const struct event_ledger *l,
                          void (*restore)(void *context, const char *name, const struct ledger_record *record, uint32_t age_ms),
                          void *context)
{
    const struct ledger_entry *own[2] = {l->own[0].first, l->own[1].first};
    if (l->joined_ms != 0) {
        restore(context, NULL, &(struct ledger_record){0}, l->horizon_ms);
    }
    if (l->foreign_clock != 0) {
        restore(context, NULL, &(struct ledger_record){.kind = LEDGER_FOREIGN, .ltime = l->foreign_clock}, l->foreign_age_ms);
    }
    for (const struct ledger_entry *e = l->positions.first; e != NULL; e = e->next) {
        const struct ledger_record *r = &e->record;
        bool is_own = r->reader == LEDGER_CLUSTER && (r->from[0] == '\0' || strcmp(r->from, l->self) == 0); /* or the folder is a copy */
        if (r->reader <= LEDGER_CLUSTER) {
            restore(context, is_own ? NULL : r->from, r, event_ledger_age_ms(l, r->at_ms));
        }
        for (const struct ledger_entry **at = &own[r->life % 2]; *at != NULL; *at = (*at)->next) {
            const struct ledger_record *event = &(*at)->record;
            if (event->life == r->life) {
                restore(context, event->name, event, event_ledger_age_ms(l, event->at_ms));
            } else if (event_ledger_position(l, event->life) != NULL) {
                break;
            }
        }
    }
}

/* ---- files ---- */

/* After damage, each byte may begin a record. `effort` bounds the bytes that are hashed in vain. A torn end is no damage. */
static void ledger_read_records(struct event_ledger *l, struct hearsay_bytes left)
{
    bool is_lost = false;
    for (size_t effort = 4 * left.size; left.size >= LEDGER_FRAME + LEDGER_FIXED;) {
        size_t size = bytes_get_u32(left.data);
        bool may_fit = size >= LEDGER_FIXED && size <= left.size - LEDGER_FRAME && size <= effort && left.data[LEDGER_FRAME] != 0 &&
                       left.data[LEDGER_FRAME] < 2 * LEDGER_NEW_KIND && (!is_lost || left.data[LEDGER_FRAME + 1] < 8);
        bool is_whole = may_fit && bytes_hash(bytes_of(left.data + LEDGER_FRAME, size), 0) == bytes_get_u64(left.data + 4) &&
                        ledger_apply(l, bytes_of(left.data, LEDGER_FRAME + size));
        l->is_damaged |= is_whole ? is_lost : !is_lost && size >= LEDGER_FIXED && size <= left.size - LEDGER_FRAME;
        effort -= may_fit && !is_whole ? size : 0;
        is_lost = !is_whole;
        size = is_whole ? LEDGER_FRAME + size : 1;
        left = bytes_of(left.data + size, left.size - size);
    }
}

/* The time since the last record, as far as the wall clock and the monotonic clock both confirm it. A reboot starts the latter at 0. */
static uint64_t ledger_downtime_ms(const struct event_ledger *l, uint64_t wall_ms)
{
    if (l->boot_ms == 0 || wall_ms < l->now_ms) {
        return 0;
    }
    uint64_t former_uptime_ms = l->now_ms - l->boot_ms;
    uint64_t ms = l->uptime_ms < former_uptime_ms ? l->uptime_ms : l->uptime_ms - former_uptime_ms;
    ms = ms < wall_ms - l->now_ms ? ms : wall_ms - l->now_ms;
    return ms < LEDGER_DAY_MS ? ms : LEDGER_DAY_MS;
}

/* Downtime fills at most half of the history, so that events which have reached nobody are still kept afterwards. */
static uint64_t ledger_add_downtime(const struct event_ledger *l, uint64_t age_ms, uint64_t downtime_ms)
{
    uint64_t room_ms = age_ms < l->history_ms / 2 ? l->history_ms / 2 - age_ms : 0;
    return age_ms + (downtime_ms < room_ms ? downtime_ms : room_ms);
}

/* A foreign run that seems too old only causes repeats and reports, so the wall clock counts here. It matters for a day. */
static void ledger_date_foreign_run(struct event_ledger *l, const struct event_ledger *then, uint64_t downtime_ms)
{
    bool is_first = l->started_ms == 0 && l->joined_ms == 0;
    uint64_t age_ms = l->started_ms == 0 ? 0 : 1 + event_ledger_age_ms(then, l->started_ms) + downtime_ms;
    if (is_first && l->positions.count == 0) {
        l->foreign_clock = l->snapshot_clock;
        l->clock = l->snapshot_clock > l->clock ? l->snapshot_clock : l->clock; /* after a crash the snapshot may still be that run's */
    } else if (age_ms > LEDGER_DAY_MS) {
        l->foreign_clock = 0;
    }
    l->foreign_age_ms = l->foreign_clock == 0 ? 0 : (uint32_t)age_ms;
    l->started_ms = l->now_ms - l->foreign_age_ms;
}

bool event_ledger_read(struct event_ledger *l, struct hearsay_bytes content, uint64_t wall_ms)
{
    struct ledger_list *lists[] = {&l->positions, &l->own[0], &l->own[1], &l->waiting};
    size_t head = strlen(LEDGER_HEAD);
    bool has_head = content.size >= head && memcmp(content.data, LEDGER_HEAD, head) == 0;
    bool is_other_version = content.size >= head && memcmp(content.data, LEDGER_HEAD, head - 2) == 0 && !has_head;
    if (content.size >= head && !is_other_version) {
        ledger_read_records(l, bytes_of(content.data + head, content.size - head));
    }
    if (!has_head && l->now_ms == 0 && content.size > 0 && content.data[0] != 0) { /* a power failure may leave nothing, or zeros */
        return false;
    }
    struct event_ledger then = {.now_ms = l->has_runs ? l->now_ms : wall_ms};
    uint64_t downtime_ms = l->has_runs ? ledger_downtime_ms(l, wall_ms) : 0;
    l->now_ms = wall_ms > 2 * (uint64_t)UINT32_MAX ? wall_ms : 2 * (uint64_t)UINT32_MAX;
    l->boot_ms = l->now_ms - l->uptime_ms;
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        for (struct ledger_entry *e = lists[i]->first; e != NULL; e = e->next) {
            e->record.at_ms = l->now_ms - ledger_add_downtime(l, event_ledger_age_ms(&then, e->record.at_ms), downtime_ms);
        }
    }
    l->horizon_ms = l->forgotten_ms == 0 ? UINT32_MAX : event_ledger_age_ms(&then, l->forgotten_ms);
    l->forgotten_ms = l->forgotten_ms == 0 ? 0 : l->now_ms - l->horizon_ms;
    if (!l->has_runs) { /* 0.3.0 kept no sender from before its join, and none for more than a day. This run notes them. */
        uint32_t member_ms = event_ledger_age_ms(&then, l->joined_ms);
        l->horizon_ms = member_ms < LEDGER_DAY_MS ? member_ms : LEDGER_DAY_MS;
    }
    ledger_date_foreign_run(l, &then, wall_ms > then.now_ms + downtime_ms ? wall_ms - then.now_ms : downtime_ms);
    l->joined_ms = l->joined_ms > l->now_ms ? l->now_ms : l->joined_ms;
    return true;
}

static void ledger_forget_senders(struct event_ledger *l)
{
    for (struct ledger_entry *e = l->positions.first, *next; e != NULL; e = next) {
        const struct ledger_record *r = &e->record;
        uint32_t age_ms = event_ledger_age_ms(l, r->at_ms);
        bool is_surplus = l->positions.count > (age_ms > LEDGER_DAY_MS ? LEDGER_SENDERS_FEW : LEDGER_SENDERS_MAX) &&
                          (r->reader == 0 || (r->reader == LEDGER_CLUSTER && age_ms > LEDGER_DAY_MS));
        next = e->next;
        l->forgotten_ms = is_surplus && r->at_ms > l->forgotten_ms ? r->at_ms : l->forgotten_ms;
        if (is_surplus || (r->reader == LEDGER_LARGE && age_ms > LEDGER_LARGE_MS)) {
            ledger_remove(l, &l->positions, e);
        }
    }
}

void event_ledger_write(struct event_ledger *l, uint64_t own_ms, struct text *out)
{
    const struct ledger_list *lists[] = {&l->positions, &l->own[0], &l->own[1], &l->waiting};
    struct ledger_record joined = ledger_joined(l, l->joined_ms);
    ledger_forget_senders(l);
    ledger_trim_own(l, own_ms);
    text_puts(out, LEDGER_HEAD);
    ledger_encode(&joined, out);
    struct ledger_record run = {
        .kind = LEDGER_RUN, .at_ms = l->now_ms, .number = l->forgotten_ms, .last_number = l->boot_ms, .ltime = l->clock};
    ledger_encode(&run, out);
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        for (const struct ledger_entry *e = lists[i]->first; e != NULL; e = e->next) {
            ledger_encode(&e->record, out);
        }
    }
}
