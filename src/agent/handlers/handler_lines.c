/* SPDX-License-Identifier: MIT
 *
 * Makes handlers from the lines of the configuration. At a reload, they take over the work of the former ones.
 */
#include "agent/handlers/handler.h"

#include "agent/handlers/survivors.h"
#include "agent/handlers/watcher.h"
#include "agent/log/log.h"
#include "core/base/bytes.h"

/* "judge" or "judge:NAME" before the equals sign. */
static bool parse_judge(struct handler *r, const char *line, size_t size)
{
    bool is_judge = size >= 5 && memcmp(line, "judge", 5) == 0 && (size == 5 || line[5] == ':');
    if (!is_judge) {
        return false;
    }
    r->is_judge = true;
    r->cause = size > 6 ? must(strndup(line + 6, size - 6)) : NULL;
    return true;
}

static bool add_watcher(struct handler *r, struct hearsay_bytes word)
{
    struct watcher **end = &r->watchers;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = watcher_create(word);
    return *end != NULL;
}

/* Those of watchers stay out of the filter, since streams of RPC share its words, and "*" must not select states. */
static bool parse_selectors(struct handler *r, const char *list, size_t size)
{
    struct text events = {0};
    bool is_fine = true;
    for (const char *word = list, *end = list + size, *comma; word <= end && is_fine; word = comma + 1) {
        comma = memchr(word, ',', (size_t)(end - word));
        comma = comma == NULL ? end : comma;
        struct hearsay_bytes selector = bytes_of(word, (size_t)(comma - word));
        if (watcher_is_selector(selector)) {
            is_fine = add_watcher(r, selector);
        } else {
            is_fine = selector.size > 0 || size == 0;
            text_printf(&events, "%s%.*s", events.size == 0 ? "" : ",", (int)selector.size, word);
        }
    }

    bool has_events = events.size > 0 || r->watchers == NULL;
    is_fine = is_fine && (!has_events || filter_parse(&r->filter, events.data, events.size));
    text_deinit(&events);
    return is_fine;
}

static struct handler *parse(struct handlers *h, const char *line, char *error, size_t size)
{
    const char *equals = strchr(line, '=');
    struct handler *r = must(calloc(1, sizeof *r));

    r->h = h;
    r->end = &r->oldest;
    r->line = must(strdup(line));
    r->reader = bytes_hash(bytes_of_string(line), 0) | UINT64_C(1) << 63;
    r->script = equals == NULL ? r->line : r->line + (equals - line) + 1;

    size_t length = equals == NULL ? 0 : (size_t)(equals - line);
    snprintf(r->selectors, sizeof r->selectors, "%.*s%s", (int)length, line, length == 0 ? "*" : "");
    bool is_filter_valid = parse_judge(r, line, length) || parse_selectors(r, line, length);
    if (is_filter_valid && r->script[0] != '\0') {
        return r;
    }

    snprintf(error, size,
             "event handler '%.*s...' must be SCRIPT or EVENT=SCRIPT, where EVENT is member-join, member-leave, member-failed,"
             " member-update, member-reap, user, user:NAME, query, query:NAME, item, item:NAME, events-missed, *, service:NAME or"
             " kv:PREFIX, or several of them with commas;"
             " or judge or judge:NAME. The NAME of a service is a DNS label, and a PREFIX lies outside _service/",
             (int)strcspn(line, "= \t"), line); /* the rest may contain a password */
    handler_free(r);
    return NULL;
}

static struct handler **find(struct handler **at, const char *line)
{
    while (*at != NULL && strcmp((*at)->line, line) != 0) {
        at = &(*at)->next;
    }
    return at;
}

static void drop_all(struct handlers *h, struct handler *r)
{
    for (struct handler *next; r != NULL; r = next) {
        next = r->next;
        if (r->count > 0) {
            log_script(LOG_WARN, "Script", r->script, "", " is no longer configured, so %u events that waited for it were dropped",
                       r->count);
        }

        if (r->running == NULL) {
            handler_free(r);
        } else {
            r->is_gone = true;
            r->next = h->gone;
            h->gone = r;
        }
    }
}

