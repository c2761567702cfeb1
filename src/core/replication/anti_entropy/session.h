/* SPDX-License-Identifier: MIT
 *
 * One comparison that this node leads (a *session*), and its open questions. Only this folder looks inside it.
 */
#ifndef HEARSAY_REPLICATION_SESSION_H
#define HEARSAY_REPLICATION_SESSION_H

#include "core/replication/anti_entropy/reconcile.h"
#include "core/replication/anti_entropy/tree_diff.h"

#define PARTS_UNKNOWN 0xffffu

struct question {
    struct question *next;
    uint32_t sequence, attempts;
    uint64_t due;
    uint64_t sent_at; /* on the stream; 0 = its answer is not under way there */
    uint64_t parts;  /* heard */
    uint16_t last;   /* the number of the last part, or PARTS_UNKNOWN */
    uint32_t size;
    uint8_t data[];
};

struct session {
    struct session *next;
    struct reconcile *repair;
    struct timer timer;
    uint32_t peer, stream, dials, ticket;
    bool is_connected, is_filling, is_over_packets_only;
    bool is_heard;     /* there was an answer */
    bool is_held_back; /* the peer has yielded since its last answer, so one question at a time is enough */
    struct store_message_session head; /* our epoch and salt, for each question */
    uint32_t their_epoch; /* in the first answer */
    struct question *waiting, *out;
    uint32_t waiting_count, out_count;
    size_t asked_bytes; /* of both lists */
    uint64_t paused_until;
    struct compare_tally tally;
    uint64_t moved_in, bytes;
    uint64_t offered; /* filling: entries that the peer has */
};

/* What is then written to `t` joins the waiting questions, instead of being sent. */
bool session_begin_asks(struct talk *t, struct session *s, struct turn *turn);

#endif
