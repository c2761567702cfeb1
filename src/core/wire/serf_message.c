/* SPDX-License-Identifier: MIT
 *
 * See serf_message.h. Same dialect and habits as message.c. Lamport times are carried, not judged.
 */
#include "core/wire/serf_message.h"

/* ---- reading ------------------------------------------------------------------------------------------------------ */

static void decode_intent(struct reader *r, struct serf_intent *out)
{
    *out = (struct serf_intent){.ltime = 0};
    (void)FIELDS_READ(r, INTO("LTime", &out->ltime),
                      INTO("Node", &out->node),
                      INTO("Prune", &out->prune));
}

static void decode_user_event(struct reader *r, struct serf_user_event *out)
{
    *out = (struct serf_user_event){.ltime = 0};
    (void)FIELDS_READ(r, INTO("LTime", &out->ltime),
                      INTO("Name", &out->name),
                      INTO("Payload", &out->payload),
                      INTO("CC", &out->coalesce));
}

/* The extent of an array of raw, or of nil. */
static void get_filters(struct reader *r, void *to)
{
    const uint8_t *start = r->at;
    (void)msgpack_skip_raws(r);
    *(struct hearsay_bytes *)to = r->is_bad ? (struct hearsay_bytes){NULL, 0} : bytes_of(start, (size_t)(r->at - start));
}

static void decode_query(struct reader *r, struct serf_query *out)
{
    *out = (struct serf_query){.ltime = 0};
    (void)FIELDS_READ(r, INTO("LTime", &out->ltime),
                      INTO("ID", &out->id),
                      INTO("Addr", &out->address),
                      INTO("Port", &out->address.port),
                      INTO("SourceNode", &out->source_node),
                      INTO_BY("Filters", &out->filters, get_filters),
                      INTO("Flags", &out->flags),
                      INTO("RelayFactor", &out->relay_factor),
                      INTO("Timeout", &out->timeout_ns),
                      INTO("Name", &out->name),
                      INTO("Payload", &out->payload));
}

static void decode_response(struct reader *r, struct serf_response *out)
{
    *out = (struct serf_response){.ltime = 0};
    (void)FIELDS_READ(r, INTO("LTime", &out->ltime),
                      INTO("ID", &out->id),
                      INTO("From", &out->from),
                      INTO("Flags", &out->flags),
                      INTO("Payload", &out->payload));
}

static void decode_destination(struct reader *r, void *to)
{
    struct hearsay_address *out = to;
    *out = (struct hearsay_address){.size = 0};
    (void)FIELDS_READ(r, INTO("IP", out), INTO("Port", &out->port));
}

static void decode_relay(struct reader *r, struct serf_relay *out)
{
    *out = (struct serf_relay){.destination = {.size = 0}};
    (void)FIELDS_READ(r, INTO_BY("DestAddr", &out->destination, decode_destination),
                      INTO("DestName", &out->destination_name));
    out->inner = reader_take(r, reader_left(r));
    r->is_bad = r->is_bad || out->inner.size == 0;
}

#define STAMP_MARK 0xc1 /* msgpack never uses this byte */
#define FORMER_MARK 0xc2

void serf_stamp_encode(struct writer *w, const struct serf_stamp *stamp)
{
    if (stamp->former.life != 0) {
        writer_u8(w, FORMER_MARK);
        writer_u64(w, stamp->former.life);
        writer_u64(w, stamp->former.end);
        writer_u32(w, stamp->former.before_ms);
    }
    writer_u8(w, STAMP_MARK);
    writer_u64(w, stamp->life);
    writer_u64(w, stamp->number);
    writer_u32(w, stamp->age_ms);
    writer_put(w, stamp->sender.data, stamp->sender.size);
}

struct serf_stamp serf_stamp_decode(struct reader r)
{
    struct serf_stamp stamp = {0};
    struct reader ahead = r;
    if (reader_u8(&ahead) == FORMER_MARK) {
        stamp.former.life = reader_u64(&ahead);
        stamp.former.end = reader_u64(&ahead);
        stamp.former.before_ms = reader_u32(&ahead);
        r = ahead;
    }
    if (!r.is_bad && reader_left(&r) > SERF_STAMP_BYTES && reader_left(&r) <= SERF_STAMP_BYTES + HEARSAY_NAME_MAX && reader_u8(&r) == STAMP_MARK) {
        stamp.life = reader_u64(&r);
        stamp.number = reader_u64(&r);
        stamp.age_ms = reader_u32(&r);
        stamp.sender = reader_take(&r, reader_left(&r));
    }
    return stamp.life != 0 && stamp.number < SERF_NUMBER_MAX && stamp.former.end <= SERF_NUMBER_MAX ? stamp : (struct serf_stamp){0};
}

