/* SPDX-License-Identifier: MIT
 *
 * The connection check tells a process that has ended from one that is only slow. If the process has ended, its kernel refuses new
 * connections at once. If it is stopped, starved or busy, the kernel accepts them. So the node connects and sends a ping at the same
 * time. A refusal without an ack suggests that the process has ended.
 *
 * A firewall may refuse this node alone, so other members, the witnesses, must be refused too. One accepted connection or one ack ends
 * the check. Somebody may restart the process, so the node repeats the check after the restart grace, before it declares the death.
 *
 * J. Leners et al., "Detecting failures in distributed systems with the Falcon spy network" (SOSP 2011): ask the layer below.
 */
#ifndef HEARSAY_DETECTOR_CONNECTION_CHECK_H
#define HEARSAY_DETECTOR_CONNECTION_CHECK_H

#include "core/membership/claims.h"
#include "core/spread/links.h"

/* The bits that crash detection sets in the field "Hearsay" of pings and acks. internals/membership-wire.md lists all its bits. */
#define WATCH_SAYS_REFUSED 0x1000u /* in an ack: the member refuses my connection too */
#define WATCH_CANNOT_SAY 0x2000u   /* in an ack: it refuses me, but I have never reached it */
#define WATCH_ASKS_CHECK 0x4000u   /* in an indirect ping: connect to that member, and say whether you are refused */
#define WATCH_HOLDS 0x8000u        /* in a ping on a stream: keep this connection open; in its ack: I do */

/* This many checks may run at a time, which bounds the connections that a mass crash causes. Further members are left to the slower
 * suspicion timers. */
#define CHECKS_MAX 64

/* When this node checks a member as a witness, this many others can wait for its result. Further ones get no answer, so a much lower limit
 * would delay their verdicts. */
#define CHECK_ASKERS_MAX 8

/* The number of members that watch each member: the one that notices the crash, its witnesses, and one spare, since a watcher may have
 * failed too. */
static inline uint32_t connection_check_watchers(const struct turn *turn)
{
    return turn->options->watch_witnesses + 2;
}

struct connection_check;
struct detector;

struct connection_checks {
    struct detector *detector;
    struct connection_check *first;
    uint32_t count;
    bool has_verdict; /* connection_checks_flush has a death to declare */
    uint8_t *reached; /* two bits by slot: CHECK_TRIED, CHECK_REACHED */
    uint32_t reached_size;
    bool (*is_held)(void *context, uint32_t slot); /* does an open connection show that the member's process lives? */
    void *context;
};

void connection_checks_deinit(struct connection_checks *s, struct turn *turn);

/* Starts a check, because this node has a sign that the member's process has ended. The process has grace_ms to come back. */
void connection_check_begin(struct connection_checks *s, struct turn *turn, uint32_t slot, uint32_t grace_ms);
/* Another member has declared this one dead. One refused connection is then enough for us to believe it. */
void connection_check_claim(struct connection_checks *s, struct turn *turn, uint32_t slot);
/* Acts as a witness: tells the asker whether the member refuses our connection too. */
void connection_check_answer(struct connection_checks *s, struct turn *turn, uint32_t slot, const struct hearsay_address *asker,
                             uint32_t sequence);
/* Drops the check, because the member has died or another process has taken its place. */
void connection_check_end(struct connection_checks *s, struct turn *turn, uint32_t slot);

/* These report the outcome of a connection. */
void connection_check_on_connected(struct connection_checks *s, struct turn *turn, uint32_t stream);
void connection_check_on_closed(struct connection_checks *s, struct turn *turn, uint32_t stream);
void connection_check_on_refused(struct connection_checks *s, struct turn *turn, uint32_t stream);
/* Takes an ack from the checked member or from a witness. Returns false if no check waits for it. */
bool connection_check_on_ack(struct connection_checks *s, struct turn *turn, const struct message_ack *ack,
                             const struct hearsay_address *from);
/* Declares the deaths that connection_check_claim could confirm at once, because the member had just refused us. That function runs inside
 * claims.c, which must finish with the claim first. */
void connection_checks_flush(struct connection_checks *s, struct turn *turn);
void connection_check_on_timer(struct connection_checks *s, struct turn *turn, uint32_t number);

/* A refusal counts only if a connection to the member has succeeded before, because a firewall may always have blocked us. */
enum { CHECK_TRIED = 1, CHECK_REACHED = 2 };
/* Replaces the member's CHECK_ bits. */
void connection_check_note(struct connection_checks *s, struct turn *turn, uint32_t slot, unsigned bits);
unsigned connection_check_noted(const struct connection_checks *s, uint32_t slot);
/* Connects once, to learn whether this node can reach the member's port. */
void connection_check_reach(struct connection_checks *s, struct turn *turn, uint32_t slot);

#endif
