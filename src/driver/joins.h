/* SPDX-License-Identifier: MIT
 *
 * Joins: from what people write ("host", "host:port", "[v6]:port", "name/host:port", "srv:_service._tcp.domain") to addresses, then hearsay_join,
 * its results, and another try later if that is wished. Up to 128 peers are tried at a time. This node's own address is never one of them.
 */
#ifndef HEARSAY_DRIVER_JOINS_H
#define HEARSAY_DRIVER_JOINS_H

#include "driver/door.h"

#define JOINS_MET 32

struct join;

struct joins {
    struct door *door;
    struct hearsay_uv *uv;   /* to be handed to callbacks, and to ask where we are */
    struct join *first;
    struct join *last_seek;  /* the last JOINS_SEEK that is over, for seek_silent */
    uint32_t retry_ms;       /* 0 = do not */
    uint64_t deadline;       /* UINT64_MAX = none */
    bool found_self;         /* of the join whose outcome is being told */
    bool has_seeds;          /* a join has had another address than ours, not counting those of a former life */
    bool has_looked;         /* each of them has answered or failed */
    struct joins_met {
        struct hearsay_address address;
        uint64_t at;
        char name[HEARSAY_NAME_MAX + 1]; /* of the member there, or empty */
    } met[JOINS_MET];        /* who answered lately */
    size_t next_met;
};

void joins_init(struct joins *j, struct door *door, struct hearsay_uv *uv, uint32_t retry_ms);
/* Ends all joins and says so to those who wait. */
void joins_stop(struct joins *j);
enum joins_kind {
    JOINS_WISH,
    JOINS_SEEK,  /* contacts only addresses at which no living member is known, and tells error NULL when there was nobody else to contact */
    JOINS_FORMER /* the names in the peers are those of members in a former life; one is enough */
};
void joins_begin(struct joins *j, const char *const *peers, size_t count, bool replay, enum joins_kind kind, hearsay_uv_joined done, void *user);
/* A HEARSAY_JOIN_RESULT. */
void joins_on_result(struct joins *j, const struct hearsay_event *event);
/* How far the joins have got, for a node on trial. */
enum hearsay_belonging joins_trial_step(const struct joins *j);
/* Call at joins->deadline. */
void joins_expire(struct joins *j, uint64_t now);

#endif
