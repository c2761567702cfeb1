/* SPDX-License-Identifier: MIT
 *
 * See pending.h.
 */
#include "agent/rpc/pending.h"

#include "agent/base/fields.h"

struct pending {
    struct session *session; /* NULL = it is gone */
    uint64_t seq;
};

struct pending *pending_begin(struct session *session, uint64_t seq)
{
    struct pending *pending = must(malloc(sizeof *pending));
    *pending = (struct pending){session, seq};
    session->pending = pending;
    session->is_busy = true;
    return pending;
}

void pending_reply(struct pending *pending, const char *error, const struct field *body)
{
    struct session *session = pending->session;
    if (session != NULL) {
        session->pending = NULL;
        session_reply(session, pending->seq, error);
        if (body != NULL) {
            fields_put(&session->output, body);
        }
        session_ready(session);
    }
    free(pending);
}

void pending_forget(struct session *session)
{
    if (session->pending != NULL) {
        session->pending->session = NULL;
        session->pending = NULL;
    }
}
