/* SPDX-License-Identifier: MIT
 *
 * RPC requests for what members report: their documents, their problems, and when they heard an event.
 */
#include "agent/rpc/requests.h"

#include "agent/peers/documents.h"
#include "agent/peers/survey.h"
#include "agent/views/view.h"

static void reply_with_document(void *op, struct hearsay_bytes content, const char *error)
{
    op_finish(op, error == NULL ? OP_SUCCESS(FIELDS(field_bin("Content", content))) : OP_ERROR(OP_FAILED, error));
}

bool reports_document(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes node = {NULL, 0}, name = {NULL, 0};
    if (!BODY_READ(body, INTO("Node", &node), INTO("Name", &name))) {
        return false;
    }
    documents_fetch(session->agent, node.size == 0 ? session->agent->name : session_string(session, node), session_string(session, name),
                    reply_with_document, session_op(session, seq, session_end_with_fields));
    return true;
}

/* op->text has the documents so far, and op->mark their number. */
static void collect_document(void *user, const char *member, struct hearsay_bytes content, const char *error)
{
    struct op *op = user;
    if (member == NULL) {
        op_finish(op, OP_SUCCESS(FIELDS(field_array("Documents", (size_t)op->mark, text_bytes(&op->text)))));
    } else {
        fields_put(&op->text,
                   FIELDS(field_str("Node", member), field_bin("Content", content), field_str("Error", error == NULL ? "" : error)));
        op->mark++;
    }
}

bool reports_documents(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0};
    if (!BODY_READ(body, INTO("Name", &name))) {
        return false;
    }
    documents_fetch_all(session->agent, session_string(session, name), collect_document, session_op(session, seq, session_end_with_fields));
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

static void end_spread(const struct op *op, struct op_result result)
{
    session_end(op, result.text, NULL);
    if (result.code == OP_OK) {
        view_spread(result.value, FACE_RPC, &((struct session *)op->client)->output);
    }
}

bool reports_spread(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0};
    uint64_t ltime = 0;
    bool may_be_item = false;
    if (!BODY_READ(body, INTO("Name", &name), INTO("LTime", &ltime), INTO("Items", &may_be_item))) {
        return false;
    }
    if (!may_be_item || !item_requests_spread(session, seq, name)) {
        ops_spread(name, ltime, session_op(session, seq, end_spread));
    }
    return true;
}
