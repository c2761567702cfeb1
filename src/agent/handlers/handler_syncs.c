/* SPDX-License-Identifier: MIT
 *
 * What must be on the disk before a script begins. It may reset its host, and would run at every boot if the next agent found no trace.
 * That agent reads the note of a handler's oldest event only, so the journal must have this event, and the end of all earlier ones.
 *
 * A sync for each run would slow down a burst. So a handler that is behind waits only until the journal has the event, and one sync does
 * that for its whole queue. After a reset, the next agent then finds the event there, and takes full care.
 */
#include "agent/handlers/handler.h"

#define BURST_EVENTS 8 /* wait for a handler that is behind */

static bool takes_full_care(const struct handler *r)
{
    return r->oldest->errand->is_resumed || r->count < BURST_EVENTS;
}

/* A disk that fails or hangs must not stop the handlers. */
static bool can_sync(const struct handler *r)
{
    return r->oldest->errand->life != 0 && !event_journal_is_stuck(r->h->journal);
}

bool handler_awaits_sync(const struct handler *r)
{
    if (!can_sync(r) || r->h->is_stopping) { /* the journal syncs each write of a stop */
        return false;
    }

    uint64_t mark = r->oldest->kept_mark;
    if (takes_full_care(r) && r->released_mark > mark) {
        mark = r->released_mark;
    }
    if (event_journal_sync(r->h->journal, mark)) {
        return false;
    }

    r->h->on_blocked(r->h->context); /* a disk that hangs reports nothing */
    return true;
}

bool handler_syncs_note(const struct handler *r)
{
    return can_sync(r) && takes_full_care(r);
}
