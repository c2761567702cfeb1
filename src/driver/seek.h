/* SPDX-License-Identifier: MIT
 *
 * Looking for company, for who does so again and again: a name server may list only some of the others at first.
 */
#ifndef HEARSAY_DRIVER_SEEK_H
#define HEARSAY_DRIVER_SEEK_H

#include "common/text.h"

#include <hearsay/hearsay_uv.h>

/* As hearsay_uv_join, but contacts only addresses at which no living member is known. done gets error NULL when there was none. */
void seek_company(struct hearsay_uv *uv, const char *const *peers, size_t count, bool replay, hearsay_uv_joined done, void *user);
/* As hearsay_uv_join, with peers "NAME/ADDRESS" that were members in a former life: if another cluster has an address by now, it is not
 * joined. One of them is enough, so the next is asked only when the one before has failed or is slow. User events are replayed. */
void seek_former(struct hearsay_uv *uv, const char *const *peers, size_t count, hearsay_uv_joined done, void *user);
/* Changes only this node's keyring, to try whether a peer has that key. wish is INSTALL, USE or REMOVE. */
hearsay_err seek_change_key(struct hearsay_uv *uv, enum hearsay_key_wish wish, const struct hearsay_key *key);
/* In on_disk_fault: is it a lack of room? */
bool seek_is_disk_full(const struct hearsay_uv *uv);
/* How many datagrams the system has refused, with the destination and the errno of the last one. */
uint64_t seek_unsent(const struct hearsay_uv *uv, struct hearsay_address *to, int *error);
/* NULL without a folder for it. */
struct event_journal *seek_event_journal(struct hearsay_uv *uv);
/* In done: was our own address among the peers? Then it is no failure to be the first. */
bool seek_found_self(const struct hearsay_uv *uv);
/* Of `all` addresses of the last seek_company that is over: returns how many have never answered and are no member's, and names some. */
size_t seek_silent(struct hearsay_uv *uv, size_t *all, struct text *names);
/* "", or the other node that has used data_dir or events_dir before this start. */
const char *seek_former_node(const struct hearsay_uv *uv);

#endif
