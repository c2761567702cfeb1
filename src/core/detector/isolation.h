/* SPDX-License-Identifier: MIT
 *
 * Self-isolation: is it the others who are silent, or is it us? Whenever silence is about to count against a member, a few others are
 * pinged as well (the controls). Only if some of them answer does the silence say anything about the member. A node that hears from almost
 * nobody is isolated: it accuses nobody and keeps its verdicts back, but not for ever, because all others may really be gone.
 */
#ifndef HEARSAY_DETECTOR_ISOLATION_H
#define HEARSAY_DETECTOR_ISOLATION_H

#include "core/turn/turn.h"

struct detector;

struct isolation {
    uint64_t asked_at, heard_at; /* when the last controls were pinged, and the last of whom enough answered */
    uint64_t since;              /* isolated since; 0 = it is not */
    uint64_t over_at;            /* the last isolation ended then; who was pinged before may never have heard it */
    uint32_t first_sequence;     /* of the last controls */
    uint64_t ending_until;       /* processes are ending: controls are dialled too, and a refusal is an answer */
    uint16_t refused;            /* which of the controls refused (bits) */
    uint16_t answered;           /* which of them (bits) */
    uint8_t asked;               /* how many they were */
    uint8_t misses;              /* rounds of controls in a row that stayed without enough answers */
    bool is_brief;               /* the last controls were a few unsuspected members */
    bool is_alone;               /* the last of those rounds had none at all */
};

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
