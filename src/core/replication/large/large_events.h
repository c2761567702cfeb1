/* SPDX-License-Identifier: MIT
 *
 * Bulletins: events of up to 1 MiB for every hearsay node, kept for a while, named by a keyed hash of their bytes, told of by that number, at once
 * to a few and in rounds for a minute to whoever was missed or came late. They have no tree; they need no store and no clock. Fetching is fetch.h's.
 * An event with a stamp lives in the history (serf/history/history.h), which delivers it in its order and asks for those that are missing.
 * Who lies about what it has is not asked for that again, and what three had wrong is given up.
 */
#ifndef HEARSAY_REPLICATION_LARGE_EVENTS_H
#define HEARSAY_REPLICATION_LARGE_EVENTS_H

#include "core/base/cursor.h"
#include "core/membership/reputation.h"
#include "core/replication/large/fetch.h"
#include "core/serf/user_state.h"

#define LARGE_EVENTS_MAX_BYTES (1u << 20) /* of a payload */

struct large_events_kept;

struct large_events {
    struct serf *serf;
    struct abilities *abilities;
    struct fetch *fetch;
    struct large_events_kept *kept; /* NULL: there was none so far */
    struct timer round;
    uint32_t rounds;
    struct reputation reputation; /* shared with src/core/items */
};

void large_events_init(struct large_events *l, struct fetch *fetch, struct abilities *abilities, struct serf *serf);
void large_events_deinit(struct large_events *l, const struct hearsay_allocator *memory);

/* One of ours. HEARSAY_ERR_BUSY: it would displace one that we have only just sent. */
hearsay_err large_events_send(struct large_events *l, struct turn *turn, struct hearsay_bytes name, struct hearsay_bytes payload);
/* One of a former run. It is not announced. */
hearsay_err large_events_restore(struct large_events *l, struct turn *turn, struct hearsay_bytes name, struct hearsay_bytes payload,
                                 const struct serf_stamp *stamp);
/* As large_events_send, for members that keep no items. The others get these bytes as an item, so they neither hear of the event nor deliver it. */
hearsay_err large_events_send_fallback(struct large_events *l, struct turn *turn, struct hearsay_bytes name, struct hearsay_bytes payload);
/* What the application thinks of an event that waits for its judgement. False: there is none. */
bool large_events_judge(struct large_events *l, struct turn *turn, uint64_t id, bool is_good);

/* A section of numbers of those that the member holds. is_asked: it answers our question for missing events. */
void large_events_on_ids(struct large_events *l, struct turn *turn, uint32_t slot, struct reader body, bool is_asked);
/* The body that this member sent for the number; verified here. False: it is something else, and another may have the true one. */
bool large_events_on_body(struct large_events *l, struct turn *turn, uint32_t slot, uint64_t id, const struct fetch_body *body);
/* The member turned out to be able: it hears of what is recent. */
void large_events_on_able(struct large_events *l, struct turn *turn, uint32_t slot);
void large_events_on_round(struct large_events *l, struct turn *turn);
/* The bytes of one that may be told on; size 0: there is none. */
struct fetch_body large_events_find(const struct large_events *l, const struct turn *turn, uint64_t id);

#endif
