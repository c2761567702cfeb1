/* SPDX-License-Identifier: MIT
 *
 * Counters and gauges on the store. Each process writes only its own share, so the last write is the right merge, and a total is a sum over
 * a prefix. A value is a decimal number.
 *
 *     _counter/NAME/LIFE    what one process has added. LIFE is random, so a restart can neither overwrite nor repeat a count
 *     _gauge/NAME/MEMBER    a member's present value. It counts until the member has failed or left
 *
 * The module has no clock and no thread of its own. Its host, uv_totals.c or a test in virtual time, hands it each event of the node, and
 * calls totals_tick at totals_deadline. All calls belong to the node's thread; other threads use shares_change.
 */
#ifndef HEARSAY_DRIVER_TOTALS_TOTALS_H
#define HEARSAY_DRIVER_TOTALS_TOTALS_H

#include "driver/totals/shares.h"

struct totals_write {
    struct hearsay_bytes key, value; /* value.data is nullptr for a delete */
    uint64_t ttl_ms;
    uint32_t copies;
};

struct totals_host {
    void *context;
    struct hearsay_node *node;
    /* As hearsay_put or hearsay_delete. The host carries out the outputs after our call has returned. */
    hearsay_err (*write)(void *context, const struct totals_write *write, uint32_t *ticket);
    bool (*wake)(void *context); /* from any thread: totals_deadline has changed */
};

struct totals {
    struct totals_host host;
    bool has_store;
    struct shares shares;
    char owners[2][HEARSAY_NAME_MAX + 1]; /* for each kind, the last part of our own keys */
    uint32_t interval_ms;                 /* the node's store_interval_ms */
    uint64_t write_at;                    /* the earliest moment for the next writes */
    uint64_t hurry_ms, hurry_until;       /* a shorter interval, while a gauge with a short time to live lasts */
    uint32_t writing;                     /* shares that have a ticket */
    uint64_t change;                      /* the last change of the store that we have followed */
    uint64_t member_events;               /* so many have come */
    void *tallies;                        /* of tallies.c: a tree of the names that have been read */
    uint64_t tallied_change;              /* the last change of the store that they have followed */

    bool must_sweep;                     /* the store may have gauges that nobody holds any more */
    bool sweeps_unknown;                 /* those of unknown members are among them */
    uint64_t all_met_at;                 /* when to sweep those without a reap; 0 before the first tick, UINT64_MAX afterwards */
    uint32_t sweep_ticket, sweep_writes; /* the last sweep's deletes have so many tickets from this one on */
    uint32_t sweeping;                   /* so many of them have not ended */
};

void totals_init(struct totals *t, struct totals_host host, const struct hearsay_options *options, uint64_t life);
void totals_deinit(struct totals *t);

/* UINT64_MAX if there is nothing to do. */
uint64_t totals_deadline(const struct totals *t);
void totals_tick(struct totals *t, uint64_t now);
/* Returns true if the event ends one of our writes, and so does not concern the program. */
bool totals_on_event(struct totals *t, const struct hearsay_event *event);
/* After the node has accepted a delete that is not ours. If the key is one of our counters, that share drops what it has counted so far. */
void totals_on_delete(struct totals *t, struct hearsay_bytes key);
/* As shares_change, but it writes a new share at once, so that the caller hears of a refusal. No other thread may count in this name. */
[[nodiscard]] hearsay_err totals_change(struct totals *t, uint64_t now, const struct total_change *change);
/* Before a leave or a stop: refuses further changes, writes the counters, and deletes the gauges. Returns whether it has written.
 * A stop hands nothing over by itself, so its host asks for two copies, and waits until `writing` and `sweeping` are 0. */
bool totals_close(struct totals *t, uint64_t now, uint32_t copies);
/* After totals_close: are there counts that the store has not taken? */
bool totals_has_unwritten(struct totals *t);

/* ---- sum.c ---- */

struct totals_sum {
    struct hearsay_total total;
    int32_t wraps; /* how often the total has overflowed upwards, less how often downwards */
};

void totals_sum_add(struct totals_sum *sum, int64_t value);
/* It cannot correct the least and the most. */
void totals_sum_subtract(struct totals_sum *sum, int64_t value);
[[nodiscard]] hearsay_err totals_read(struct totals *t, enum total_kind kind, struct hearsay_bytes name, struct hearsay_total *total);
/* "_counter/" or "_gauge/" */
const char *totals_prefix(enum total_kind kind);
/* Writes the key of this owner's share into room. The owner "" gives the prefix of all shares. */
struct hearsay_bytes totals_key(char room[HEARSAY_KEY_MAX], enum total_kind kind, struct hearsay_bytes name, const char *owner);
/* Returns false unless the key has the form of a share of this kind. */
bool totals_split_key(struct hearsay_bytes key, enum total_kind kind, struct hearsay_bytes *name, struct hearsay_bytes *owner);
/* Reads a decimal number of 64 bits, with an optional sign, and perhaps white space around it. */
[[nodiscard]] bool totals_parse(struct hearsay_bytes text, int64_t *number);
/* Returns HEARSAY_NONE if no member has this name. */
enum hearsay_status totals_status_of(const struct hearsay_node *node, struct hearsay_bytes name);

/* ---- tallies.c ---- */

/* The sum of all shares but our own. Returns false if memory is out. */
[[nodiscard]] bool tallies_read(struct totals *t, enum total_kind kind, struct hearsay_bytes name, struct totals_sum *sum);
/* After the store has changed. */
void tallies_follow(struct totals *t);
void tallies_clear(struct totals *t);

#endif
