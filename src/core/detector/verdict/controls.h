/* SPDX-License-Identifier: MIT
 *
 * Runs one round of pings to the controls, the members that test this node's own link, and records who has answered. own_link.h says what
 * follows from that.
 */
#ifndef HEARSAY_DETECTOR_CONTROLS_H
#define HEARSAY_DETECTOR_CONTROLS_H

#include "core/turn/turn.h"

struct detector;

struct controls {
    uint64_t asked_at;
    uint32_t first_sequence;
    uint16_t answered, refused; /* a bit for each control */
    uint8_t count;
    bool is_brief; /* the round pings only a few members, and no suspect */
};

struct controls_plan {
    uint32_t except; /* a slot to leave out, or MEMBERS_NONE */
    bool is_brief;
    bool dials; /* each control also gets a connection, to see whether it refuses */
};

/* Begins a new round with random members. */
void controls_ask(struct controls *c, struct detector *d, struct turn *turn, struct controls_plan plan);
/* These two return false if the ping is not one of this round. */
bool controls_on_ack(struct controls *c, uint32_t sequence);
bool controls_on_refused(struct controls *c, uint32_t sequence);

uint32_t controls_count_answers(const struct controls *c);
/* Counts the controls that have answered or refused. */
uint32_t controls_count_reached(const struct controls *c);
/* Returns the slot of the control with this index if it has refused the connection and ignored the ping, or else MEMBERS_NONE. */
uint32_t controls_refuser(const struct controls *c, const struct detector *d, uint32_t index);

/*
 * Random controls rarely hit the few servers among many vanished workers. This pings the members that most likely still run: the one in
 * slot `contact`, which we heard last, our seeds, and on request those that we met first. Their answers do not count for the round.
 */
void controls_ping_likely_survivors(struct detector *d, struct turn *turn, uint32_t contact, bool includes_oldest);

#endif
