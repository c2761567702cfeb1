/* SPDX-License-Identifier: MIT
 *
 * A script may outlive its agent, for example because it restarts that agent. The next agent must neither run beside such a survivor nor
 * repeat its work:
 *  - Each handler has a claim: an abstract socket, which needs no file. The handler starts no script while a survivor holds it.
 *  - With a data directory, handlers.lock has notes on the events whose scripts were running when the agent ended.
 *  - A handler that has installed an item leaves a marker beside that item, until its agent has seen the result.
 *
 * A script whose end must be noted runs inside a small shell, which holds lock and claim. Any other script runs as under Serf, so that
 * `exec`, $$ and $PPID keep their meaning. A stopping agent hands the claim of such a script to a keeper (script_hand_over_claim).
 */
#ifndef HEARSAY_AGENT_HANDLERS_SURVIVORS_H
#define HEARSAY_AGENT_HANDLERS_SURVIVORS_H

#include "agent/handlers/handler.h"

/* What the last agent and its script made of an event. */
enum survivor_fate {
    FATE_OPEN,   /* nothing is known, so the script runs */
    FATE_DONE,   /* the script reached its end */
    FATE_KILLED, /* the stop killed it early, so it runs once more */
    FATE_MISSED  /* it did not reach its end, and may have asked for the stop: another run could restart the agent for ever */
};

/* May the handler start a script? Not while a survivor runs, until the time limit of scripts has passed since the agent's start. */
bool survivors_claim(struct handler *r);
void survivors_drop_claim(struct handler *r);
/* Writes the command that runs the handler's script for e. Returns the lock that it must inherit, or 0. */
int survivors_wrap(struct handler *r, const struct errand *e, struct text *command);
/* The agent has seen the handler's script for this item end. */
void survivors_forget_install(const struct handler *r, const struct errand *e);

/* Would e count as missed if the stop killed its script now? */
bool survivors_is_last_run(const struct handler *r, const struct errand *e);
/* Tells the next agent the fate of e, unless its script still reaches its end. */
void survivors_note(const struct handler *r, const struct errand *e);
enum survivor_fate survivors_fate(const struct handler *r, const struct errand *e);
void survivors_clear_notes(const struct handlers *h);

#endif