bool serf_message_decode(struct hearsay_bytes in, struct serf_message *out)
{
    struct reader r = reader_of(in);
    out->type = (enum serf_type)reader_u8(&r);
    if (r.is_bad) {
        return false;
    }
    switch (out->type) {
    case SERF_LEAVE:
    case SERF_JOIN:
        decode_intent(&r, &out->intent);
        break;
    case SERF_USER_EVENT:
        decode_user_event(&r, &out->user_event);
        break;
    case SERF_QUERY:
        decode_query(&r, &out->query);
        break;
    case SERF_QUERY_RESPONSE:
        decode_response(&r, &out->response);
        break;
    case SERF_RELAY:
        decode_relay(&r, &out->relay);
        break;
    default:
        return false;
    }
    out->stamp = serf_stamp_decode(r);
    return !r.is_bad;
}

void serf_message_set_age(uint8_t *message, size_t size, uint32_t age_ms)
{
    struct serf_message m;
    if (serf_message_decode(bytes_of(message, size), &m) && m.stamp.number != 0) {
        bytes_put_u32(message + size - m.stamp.sender.size - sizeof age_ms, age_ms);
    }
}

/* ---- filters ------------------------------------------------------------------------------------------------------ */

struct reader serf_filters_begin(struct hearsay_bytes filters)
{
    struct reader r = reader_of(filters);
    if (filters.size > 0) {
        (void)msgpack_get_array(&r);
    }
    return r;
}

bool serf_next_filter(struct reader *filters, struct serf_filter *out)
{
    if (reader_left(filters) == 0) {
        return false;
    }
    struct reader r = reader_of(msgpack_get_raw(filters));
    *out = (struct serf_filter){.type = reader_u8(&r)};
    if (filters->is_bad) {
        return false;
    }
    struct reader names = r;
    if (out->type == SERF_FILTER_NAMES && msgpack_skip_raws(&r)) {
        out->names = names;
        return true;
    }
    if (out->type == SERF_FILTER_TAG && FIELDS_READ(&r, INTO("Tag", &out->tag), INTO("Expr", &out->expression))) {
        return true;
    }
    out->type = SERF_FILTER_UNKNOWN;
    return true;
}

/* ---- push/pull user state, read ------------------------------------------------------------------------------------ */

static void get_flag(struct reader *r, void *to)
{
    *(bool *)to = msgpack_get_uint(r, 1) == 1;
}

static void get_event(struct reader *r, struct serf_user_event *out)
{
    *out = (struct serf_user_event){.ltime = 0};
    (void)FIELDS_READ(r, INTO("Name", &out->name), INTO("Payload", &out->payload), INTO_BY("Numbered", &out->is_numbered, get_flag));
}

static void get_events(struct reader *r, void *to)
{
    struct serf_state_event_walk *walk = to;
    struct serf_user_event event;
    walk->in_slot = msgpack_get_array(r);
    walk->slot = *r;
    for (uint32_t n = walk->in_slot; n > 0 && !r->is_bad; n--) {
        get_event(r, &event);
    }
}

/* Moves r past one slot and leaves in walk how to read its events; their LTime comes after them on the wire. */
static void get_slot(struct reader *r, struct serf_state_event_walk *walk)
{
    *walk = (struct serf_state_event_walk){.in_slot = 0};
    (void)FIELDS_READ(r, INTO("LTime", &walk->ltime), INTO_BY("Events", walk, get_events));
}

static void check_left(struct reader *r, void *to)
{
    struct serf_state *out = to;
    out->left_count = msgpack_get_array(r);
    out->left_members = *r;
    for (uint32_t n = out->left_count; n > 0 && !r->is_bad; n--) {
        (void)msgpack_get_raw(r);
    }
}

static void check_statuses(struct reader *r, void *to)
{
    struct serf_state *out = to;
    out->status_count = msgpack_get_map(r);
    out->status_ltimes = *r;
    for (uint32_t n = out->status_count; n > 0 && !r->is_bad; n--) {
        (void)msgpack_get_raw(r);
        (void)msgpack_get_uint(r, UINT64_MAX);
    }
}

static void check_events(struct reader *r, void *to)
{
    struct serf_state *out = to;
    struct serf_state_event_walk walk;
    out->event_count = msgpack_get_array(r);
    out->events = *r;
    for (uint32_t n = out->event_count; n > 0 && !r->is_bad; n--) {
        get_slot(r, &walk);
    }
}

