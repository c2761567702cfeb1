/* SPDX-License-Identifier: MIT
 *
 * Keeps the queries that this node may answer, and sends its replies.
 *
 * Differs: only members are answered, and only at their own address, since a query may have come far and anybody can write any address into
 * it. At most eight relays are used, whatever the query asks for. Answers take relays unasked where the direct path is known to be cut.
 */
#include "core/serf/queries/answering.h"

#include "core/serf/queries/asking.h"
#include "core/spread/packing.h"
#include "core/wire/message.h"
#include "core/wire/query_names.h"
#include "core/wire/repair_message.h"
#include "core/wire/serf_inner.h"

#define ANSWER_ROOM 1024 /* beside the payload: names, addresses, keys of maps */

/* An answer goes through at most this many relays, whatever the query asks for. With many more, one query could multiply the traffic of
 * every member. */
#define RELAYS_MAX 8

/* Once one input has caused this many datagrams, further answers go without relays. With a much higher limit, a datagram full of queries
 * could set off a flood. */
#define RELAYED_UNTIL 20

/* After this many datagrams, further queries of the same input count as not heard, so gossip brings them again. 1,400 bytes hold 13 of
 * Serf's queries, so a much lower limit would delay honest ones; a much higher one would allow a flood. */
#define TAKEN_UNTIL 48

/* The most queries that are kept for answering; a further one displaces one of the busiest asker. With far fewer, slow handlers would lose
 * their queries, and more would let askers hold more memory. */
#define KEPT_MAX 1024

#define ASKER_BUCKETS 1024

/* A query is kept for at most this long, whatever timeout it names, so that it cannot hold its place for ever. With much less, a query with
 * a long timeout could not be answered late. */
#define KEPT_MAX_US UINT64_C(86400000000)

/* Somebody else's, which the host may answer. */
struct kept_query {
    struct kept_query *next;
    uint64_t handle, until, ltime;
    struct hearsay_address address;
    uint32_t id;
    uint8_t relay_factor;
    bool is_sent, is_numbered, is_acked_by_answer;
    const char *fresh_name; /* its name, if each reminder gets a fresh answer; or NULL */
    uint8_t *copy;          /* for reminders: our answer, or with fresh_name the payload of the question; or NULL */
    uint32_t copy_size;
    uint16_t asker_bucket; /* a hash of the name, to count the queries of each asker */
    uint8_t name_size;
    uint8_t name[]; /* of who asks */
};

static void free_kept(struct kept_query *kept, const struct hearsay_allocator *memory)
{
    memory_free(memory, kept->copy);
    memory_free(memory, kept);
}

void answering_deinit(struct queries *q, const struct hearsay_allocator *memory)
{
    while (q->kept != NULL) {
        struct kept_query *next = q->kept->next;
        free_kept(q->kept, memory);
        q->kept = next;
    }
}

/* ---- our answers ---- */

static void forget_kept(struct queries *q, struct turn *turn, struct kept_query **at)
{
    struct kept_query *kept = *at;
    *at = kept->next;
    q->kept_count--;
    free_kept(kept, turn->memory);
}

static void forget_old(struct queries *q, struct turn *turn)
{
    for (struct kept_query **at = &q->kept; *at != NULL;) {
        if ((*at)->until <= turn->now) {
            forget_kept(q, turn, at);
        } else {
            at = &(*at)->next;
        }
    }
}

static uint16_t busiest_asker(const struct queries *q)
{
    uint16_t counts[ASKER_BUCKETS] = {0}, busiest = 0;
    for (const struct kept_query *kept = q->kept; kept != NULL; kept = kept->next) {
        counts[kept->asker_bucket]++;
        if (counts[kept->asker_bucket] > counts[busiest]) {
            busiest = kept->asker_bucket;
        }
    }
    return busiest;
}

/* The busiest asker makes room, so that it silences nobody else. It loses its oldest query, and one that has our answer if there is any.
 * That query is still known as heard, so its handler does not run again. */
static void displace_one(struct queries *q, struct turn *turn)
{
    uint16_t busiest = busiest_asker(q);
    struct kept_query **oldest = &q->kept, **oldest_answered = NULL;
    for (struct kept_query **at = &q->kept; *at != NULL; at = &(*at)->next) {
        if ((*at)->asker_bucket == busiest) {
            oldest = at;
            oldest_answered = (*at)->is_sent ? at : oldest_answered;
        }
    }

    turn->counters->drop_queue_full += oldest_answered == NULL;
    forget_kept(q, turn, oldest_answered != NULL ? oldest_answered : oldest);
}

/* Only the askers of numbered queries send reminders. Without memory for the copy, the answer is sent only once. */
static void keep_copy(struct kept_query *kept, struct turn *turn, struct hearsay_bytes payload)
{
    kept->copy = kept->is_numbered ? memory_resize(turn->memory, NULL, payload.size + 1) : NULL;
    if (kept->copy != NULL) {
        kept->copy_size = (uint32_t)payload.size;
        bytes_copy(kept->copy, payload.data, payload.size);
    }
}

