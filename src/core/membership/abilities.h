/* SPDX-License-Identifier: MIT
 *
 * What members can do beyond memberlist: learned from their own pings and acks (message.h), never announced through others. Who is of
 * unknown ability is asked by a ping of its own before anything else is sent to it. internals/protocol-differences.md has the
 * rules.
 */
#ifndef HEARSAY_MEMBERSHIP_ABILITIES_H
#define HEARSAY_MEMBERSHIP_ABILITIES_H

#include "core/membership/claims.h"
#include "core/wire/ability_bits.h"

#define HEARSAY_CAN_WATCH 0x800u /* keeps monitoring connections open, and checks connections for others */
#define HEARSAY_CAN_TUNNEL 0x40000u /* takes datagrams over TCP */

#define ABILITIES_MORE_FROM 19 /* bits 19 to 23 are kept for each member, whatever they mean */
#define ABILITIES_MORE (0x1fu << ABILITIES_MORE_FROM)

/* The detector sends the questions. */
struct abilities {
    /* Pings the member and returns the sequence. events_from: also asks for a digest, unless it is 0. */
    uint32_t (*ping)(void *context, struct turn *turn, uint32_t slot, uint64_t events_from);
    void *context;
};

#define ABILITIES_FEW 3 /* asked at once */

/* What we say of ourselves; 0 when we keep it to ourselves. */
uint32_t abilities_own(const struct turn *turn);
/* What the member said: wire version and abilities, 0 = nothing so far. */
uint32_t abilities_of(const struct member *member);
/* Has the present process of this member told its abilities? Every hearsay node has one of these two. */
static inline bool abilities_are_known(const struct member *member)
{
    return member->can_fetch || member->can_watch;
}
/* Does it run the small core (node/modules.h)? */
static inline bool abilities_is_small(const struct member *member)
{
    return abilities_are_known(member) && !member->can_fetch;
}
/* A member of memberlist's or Serf's kind, as far as we know: it answered, or did not answer, without a word of hearsay. */
static inline bool abilities_is_go(const struct member *member)
{
    return member->is_asked && member->abilities == 0;
}
/* From a packet of slot's own. Answers which of the abilities we did not know of. */
uint32_t abilities_learn(struct members *m, uint32_t slot, uint32_t abilities);
/* Our questions may never have arrived: members that showed no ability count as not asked. */
void abilities_forget_silence(struct members *m);
/* It came, or came back, perhaps as another program: what it can is not known. */
void abilities_forget(struct members *m, uint32_t slot);
void abilities_ask(struct abilities *a, struct membership *b, struct turn *turn, uint32_t slot);
/* A few living members of unknown ability are asked; is_anew: those too who did not answer, or were not able. */
void abilities_ask_some(struct abilities *a, struct membership *b, struct turn *turn, bool is_anew);
/* Asks for a digest too. Returns the sequence of the ping. */
uint32_t abilities_ask_digest(struct abilities *a, struct membership *b, struct turn *turn, uint32_t slot, uint64_t events_from);
/* The member has shown this over a stream. */
void abilities_set_tunnel(struct members *m, uint32_t slot, bool can_tunnel);
/* A message of the member shows one of ABILITIES_MORE. */
void abilities_note(struct members *m, uint32_t slot, uint32_t ability);

/* Is there another living member that has told no abilities, and is not known to hold the store? */
bool abilities_are_missing(const struct members *m);

#endif