bool serf_state_decode(struct hearsay_bytes in, struct serf_state *out)
{
    struct reader r = reader_of(in);
    *out = (struct serf_state){.ltime = 0};
    if (reader_u8(&r) != SERF_PUSH_PULL) {
        return false;
    }
    return FIELDS_READ(&r, INTO("LTime", &out->ltime),
                       INTO("EventLTime", &out->event_ltime),
                       INTO("QueryLTime", &out->query_ltime),
                       INTO_BY("LeftMembers", out, check_left),
                       INTO_BY("StatusLTimes", out, check_statuses),
                       INTO_BY("Events", out, check_events),
                       INTO("Senders", &out->senders),
                       INTO("Failed", &out->failed),
                       INTO("Pruned", &out->pruned),
                       INTO("Left", &out->left_hashes));
}

bool serf_state_next_left(struct serf_state *s, struct hearsay_bytes *name)
{
    if (s->left_count == 0) {
        return false;
    }
    s->left_count--;
    *name = msgpack_get_raw(&s->left_members);
    return true;
}

bool serf_state_next_status(struct serf_state *s, struct hearsay_bytes *name, uint64_t *ltime)
{
    if (s->status_count == 0) {
        return false;
    }
    s->status_count--;
    *name = msgpack_get_raw(&s->status_ltimes);
    *ltime = msgpack_get_uint(&s->status_ltimes, UINT64_MAX);
    return true;
}

bool serf_state_next_event(struct serf_state *s, struct serf_state_event_walk *walk, struct serf_user_event *event)
{
    while (walk->in_slot == 0) {
        if (s->event_count == 0) {
            return false;
        }
        s->event_count--;
        get_slot(&s->events, walk);
    }
    walk->in_slot--;
    get_event(&walk->slot, event);
    event->ltime = walk->ltime;
    return true;
}

bool serf_tags_begin(struct hearsay_bytes meta, struct reader *r, uint32_t *count)
{
    *count = 0;
    *r = reader_of(meta);
    if (meta.size == 0 || meta.data[0] != 0xff) {
        return false;
    }
    (void)reader_u8(r);
    uint32_t claimed = msgpack_get_map(r);
    struct reader check = *r;
    for (uint32_t i = 0; i < claimed * 2; i++) {
        (void)msgpack_get_raw(&check);
    }
    *count = check.is_bad ? 0 : claimed;
    return true;
}

struct hearsay_bytes serf_tags_find(struct hearsay_bytes meta, struct hearsay_bytes key)
{
    struct reader r;
    uint32_t count;
    if (meta.size == 0) {
        return bytes_of("", 0);
    }
    if (!serf_tags_begin(meta, &r, &count)) { /* before protocol 3 the whole meta was the role */
        return msgpack_is(key, "role") ? meta : bytes_of("", 0);
    }
    for (; count > 0 && !r.is_bad; count--) {
        bool is_it = bytes_equal(msgpack_get_raw(&r), key);
        struct hearsay_bytes value = msgpack_get_raw(&r);
        if (is_it) {
            return value;
        }
    }
    return bytes_of("", 0);
}

/* ---- writing ------------------------------------------------------------------------------------------------------ */

static void encode_query(struct writer *w, const struct serf_query *m)
{
    struct msgpack_map map = msgpack_begin_map(w);
    msgpack_add_address(map, "Addr", &m->address);
    msgpack_add(map, "Filters");
    if (m->filters.size == 0) {
        msgpack_put_nil(w);
    } else {
        writer_put(w, m->filters.data, m->filters.size);
    }
    msgpack_add_uint(map, "Flags", m->flags);
    msgpack_add_uint(map, "ID", m->id);
    msgpack_add_uint(map, "LTime", m->ltime);
    msgpack_add_raw(map, "Name", m->name);
    msgpack_add_raw_or_nil(map, "Payload", m->payload);
    msgpack_add_uint(map, "Port", m->address.port);
    msgpack_add_uint(map, "RelayFactor", m->relay_factor);
    msgpack_add_raw(map, "SourceNode", m->source_node);
    msgpack_add(map, "Timeout");
    msgpack_put_int(w, m->timeout_ns);
}

static void encode_relay(struct writer *w, const struct serf_relay *m)
{
    struct msgpack_map map = msgpack_begin_map(w);
    msgpack_add(map, "DestAddr");
    struct msgpack_map place = msgpack_begin_map(w);
    msgpack_add_address(place, "IP", &m->destination);
    msgpack_add_uint(place, "Port", m->destination.port);
    msgpack_add_raw(place, "Zone", bytes_of("", 0));
    msgpack_add_raw(map, "DestName", m->destination_name);
    writer_put(w, m->inner.data, m->inner.size);
}

