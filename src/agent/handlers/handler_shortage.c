/* SPDX-License-Identifier: MIT
 *
 * A script that could not begin for lack of processes, files or memory stays first in its queue. All handlers then pause together, so a
 * shortage costs a few attempts a second however many of them have work.
 */
#include "agent/handlers/handler.h"
#include "agent/log/log.h"
#include "agent/log/problems.h"

#define PAUSE_MS SURVIVORS_POLL_MS /* on_blocked calls us again so soon */
#define SHOWN_MS 3000

static const struct hearsay_problem_kind handlers_blocked = {"handlers-blocked", HEARSAY_WARNING, false,
                                                             "Give the agent more processes, open files or memory."};

void handlers_pause(struct handlers *h, int error)
{
    h->paused_until_ms = uv_now(h->loop) + PAUSE_MS;
    problem_seen(&handlers_blocked, "", SHOWN_MS, "Handlers wait, because their scripts cannot start: %s.", uv_strerror(-error));
}

bool handlers_are_paused(const struct handlers *h)
{
    return uv_now(h->loop) < h->paused_until_ms;
}

/* As in Serf, a query that is late only because of a slow script still runs. */
bool handler_has_missed_query(const struct handler *r)
{
    const struct errand *e = r->oldest->errand;
    bool is_missed = e->until_us != 0 && r->oldest->queued_at < r->h->paused_until_ms && door_now() >= e->until_us;

    if (is_missed) {
        log_script(LOG_WARN, "Script", r->script, "", " could not start before the query '%s' timed out", e->name);
    }
    return is_missed;
}
