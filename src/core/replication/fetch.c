/* SPDX-License-Identifier: MIT
 *
 * See fetch.h. Wants lie in a list; a few lines (streams to holders) each fetch one after the other of what their holder has.
 */
#include "core/replication/fetch.h"

#include "core/replication/talk.h"
#include "core/replication/intake.h"

#define WANTS_MAX 1024
#define OFFERS_AT_ONCE 16 /* of one input start a fetch each; the others wait for the timer, since each start walks through all wants */
#define HOLDERS_MAX 4
#define UPLOADS_OF_ONE 2
#define BUSY_US 300000u
#define BUSY_TIMES 40
#define LINE_DEBT_US 500000u

struct fetch_want {
    uint64_t id;
    uint64_t retry_at;
    uint32_t holders[HOLDERS_MAX]; /* slots */
    uint8_t holder_count, tried;   /* tried: bits by holder */
    uint8_t line;                  /* 1 + number of the line that fetches it */
    uint8_t busy_times;
    bool is_event;
    unsigned how;
};

static void work(struct fetch *s, struct turn *turn);

void fetch_init(struct fetch *s, struct membership *membership, struct exchange *exchange, const struct fetch_listener *listener,
                void *context)
{
    *s = (struct fetch){.membership = membership, .exchange = exchange, .listener = listener, .context = context, .timer.kind = TIMER_ITEMS};
}

void fetch_deinit(struct fetch *s, const struct hearsay_allocator *memory)
{
    memory_free(memory, s->wants);
    s->wants = NULL;
    s->want_count = s->want_capacity = 0;
}

/* ---- wanting ------------------------------------------------------------------------------------------------------------------ */

static struct fetch_want *find_want(struct fetch *s, uint64_t id)
{
    for (uint32_t i = 0; i < s->want_count; i++) {
        if (s->wants[i].id == id) {
            return &s->wants[i];
        }
    }
    return NULL;
}

static struct fetch_want *add_want(struct fetch *s, struct turn *turn, uint64_t id, bool is_event)
{
    if (s->want_count == s->want_capacity) {
        struct fetch_want *wants =
            s->want_capacity * 2 > WANTS_MAX ? NULL : memory_double(turn->memory, s->wants, &s->want_capacity, 16, sizeof *wants);
        if (wants == NULL) {
            turn->counters->drop_items_full++;
            return NULL;
        }
        s->wants = wants;
    }
    s->wants[s->want_count] = (struct fetch_want){.id = id, .is_event = is_event};
    return &s->wants[s->want_count++];
}

static void want(struct fetch *s, struct turn *turn, uint32_t slot, uint64_t id, bool is_event, unsigned how)
{
    struct fetch_want *w = find_want(s, id);
    w = w == NULL ? add_want(s, turn, id, is_event) : w;
    if (w == NULL) {
        return;
    }
    w->how |= how;
    for (uint8_t i = 0; i < w->holder_count; i++) {
        if (w->holders[i] == slot) {
            return;
        }
    }
    if (w->holder_count == HOLDERS_MAX) {
        return;
    }
    w->holders[w->holder_count++] = slot;
    if (turn->offers <= OFFERS_AT_ONCE) {
        work(s, turn);
    } else {
        timers_set(turn->timers, &s->timer, turn->now);
    }
}

bool fetch_take_offer(struct turn *turn)
{
    bool has_room = turn->offers++ < WANTS_MAX;
    turn->counters->drop_items_full += !has_room;
    return has_room;
}

static void drop_want(struct fetch *s, const struct fetch_want *w)
{
    s->wants[w - s->wants] = s->wants[--s->want_count];
}

void fetch_on_offer(struct fetch *s, struct turn *turn, uint32_t slot, uint64_t place, unsigned how)
{
    if (fetch_take_offer(turn)) {
        want(s, turn, slot, place, false, how);
    }
}

void fetch_want_event(struct fetch *s, struct turn *turn, uint32_t slot, uint64_t id)
{
    want(s, turn, slot, id, true, 0);
}

static const struct member *holder(const struct fetch *s, uint32_t slot)
{
    return slot == MEMBERS_NONE || slot == s->membership->members.self ? NULL : members_at(&s->membership->members, slot);
}