static void encode_response(struct writer *w, const struct serf_response *m)
{
    struct msgpack_map map = msgpack_begin_map(w);
    msgpack_add_uint(map, "Flags", m->flags);
    msgpack_add_raw(map, "From", m->from);
    msgpack_add_uint(map, "ID", m->id);
    msgpack_add_uint(map, "LTime", m->ltime);
    msgpack_add_raw_or_nil(map, "Payload", m->payload);
}

void serf_message_encode(struct writer *w, const struct serf_message *m)
{
    struct msgpack_map map;
    writer_u8(w, (uint8_t)m->type);
    switch (m->type) {
    case SERF_LEAVE:
    case SERF_JOIN:
        map = msgpack_begin_map(w);
        msgpack_add_uint(map, "LTime", m->intent.ltime);
        msgpack_add_raw(map, "Node", m->intent.node);
        if (m->type == SERF_LEAVE) {
            msgpack_add_bool(map, "Prune", m->intent.prune);
        }
        break;
    case SERF_USER_EVENT:
        map = msgpack_begin_map(w);
        msgpack_add_bool(map, "CC", m->user_event.coalesce);
        msgpack_add_uint(map, "LTime", m->user_event.ltime);
        msgpack_add_raw(map, "Name", m->user_event.name);
        msgpack_add_raw_or_nil(map, "Payload", m->user_event.payload);
        break;
    case SERF_QUERY:
        encode_query(w, &m->query);
        break;
    case SERF_QUERY_RESPONSE:
        encode_response(w, &m->response);
        break;
    case SERF_RELAY:
        encode_relay(w, &m->relay);
        break;
    default: /* the others have no struct */
        w->is_full = true;
    }
}

struct msgpack_map serf_state_put_begin(struct writer *w, uint64_t event_ltime, uint32_t event_slots)
{
    writer_u8(w, SERF_PUSH_PULL);
    struct msgpack_map state = msgpack_begin_map(w);
    msgpack_add_uint(state, "EventLTime", event_ltime);
    msgpack_add(state, "Events");
    msgpack_put_array(w, event_slots);
    return state;
}

struct msgpack_map serf_state_put_slot_begin(struct writer *w, uint32_t event_count)
{
    struct msgpack_map slot = msgpack_begin_map(w);
    msgpack_add(slot, "Events");
    msgpack_put_array(w, event_count);
    return slot;
}

void serf_state_put_slot_event(struct writer *w, const struct serf_user_event *event)
{
    struct msgpack_map map = msgpack_begin_map(w);
    msgpack_add_raw(map, "Name", event->name);
    msgpack_add_raw_or_nil(map, "Payload", event->payload);
    if (event->is_numbered) {
        msgpack_add_uint(map, "Numbered", 1);
    }
}

void serf_state_put_slot_end(struct msgpack_map slot, uint64_t ltime)
{
    msgpack_add_uint(slot, "LTime", ltime);
}

void serf_state_put_left(struct msgpack_map state, uint64_t ltime, uint32_t left_count)
{
    msgpack_add_uint(state, "LTime", ltime);
    msgpack_add(state, "LeftMembers");
    msgpack_put_array(state.w, left_count);
}

void serf_state_put_status(struct msgpack_map state, uint64_t query_ltime, uint32_t status_count)
{
    msgpack_add_uint(state, "QueryLTime", query_ltime);
    msgpack_add(state, "StatusLTimes");
    msgpack_put_map(state.w, status_count);
}

bool serf_tags_complete(const struct hearsay_tag *tags, size_t count)
{
    if (tags == NULL && count > 0) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (tags[i].key == NULL || tags[i].value == NULL) {
            return false;
        }
    }
    return true;
}

/* Of a key that is there twice, the last value counts. */
static bool is_overruled(const struct hearsay_tag *tags, size_t count, size_t i)
{
    struct hearsay_bytes key = bytes_of_string(tags[i].key);
    for (size_t j = i + 1; j < count; j++) {
        if (bytes_equal(bytes_of_string(tags[j].key), key)) {
            return true;
        }
    }
    return false;
}

void serf_tags_encode(struct writer *w, const struct hearsay_tag *tags, size_t count)
{
    uint32_t different = 0;
    if (count > HEARSAY_META_MAX || !serf_tags_complete(tags, count)) {
        w->is_full = true;
        return;
    }
    for (size_t i = 0; i < count; i++) {
        different += !is_overruled(tags, count, i);
    }
    writer_u8(w, 0xff);
    msgpack_put_map(w, different);
    for (size_t i = 0; i < count; i++) {
        if (!is_overruled(tags, count, i)) {
            msgpack_put_text(w, tags[i].key);
            msgpack_put_text(w, tags[i].value);
        }
    }
}
