/* SPDX-License-Identifier: MIT
 *
 * See watcher.h. doc/services.md and doc/store.md show the JSON.
 */
#include "agent/handlers/watcher.h"

#include "agent/log/log.h"
#include "agent/log/problems.h"
#include "common/rpc/json.h"

#include <hearsay/services.h>
#include <jansson.h>

#define SERVICE_SELECTOR "service:"
#define KV_SELECTOR "kv:"

static const struct hearsay_problem_kind watch_failed = {
    "watch-failed", HEARSAY_WARNING, false, "Read the script's output in that agent's log. It runs again at the next change or restart."};

/* ---- life ---- */

bool watcher_is_selector(struct hearsay_bytes word)
{
    return bytes_begin_with(word, SERVICE_SELECTOR) || bytes_begin_with(word, KV_SELECTOR);
}

static bool has_possible_subject(const struct watcher *w)
{
    if (w->is_of_service) {
        return hearsay_service_problem(&(struct hearsay_service_definition){.name = w->subject}) == NULL;
    }
    struct hearsay_bytes prefix = bytes_of_string(w->subject);
    return prefix.size <= HEARSAY_KEY_MAX && !bytes_begin_with(prefix, HEARSAY_SERVICE_PREFIX);
}

struct watcher *watcher_create(struct hearsay_bytes word)
{
    struct watcher *w = must(calloc(1, sizeof *w));
    w->selector = must(strndup((const char *)word.data, word.size));
    w->subject = strchr(w->selector, ':') + 1;
    w->is_of_service = bytes_begin_with(word, SERVICE_SELECTOR);
    if (!has_possible_subject(w)) {
        watcher_destroy_all(w);
        return NULL;
    }
    return w;
}

void watcher_destroy_all(struct watcher *w)
{
    for (struct watcher *next; w != NULL; w = next) {
        next = w->next;
        if (w->errand != NULL) {
            w->errand->is_void = true;
            errand_release(w->errand);
        }

        watcher_drop_draft(w);
        json_decref(w->told);
        json_decref(w->queued);
        free(w->selector);
        free(w);
    }
}

bool watcher_is_running(const struct handler *r, const struct watcher *w)
{
    return w->errand != NULL && r->errand == w->errand;
}

static const char *typo_in(const char *prefix)
{
    size_t size = strlen(prefix);
    if (prefix[0] == '/') {
        return "it matches only keys that begin with a slash; remove the slash unless yours do";
    }
    if (strchr(prefix, '*') != NULL) {
        return "'*' is not a wildcard, and a prefix already matches all keys that begin with it; end the prefix before the '*'";
    }
    if (size > 0 && (strchr(" \"'", prefix[0]) != NULL || prefix[size - 1] == ' ')) {
        return "spaces and quotes are part of the prefix; remove them unless your keys have them";
    }
    return NULL;
}

void watcher_warn_of_typo(const struct watcher *w)
{
    const char *typo = typo_in(w->subject);
    if (typo != NULL) {
        log_put(LOG_WARN, "agent: the handler selector '%s' looks mistyped: %s", w->selector, typo);
    }
}

/* ---- failures: a state may never run again, so one failure can leave a stale file for ever ---- */

void watcher_note_result(struct handler *r, const struct errand *e, const char *failure)
{
    struct watcher *w = r->watchers;
    while (w != NULL && w->errand != e) {
        w = w->next;
    }

    if (w != NULL) {
        failure = failure == NULL ? "" : failure;
        snprintf(w->failure, sizeof w->failure, "%.*s", (int)strcspn(failure, ":"), failure); /* the output may contain secrets */
    }
}

void watcher_report_failures(const struct handlers *h)
{
    const struct watcher *first = NULL;
    unsigned count = 0;
    for (const struct handler *r = h->first; r != NULL; r = r->next) {
        bool is_failing = r->failing[0] != '\0'; /* that problem says it already */
        for (const struct watcher *w = r->watchers; w != NULL && !is_failing; w = w->next) {
            if (w->failure[0] != '\0' && count++ == 0) {
                first = w;
            }
        }
    }

    if (first == NULL) {
        problem_end(&watch_failed, "");
    } else if (count == 1) {
        problem_begin(&watch_failed, "", "The last run for %.100s has failed: %s.", first->selector, first->failure);
    } else {
        problem_begin(&watch_failed, "", "The last runs of %u watches have failed. For %.100s, %s.", count, first->selector,
                      first->failure);
    }
}