static bool is_up(const struct fetch *s, uint32_t slot)
{
    const struct member *member = holder(s, slot);
    return member != NULL && member->identity != NULL && member->state == MESSAGE_STATE_ALIVE;
}

/* ---- fetching ------------------------------------------------------------------------------------------------------------------------ */

/* A value that repair has found waits while repair owes more than this. An open line may run up a debt, so that lines are not dialled for
 * every value. */
static uint64_t ready_at(const struct fetch *s, const struct fetch_want *w, uint64_t debt_us)
{
    bool is_paced = (w->how & INTAKE_FROM_REPAIR) != 0 && s->exchange->pace.free_at > w->retry_at + debt_us;
    return is_paced ? s->exchange->pace.free_at - debt_us : w->retry_at;
}

static struct fetch_want *want_of_line(struct fetch *s, uint32_t number)
{
    for (uint32_t i = 0; i < s->want_count; i++) {
        if (s->wants[i].line == number + 1) {
            return &s->wants[i];
        }
    }
    return NULL;
}

/* Something that this member has, that nobody fetches, and whose time has come. */
static struct fetch_want *next_for(struct fetch *s, const struct turn *turn, uint32_t slot)
{
    for (uint32_t i = 0; i < s->want_count; i++) {
        struct fetch_want *w = &s->wants[i];
        for (uint8_t h = 0; h < w->holder_count && w->line == 0 && ready_at(s, w, LINE_DEBT_US) <= turn->now; h++) {
            if (w->holders[h] == slot && (w->tried >> h & 1) == 0) {
                return w;
            }
        }
    }
    return NULL;
}

static void ask(struct fetch *s, struct turn *turn, uint32_t number, struct fetch_want *wanted)
{
    struct fetch_line *l = &s->lines[number];
    uint8_t bytes[STORE_MESSAGE_HEAD_BYTES + 16];
    struct writer w = writer_of(bytes, sizeof bytes);
    struct store_message_head head = exchange_head(s->exchange, turn, STORE_MESSAGE_FETCH);
    wanted->line = (uint8_t)(number + 1);
    l->is_asking = true;
    l->due = turn->now + turn_ms(turn->options->stream_timeout_ms);
    store_message_put_head(&w, &head);
    store_message_put_numbers(&w, wanted->is_event ? STORE_MESSAGE_IDS : STORE_MESSAGE_WANTED_KEYS, &wanted->id, 1);
    links_send(turn, l->stream, writer_bytes(&w));
}

/* This holder will not do (for now): the next one, or later, or never. */
static void pass_over(struct fetch *s, const struct turn *turn, struct fetch_want *w, uint32_t slot, bool is_busy)
{
    w->line = 0;
    for (uint8_t h = 0; h < w->holder_count; h++) {
        w->tried |= (uint8_t)(w->holders[h] == slot ? 1u << h : 0);
    }
    w->busy_times += is_busy;
    if (w->tried != (1u << w->holder_count) - 1) {
        return;
    }
    if (w->busy_times > 0 && w->busy_times < BUSY_TIMES) {
        w->tried = 0;
        w->retry_at = turn->now + BUSY_US;
    } else {
        drop_want(s, w); /* whoever offers it again is asked again */
    }
}

static void hang_up(struct fetch *s, struct turn *turn, uint32_t number, bool tells_node)
{
    struct fetch_line *l = &s->lines[number];
    struct fetch_want *w = want_of_line(s, number);
    if (w != NULL) {
        pass_over(s, turn, w, l->slot, false);
    }
    if (tells_node) {
        links_close(turn, l->stream);
    }
    *l = (struct fetch_line){.stream = 0};
}

