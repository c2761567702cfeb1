/* SPDX-License-Identifier: MIT
 *
 * See reports.h.
 */
#include "agent/rpc/reports.h"

#include "agent/peers/documents.h"
#include "agent/peers/survey.h"
#include "agent/base/fields.h"
#include "agent/rpc/pending.h"

static void reply_with_document(void *pending, struct hearsay_bytes content, const char *error)
{
    pending_reply(pending, error == NULL ? "" : error, error == NULL ? FIELDS(field_bin("Content", content)) : NULL);
}

bool reports_document(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes node = {NULL, 0}, name = {NULL, 0};
    if (!BODY_READ(body, INTO("Node", &node), INTO("Name", &name))) {
        return false;
    }
    char *member = fields_string(node), *document = fields_string(name);
    documents_fetch(session->agent, node.size == 0 ? session->agent->name : member, document, reply_with_document,
                    pending_begin(session, seq));
    free(member);
    free(document);
    return true;
}

struct collection {
    struct pending *pending;
    struct text items;
    size_t count;
};

static void collect_document(void *user, const char *member, struct hearsay_bytes content, const char *error)
{
    struct collection *c = user;
    if (member != NULL) {
        fields_put(&c->items,
                   FIELDS(field_str("Node", member), field_bin("Content", content), field_str("Error", error == NULL ? "" : error)));
        c->count++;
        return;
    }
    pending_reply(c->pending, "", FIELDS(field_array("Documents", c->count, text_bytes(&c->items))));
    text_deinit(&c->items);
    free(c);
}

bool reports_documents(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0};
    if (!BODY_READ(body, INTO("Name", &name))) {
        return false;
    }
    char *document = fields_string(name);
    struct collection *c = must(calloc(1, sizeof *c));
    c->pending = pending_begin(session, seq);
    documents_fetch_all(session->agent, document, collect_document, c);
    free(document);
    return true;
}

bool reports_problems(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct text json = {0};
    bool is_fresh = false;
    if (!BODY_READ(body, INTO("Fresh", &is_fresh))) {
        return false;
    }
    if (is_fresh) {
        survey_want(session->agent, 0);
    }
    survey_json(session->agent, &json);
    session_answer(session, seq, FIELDS(field_bin("Content", text_bytes(&json))));
    text_deinit(&json);
    return true;
}
