/* SPDX-License-Identifier: MIT
 *
 * What is said on streams: our state, our answers to others' requests, refusals; and merging what was heard. streams.h keeps the
 * conversations themselves.
 */
#ifndef HEARSAY_STREAMS_ANSWERS_H
#define HEARSAY_STREAMS_ANSWERS_H

#include "core/membership/push_pull.h"
#include "core/streams/streams.h"

#define ANSWERS_NO_MESSAGES "the member takes no more messages"

/* At the end of each turn: a list for several newcomers is kept no longer than it serves. */
void answers_forget_list(struct streams *s, const struct turn *turn);
void answers_send_ping(struct streams *s, struct turn *turn, uint32_t stream, const struct identity *target, uint32_t sequence,
                       uint32_t abilities);
void answers_send_ack(struct turn *turn, uint32_t stream, uint32_t sequence, uint32_t abilities);
void answers_send_error(struct turn *turn, uint32_t stream, const char *text);
void answers_send_user(struct turn *turn, uint32_t stream, struct hearsay_bytes message);
/* Answers a whole request that somebody sent us. */
void answers_to(struct streams *s, struct turn *turn, struct conversation *c, struct hearsay_bytes body);
/* Tells the other side why its bytes were refused, where memberlist does so too. */
void answers_refuse(struct turn *turn, uint32_t stream, enum envelope_fault fault, bool was_encrypted);
/* Is this the IP of a listed member, whatever the port? */
bool answers_is_member_host(const struct members *m, const struct hearsay_address *from);
void answers_count_fault(struct hearsay_counters *c, enum envelope_fault fault);
const char *answers_fault_text(enum envelope_fault fault);

enum answers_request {
    ANSWERS_EXCHANGE,
    ANSWERS_JOIN, /* the other side need not know us */
    ANSWERS_LOOK, /* tells nothing, not even our name */
    ANSWERS_FETCH /* tells only our name */
};

/* Asks for the other side's list. */
void answers_open_exchange(struct streams *s, struct turn *turn, struct conversation *c, enum answers_request request);
/* Merges the list and user state that we asked for. False when versions do not fit (counted). */
bool answers_merge_asked(struct streams *s, struct turn *turn, const struct conversation *c, const struct push_pull *theirs,
                         enum hearsay_reason reason, enum user_state_past past);
/* Copies the host's report. Tools that inspect this node get it in the answer to a state sync that brought no members. */
hearsay_err answers_set_report(struct streams *s, struct turn *turn, struct hearsay_bytes report);
/* Copies the state that lists carry with the plain personality. Returns false if memory is out. */
bool answers_set_local_state(struct streams *s, const struct turn *turn, struct hearsay_bytes state);

#endif