static void dial(struct fetch *s, struct turn *turn, struct fetch_line *l)
{
    for (uint32_t i = 0; i < s->want_count; i++) {
        struct fetch_want *w = &s->wants[i];
        for (uint8_t h = 0; h < w->holder_count && w->line == 0 && ready_at(s, w, LINE_DEBT_US / 2) <= turn->now; h++) {
            bool has_line = false;
            for (uint32_t k = 0; k < FETCH_LINES; k++) {
                has_line = has_line || (s->lines[k].stream != 0 && s->lines[k].slot == w->holders[h]);
            }
            const struct member *member = holder(s, w->holders[h]);
            if (has_line || (w->tried >> h & 1) != 0 || member == NULL || member->identity == NULL) {
                continue;
            }
            *l = (struct fetch_line){.slot = w->holders[h], .due = turn->now + turn_ms(turn->options->stream_timeout_ms)};
            l->stream = links_open(turn, MESSAGE_STORE, member->identity);
            return;
        }
    }
}

/* Every line that is free fetches on or hangs up, every unused one is dialled if it would help. */
static void work(struct fetch *s, struct turn *turn)
{
    uint64_t at = UINT64_MAX;
    for (uint32_t i = 0; i < FETCH_LINES; i++) {
        struct fetch_line *l = &s->lines[i];
        if (l->stream != 0 && l->due <= turn->now) {
            hang_up(s, turn, i, true);
        }
        if (l->stream != 0 && l->is_connected && !l->is_asking) {
            struct fetch_want *w = next_for(s, turn, l->slot);
            if (w != NULL) {
                ask(s, turn, i, w);
            } else {
                hang_up(s, turn, i, true);
            }
        }
        if (l->stream == 0) {
            dial(s, turn, l);
        }
        at = l->stream != 0 && l->due < at ? l->due : at;
    }
    for (uint32_t i = 0; i < s->want_count; i++) {
        uint64_t ready = ready_at(s, &s->wants[i], LINE_DEBT_US / 2), due = ready > turn->now ? ready : turn->now + BUSY_US;
        at = s->wants[i].line == 0 && due < at ? due : at;
    }
    if (at == UINT64_MAX) {
        timers_cancel(turn->timers, &s->timer);
    } else {
        timers_set(turn->timers, &s->timer, at > turn->now ? at : turn->now + 1000);
    }
}

void fetch_on_timer(struct fetch *s, struct turn *turn)
{
    for (uint32_t i = s->want_count; i-- > 0;) { /* holders that are gone */
        struct fetch_want *w = &s->wants[i];
        bool is_hopeless = w->line == 0;
        for (uint8_t h = 0; h < w->holder_count; h++) {
            is_hopeless = is_hopeless && !is_up(s, w->holders[h]);
        }
        if (is_hopeless) {
            drop_want(s, w);
        }
    }
    work(s, turn);
}

static uint32_t line_of(const struct fetch *s, uint32_t stream)
{
    uint32_t i = 0;
    while (i < FETCH_LINES && (stream == 0 || s->lines[i].stream != stream)) {
        i++;
    }
    return i;
}

bool fetch_on_connected(struct fetch *s, struct turn *turn, uint32_t stream)
{
    uint32_t number = line_of(s, stream);
    if (number == FETCH_LINES) {
        return false;
    }
    s->lines[number].is_connected = true;
    work(s, turn);
    return true;
}

bool fetch_on_closed(struct fetch *s, struct turn *turn, uint32_t stream)
{
    uint32_t number = line_of(s, stream);
    for (uint32_t i = 0; i < FETCH_UPLOADS; i++) {
        s->uploads[i].stream = s->uploads[i].stream == stream ? 0 : s->uploads[i].stream;
    }
    if (number == FETCH_LINES) {
        return false;
    }
    struct fetch_line *l = &s->lines[number];
    struct fetch_want *w = l->is_asking ? NULL : next_for(s, turn, l->slot);
    if (w != NULL) { /* it cannot even be reached */
        pass_over(s, turn, w, l->slot, false);
    }
    hang_up(s, turn, number, false);
    work(s, turn);
    return true;
}

/* Values of the store, from one that holds it too. */
static void hear_entries(struct fetch *s, struct turn *turn, uint32_t slot, struct reader body, unsigned how)
{
    const struct member *member = s->exchange == NULL ? NULL : holder(s, slot);
    uint32_t peer = member == NULL || member->identity == NULL ? PEERS_NONE : peers_find(&s->exchange->peers, &member->identity->address);
    if (peer != PEERS_NONE) {
        s->listener->on_entries(s->context, turn, peer, body, how);
    }
}

