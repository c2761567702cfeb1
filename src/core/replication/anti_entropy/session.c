/* SPDX-License-Identifier: MIT
 *
 * See session.h.
 */
#include "core/replication/anti_entropy/session.h"

#define ASKED_BYTES_MAX (64u << 20) /* of the open questions of a session */

static void queue_question(void *session, struct turn *turn, struct hearsay_bytes message, size_t session_end)
{
    struct session *s = session;
    if (s->asked_bytes > ASKED_BYTES_MAX) { /* the next repair asks it */
        turn->counters->drop_answer_limit++;
        s->tally.equal_to = 0;
        return;
    }
    struct question *a = memory_zeros(turn->memory, sizeof *a + message.size);
    if (a == NULL) {
        turn->counters->drop_no_memory++;
        s->tally.equal_to = 0;
        return;
    }
    a->sequence = ++s->repair->sequence;
    a->last = PARTS_UNKNOWN;
    a->size = (uint32_t)message.size;
    s->asked_bytes += a->size;
    memcpy(a->data, message.data, message.size);
    bytes_put_u32(a->data + session_end - 15, a->sequence);
    a->next = s->waiting;
    s->waiting = a;
    s->waiting_count++;
}

bool session_begin_asks(struct talk *t, struct session *s, struct turn *turn)
{
    if (!talk_begin(t, s->repair->exchange, turn, s->peer, s->is_connected ? s->stream : 0, STORE_MESSAGE_ASK, &s->head)) {
        s->tally.equal_to = 0;
        return false;
    }
    t->queue = queue_question;
    t->asks = s;
    return true;
}
