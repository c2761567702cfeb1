/* SPDX-License-Identifier: MIT
 *
 * How requests answer a session. See session.h.
 */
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
    if (!session->is_busy) { /* else it is the result of an operation, which has counted it */
        op_count_failure(result);
    }
    return result.code != OP_OK;
}

void session_answer(struct session *session, uint64_t seq, const struct field *fields)
{
    session_reply(session, seq, "");
    fields_put(&session->output, fields);
}

void session_give(struct session *session, struct text *text)
{
    if (text->size > SESSION_ANSWER_BYTES && session->flush != NULL && session->flush(session)) {
        text_deinit(&session->output);
        session->output = text_take(text);
    }
    text_put(&session->output, text->data, text->size);
}

void session_give_as(struct session *session, uint8_t type, struct text *text)
{
    uint8_t head[5] = {text->data == NULL ? MSGPACK_NIL_BYTE : type};
    bytes_put_u32(head + 1, (uint32_t)text->size);
    text_put(&session->output, head, text->data == NULL ? 1 : sizeof head);
    session_give(session, text);
}

void session_wake(struct session *session)
{
    if (session->wake != NULL) {
        session->wake(session);
    }
}

struct session_list *session_list(struct session *session, uint64_t seq, session_list_end *answer)
{
    struct session_list *list = must(malloc(sizeof *list));
    *list = (struct session_list){.answer = answer, .seq = seq};
    LINKED_APPEND(session->lists, list);
    return list;
}

void session_answer_rows(struct session *session, struct session_list *list)
{
    uint8_t count[5];
    struct writer w = writer_of(count, sizeof count);
    msgpack_put_array(&w, list->rows.count);
    session_reply(session, list->seq, "");
    text_put(&session->output, list->rows.head.data, list->rows.head.size);
    text_put(&session->output, count, w.size);
    session_give(session, &list->body);
}

static void drop_list(struct session *session, struct session_list *list)
{
    LINKED_REMOVE(session->lists, list);
    if (list->record != NULL) {
        session->held_bytes -= list->record->body.size + sizeof *list;
        record_release(list->record);
    }
    listing_deinit(&list->rows);
    text_deinit(&list->body);
    text_deinit(&list->others);
    free(list);
}

bool session_write_lists(struct session *session)
{
    for (bool has_time = true; session->lists != NULL && has_time && !session_list_waits(session);) {
        struct session_list *list = session->lists;
        uint64_t begun = turn_clock();
        bool is_over = listing_write(session->agent, &list->rows, &list->body);
        turn_clock_check(begun);

        if (is_over) {
            list->answer(session, list);
            drop_list(session, list);
        }
        has_time = session->slice == NULL || (!slice_is_over(session->slice) && session->output.size < SESSION_ANSWER_BYTES);
    }
    return session->lists == NULL;
}

void session_drop_lists(struct session *session)
{
    while (session->lists != NULL) {
        drop_list(session, session->lists);
    }
}

struct op *session_op(struct session *session, uint64_t seq, op_done *done)
{
    session->is_busy = true;
    return op_begin(session->agent, done, session, seq);
}

void session_go_on(struct session *session)
{
    session->is_busy = false;
    session_wake(session);
}

void session_end(const struct op *op, const char *error, const struct field *body)
{
    struct session *session = op->client;
    session_reply(session, op->seq, error);
    if (body != NULL) {
        fields_put(&session->output, body);
    }
    session_go_on(session);
}

void session_end_with_fields(const struct op *op, struct op_result result)
{
    session_end(op, result.text, result.value);
}