/* What was sent is heard; afterwards the wish is fulfilled, or somebody else is asked. */
static void hear_item(struct fetch *s, struct turn *turn, uint32_t slot, struct fetch_want w, const struct store_message *m)
{
    struct reader sections = m->sections, body;
    enum store_message_section_type type;
    struct fetch_body event = {.kind = 0};
    bool is_sound = true;
    if (!w.is_event) {
        drop_want(s, find_want(s, w.id)); /* a value that is too large for an answer is offered again */
    }
    while (store_message_next_section(&sections, &type, &body)) {
        if (type == STORE_MESSAGE_ENTRIES && !w.is_event) {
            pace_charge(&s->exchange->pace, turn, (w.how & INTAKE_FROM_REPAIR) != 0 ? reader_left(&body) : 0, 0);
            hear_entries(s, turn, slot, body, w.how);
        } else if (type == STORE_MESSAGE_STAMP) {
            event.stamp = serf_stamp_decode(body);
        } else if (type == STORE_MESSAGE_BODY && w.is_event) {
            bool is_wanted = reader_u64(&body) == w.id;
            event.kind = is_wanted ? reader_u8(&body) : 0;
            event.bytes = reader_take(&body, reader_left(&body));
            is_sound = s->listener->on_event(s->context, turn, slot, w.id, &event);
        }
    }
    if (w.is_event && is_sound) {
        drop_want(s, find_want(s, w.id));
    } else if (w.is_event) {
        pass_over(s, turn, find_want(s, w.id), slot, false);
    }
}

void fetch_on_item(struct fetch *s, struct turn *turn, uint32_t stream, const struct store_message *m)
{
    uint32_t number = line_of(s, stream);
    if (number == FETCH_LINES || !s->lines[number].is_asking) {
        return;
    }
    struct fetch_line *l = &s->lines[number];
    struct fetch_want *w = want_of_line(s, number);
    l->is_asking = false;
    if (w != NULL && m->has_status) {
        pass_over(s, turn, w, l->slot, m->status == STORE_MESSAGE_BUSY);
    } else if (w != NULL) {
        hear_item(s, turn, l->slot, *w, m);
    }
    work(s, turn);
}

void fetch_forget_slot(struct fetch *s, struct turn *turn, uint32_t slot)
{
    for (uint32_t i = 0; i < s->want_count; i++) {
        for (uint8_t h = 0; h < s->wants[i].holder_count; h++) {
            s->wants[i].holders[h] = s->wants[i].holders[h] == slot ? MEMBERS_NONE : s->wants[i].holders[h];
        }
    }
    for (uint32_t i = 0; i < FETCH_LINES; i++) {
        if (s->lines[i].stream != 0 && s->lines[i].slot == slot) {
            hang_up(s, turn, i, true);
        }
    }
}

/* ---- uploading ----------------------------------------------------------------------------------------------------------------------- */

/* Notes the upload that begins on this stream. False: as many get this already as may. An upload lasts until the next on its stream. */
static bool may_upload(struct fetch *s, uint32_t stream, uint64_t id)
{
    uint32_t free_place = FETCH_UPLOADS, count = 0;
    for (uint32_t i = 0; i < FETCH_UPLOADS; i++) {
        if (s->uploads[i].stream == stream || s->uploads[i].stream == 0) {
            free_place = s->uploads[i].stream == stream || free_place == FETCH_UPLOADS ? i : free_place;
            s->uploads[i].stream = 0;
        } else {
            count += s->uploads[i].id == id;
        }
    }
    if (free_place == FETCH_UPLOADS || count >= UPLOADS_OF_ONE) {
        return false;
    }
    s->uploads[free_place].id = id;
    s->uploads[free_place].stream = stream;
    return true;
}

static void refuse(struct fetch *s, struct turn *turn, uint32_t stream, enum store_message_status status)
{
    uint8_t bytes[STORE_MESSAGE_HEAD_BYTES + 16];
    struct writer w = writer_of(bytes, sizeof bytes);
    struct store_message_head head = exchange_head(s->exchange, turn, STORE_MESSAGE_ITEM);
    store_message_put_head(&w, &head);
    store_message_put_status(&w, status, status == STORE_MESSAGE_BUSY ? BUSY_US / 1000 : 0);
    links_send(turn, stream, writer_bytes(&w));
}

