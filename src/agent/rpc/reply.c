/* SPDX-License-Identifier: MIT
 *
 * How requests answer a session. See session.h.
 */
#include "agent/base/fields.h"
#include "agent/base/turn_clock.h"
#include "agent/rpc/session.h"

void session_reply(struct session *session, uint64_t seq, const char *error)
{
    fields_put(&session->output, FIELDS(field_text("Error", bytes_of(error, strnlen(error, 900))), field_uint("Seq", seq)));
}

bool session_refuses(struct session *session, uint64_t seq, struct op_result result)
{
    if (result.code != OP_OK) {
        session_reply(session, seq, result.text);
    }
    return result.code != OP_OK;
}

void session_answer(struct session *session, uint64_t seq, const struct field *fields)
{
    session_reply(session, seq, "");
    fields_put(&session->output, fields);
}

void session_wake(struct session *session)
{
    if (session->wake != NULL) {
        session->wake(session);
    }
}

bool session_write_list(struct session *session)
{
    struct session_list *list = &session->list;
    for (bool has_time = true; list->write != NULL && has_time; has_time = !slice_is_over(session->slice)) {
        uint64_t begun = turn_clock();
        list->write(session->agent, &list->rows, &list->body);
        turn_clock_check(begun);
        if (listing_is_over(&list->rows)) {
            list->answer(session, list);
            session_drop_list(session);
        }
    }
    return list->write == NULL;
}

void session_drop_list(struct session *session)
{
    text_deinit(&session->list.rows.marks);
    text_deinit(&session->list.body);
    session->list = (struct session_list){.write = NULL};
}

struct op *session_op(struct session *session, uint64_t seq, op_done *done)
{
    session->is_busy = true;
    return op_begin(session->agent, done, session, seq);
}

void session_end(const struct op *op, const char *error, const struct field *body)
{
    struct session *session = op->client;
    session_reply(session, op->seq, error);
    if (body != NULL) {
        fields_put(&session->output, body);
    }
    session->is_busy = false;
    session_wake(session);
}

void session_end_with_fields(const struct op *op, struct op_result result)
{
    session_end(op, result.text, result.value);
}
