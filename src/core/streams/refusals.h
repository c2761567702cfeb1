/* SPDX-License-Identifier: MIT
 *
 * Notifies the host program when this node refuses traffic, and names the sender and the reason: another key, another label, or bytes that
 * it cannot decode. It reports each remote host at most once a minute, unless a wrong key or label follows undecodable bytes. It makes at
 * most REFUSALS_MAX reports a minute, whatever arrives. The counters still count every refusal.
 */
#ifndef HEARSAY_STREAMS_REFUSALS_H
#define HEARSAY_STREAMS_REFUSALS_H

#include "core/turn/turn.h"
#include "core/wire/envelope.h"

/* At most this many hosts are reported within REFUSALS_PAUSE_US. With many more, a scan or forged senders could flood the log; with far
 * fewer, they would hide a misconfigured member. */
#define REFUSALS_MAX 16

struct refusals {
    struct {
        struct hearsay_address from;
        uint64_t at; /* 0 = free */
        bool is_about_settings;
    } told[REFUSALS_MAX];
    struct refusal_series {
        struct hearsay_address host;
        uint64_t first_us, last_us; /* on the host's clock */
    } series[REFUSALS_MAX];         /* of the latest hosts with another key or label, whether reported or not */
};

/* Notifies HEARSAY_REFUSED unless it is too soon, or nothing was wrong. */
void refusals_note(struct refusals *r, struct turn *turn, const struct hearsay_address *from, enum envelope_fault fault);
/* The same with the caller's text, for a message that was decoded but cannot be used. The event's field `errors` gets the fault. */
void refusals_note_text(struct refusals *r, struct turn *turn, const struct hearsay_address *from, enum envelope_fault fault,
                        const char *text);

#endif
