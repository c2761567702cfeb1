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

static void answer_content(struct session *session, struct session_list *list)
{
    if (list->error != NULL) {
        session_reply(session, list->seq, list->error);
    } else {
        session_answer(session, list->seq, FIELDS(field_bin("Content", text_bytes(&list->body))));
    }
}

/* The context of the list is the name. */
static void begin_own(struct session *session, uint64_t seq, struct hearsay_bytes name, session_list_end *answer)
{
    struct session_list *list = session_list(session, seq, answer);
    text_put(&list->rows.context, name.data, name.size);
    list->error = documents_begin(session->agent, name, &list->rows, &list->body) ? NULL : "it has no such document";
}

bool reports_document(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes node = {NULL, 0}, name = {NULL, 0};
    if (!BODY_READ(body, INTO("Node", &node), INTO("Name", &name))) {
        return false;
    }
    if (node.size > 0 && !msgpack_is(node, session->agent->name)) {
        documents_fetch(session->agent, session_string(session, node), session_string(session, name), reply_with_document,
                        session_op(session, seq, session_end_with_fields));
        return true;
    }
    begin_own(session, seq, name, answer_content);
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

static void fetch_others(struct session *session, struct session_list *own)
{
    if (!session_refuses_poll(session, own->seq)) {
        struct op *op = session_op(session, own->seq, session_end_with_fields);
        collect_document(op, session->agent->name, text_bytes(&own->body), own->error);
        documents_fetch_all(session->agent, own->rows.context.data, collect_document, op);
    }
}

bool reports_documents(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0};
    if (!BODY_READ(body, INTO("Name", &name))) {
        return false;
    }
    if (!session_refuses_poll(session, seq)) {
        begin_own(session, seq, name, fetch_others);
    }
    return true;
}

bool reports_problems(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    bool is_fresh = false;
    if (!BODY_READ(body, INTO("Fresh", &is_fresh))) {
        return false;
    }
    if (is_fresh) {
        survey_want(session->agent, 0);
    }
    struct session_list *list = session_list(session, seq, answer_content);
    health_survey(session->agent, &list->rows, &list->body);
    return true;
}

static void end_spread(const struct op *op, struct op_result result)
{
    struct session *session = op->client;
    if (result.code != OP_OK) {
        session_end(op, result.text, NULL);
        return;
    }
    struct session_list *list = session_list(session, op->seq, session_answer_rows);
    view_spread(result.value, &list->rows, &list->body);
    session->is_busy = false;
    session_wake(session);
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
