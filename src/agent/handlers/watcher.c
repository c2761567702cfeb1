/* SPDX-License-Identifier: MIT
 *
 * See watcher.h. doc/reference/handlers.md describes the JSON.
 */
#include "agent/handlers/watcher.h"

#include "agent/log/log.h"
#include "agent/log/problems.h"
#include "common/rpc/json.h"

#include <hearsay/services.h>
#include <jansson.h>

#define SERVICE_SELECTOR "service:"
#define KV_SELECTOR "kv:"

constexpr uint64_t PAUSE_FIRST_MS = 2000;
constexpr uint64_t PAUSE_MOST_MS = 300000;

static const struct hearsay_problem_kind watch_failed = {
    "watch-failed", HEARSAY_WARNING, false, "Read the script's output in that agent's log. The agent repeats the run until it succeeds."};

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
        json_decref(w->applied);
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

/* ---- failures: the state may never change again, so without a repeat one failure could leave a stale file for ever ---- */

static bool has_failed(const struct watcher *w)
{
    return w->failure[0] != '\0';
}

/* `told` is still the state before the failed run, because only the next draft updates it. */
static void note_failure(struct watcher *w, const char *failure, uint64_t now_ms)
{
    if (!has_failed(w)) {
        w->applied = json_incref(w->told);
    }
    snprintf(w->failure, sizeof w->failure, "%.*s", (int)strcspn(failure, ":"), failure); /* the output may contain secrets */

    w->pause_ms = min_u64(w->is_repeat ? 2 * w->pause_ms : PAUSE_FIRST_MS, PAUSE_MOST_MS);
    w->repeat_at = now_ms + w->pause_ms;
}

bool watcher_note_result(struct handler *r, const struct errand *e, const char *failure)
{
    struct watcher *w = r->watchers;
    while (w != NULL && w->errand != e) {
        w = w->next;
    }

    if (w == NULL) {
        return false;
    }

    if (failure != NULL) {
        note_failure(w, failure, uv_now(r->h->loop));
    } else {
        json_decref(w->applied);
        w->applied = NULL;
        w->failure[0] = '\0';
    }
    return w->is_repeat;
}

bool watcher_awaits_repeat(const struct watcher *w)
{
    bool is_queued = w->errand != NULL && !w->errand->is_taken;
    return has_failed(w) && !is_queued && !w->was_too_large;
}

void watcher_report_failures(const struct handlers *h)
{
    const struct watcher *first = NULL;
    unsigned count = 0;
    for (const struct handler *r = h->first; r != NULL; r = r->next) {
        bool is_failing = r->failing[0] != '\0'; /* that problem says it already */
        for (const struct watcher *w = r->watchers; w != NULL && !is_failing; w = w->next) {
            if (has_failed(w) && count++ == 0) {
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

/* A failed script may have applied all of its changes, some, or none. So the next run lists what differs from its state, and also what
 * differs from that of the last good run. */
static json_t *last_good_rows(const struct watcher *w)
{
    return has_failed(w) ? w->applied : w->told;
}

void watcher_begin_draft(struct watcher *w)
{
    note_start(w);
    w->draft.rows = must(json_object());
    json_open(&w->draft.input,
              FIELDS(field_str(w->is_of_service ? "service" : "prefix", w->subject), field_bool("first", last_good_rows(w) == NULL)));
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

    const json_t *known = json_object_get(w->told, key.data), *good = json_object_get(last_good_rows(w), key.data);
    w->draft.has_news |= known == NULL || json_integer_value(known) != number;
    if (known == NULL || good == NULL) {
        add_change(&w->draft.changes, "added", key.data);
    } else if (json_integer_value(known) != number || json_integer_value(good) != number) {
        add_change(&w->draft.changes, "changed", key.data);
    }
    text_deinit(&key);
}

/* Lists those of `rows` that neither the draft nor `except` has. Returns whether there are any. */
static bool add_removed_rows(struct watcher_draft *draft, json_t *rows, const json_t *except)
{
    size_t before = draft->changes.size;
    for (void *at = json_object_iter(rows); at != NULL; at = json_object_iter_next(rows, at)) {
        const char *name = json_object_iter_key(at);
        if (json_object_get(draft->rows, name) == NULL && json_object_get(except, name) == NULL) {
            add_change(&draft->changes, "removed", name);
        }
    }
    return draft->changes.size > before;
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
    w->draft.has_news |= add_removed_rows(&w->draft, w->told, NULL);
    (void)add_removed_rows(&w->draft, w->applied, w->told);

    bool is_new = w->told == NULL || w->draft.has_news || w->was_too_large; /* only a good run ends that problem */
    if (is_new || (has_failed(w) && w->repeat_at <= uv_now(r->h->loop))) {
        w->is_repeat = !is_new;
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
