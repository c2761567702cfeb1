/* SPDX-License-Identifier: MIT
 *
 * The side that fetches documents: see documents.h. It asks for the next page as soon as all have answered. It repeats a question that some
 * have not answered, and then goes on without them.
 */
#include "agent/peers/documents.h"
#include "agent/peers/vitals.h"
#include "core/wire/msgpack.h"

#define PAGE_WAIT_US 700000u
#define PAGE_TRIES 3
#define PAGES_MAX 4096
#define NAMES_MAX 128
#define FETCH_BYTES_MAX ((size_t)64 << 20) /* of all members and all fetches together */

struct source {
    char *name; /* first */
    struct text content;
    uint32_t page; /* that it owes */
    bool is_over;
};

struct fetch {
    struct query query; /* first */
    char name[DOCUMENT_NAME_MAX + 1];
    uint64_t stamp;
    uint32_t page, tries;
    struct source *sources; /* by name */
    size_t count, owing, bytes;
    document_reader done; /* or each */
    documents_reader each;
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

/* Asks the members that owe the page by name if the names fit, since a Serf agent logs each query that is for it. */
static void ask_for_page(struct agent *agent, struct fetch *f)
{
    const char *names[NAMES_MAX];
    size_t name_bytes = 0;

    f->owing = 0;
    for (size_t i = 0; i < f->count; i++) {
        if (owes_page(f, &f->sources[i])) {
            names[f->owing++ % NAMES_MAX] = f->sources[i].name;
            name_bytes += strlen(f->sources[i].name) + 3;
        }
    }

    uint8_t payload[DOCUMENT_NAME_MAX + 32];
    struct writer w = writer_of(payload, sizeof payload);
    msgpack_put_array(&w, 4);
    msgpack_put_uint(&w, DOCUMENT_VERSION);
    msgpack_put_text(&w, f->name);
    msgpack_put_uint(&w, f->stamp);
    msgpack_put_uint(&w, f->page);

    bool do_names_fit = f->owing <= NAMES_MAX && name_bytes <= agent->query_bytes_max / 2;
    struct hearsay_question question = {.name = DOCUMENT_QUERY,
                                        .payload = writer_bytes(&w),
                                        .nodes = names,
                                        .node_count = do_names_fit ? f->owing : 0,
                                        .timeout_us = PAGE_WAIT_US * (uint64_t)(f->tries + 1 == PAGE_TRIES ? 2 : 1)};

    hearsay_err err = f->owing == 0 ? HEARSAY_OK : hearsay_uv_query(agent->uv, &question, &f->query.ticket);
    if (f->owing == 0 || err != HEARSAY_OK) {
        end_fetch(f, hearsay_err_text(err));
        return;
    }

    query_add(agent, &f->query);
    agent_flush(agent);
}

static size_t bytes_of_all_fetches(const struct agent *agent)
{
    size_t bytes = 0;
    for (const struct query *q = agent->queries; q != NULL; q = q->next) {
        bytes += q->free == abandon_fetch ? ((const struct fetch *)q)->bytes : 0;
    }
    return bytes;
}

static void take_page(const struct agent *agent, struct fetch *f, const char *from, struct hearsay_bytes answer)
{
    struct source *s = bsearch(&from, f->sources, f->count, sizeof *s, lists_compare_names);
    if (s == NULL || !owes_page(f, s)) {
        return;
    }

    struct reader r = reader_of(answer);
    bool is_known = msgpack_get_array(&r) >= 3 && msgpack_get_uint(&r, UINT64_MAX) == DOCUMENT_VERSION;
    uint64_t pages = msgpack_get_uint(&r, PAGES_MAX);
    struct hearsay_bytes bytes = msgpack_get_raw(&r);
    f->owing--;
    f->bytes += bytes.size;

    if (!is_known || r.is_bad) {
        end_source(f, s, "its answer cannot be read");
    } else if (pages == 0) {
        end_source(f, s, "it has no such document");
    } else if (s->content.size + bytes.size > DOCUMENT_BYTES_MAX || bytes_of_all_fetches(agent) > FETCH_BYTES_MAX) {
        end_source(f, s, "documents are limited to 1 MiB each and 64 MiB together");
    } else {
        text_put(&s->content, bytes.data, bytes.size);
        s->page++;
        if (s->page >= pages) {
            end_source(f, s, NULL);
        }
    }
}

/* A member that never showed abilities is most likely a Serf agent, and is not asked again. */
static void give_up_on_silent(struct agent *agent, struct fetch *f)
{
    struct hearsay_member m;
    f->tries++;
    for (struct source *s = f->sources; s < f->sources + f->count; s++) {
        if (!owes_page(f, s)) {
            continue;
        }

        bool is_hopeless = f->tries == PAGE_TRIES || !hearsay_find_member(agent->node, s->name, &m) || !poll_is_living(&m) ||
                           (m.abilities == 0 && f->page == 0);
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
    } else if (event->type == HEARSAY_QUERY_DONE) {
        give_up_on_silent(agent, f);
    }

    if (f->owing == 0) {
        f->page++;
        f->tries = 0;
    }

    if (f->owing == 0 || event->type == HEARSAY_QUERY_DONE) {
        query_drop(agent, query);
        ask_for_page(agent, f);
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
    if (bytes_of_all_fetches(agent) > FETCH_BYTES_MAX) {
        end_fetch(f, "this agent is fetching 64 MiB of documents already; try again later");
        return;
    }
    qsort(f->sources, f->count, sizeof *f->sources, lists_compare_names);
    ask_for_page(agent, f);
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

void documents_fetch_all(struct agent *agent, const char *name, documents_reader each, void *user)
{
    struct fetch *f = new_fetch(agent, name, poll_population(agent), user);
    struct hearsay_member m;
    f->each = each;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        if (!m.is_self && poll_is_living(&m) && !vitals_is_stranger(agent, &m)) {
            f->sources[f->count++].name = must(strdup(m.name));
        }
    }
    start_fetch(agent, f);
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
