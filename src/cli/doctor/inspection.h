/* SPDX-License-Identifier: MIT
 *
 * What an inspection found, and how it is told: a table and sentences for people, JSON for programs.
 */
#ifndef HEARSAY_CLI_INSPECTION_H
#define HEARSAY_CLI_INSPECTION_H

#include <hearsay/inspect.h>

struct rings;

struct inspection {
    const struct rings *earlier;    /* of a first look, or NULL */
    const char *address, *expected; /* expected personality, or NULL */
    bool has_key, has_label;
    struct hearsay_inspection *look;
    bool has_connected;
    bool is_dskit; /* the transport of Loki, Mimir and Tempo: TCP only. Before a look: try it first */
    int tcp_error; /* errno, 0 = none */
    int udp_error; /* with which this host refused to send a ping */
    enum hearsay_inspect_status status;
    size_t bytes;  /* received on the stream */
    bool is_compressed; /* what came on the stream began as a compressed message */
    bool is_udp_closed; /* says its host */
    uint64_t connect_us, sync_us; /* until its host accepted the stream; from then until the last bytes */
    unsigned pings, acks;
    uint64_t rtt_least_us, rtt_most_us, rtt_sum_us;
    uint32_t abilities;
    bool has_clock;
    int64_t clock_ahead_ms; /* its wall clock minus ours, by the quickest ping: right to half of rtt_least_us */
};

static inline bool inspection_is_seen(const struct inspection *i)
{
    return i->has_connected && i->status == HEARSAY_INSPECT_DONE;
}

#define INSPECTION_LATE_US 1000000 /* members on a LAN suspect whoever needs so long */
#define INSPECTION_SLOW_US 800000  /* for every ping; from here on `status` warns too */

/* The longest that it took to answer. A state sync may be large, so it counts only where no ping was answered. */
static inline uint64_t inspection_delay_us(const struct inspection *i)
{
    return i->acks > 0 || !inspection_is_seen(i) ? i->rtt_most_us : i->sync_us;
}

static inline bool inspection_is_late(const struct inspection *i)
{
    return inspection_delay_us(i) >= INSPECTION_LATE_US || (i->acks > 0 && i->rtt_least_us >= INSPECTION_SLOW_US);
}

/* The kernel accepts connections. If that was quick, the delay is the process's. */
static inline bool inspection_blames_process(const struct inspection *i)
{
    return i->has_connected && 4 * i->connect_us < inspection_delay_us(i);
}

/* The wire has only a text for the reason. */
#define INSPECTION_OUTSIDE "allowed_networks"
bool inspection_is_refused_for(const struct inspection *i, const char *reason);
/* A ping was answered: after rtt_us, by somebody whose wall clock then showed clock_ms (0: it did not say). */
void inspection_take_ack(struct inspection *i, uint64_t rtt_us, uint64_t clock_ms);
/* One sentence about what went wrong and what to try next, or "" when all is well. */
void inspection_finding(const struct inspection *i, char *out, size_t size);
/* May an instance of a ring hang? Only a later look can tell. The caller frees *rings, which that look needs as `earlier`. */
bool inspection_needs_heartbeats(const struct inspection *i, struct rings *rings);
void inspection_print_text(const struct inspection *i);
void inspection_print_json(const struct inspection *i);

#endif
