/* SPDX-License-Identifier: MIT
 *
 * The failure detector's question: one member is probed per interval, directly, then through relays and over a stream. The answer goes
 * to claims.c as a suspicion. Reference: SWIM section 3.1 and 4.3; Lifeguard IV.A; memberlist state.go (probeNode).
 */
#ifndef HEARSAY_MEMBERSHIP_PROBE_H
#define HEARSAY_MEMBERSHIP_PROBE_H

#include "core/membership/claims.h"

#define PROBES_MAX 8 /* at a time: a probe of a far member does not delay the next one */

struct probe_flight {
    struct timer timeout, end;     /* number: its place among the flights */
    const struct identity *target; /* held while the probe runs, else NULL */
    uint32_t sequence;
    uint64_t started_at;
    uint64_t patient_until; /* no other probe starts before (Lifeguard) */
    uint32_t nacks_expected;
    struct hearsay_cause evidence;
};

struct probe {
    struct timer round;
    uint32_t next_place; /* where the walk through the list goes on */
    struct probe_flight flights[PROBES_MAX];
};

void probe_init(struct probe *p, struct turn *turn);
void probe_deinit(struct probe *p, struct membership *b);
/* A round is due: purges the long dead at the end of each pass, then pings the next member. */
void probe_on_round(struct probe *p, struct membership *b, struct turn *turn);
/* No direct answer in time: asks relays, and tries a stream. */
void probe_on_timeout(struct probe_flight *p, struct membership *b, struct turn *turn);
void probe_on_end(struct probe_flight *p, struct membership *b, struct turn *turn);
/* The running probe with this sequence, or NULL. */
struct probe_flight *probe_find(struct probe *all, uint32_t sequence);
/* True when the sequence was this probe's. */
bool probe_on_ack(struct probe *p, struct membership *b, struct turn *turn, uint32_t sequence, const struct hearsay_address *from);
bool probe_on_nack(struct probe *p, uint32_t sequence);
/* The stream ping of this sequence ended. */
void probe_on_stream(struct probe *p, uint32_t sequence, enum hearsay_path how);
/* Any ping over TCP was answered. */
void probe_on_tcp_ack(struct membership *b, struct turn *turn, const struct identity *target, const struct message_ack *ack);
/* A ping over TCP arrived. Returns the abilities for its ack. */
uint32_t probe_on_tcp_ping(struct membership *b, const struct turn *turn, const struct message_ping *ping);

bool probe_may_dial(const struct turn *turn, const struct identity *target);
/* Pings the member over TCP, if it may. */
void probe_dial(struct membership *b, struct turn *turn, uint32_t slot, uint64_t until);
/* Repeats a ping over TCP if datagrams do not reach the member. */
void probe_repeat_over_tcp(struct membership *b, struct turn *turn, uint32_t slot, uint32_t sequence);
/* A ping without rumours, with these SURVEY_ bits. Returns its sequence. */
uint32_t probe_send_test(struct membership *b, struct turn *turn, uint32_t slot, uint32_t words);

/* A ping that asks for a digest, which counts events from this time on. */
void probe_send_question(struct membership *b, struct turn *turn, const struct member *member, uint32_t sequence, uint64_t events_from);
/* A ping for a suspect, with the accusation along with it, so that it can refute at once (Lifeguard IV.C, "buddy system"). */
void probe_send_accusation(struct membership *b, struct turn *turn, const struct member *member, uint32_t sequence);
/* A ping for this name to this address, with rumours riding along. Used by healing and relays too. */
void probe_send_ping(struct membership *b, struct turn *turn, struct hearsay_bytes name, const struct hearsay_address *to, uint32_t sequence,
                     bool carries_rumors);

#endif