/* The first old handler that has work which this new one wants, with the same filter if is_strict. */
static struct handler **find_predecessor(struct handler **at, const struct handler *r, bool is_strict)
{
    for (; *at != NULL; at = &(*at)->next) {
        const struct errand *e = (*at)->oldest != NULL ? (*at)->oldest->errand : (*at)->errand;
        bool is_same_filter =
            (*at)->script - (*at)->line == r->script - r->line && memcmp((*at)->line, r->line, (size_t)(r->script - r->line)) == 0;
        bool is_predecessor =
            e != NULL && (is_same_filter || (!is_strict && !(*at)->is_judge && filter_wants(&r->filter, e->event, e->name)));
        if (is_predecessor) {
            break;
        }
    }
    return at;
}

/* The old handler takes the place and the line of the new one, and keeps its work. */
static void take_over(struct handler **old, struct handler **fresh)
{
    struct handler *kept = *old, *r = *fresh, before = *kept;
    *old = kept->next;
    *fresh = kept;

    if (kept->reader != r->reader) {
        event_journal_rename(r->h->journal, kept->reader, r->reader);
        kept->reader = r->reader;
        survivors_rename(kept);
        kept->watchers = r->watchers; /* another script must get the state anew */
        r->watchers = before.watchers;
    }

    kept->next = r->next, kept->line = r->line, kept->script = r->script, kept->filter = r->filter;
    r->line = before.line, r->filter = before.filter;
    memcpy(kept->selectors, r->selectors, sizeof kept->selectors);
    kept->is_taken = true;
    handler_free(r);
}

bool handlers_set(struct handlers *h, const struct words *lines, char *error, size_t size)
{
    struct handler *fresh = NULL, **end = &fresh;
    for (size_t i = 0; i < lines->count; i++) {
        *end = parse(h, lines->at[i], error, size);
        if (*end == NULL) {
            drop_all(h, fresh);
            return false;
        }
        end = &(*end)->next;
    }

    for (int pass = 0; pass < 3; pass++) {
        for (struct handler **at = &fresh; *at != NULL; at = &(*at)->next) {
            struct handler **old = pass == 0 ? find(&h->first, (*at)->line) : find_predecessor(&h->first, *at, pass == 1);
            if (*old != NULL && !(*at)->is_taken) {
                take_over(old, at);
            }
        }
    }

    drop_all(h, h->first);
    h->first = fresh;
    h->turn = 0;
    return true;
}

bool handlers_have_watchers(const struct handlers *h)
{
    const struct handler *r = h->first;
    while (r != NULL && r->watchers == NULL) {
        r = r->next;
    }
    return r != NULL;
}

bool handlers_check_store(const struct handlers *h, bool has_store, char *error, size_t size)
{
    return has_store || !handlers_have_watchers(h) ||
           TEXT_FAIL(error, size,
                     "an event handler with service: or kv: needs the shared store: start the agent with --store"
                     " (package: \"store\": true in /etc/hearsay/settings.json)");
}

void handlers_visit(const struct handlers *h, void (*visit)(void *context, const char *filter, const char *script), void *context)
{
    for (const struct handler *r = h->first; r != NULL; r = r->next) {
        if (r->is_judge) {
            char filter[300];
            snprintf(filter, sizeof filter, "judge%s%s", r->cause == NULL ? "" : ":", r->cause == NULL ? "" : r->cause);
            visit(context, filter, r->script);
        }

        for (size_t i = 0; i < r->filter.words.count; i++) {
            visit(context, r->filter.words.at[i], r->script);
        }
        for (const struct watcher *w = r->watchers; w != NULL; w = w->next) {
            visit(context, w->selector, r->script);
        }
    }
}
