/* SPDX-License-Identifier: MIT
 *
 * A join tries a list of addresses, several at once, and reports a result for each. streams.c carries out the exchanges.
 */
#ifndef HEARSAY_STREAMS_JOIN_H
#define HEARSAY_STREAMS_JOIN_H

#include "core/streams/streams.h"

hearsay_err join_start(struct streams *s, struct turn *turn, const struct hearsay_target *targets, size_t count, bool replay,
                       uint32_t *ticket);
/* This node takes another address, and joins a few members from there. HEARSAY_ERR_BUSY: it says goodbye first; call again. */
hearsay_err join_from_new_address(struct streams *s, struct turn *turn, const struct hearsay_address *address);
/* Reports the result for one address. text is NULL after a success. */
void join_done(struct streams *s, struct turn *turn, uint32_t ticket, size_t place, const char *text);
/* Tries the address again later. False if no attempt is left. */
bool join_retry(struct streams *s, struct turn *turn, struct conversation *c, enum hearsay_close how, bool has_stream);
bool join_wants_replay(struct streams *s, uint32_t ticket);
void join_forget_all(struct streams *s, const struct hearsay_allocator *memory);

#endif
