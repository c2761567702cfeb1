/* SPDX-License-Identifier: MIT
 *
 * The connection check: is the process of a member gone, or only slow? The machine of a process that is gone refuses new connections at
 * once; that of one which is stopped, starved or busy accepts them. So we connect, and send a ping beside it. Refused, and no answer to the
 * ping: gone, as far as we can tell. A firewall may refuse us alone, so other members must be refused as well; one that is accepted or
 * answered ends the check. Before the death is declared the check is repeated after the restart grace, in case somebody starts the process
 * again.
 *
 * J. Leners et al., "Detecting failures in distributed systems with the Falcon spy network" (SOSP 2011): ask the layer below.
 */
#ifndef HEARSAY_DETECTOR_CONNECTION_CHECK_H
#define HEARSAY_DETECTOR_CONNECTION_CHECK_H

#include "core/membership/claims.h"
#include "core/spread/links.h"

#define CHECKS_MAX 64 /* at once; more are left to the suspicion timers */
#define CHECK_ASKERS_MAX 8

/* How many watch each member: those who must be refused, and one more, since one may be gone too. */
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
    bool has_verdict;
    uint8_t *reached; /* two bits by slot: CHECK_TRIED, CHECK_REACHED */
    uint32_t reached_size;
    bool (*is_held)(void *context, uint32_t slot); /* does an open connection say that its process lives? */
    void *context;
};

void connection_checks_deinit(struct connection_checks *s, struct turn *turn);

/* Its process may be gone: find out. grace_ms: how long it has to come back. */
void connection_check_begin(struct connection_checks *s, struct turn *turn, uint32_t slot, uint32_t grace_ms);
/* Somebody else declared it dead: our own refusal is enough to believe it. */
void connection_check_claim(struct connection_checks *s, struct turn *turn, uint32_t slot);
/* The member that asks wants to know whether we are refused too. */
void connection_check_answer(struct connection_checks *s, struct turn *turn, uint32_t slot, const struct hearsay_address *asker,
                             uint32_t sequence);
/* It is not a living member any more, or another one. */
void connection_check_end(struct connection_checks *s, struct turn *turn, uint32_t slot);

/* What became of a connection. */
void connection_check_on_connected(struct connection_checks *s, struct turn *turn, uint32_t stream);
void connection_check_on_closed(struct connection_checks *s, struct turn *turn, uint32_t stream);
void connection_check_on_refused(struct connection_checks *s, struct turn *turn, uint32_t stream);
/* An answer: to our ping, or of a witness. False: it is not one of ours. */
bool connection_check_on_ack(struct connection_checks *s, struct turn *turn, const struct message_ack *ack,
                             const struct hearsay_address *from);
/* Declares those dead of whom a claim came when we were refused already: not while the claim is still being judged. */
void connection_checks_flush(struct connection_checks *s, struct turn *turn);
void connection_check_on_timer(struct connection_checks *s, struct turn *turn, uint32_t number);

/* A refusal means something only where a connection once succeeded: there may be a firewall that never let us through. */
enum { CHECK_TRIED = 1, CHECK_REACHED = 2 };
void connection_check_note(struct connection_checks *s, struct turn *turn, uint32_t slot, unsigned bits);
unsigned connection_check_noted(const struct connection_checks *s, uint32_t slot);
/* Connects once, to know. */
void connection_check_reach(struct connection_checks *s, struct turn *turn, uint32_t slot);

#endif
