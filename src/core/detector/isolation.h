/* SPDX-License-Identifier: MIT
 *
 * Self-isolation: is it the others who are silent, or is it us? Whenever silence is about to count against a member, a few others are
 * pinged as well (the controls). Only if some of them answer does the silence say anything about the member. A node that hears from almost
 * nobody is isolated: it accuses nobody and keeps its verdicts back, but not for ever, because all others may really be gone.
 */
#ifndef HEARSAY_DETECTOR_ISOLATION_H
#define HEARSAY_DETECTOR_ISOLATION_H

#include "core/detector/own_link.h"
#include "core/turn/turn.h"

struct detector;

/* One round of pings. */
struct controls {
    uint64_t asked_at;
    uint32_t first_sequence;
    uint16_t answered, refused; /* a bit for each control */
    uint8_t count;
    bool is_brief; /* they are a few unsuspected members */
};

struct isolation {
    enum own_link link;
    struct controls controls; /* the last round */
    bool was_unanswered;      /* the last round that missed had no answer at all */
    uint64_t heard_at;        /* when the last round began that enough answered */
    uint64_t began_at;        /* of the present isolation */
    uint64_t ended_at;        /* of the last one; a member that was pinged before may never have heard it */
    uint64_t ending_until;    /* processes are ending: controls are dialled too, and a refusal is an answer */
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

/* Pings some controls, unless that happened just now. except: a slot that is no control, or MEMBERS_NONE. */
void isolation_ask(struct detector *d, struct turn *turn, uint32_t except);
/* The same with fewer pings while all is well, for a question that every member asks. If too few answer, the usual controls follow. */
void isolation_ask_briefly(struct detector *d, struct turn *turn, uint32_t except);
/* True when the sequence was a control's. */
bool isolation_on_ack(struct detector *d, struct turn *turn, uint32_t sequence);
/* A probe round is due: counts controls that did not answer, and asks others. */
void isolation_on_round(struct detector *d, struct turn *turn);
/* Did nobody at all answer the last controls? */
bool isolation_is_alone(const struct isolation *isolation);
/* How many of the last controls have not answered; 0 if they were pinged just now, or longer ago than fresh_us. */
uint32_t isolation_silent_controls(const struct isolation *isolation, const struct turn *turn, uint64_t fresh_us);
/* A member was pinged at this time. May its silence make it a suspect, or be its end? */
bool isolation_allows_blame(const struct detector *d, const struct turn *turn, uint64_t pinged_at);
bool isolation_allows_verdict(const struct detector *d, const struct turn *turn, uint64_t pinged_at);
/* For how long this node has been isolated; 0 = it is not. */
uint64_t isolation_lasts_ms(const struct isolation *isolation, const struct turn *turn);
/* A member closed its connection and refuses a new one. No firewall does that, so the network works. */
void isolation_on_process_end(struct isolation *isolation, const struct turn *turn);
/* The connection for the ping with this sequence was refused. */
void isolation_on_refused(struct detector *d, struct turn *turn, uint32_t sequence);

#endif
