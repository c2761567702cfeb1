/* SPDX-License-Identifier: MIT
 *
 * The side that fetches documents: see documents.h. It asks for the next page as soon as all have answered. It repeats a question that some
 * have not answered, and then goes on without them.
 *
 * Two rules keep a large cluster from overflowing our socket: members spread their answers over time, and the fetches of clients take
 * turns.
 */
#include "agent/peers/documents.h"
#include "agent/peers/vitals.h"
#include "core/wire/msgpack.h"

#define PAGE_WAIT_US 700000u
#define PAGE_TRIES 3
#define PAGES_MAX 4096
#define NAMES_MAX 128
#define FETCH_BYTES_MAX ((size_t)64 << 20) /* of the fetches of all clients together, and likewise of the agent's own */
#define OWN_BYTES_EACH ((size_t)16 << 10)  /* for each member, if that gives the agent's own more: a report after a mass failure */
#define FEW_ANSWERS 64                     /* so many may come at once */
#define ANSWERS_PER_MS 10

struct source {
    char *name; /* first */
    struct text content;
    size_t reserved; /* its share of the fetch's bytes */
    uint32_t page;   /* that it owes */
    bool is_over, has_acked;
};

struct fetch {
    struct query query; /* first */
    char name[DOCUMENT_NAME_MAX + 1];
    uint64_t stamp;
    uint32_t page, tries;
    struct source *sources; /* by name */
    size_t count, owing, bytes;
    bool has_new_page;    /* since the last question */
    bool is_queued;       /* its next question waits for its turn */
    document_reader done; /* or each */
    documents_reader each;
    bool (*is_wanted)(const void *user); /* NULL if the agent fetches for itself */
    void *user;
};

static void end_source(struct fetch *f, struct source *s, const char *error)
{
    struct hearsay_bytes content = error == NULL && s->content.size > 0 ? text_bytes(&s->content) : bytes_of("", 0);
    s->is_over = true;
    if (f->each != NULL) {
        f->each(f->user, s->name, content, error);
    } else {
        f->done(f->user, content, error);
    }
    text_deinit(&s->content);
}

static void end_fetch(struct fetch *f, const char *error)
{
    for (size_t i = 0; i < f->count; i++) {
        if (!f->sources[i].is_over) {
            end_source(f, &f->sources[i], error);
        }
        free(f->sources[i].name);
    }
    if (f->each != NULL) {
        f->each(f->user, NULL, bytes_of("", 0), NULL);
    }
    free(f->sources);
    free(f);
}

static void abandon_fetch(struct query *query)
{
    end_fetch((struct fetch *)query, "this agent is stopping");
}

static bool owes_page(const struct fetch *f, const struct source *s)
{
    return !s->is_over && s->page == f->page;
}

/* NULL for other queries. */
static struct fetch *fetch_of(struct query *query)
{
    return query->free == abandon_fetch ? (struct fetch *)query : NULL;
}

enum program { PROGRAM_HEARSAY, PROGRAM_OTHER, PROGRAM_UNKNOWN };

/* We learn abilities from probes, which take minutes to reach all of a large cluster. An answer to a probe also leaves a coordinate. Before
 * that, Serf shows itself by acknowledging the question without an answer. */
static enum program program_of(const struct agent *agent, const struct source *s)
{
    struct hearsay_member m;
    struct hearsay_coordinate c;
    if (s->page > 0 || (hearsay_find_member(agent->node, s->name, &m) && m.abilities != 0)) {
        return PROGRAM_HEARSAY;
    }
    return s->has_acked || hearsay_get_coordinate(agent->node, s->name, &c) ? PROGRAM_OTHER : PROGRAM_UNKNOWN;
}

static uint64_t span_ms_for(size_t answers)
{
    return answers <= FEW_ANSWERS ? 0 : min_u64(answers / ANSWERS_PER_MS, DOCUMENT_SPAN_MS_MAX);
}

