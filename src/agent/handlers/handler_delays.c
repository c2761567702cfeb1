/* SPDX-License-Identifier: MIT
 *
 * Tells of events that wait too long. A queue that keeps growing while runs end is the problem `handler-late`. One long run is only the
 * note `handler-busy`, because a hang looks the same as a long deploy.
 */
#include "agent/handlers/handler.h"
#include "agent/handlers/watcher.h"
#include "agent/log/problems.h"
#include "common/rpc/json.h"

#define NOTES_LISTED 8
#define NOTE_RENEWED_MS 10000 /* its text has the age of the run */

static const struct hearsay_problem_kind handler_late = {"handler-late", HEARSAY_WARNING, false,
                                                         "Make the script faster, or send fewer events."};

void handler_note_backlog(struct handler *r)
{
    uint64_t now = uv_now(r->h->loop), waited_ms = r->oldest == NULL ? 0 : now - r->oldest->queued_at;
    uint64_t late_for_ms = backlog_rules_judge(&r->backlog, now, r->count, waited_ms);

    if (late_for_ms > 0) {
        problem_seen(&handler_late, r->selectors, late_for_ms,
                     "The handler for %s falls behind: its queue has grown to %u events, and the oldest has waited %llu s.", r->selectors,
                     r->count, (unsigned long long)waited_ms / 1000);
        r->was_late = true;
    } else if (r->was_late && r->count == 0) {
        problem_end(&handler_late, r->selectors);
        r->was_late = false;
    }
}

/* A run holds up the events of its own handler. It also holds up those of an idle one if handler_limit is reached, or if both have
 * member events. */
static bool holds_up(const struct handler *running, const struct handler *other)
{
    if (other == running) {
        return true;
    }

    bool are_about_members = errand_is_about_members(running->errand) && errand_is_about_members(other->oldest->errand);
    return other->running == NULL && (running->h->running >= running->h->running_max || are_about_members);
}

/* How many events wait for this run, if it has kept any waiting for a minute; else 0. */
static uint32_t count_kept_waiting(const struct handler *r, uint64_t now)
{
    uint32_t count = 0;
    bool is_long = false;
    if (r->running == NULL || now - r->run.began_ms < BACKLOG_LATE_MS) {
        return 0;
    }

    for (const struct handler *other = r->h->first; other != NULL; other = other->next) {
        if (other->oldest != NULL && holds_up(r, other)) {
            count += other->count;
            is_long |= now - other->oldest->queued_at >= BACKLOG_LATE_MS;
        }
    }

    /* A watcher queues nothing while its script runs. All its changes count as one event. */
    for (const struct watcher *w = r->watchers; w != NULL && !r->is_gone; w = w->next) {
        if (watcher_is_running(r, w) && w->first_ms != 0) {
            count++;
            is_long |= now - w->first_ms >= BACKLOG_LATE_MS;
        }
    }
    return is_long ? count : 0;
}

uint64_t handlers_list_long_runs(const struct handlers *h, struct text *items)
{
    uint64_t digest = 0;
    unsigned listed = 0;
    if (h == NULL) {
        return 0;
    }

    const struct handler *lists[] = {h->first, h->gone};
    for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++) {
        for (const struct handler *r = lists[i]; r != NULL && listed < NOTES_LISTED; r = r->next) {
            uint64_t now = uv_now(h->loop), age_ms = now - r->run.began_ms;
            uint32_t waiting = count_kept_waiting(r, now);
            if (waiting == 0) {
                continue;
            }

            listed++;
            digest += r->run.began_ms + age_ms / NOTE_RENEWED_MS;
            if (items != NULL) {
                char *text = text_format("A run of the handler for %s has lasted %llu s, and %u event%s behind it.", r->selectors,
                                         (unsigned long long)age_ms / 1000, waiting, waiting == 1 ? " waits" : "s wait");
                json_item(items, FIELDS(field_str("text", text), field_uint("age_ms", age_ms)));
                free(text);
            }
        }
    }
    return digest;
}