/* We keep no copy of these answers. A list of keys is secret. The other two contain ages, which the asker subtracts from the time of their
 * arrival. The queries change nothing, so they may run again. */
static const char *fresh_name_of(struct hearsay_bytes name)
{
    static const char *const names[] = {(SERF_INNER_PREFIX "list-keys"), RECALL_QUERY, HEARING_QUERY};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (msgpack_is(name, names[i])) {
            return names[i];
        }
    }
    return NULL;
}

bool answering_acks_by_answer(const struct turn *turn, const struct serf_query *query)
{
    bool is_diagnosis = msgpack_is(query->name, RECALL_QUERY) || msgpack_is(query->name, HEARING_QUERY) ||
                        msgpack_is(query->name, DOCUMENT_QUERY) || (turn->options->items && msgpack_is(query->name, ITEM_QUERY));
    return is_diagnosis && query->is_numbered;
}

uint64_t answering_keep(struct queries *q, struct turn *turn, const struct serf_query *query)
{
    forget_old(q, turn);
    struct kept_query *kept = NULL;
    if (query->source_node.size <= HEARSAY_NAME_MAX) {
        kept = memory_zeros(turn->memory, sizeof *kept + query->source_node.size);
    }
    if (kept == NULL) {
        turn->counters->drop_queue_full++;
        return 0;
    }
    if (q->kept_count >= KEPT_MAX) {
        displace_one(q, turn);
    }
    uint64_t span = query->timeout_ns <= 0 ? 0 : (uint64_t)query->timeout_ns / 1000;
    *kept = (struct kept_query){.next = q->kept,
                                .handle = ++q->last_handle,
                                .ltime = query->ltime,
                                .address = query->address,
                                .id = query->id,
                                .until = turn->now + (span < KEPT_MAX_US ? span : KEPT_MAX_US),
                                .relay_factor = query->relay_factor,
                                .is_numbered = query->is_numbered,
                                .name_size = (uint8_t)query->source_node.size};
    kept->asker_bucket = (uint16_t)(bytes_hash(query->source_node, 0) % ASKER_BUCKETS);
    bytes_copy(kept->name, query->source_node.data, query->source_node.size);

    kept->is_acked_by_answer = answering_acks_by_answer(turn, query);
    kept->fresh_name = fresh_name_of(query->name);
    if (kept->fresh_name != NULL && query->payload.size <= HEARSAY_EVENT_HARD_MAX) {
        keep_copy(kept, turn, query->payload);
    }

    q->kept = kept;
    q->kept_count++;
    return kept->handle;
}

static struct kept_query *kept_query_of(const struct queries *q, uint64_t handle)
{
    struct kept_query *kept = q->kept;
    while (kept != NULL && kept->handle != handle) {
        kept = kept->next;
    }
    return kept;
}

bool answering_find(const struct queries *q, const struct members *m, uint64_t handle, struct serf_query *query)
{
    const struct kept_query *kept = kept_query_of(q, handle);
    if (kept == NULL) {
        return false;
    }

    *query = (struct serf_query){.ltime = kept->ltime, .id = kept->id, .address = kept->address};
    uint32_t asker = members_find(m, bytes_of(kept->name, kept->name_size));
    return asker != MEMBERS_NONE && address_same_place(members_address(m, asker), &kept->address);
}

static struct serf_query query_of(const struct kept_query *kept)
{
    return (struct serf_query){.ltime = kept->ltime,
                               .id = kept->id,
                               .address = kept->address,
                               .relay_factor = kept->relay_factor,
                               .source_node = bytes_of(kept->name, kept->name_size)};
}

uint64_t answering_on_reminder(struct queries *q, const struct membership *b, struct turn *turn, uint32_t slot,
                               const struct repair_reminder *reminder, struct serf_query *query)
{
    struct kept_query *kept = q->kept;
    while (kept != NULL && (kept->ltime != reminder->ltime || kept->id != reminder->id)) {
        kept = kept->next;
    }
    if (kept == NULL || slot != members_find(&b->members, bytes_of(kept->name, kept->name_size)) || answering_has_sent_enough(turn)) {
        return 0;
    }

    *query = query_of(kept);
    if (reminder->lacks_ack && !(kept->is_acked_by_answer && kept->is_sent)) {
        (void)answering_send(q, b, turn, query, SERF_QUERY_ACK, bytes_of(NULL, 0));
    }
    if (!reminder->lacks_answer || !kept->is_sent || kept->copy == NULL) {
        return 0;
    }

    struct hearsay_bytes copy = bytes_of(kept->copy, kept->copy_size);
    if (kept->fresh_name == NULL) {
        (void)answering_send(q, b, turn, query, 0, copy);
        return 0;
    }
    if (kept->until <= turn->now) {
        return 0;
    }

    kept->is_sent = false;
    query->name = bytes_of_string(kept->fresh_name);
    query->payload = copy;
    query->timeout_ns = (int64_t)(kept->until - turn->now) * 1000;
    return kept->handle;
}