/* Asks the members that owe the page by name if the names fit, since a Serf agent logs each query that is for it. */
static void ask_for_page(struct agent *agent, struct fetch *f)
{
    const char *names[NAMES_MAX];
    size_t name_bytes = 0;
    bool wants_acks = false;
    if (f->is_wanted != NULL && !f->is_wanted(f->user)) {
        end_fetch(f, "the client has gone");
        return;
    }

    f->owing = 0;
    f->has_new_page = false;
    for (size_t i = 0; i < f->count; i++) {
        if (owes_page(f, &f->sources[i])) {
            names[f->owing++ % NAMES_MAX] = f->sources[i].name;
            name_bytes += strlen(f->sources[i].name) + 3;
            wants_acks = wants_acks || program_of(agent, &f->sources[i]) == PROGRAM_UNKNOWN;
        }
    }
    bool do_names_fit = f->owing <= NAMES_MAX && name_bytes <= agent->query_bytes_max / 2;

    uint8_t payload[DOCUMENT_NAME_MAX + 32];
    struct writer w = writer_of(payload, sizeof payload);
    msgpack_put_array(&w, 5);
    msgpack_put_uint(&w, DOCUMENT_VERSION);
    msgpack_put_text(&w, f->name);
    msgpack_put_uint(&w, f->stamp);
    msgpack_put_uint(&w, f->page);
    msgpack_put_uint(&w, span_ms_for(do_names_fit ? f->owing : poll_population(agent)));

    struct hearsay_question question = {.name = DOCUMENT_QUERY,
                                        .payload = writer_bytes(&w),
                                        .nodes = names,
                                        .node_count = do_names_fit ? f->owing : 0,
                                        .wants_acks = wants_acks,
                                        .timeout_us = PAGE_WAIT_US * (uint64_t)(f->tries + 1 == PAGE_TRIES ? 2 : 1)};

    hearsay_err err = f->owing == 0 ? HEARSAY_OK : hearsay_uv_query(agent->uv, &question, &f->query.ticket);
    if (f->owing == 0 || err != HEARSAY_OK) {
        end_fetch(f, AGENT_ERROR_TEXT(err, "queries"));
        return;
    }

    query_add(agent, &f->query);
    agent_flush(agent);
}

/* A fetch that waits only for a few silent members does not hold up the next one. */
static void ask_next_in_queue(void *part)
{
    struct agent *agent = part;
    struct fetch *oldest = NULL;
    size_t awaited = 0;
    for (struct query *q = agent->queries; q != NULL; q = q->next) {
        struct fetch *f = fetch_of(q);
        if (f != NULL && f->is_queued) {
            oldest = f;
        } else if (f != NULL && f->tries == 0) {
            awaited += f->owing;
        }
    }

    if (oldest != NULL && awaited <= FEW_ANSWERS) {
        agent_later(agent, 0, ask_next_in_queue, agent);
        oldest->is_queued = false;
        query_drop(agent, &oldest->query);
        ask_for_page(agent, oldest);
    }
}

static void ask_in_turn(struct agent *agent, struct fetch *f)
{
    if (f->is_wanted == NULL || f->count <= FEW_ANSWERS) {
        ask_for_page(agent, f);
        return;
    }

    f->is_queued = true;
    f->query.ticket = 0;
    query_add(agent, &f->query);
    agent_later(agent, 0, ask_next_in_queue, agent);
}

/* Clients have a limit of their own, so that `debug` cannot make members look silent in `status`. */
static bool has_room(const struct agent *agent, const struct fetch *f, size_t bytes)
{
    for (struct query *q = agent->queries; q != NULL; q = q->next) {
        const struct fetch *other = fetch_of(q);
        if (other != NULL && (other->is_wanted == NULL) == (f->is_wanted == NULL)) {
            bytes += other->bytes;
        }
    }
    return bytes <= FETCH_BYTES_MAX || (f->is_wanted == NULL && bytes <= f->count * OWN_BYTES_EACH);
}

/* The first page reserves room for all. At the limit, some documents thus arrive whole, instead of a useless part of each. */
static bool reserve(const struct agent *agent, struct fetch *f, struct source *s, size_t pages, size_t page_bytes)
{
    size_t needed = s->page == 0 ? pages * page_bytes : s->content.size + page_bytes;
    size_t more = needed > s->reserved ? (needed < DOCUMENT_BYTES_MAX ? needed : DOCUMENT_BYTES_MAX) - s->reserved : 0;
    if (more > 0 && !has_room(agent, f, more)) {
        return false;
    }

    s->reserved += more;
    f->bytes += more;
    return true;
}

static struct source *find_source(const struct fetch *f, const char *name)
{
    return bsearch(&name, f->sources, f->count, sizeof *f->sources, lists_compare_names);
}

static void take_ack(struct fetch *f, const char *from)
{
    struct source *s = find_source(f, from);
    if (s != NULL) {
        s->has_acked = true;
    }
}

static void take_page(const struct agent *agent, struct fetch *f, const char *from, struct hearsay_bytes answer)
{
    struct source *s = find_source(f, from);
    if (s == NULL || !owes_page(f, s)) {
        return;
    }

    struct reader r = reader_of(answer);
    bool is_known = msgpack_get_array(&r) >= 3 && msgpack_get_uint(&r, UINT64_MAX) == DOCUMENT_VERSION;
    uint64_t pages = msgpack_get_uint(&r, PAGES_MAX);
    struct hearsay_bytes bytes = msgpack_get_raw(&r);
    f->owing--;
    f->has_new_page = true;

    if (!is_known || r.is_bad) {
        end_source(f, s, "its answer cannot be read");
    } else if (pages == 0) {
        end_source(f, s, "it has no such document");
    } else if (s->content.size + bytes.size > DOCUMENT_BYTES_MAX) {
        end_source(f, s, "documents are limited to 1 MiB each");
    } else if (!reserve(agent, f, s, (size_t)pages, bytes.size)) {
        end_source(f, s, DOCUMENTS_FULL);
    } else {
        text_put(&s->content, bytes.data, bytes.size);
        s->page++;
        if (s->page >= pages) {
            end_source(f, s, NULL);
        }
    }
}