/* ---- drafts ---- */

/* Once its run has left the queue, the queued state is what the script knows. */
static void note_start(struct watcher *w)
{
    if (w->errand == NULL || !w->errand->is_taken) {
        return;
    }

    if (!w->errand->is_void) {
        json_decref(w->told);
        w->told = json_incref(w->queued);
    }
    json_decref(w->queued);
    w->queued = NULL;
    errand_release(w->errand);
    w->errand = NULL;
}

bool watcher_is_draft_outdated(const struct watcher *w)
{
    return w->errand != NULL && w->errand->is_taken;
}

void watcher_begin_draft(struct watcher *w)
{
    note_start(w);
    w->draft.rows = must(json_object());
    json_open(&w->draft.input,
              FIELDS(field_str(w->is_of_service ? "service" : "prefix", w->subject), field_bool("first", w->told == NULL)));
    json_key(&w->draft.input, w->is_of_service ? "services" : "entries", "[");
}

/* name is a JSON object. */
static void add_change(struct text *changes, const char *change, const char *name)
{
    text_puts(changes, changes->size == 0 ? "\n " : ",\n ");
    json_open(changes, FIELDS(field_str("change", change)));
    text_printf(changes, ",%s", name + 1);
}

void watcher_add_row(struct watcher *w, const struct field *name, uint64_t digest)
{
    struct text key = {0};
    json_put(&key, name);
    json_int_t number = (json_int_t)(digest >> 1);
    json_object_set_new_nocheck(w->draft.rows, key.data, json_integer(number));

    const json_t *known = json_object_get(w->told, key.data);
    if (known == NULL) {
        add_change(&w->draft.changes, "added", key.data);
    } else if (json_integer_value(known) != number) {
        add_change(&w->draft.changes, "changed", key.data);
    }
    text_deinit(&key);
}

static void add_removed_rows(struct watcher *w)
{
    for (void *at = json_object_iter(w->told); at != NULL; at = json_object_iter_next(w->told, at)) {
        if (json_object_get(w->draft.rows, json_object_iter_key(at)) == NULL) {
            add_change(&w->draft.changes, "removed", json_object_iter_key(at));
        }
    }
}

static struct errand *create_run(const struct handler *r, const struct watcher *w)
{
    struct errand *e = errand_of(r->h, w->is_of_service ? "service" : "kv", NULL);
    e->is_state = true;
    errand_add_variable(e, "%s=%s", w->is_of_service ? "HEARSAY_SERVICE" : "HEARSAY_KV_PREFIX", w->subject);
    return e;
}

/* Returns the run that has the draft as its input, unless that run waits already. */
static struct errand *hand_over_draft(const struct handler *r, struct watcher *w)
{
    struct watcher_draft *draft = &w->draft;
    text_puts(&draft->input, "]");
    json_key(&draft->input, "changes", "[");
    text_put(&draft->input, draft->changes.data, draft->changes.size);
    text_puts(&draft->input, "]}\n");
    json_decref(w->queued);
    w->queued = json_incref(draft->rows);

    bool is_waiting = w->errand != NULL;
    if (!is_waiting) {
        w->errand = create_run(r, w);
    }
    text_deinit(&w->errand->input);
    w->errand->input = text_take(&draft->input);
    w->errand->is_void = false;
    return is_waiting ? NULL : w->errand;
}

struct errand *watcher_end_draft(const struct handler *r, struct watcher *w)
{
    struct errand *fresh = NULL;
    add_removed_rows(w);
    if (w->told == NULL || w->draft.changes.size > 0 || w->was_too_large) { /* only a good run ends that problem */
        fresh = hand_over_draft(r, w);
    } else if (w->errand != NULL) { /* the changes that wait have been undone */
        w->errand->is_void = true;
    }

    w->was_too_large = false;
    watcher_drop_draft(w);
    return fresh;
}

void watcher_drop_draft(struct watcher *w)
{
    json_decref(w->draft.rows);
    text_deinit(&w->draft.input);
    text_deinit(&w->draft.changes);
    text_deinit(&w->draft.last_key);
    listing_deinit(&w->draft.instances);
    w->draft = (struct watcher_draft){0};
}
