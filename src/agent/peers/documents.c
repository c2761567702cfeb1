/* SPDX-License-Identifier: MIT
 *
 * The side that offers documents. See documents.h.
 */
#include "agent/peers/documents.h"

#include "core/wire/msgpack.h"

#define DRAFTS 16
#define DRAFT_US UINT64_C(10000000) /* after the last question */
#define PAGE_HEAD_BYTES 12

struct document {
    struct document *next;
    const char *name;
    document_writer write;
    void *part;
};

/* A document that somebody is fetching. */
struct draft {
    uint64_t stamp, asked_at; /* asked_at 0 = free */
    struct text content;
};

struct documents {
    struct document *first;
    struct draft drafts[DRAFTS];
};

static void drop_draft(struct draft *draft)
{
    text_deinit(&draft->content);
    *draft = (struct draft){0};
}

static void drop_old_drafts(void *part)
{
    struct agent *agent = part;
    uint64_t now = hearsay_uv_now(agent->uv);
    for (size_t i = 0; i < DRAFTS; i++) {
        if (now - agent->documents->drafts[i].asked_at > DRAFT_US) {
            drop_draft(&agent->documents->drafts[i]);
        }
    }
}

void documents_offer(struct agent *agent, const char *name, document_writer write, void *part)
{
    if (agent->documents == NULL) {
        agent->documents = must(calloc(1, sizeof *agent->documents));
        agent_serve(agent, DOCUMENT_QUERY, documents_answer);
        agent_on(agent, AGENT_CHECK, drop_old_drafts, agent);
    }
    struct document *document = must(malloc(sizeof *document));
    *document = (struct document){agent->documents->first, name, write, part};
    agent->documents->first = document;
}

static bool write_document(const struct documents *documents, struct hearsay_bytes name, struct text *out)
{
    for (const struct document *d = documents == NULL ? NULL : documents->first; d != NULL; d = d->next) {
        if (msgpack_is(name, d->name)) {
            d->write(d->part, out);
            return true;
        }
    }
    return false;
}

bool documents_write(const struct agent *agent, const char *name, struct text *out)
{
    return write_document(agent->documents, bytes_of_string(name), out);
}

/* NULL if there is no such document, or if its draft had to make room. */
static struct draft *find_draft(struct documents *documents, struct hearsay_bytes name, uint64_t stamp, uint64_t page)
{
    struct draft *oldest = documents->drafts;
    for (struct draft *draft = documents->drafts; draft < documents->drafts + DRAFTS; draft++) {
        if (draft->asked_at != 0 && draft->stamp == stamp) {
            return draft;
        }
        oldest = draft->asked_at < oldest->asked_at ? draft : oldest;
    }
    struct text content = {0};
    if (page > 0 || !write_document(documents, name, &content)) {
        return NULL;
    }
    drop_draft(oldest);
    content.size = content.size < DOCUMENT_BYTES_MAX ? content.size : DOCUMENT_BYTES_MAX;
    *oldest = (struct draft){.stamp = stamp, .content = content};
    return oldest;
}

size_t documents_answer(const struct agent *agent, struct hearsay_bytes question, uint8_t *out, size_t size)
{
    struct reader r = reader_of(question);
    bool is_known = msgpack_get_array(&r) >= 4 && msgpack_get_uint(&r, UINT64_MAX) == DOCUMENT_VERSION;
    struct hearsay_bytes name = msgpack_get_raw(&r);
    uint64_t stamp = msgpack_get_uint(&r, UINT64_MAX), page = msgpack_get_uint(&r, DOCUMENT_BYTES_MAX);
    if (!is_known || r.is_bad || size <= PAGE_HEAD_BYTES) {
        return 0;
    }
    struct draft *draft = find_draft(agent->documents, name, stamp, page);
    size_t page_bytes = size - PAGE_HEAD_BYTES, pages = draft == NULL ? 0 : draft->content.size / page_bytes + 1;
    if (page > 0 && page >= pages) {
        return 0; /* the question is for members with longer documents */
    }
    struct hearsay_bytes bytes = bytes_of("", 0);
    if (draft != NULL) {
        size_t left = draft->content.size - page * page_bytes;
        draft->asked_at = hearsay_uv_now(agent->uv);
        bytes = left == 0 ? bytes : bytes_of(draft->content.data + page * page_bytes, left < page_bytes ? left : page_bytes);
    }
    struct writer w = writer_of(out, size);
    msgpack_put_array(&w, 3);
    msgpack_put_uint(&w, DOCUMENT_VERSION);
    msgpack_put_uint(&w, pages);
    msgpack_put_raw(&w, bytes);
    if (pages == 1) {
        drop_draft(draft);
    }
    return w.size;
}

void documents_deinit(struct agent *agent)
{
    struct documents *documents = agent->documents;
    if (documents == NULL) {
        return;
    }
    for (struct document *next; documents->first != NULL; documents->first = next) {
        next = documents->first->next;
        free(documents->first);
    }
    for (size_t i = 0; i < DRAFTS; i++) {
        drop_draft(&documents->drafts[i]);
    }
    free(documents);
    agent->documents = NULL;
}
