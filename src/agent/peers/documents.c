/* SPDX-License-Identifier: MIT
 *
 * The side that offers documents. See documents.h.
 */
#include "agent/peers/documents.h"

#include "agent/log/problems.h"
#include "core/wire/msgpack.h"

#define DRAFTS 16
#define DRAFT_US UINT64_C(10000000) /* after the last question */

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

/* No data if there is no such document, or if its draft had to make room. Short drafts make room first: nobody asks for a second page. */
static struct hearsay_bytes read_draft(void *context, struct hearsay_bytes name, uint64_t stamp, uint64_t page)
{
    struct agent *agent = context;
    struct draft *drafts = agent->documents->drafts, *oldest = drafts;
    for (struct draft *draft = drafts; draft < drafts + DRAFTS; draft++) {
        if (draft->asked_at != 0 && draft->stamp == stamp) {
            draft->asked_at = hearsay_uv_now(agent->uv);
            return text_bytes(&draft->content);
        }
        oldest = draft->asked_at < oldest->asked_at ? draft : oldest;
    }
    struct text content = {0};
    if (page > 0 || !write_document(agent->documents, name, &content)) {
        return bytes_of(NULL, 0);
    }
    drop_draft(oldest);
    content.size = content.size < DOCUMENT_BYTES_MAX ? content.size : DOCUMENT_BYTES_MAX;
    *oldest = (struct draft){stamp, content.size < agent->response_bytes_max / 2 ? 0 : hearsay_uv_now(agent->uv), content};
    return content.size == 0 ? bytes_of("", 0) : text_bytes(&content);
}

bool documents_answer(struct agent *agent, const struct hearsay_event *event)
{
    uint8_t answer[DIAGNOSIS_ANSWER_MAX];
    size_t size = agent->response_bytes_max;
    struct diagnosis d = {agent->node, problems_list(), agent->name, hearsay_uv_now(agent->uv), read_draft, agent};
    bool is_ours = diagnosis_answer(&d, event, answer, &size);
    if (is_ours && size > 0 && hearsay_uv_respond(agent->uv, event->query, answer, size) == HEARSAY_OK) {
        agent_flush(agent);
    }
    return is_ours;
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
