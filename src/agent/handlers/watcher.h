/* SPDX-License-Identifier: MIT
 *
 * One selector of a handler that watches a state: "service:NAME" or "kv:PREFIX". A state is a list of rows. The watcher remembers a digest
 * of each row that its script has got, so it can tell whether a new state differs, and where. At most one run of it waits at a time, and a
 * newer state replaces that run's input. A failed run is repeated after growing pauses. delivery/watchers.c reads the states.
 */
#ifndef HEARSAY_AGENT_HANDLERS_WATCHER_H
#define HEARSAY_AGENT_HANDLERS_WATCHER_H

#include "agent/base/listing.h"
#include "agent/handlers/handler.h"
#include "common/rpc/fields.h"

#define WATCHER_STATE_BYTES HANDLERS_WAITING_BYTES

/* A state while it is being read. Each set of rows maps a row's name, which is a piece of JSON, to its digest. */
struct watcher_draft {
    struct json_t *rows; /* NULL = there is no draft */
    struct text input, changes;
    bool has_news;            /* it differs from the state of the last run */
    struct listing instances; /* the cursor of a service */
    struct text last_key;     /* and that of a prefix */
};

struct watcher {
    struct watcher *next;
    char *selector;
    const char *subject; /* the name or the prefix, in selector */
    bool is_of_service;

    struct errand *errand;        /* its latest run, which may still wait */
    struct json_t *told, *queued; /* the rows of the last run that has started, or NULL; those of errand while it waits */
    struct watcher_draft draft;
    bool was_too_large; /* its last state */
    char failure[80];   /* how its last run has failed; "" = it has not */

    struct json_t *applied; /* after a failure: the rows of its last good run, or NULL */
    uint64_t pause_ms;      /* that follows its last run, if that has failed */
    uint64_t repeat_at;     /* of uv_now: then that pause is over */
    bool is_repeat;         /* errand has the state of a failed run */

    /* For delivery/watchers.c. */
    bool has_begun;
    bool is_woken;                /* a key with its prefix has changed since its last look */
    uint64_t index;               /* of the last change that it has noticed */
    uint64_t first_ms, latest_ms; /* the changes that no state has covered yet; 0 = there are none */
    bool must_hurry;              /* a change has spoiled the last draft */
};

/* Does this word of a handler's selectors ask for a watcher? */
bool watcher_is_selector(struct hearsay_bytes word);
/* NULL if the name or the prefix is impossible. */
struct watcher *watcher_create(struct hearsay_bytes word);
/* Frees a list. A run that still waits will not start. */
void watcher_destroy_all(struct watcher *w);
/* Does its script run now? */
bool watcher_is_running(const struct handler *r, const struct watcher *w);
/* Logs a warning if the prefix is valid, but probably not what was meant. */
void watcher_warn_of_typo(const struct watcher *w);

/* A run of this handler has ended; failure is NULL after a good one. Only runs of its watchers count. Returns true if the run has
 * repeated a failed one. */
bool watcher_note_result(struct handler *r, const struct errand *e, const char *failure);
/* Does it need a new draft at repeat_at, even if nothing has changed? */
[[nodiscard]] bool watcher_awaits_repeat(const struct watcher *w);
/* Begins or ends the problem `watch-failed`, which is about all watchers together. */
void watcher_report_failures(const struct handlers *h);

/* Begins a draft. The caller appends each row to draft.input, and names it with watcher_add_row. */
void watcher_begin_draft(struct watcher *w);
/* Has the waiting run started since the draft began? The draft's changes then refer to the wrong state. */
bool watcher_is_draft_outdated(const struct watcher *w);
/* name has the members that tell rows apart. */
void watcher_add_row(struct watcher *w, const struct field *name, uint64_t digest);
/* Makes the draft the input of a run if it differs from the last state, or if a repeat is due. Returns a new run for handler_queue, or
 * NULL. */
struct errand *watcher_end_draft(const struct handler *r, struct watcher *w);
void watcher_drop_draft(struct watcher *w);

#endif
