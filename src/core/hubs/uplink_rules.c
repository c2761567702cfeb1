/* SPDX-License-Identifier: MIT
 *
 * The rules for connections to hubs. tests/unit/hubs_uplink_rules_test.c has a situation for each condition.
 */
#include "core/hubs/uplink_rules.h"

/* The heartbeat interval follows the probe interval up to this limit. With a much higher one, a member with slow probes could be suspected
 * before it has left a silent hub. */
#define INTERVAL_MAX_MS 1250

/* A connection that is never silent still gets a heartbeat this often, because only its echo proves that both directions work. With much
 * more, a connection that can only receive would be replaced late. */
#define BUSY_HEARTBEAT_US 3000000

/* A connection that still receives counts as broken if no heartbeat is echoed for this long. With much less, a full queue would cause a
 * change of hub; with much more, the member would stay unheard while TCP waits to resend. */
#define UNANSWERED_MAX_US 8000000

/* The interval follows the probes, but has a limit. With slow probes, a member thus leaves a silent hub before anybody suspects it. */
uint64_t uplink_rules_interval_us(uint32_t probe_interval_ms)
{
    bool follows_probes = probe_interval_ms != 0 && probe_interval_ms <= INTERVAL_MAX_MS;
    return (follows_probes ? probe_interval_ms : INTERVAL_MAX_MS) * UINT64_C(1000);
}

/* ---- an attached connection ---- */

bool uplink_rules_works(const struct connection_facts *c)
{
    if (!c->is_attached) {
        return false;
    }

    /* After an outage, frames may arrive while TCP still waits many seconds to resend ours. Only a repeated heartbeat proves both ways. */
    if (c->unanswered_us >= UNANSWERED_MAX_US) {
        return false;
    }

    /* A distant hub needs longer to answer, and the handshake shows how long. The limit is for a handshake that lost packets. */
    int64_t travel_us = c->handshake_us < (uint64_t)c->interval_us ? (int64_t)c->handshake_us : c->interval_us;
    return c->silent_us < c->interval_us * 3 / 2 + travel_us;
}

bool uplink_rules_needs_heartbeat(const struct connection_facts *c)
{
    /* While nothing arrives, a second heartbeat would only queue behind the first. */
    if (!c->is_attached || c->awaits_frame) {
        return false;
    }

    bool is_idle = c->silent_us >= c->interval_us * 3 / 4; /* one tick early, so that it leaves within the interval */
    return is_idle || c->heartbeat_age_us >= BUSY_HEARTBEAT_US;
}

/* ---- dialling ---- */

bool uplink_rules_may_dial(const struct dial_facts *hub)
{
    return !hub->is_dialling && !hub->is_pausing && !uplink_rules_works(&hub->connection);
}

enum dial_priority uplink_rules_priority(const struct dial_facts *hub)
{
    if (!hub->is_gone) {
        bool has_fallen_silent = hub->connection.is_attached;
        return has_fallen_silent ? DIAL_LAST : DIAL_FIRST;
    }

    /* A member without a hub gets no news, so its list may be wrong about all hubs. */
    if (!hub->are_we_hub) {
        return DIAL_LAST;
    }

    /* A hub would merge a retired site back. But one that starts may hear outdated news, which no gossip can correct if it is about the
     * last hub of a segment. */
    return hub->may_be_back ? DIAL_LAST : DIAL_NEVER;
}

uint64_t uplink_rules_pause_us(uint64_t interval_us, uint32_t failures)
{
    return (interval_us / 8) << failures;
}

/* ---- a full connection ---- */

/* All limits lie below the window, so that a busy connection is still read. */
uint64_t uplink_rules_queue_limit(enum frame_class frame, uint64_t window)
{
    switch (frame) {
    case FRAME_STREAM_DATA:
        return window / 4; /* so that pings still find room during a transfer */
    case FRAME_OTHER_CELL:
        return window / 2;
    default:
        return window / 4 * 3; /* the loss of these would cut off members whose connection is only busy */
    }
}
