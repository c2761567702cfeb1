/* SPDX-License-Identifier: MIT
 *
 * How requests answer a session. See session.h.
 */
#include "agent/base/fields.h"
#include "agent/rpc/session.h"

void session_put_reply(struct text *out, uint64_t seq, const char *error)
{
    fields_put(out, FIELDS(field_text("Error", bytes_of(error, strnlen(error, 900))), field_uint("Seq", seq)));
}

void session_reply(struct session *session, uint64_t seq, const char *error)
{
    session_put_reply(&session->output, seq, error);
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

void session_ready(struct session *session)
{
    session->is_busy = false;
    session_wake(session);
}
