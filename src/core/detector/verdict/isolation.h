/* SPDX-License-Identifier: MIT
 *
 * Self-isolation tells whether the other members are silent or this node is cut off. Before silence counts against a member, the node
 * pings a few others (controls.h). own_link.h has the rules for what follows from their answers.
 */
#ifndef HEARSAY_DETECTOR_ISOLATION_H
#define HEARSAY_DETECTOR_ISOLATION_H

#include "core/detector/verdict/controls.h"
#include "core/detector/verdict/own_link.h"

struct isolation {
    enum own_link link;
    struct controls controls; /* the last round */
    bool was_unanswered;      /* the last round with too few answers had none at all */
    uint64_t passed_at;       /* the start of the last round that got enough answers */
    uint64_t began_at;        /* of the present isolation */
    uint64_t ended_at;        /* of the last isolation; a ping sent before then may never have arrived */
    uint64_t dial_until;      /* after a crash: until then we also dial controls, and a refusal counts as an answer */

    uint32_t last_contact; /* the slot of the member that last pinged us, or answered as a control */
    uint64_t answered_at;  /* the last answer of any member since a round got too few; 0 = none */
    bool is_accused;       /* what own_link_accusation_counts said after the last such round */
};

static inline bool isolation_holds(const struct isolation *isolation)
{
    return own_link_is_isolated(isolation->link);
}

/* The last moment at which this node was isolated; 0 = it never was. */
static inline uint64_t isolation_last_at(const struct isolation *isolation, const struct turn *turn)
{
    return isolation_holds(isolation) ? turn->now : isolation->ended_at;
}

/* Pings some controls, unless the last round is still fresh. `except` is a slot to leave out, or MEMBERS_NONE. */
void isolation_ask(struct detector *d, struct turn *turn, uint32_t except);
/* Does the same with fewer pings if our link seems healthy. Final probes use this, because all members send them at the same time. If too
 * few answer, a full round follows. */
void isolation_ask_briefly(struct detector *d, struct turn *turn, uint32_t except);
/* Returns true if the sequence belongs to a control. */
bool isolation_on_ack(struct detector *d, struct turn *turn, uint32_t sequence);
/* A probe round is due: counts controls that did not answer, and asks others. */
void isolation_on_round(struct detector *d, struct turn *turn);
/* A member has pinged us, or answered. The slot may be MEMBERS_NONE. */
void isolation_on_voice(struct isolation *isolation, uint32_t slot);
/* A member has shown that it hears us. */
void isolation_on_answer(struct isolation *isolation, const struct turn *turn);
/* Most members are silent. Does at least one still answer, while nobody calls us silent? Then our own link works. */
bool isolation_has_company(const struct detector *d, const struct turn *turn);
/* Did nobody at all answer the last controls? */
bool isolation_is_alone(const struct isolation *isolation);
/* How many of the last controls have not answered; 0 if they were pinged just now, or longer ago than fresh_us. */
uint32_t isolation_silent_controls(const struct isolation *isolation, const struct turn *turn, uint64_t fresh_us);
/* A member was pinged at this time and stayed silent. May we suspect it (blame)? May we declare it dead (verdict)? */
bool isolation_allows_blame(const struct detector *d, const struct turn *turn, uint64_t pinged_at);
bool isolation_allows_verdict(const struct detector *d, const struct turn *turn, uint64_t pinged_at);
/* For how long this node has been isolated; 0 = it is not. */
uint64_t isolation_lasts_ms(const struct isolation *isolation, const struct turn *turn);
/* A member closed its connection and refuses a new one. No firewall does that, so the network works. */
void isolation_on_process_end(struct isolation *isolation, const struct turn *turn);
/* The connection for the ping with this sequence was refused. */
void isolation_on_refused(struct detector *d, struct turn *turn, uint32_t sequence);

#endif