/* Serf agents are not asked again. The last try is repeated for as long as it brings pages, since the rest may have been lost too. */
static void give_up_on_silent(struct agent *agent, struct fetch *f)
{
    struct hearsay_member m;
    if (f->tries + 1 < PAGE_TRIES || !f->has_new_page) {
        f->tries++;
    }

    for (struct source *s = f->sources; s < f->sources + f->count; s++) {
        if (!owes_page(f, s)) {
            continue;
        }

        bool is_hopeless = f->tries == PAGE_TRIES || !hearsay_find_member(agent->node, s->name, &m) || !poll_is_living(&m) ||
                           program_of(agent, s) == PROGRAM_OTHER;
        if (is_hopeless) {
            f->owing--;
            end_source(f, s, "it does not answer");
        }
    }
}

static void hear_page(struct agent *agent, struct query *query, const struct hearsay_event *event)
{
    struct fetch *f = (struct fetch *)query;
    if (event->type == HEARSAY_QUERY_RESPONSE) {
        take_page(agent, f, event->from, event->payload);
    } else if (event->type == HEARSAY_QUERY_ACK) {
        take_ack(f, event->from);
    } else if (event->type == HEARSAY_QUERY_DONE) {
        give_up_on_silent(agent, f);
    }

    if (f->owing <= FEW_ANSWERS || event->type == HEARSAY_QUERY_DONE) {
        agent_later(agent, 0, ask_next_in_queue, agent);
    }

    if (f->owing == 0) {
        f->page++;
        f->tries = 0;
    }

    if (f->owing == 0 || event->type == HEARSAY_QUERY_DONE) {
        query_drop(agent, query);
        ask_in_turn(agent, f);
    }
}

static struct fetch *new_fetch(struct agent *agent, const char *name, size_t most, void *user)
{
    struct fetch *f = must(malloc(sizeof *f));
    *f = (struct fetch){.query = {.hear = hear_page, .free = abandon_fetch},
                        .stamp = bytes_hash(bytes_of_string(agent->name), uv_hrtime()),
                        .sources = must(calloc(most + 1, sizeof *f->sources)),
                        .user = user};
    snprintf(f->name, sizeof f->name, "%s", name);
    return f;
}

static void start_fetch(struct agent *agent, struct fetch *f)
{
    if (!has_room(agent, f, 1)) {
        end_fetch(f, DOCUMENTS_FULL);
        return;
    }
    qsort(f->sources, f->count, sizeof *f->sources, lists_compare_names);
    ask_in_turn(agent, f);
}

void documents_fetch(struct agent *agent, const char *member, const char *name, document_reader done, void *user)
{
    struct hearsay_member m;
    if (!hearsay_find_member(agent->node, member, &m) || !poll_is_living(&m)) {
        done(user, bytes_of("", 0), "no living member has this name");
        return;
    }
    struct fetch *f = new_fetch(agent, name, 1, user);
    f->done = done;
    f->sources[f->count++].name = must(strdup(member));
    start_fetch(agent, f);
}

static bool is_ordered(const struct words *members, const char *name)
{
    return members->count == 0 || bsearch(&name, members->at, members->count, sizeof *members->at, lists_compare_names) != NULL;
}

void documents_fetch_for_client(struct agent *agent, struct documents_order order, documents_reader each, void *user)
{
    struct fetch *f = new_fetch(agent, order.name, poll_population(agent), user);
    struct hearsay_member m;
    f->each = each;
    f->is_wanted = order.is_wanted;

    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        if (!m.is_self && poll_is_living(&m) && !vitals_is_stranger(agent, &m) && is_ordered(order.members, m.name)) {
            f->sources[f->count++].name = must(strdup(m.name));
        }
    }
    start_fetch(agent, f);
}

void documents_fetch_all(struct agent *agent, const char *name, documents_reader each, void *user)
{
    documents_fetch_for_client(agent, (struct documents_order){name, &(struct words){0}, NULL}, each, user);
}

size_t documents_visit_awaited(struct agent *agent, documents_reader each, void (*visit)(struct agent *agent, const char *member))
{
    const struct query *q = agent->queries;
    while (q != NULL && (q->free != abandon_fetch || ((const struct fetch *)q)->each != each)) {
        q = q->next;
    }
    const struct fetch *f = (const struct fetch *)q;
    if (f == NULL) {
        return 0;
    }

    size_t punctual = 0;
    for (const struct source *s = f->sources; s < f->sources + f->count; s++) {
        if (owes_page(f, s)) {
            visit(agent, s->name);
        }
        punctual += s->page > 0;
    }
    return punctual;
}
