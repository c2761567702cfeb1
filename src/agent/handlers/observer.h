/* SPDX-License-Identifier: MIT
 *
 * A query whose handlers' results are wanted, whatever they are. What they print goes to the observer and is no answer. Only handlers whose
 * selector names the query get it, because the exit code of a script that logs all events says nothing about the work.
 */
#ifndef HEARSAY_AGENT_HANDLERS_OBSERVER_H
#define HEARSAY_AGENT_HANDLERS_OBSERVER_H

#include "agent/handlers/handlers.h"
#include "agent/handlers/script.h"

/* The struct of whoever observes begins with it, and lives until on_over. */
struct observer {
    uint64_t until_ms; /* of uv_now; a script that still waits then does not start */
    void (*on_script_end)(struct observer *observer, const struct script_result *result);
    /* Called once, when no script waits or runs any more, or when the handlers close. */
    void (*on_over)(struct observer *observer, uint32_t handlers, uint32_t successes);
};

/* on_over may come before it returns. The caller limits how many such queries wait. */
void observer_ask(struct observer *observer, struct handlers *h, const struct hearsay_event *query);

#endif
