/* SPDX-License-Identifier: MIT
 *
 * What the agent's RPC answers to "top": its figures, all members, the last records; and which of the members are wanted, in which order.
 */
#ifndef HEARSAY_CLI_OVERVIEW_H
#define HEARSAY_CLI_OVERVIEW_H

#include "core/base/bytes.h"
#include "common/explain/story.h"

#include <jansson.h>

struct overview_member {
    char *name, *address, *status, *tags; /* safe for a terminal */
    char *event, *reason, *accuser;       /* of the last record about it; NULL = there is none */
    struct story_record *evidence;        /* of that record, or NULL */
    uint64_t since_ms, rtt_us, ago_ms;    /* rtt 0 = not known */
    uint64_t score, score_age_ms;         /* its health by its own word, 0 is well; score UINT64_MAX = not known */
    bool is_self;
};

/* How the newest event spread. */
struct overview_spread {
    char *name; /* safe for a terminal; NULL = nothing is known of one */
    uint64_t ago_ms, members, answered, heard, hops, half_us, last_us;
};

struct overview {
    char *name, *version;
    uint64_t now_ms, health, packets_in, packets_out, bytes_in, bytes_out, probes, probes_failed, waiting, entries, store_bytes;
    bool has_store;
    bool is_asking; /* the agent waits for the others' word: more is known soon */
    json_t *problems; /* as GET /v1/problems?all; NULL from Serf */
    struct overview_spread spread;
    struct overview_member *members;
    size_t count;
};

enum overview_order { BY_STATUS, BY_NAME, BY_RTT, BY_SINCE, BY_EVENT, BY_HEALTH, OVERVIEW_ORDERS };
/* "status", "name", … ; NULL behind the last. */
extern const char *const overview_orders[OVERVIEW_ORDERS + 1];

/* False when it makes no sense. */
bool overview_read(struct overview *o, struct hearsay_bytes object);
void overview_free(struct overview *o);
void overview_sort(struct overview *o, enum overview_order order);
/* Does its name, address, status or a tag contain this? "" is everywhere. */
bool overview_matches(const struct overview_member *m, const char *filter);
/* All of it, with those members that match, in their order. */
void overview_print_json(const struct overview *o, const char *filter);

#endif