void answering_note_sent(struct queries *q, struct turn *turn, uint64_t handle, struct hearsay_bytes payload)
{
    struct kept_query *kept = kept_query_of(q, handle);
    if (kept == NULL) {
        return;
    }

    kept->is_sent = true;
    if (kept->fresh_name == NULL) {
        keep_copy(kept, turn, payload);
    }
}

hearsay_err answering_respond(struct queries *q, const struct membership *b, struct turn *turn, uint64_t handle,
                              struct hearsay_bytes payload)
{
    struct kept_query *kept = kept_query_of(q, handle);
    if (kept == NULL || kept->until <= turn->now) {
        return HEARSAY_ERR_UNKNOWN_QUERY;
    }
    if (kept->is_sent) {
        return HEARSAY_ERR_ANSWERED;
    }
    struct serf_query query = query_of(kept);
    if (!answering_send(q, b, turn, &query, 0, payload)) {
        uint8_t size[8];
        bytes_put_u64(size, payload.size);
        (void)(kept->is_numbered && answering_send(q, b, turn, &query, SERF_QUERY_TOO_LARGE, bytes_of(size, sizeof size)));
        return turn_too_large(turn, "the encoded answer", "response_bytes_max", turn->options->response_bytes_max, "bytes");
    }
    answering_note_sent(q, turn, handle, payload);
    return HEARSAY_OK;
}

/* ---- on the wire ---- */

static void send_user(struct turn *turn, const struct hearsay_address *to, struct hearsay_bytes inner)
{
    struct buffer message;
    static const uint8_t type = MESSAGE_USER;
    turn->query_answers++;
    buffer_init(&message, turn->memory);
    if (buffer_append(&message, &type, 1) && buffer_append(&message, inner.data, inner.size)) {
        packing_send(turn, to, buffer_bytes(&message), false);
    } else {
        turn->counters->drop_no_memory++;
    }
    buffer_deinit(&message);
}

static bool may_relay(const struct members *m, uint32_t slot, const void *asker)
{
    return slot != *(const uint32_t *)asker && members_is_other_alive(m, slot, NULL) && members_speaks_version_5(members_at(m, slot));
}

static void send_through_relays(const struct membership *b, struct turn *turn, const struct serf_query *query, uint32_t asker,
                                struct hearsay_bytes answer)
{
    uint32_t relays[RELAYS_MAX], wanted = queries_relay_factor(b, asker, query->relay_factor);
    if (wanted == 0 || turn->population < wanted + 1 || turn->query_answers > RELAYED_UNTIL) {
        return;
    }
    uint32_t count = members_choose(&b->members, turn->rng, wanted < RELAYS_MAX ? wanted : RELAYS_MAX, may_relay, &asker, relays);
    uint8_t bytes[HEARSAY_EVENT_HARD_MAX + 2 * ANSWER_ROOM];
    struct writer w = writer_of(bytes, sizeof bytes);
    struct serf_message relay = {.type = SERF_RELAY,
                                 .relay = {.destination = query->address, .destination_name = query->source_node, .inner = answer}};
    serf_message_encode(&w, &relay);
    for (uint32_t i = 0; !w.is_full && i < count; i++) {
        send_user(turn, members_address(&b->members, relays[i]), writer_bytes(&w));
    }
}

bool answering_send(struct queries *q, const struct membership *b, struct turn *turn, const struct serf_query *query, uint32_t flags,
                    struct hearsay_bytes payload)
{
    uint8_t bytes[HEARSAY_EVENT_HARD_MAX + ANSWER_ROOM];
    const struct identity *self = members_at(&b->members, b->members.self)->identity;
    struct writer w = writer_of(bytes, sizeof bytes);
    struct serf_message m = {
        .type = SERF_QUERY_RESPONSE,
        .response = {.ltime = query->ltime, .id = query->id, .from = pool_name(self), .flags = flags, .payload = payload}};
    serf_message_encode(&w, &m);
    if (w.is_full || w.size > turn->options->response_bytes_max) {
        return false;
    }
    uint32_t asker = members_find(&b->members, query->source_node);
    if (asker == MEMBERS_NONE || !address_same_place(members_address(&b->members, asker), &query->address)) {
        turn->counters->drop_address++;
    } else if (asker == b->members.self) {
        asking_on_response(q, turn, &b->members, &m.response);
    } else {
        send_user(turn, &query->address, writer_bytes(&w));
        send_through_relays(b, turn, query, asker, writer_bytes(&w));
    }
    return true;
}

bool answering_has_sent_enough(struct turn *turn)
{
    turn->counters->drop_ack_limit += turn->query_answers >= TAKEN_UNTIL;
    return turn->query_answers >= TAKEN_UNTIL;
}

void answering_relay(const struct membership *b, struct turn *turn, const struct serf_relay *relay)
{
    uint32_t slot = members_find(&b->members, relay->destination_name);
    if (slot == MEMBERS_NONE || !address_same_place(members_address(&b->members, slot), &relay->destination) ||
        relay->inner.size > turn->options->response_bytes_max) {
        turn->counters->drop_address++;
        return;
    }
    if (!answering_has_sent_enough(turn)) {
        send_user(turn, &relay->destination, relay->inner);
    }
}