static void upload_event(struct fetch *s, struct turn *turn, uint32_t stream, uint64_t id, const struct fetch_body *event)
{
    size_t most = STORE_MESSAGE_HEAD_BYTES + 96 + HEARSAY_NAME_MAX + event->bytes.size;
    struct store_message_head head = exchange_head(s->exchange, turn, STORE_MESSAGE_ITEM);
    struct buffer bytes;
    buffer_init(&bytes, turn->memory);
    if (buffer_reserve(&bytes, most)) {
        struct writer w = writer_of(bytes.data, most);
        store_message_put_head(&w, &head);
        if (event->stamp.number != 0) {
            size_t stamp = store_message_begin(&w, STORE_MESSAGE_STAMP);
            serf_stamp_encode(&w, &event->stamp);
            store_message_end(&w, stamp);
        }
        size_t begun = store_message_begin(&w, STORE_MESSAGE_BODY);
        store_message_put_u64(&w, id);
        writer_u8(&w, event->kind);
        writer_put(&w, event->bytes.data, event->bytes.size);
        store_message_end(&w, begun);
        links_send(turn, stream, writer_bytes(&w));
    } else {
        turn->counters->drop_no_memory++;
    }
    buffer_deinit(&bytes);
}

/* A fetch does not say why it asks. Gossip has finished with the entries of sealed epochs, so only repair asks for those. */
static bool is_for_repair(const struct fetch *s, const struct entry *entry)
{
    return entry != NULL && merkle_epoch_of(entry_moment(entry)) <= s->exchange->replica->store.merkle.horizon;
}

static void upload_entry(struct fetch *s, struct turn *turn, uint32_t peer, uint32_t stream, const struct entry *entry)
{
    struct talk t;
    if (talk_begin(&t, s->exchange, turn, peer, stream, STORE_MESSAGE_ITEM, NULL) && talk_make_whole(&t)) {
        talk_entry(&t, entry, 0);
        talk_end(&t, true);
        pace_charge(&s->exchange->pace, turn, is_for_repair(s, entry) ? t.bytes : 0, 0);
    }
}

static const struct entry *find_entry(const struct fetch *s, uint32_t peer, uint64_t place)
{
    uint64_t at = place;
    unsigned rank = 0;
    struct index_item item;
    bool is_there = s->exchange != NULL && peer != PEERS_NONE && index_next(&s->exchange->replica->store.index, &at, &rank, &item);
    return is_there && item.place == place ? item.entry : NULL;
}

void fetch_on_fetch(struct fetch *s, struct turn *turn, uint32_t peer, uint32_t stream, const struct store_message *m)
{
    struct reader sections = m->sections, body;
    enum store_message_section_type type;
    uint64_t id;
    if (stream == 0) {
        return; /* an answer would not fit */
    }
    while (store_message_next_section(&sections, &type, &body)) {
        if ((type != STORE_MESSAGE_IDS && type != STORE_MESSAGE_WANTED_KEYS) || !store_message_next_number(&body, &id)) {
            continue;
        }
        const struct entry *entry = type == STORE_MESSAGE_IDS ? NULL : find_entry(s, peer, id);
        struct fetch_body event = type == STORE_MESSAGE_IDS ? s->listener->find_event(s->context, turn, id) : (struct fetch_body){.kind = 0};
        if (entry == NULL && event.bytes.size == 0) {
            refuse(s, turn, stream, STORE_MESSAGE_NOT_FOUND);
        } else if ((is_for_repair(s, entry) && s->exchange->pace.free_at > turn->now + PACE_DEBT_MAX_US) || !may_upload(s, stream, id)) {
            refuse(s, turn, stream, STORE_MESSAGE_BUSY);
        } else if (entry != NULL) {
            upload_entry(s, turn, peer, stream, entry);
        } else {
            upload_event(s, turn, stream, id, &event);
        }
        return; /* a peer asks for one item at a time */
    }
}
