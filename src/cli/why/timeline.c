/* SPDX-License-Identifier: MIT
 *
 * See timeline.h.
 */
#include "cli/why/timeline.h"

#include "cli/base/columns.h"
#include "cli/base/wrap.h"

#include <jansson.h>
#include <time.h>

#define TOGETHER_MS 1000 /* a suspicion and its refutation may both be spreading for so long */
#define NAMED_MAX 3
#define NAMED_WIDTH 30
#define OBSERVER_WIDTH_MAX 12

enum kind {
    KIND_NEWS,        /* each observer records it once, so a second record tells of something new */
    KIND_FIRST_PROBE, /* the first one of an episode that failed in this way */
    KIND_MORE_PROBES,
    KIND_CONFIRMATION,
    KIND_BYSTANDER, /* a pause or the isolation of the observer itself */
};

struct entry {
    enum kind kind;
    size_t episode, count;
    const struct recall_record *first, *last;
    const struct recall_record *sickest, *most_paused;
    json_t *names; /* a set, in order of appearance: the observers, or the members that confirmed */
    struct text lines;
};

struct timeline {
    const char *name;
    struct entry *at;
    size_t count;
    size_t episode; /* odd while the member is in trouble */
};

static bool is(const char *a, const char *b)
{
    return strcmp(a, b) == 0;
}

/* ---- merging ---- */

static enum kind kind_of(const struct timeline *t, const struct story_record *r)
{
    if (!is(r->name, t->name)) {
        return KIND_BYSTANDER;
    }
    if (is(r->reason, "probe-failed") && (is(r->event, "note") || is(r->event, "member-suspect"))) {
        return KIND_MORE_PROBES;
    }
    return is(r->reason, "confirmed") ? KIND_CONFIRMATION : KIND_NEWS;
}

/* A probe that raises a suspicion leaves a note, and then the suspicion with the same evidence. Is this record such a note? */
static bool repeats_suspicion(const struct recall *recall, size_t i)
{
    const struct recall_record *note = &recall->at[i], *end = recall->at + recall->count;
    if (!is(note->record.event, "note") || !is(note->record.reason, "probe-failed")) {
        return false;
    }

    for (const struct recall_record *next = note + 1; next < end && next->record.at_ms - note->record.at_ms <= 1; next++) {
        if (is(next->observer, note->observer) && is(next->record.reason, "probe-failed")) {
            return true;
        }
    }
    return false;
}

/* It does not matter from whom, or by which way, an observer has heard the news. */
static bool is_alike(const struct entry *e, enum kind kind, const struct story_record *r)
{
    const struct story_record *first = &e->first->record;
    if (kind == KIND_MORE_PROBES) {
        return (e->kind == KIND_FIRST_PROBE || e->kind == kind) && is(first->stream, r->stream);
    }
    if (e->kind != kind || !is(first->event, r->event)) {
        return false;
    }

    bool is_plain_join = is(r->event, "member-join") && !is(r->reason, "name-reclaimed") && !is(first->reason, "name-reclaimed");
    if (is_plain_join) {
        return is(first->reason, "self") == is(r->reason, "self");
    }
    return is(first->reason, r->reason) && (kind != KIND_NEWS || first->incarnation == r->incarnation);
}

/* The entry that already tells of this record, or NULL. */
static struct entry *find_entry(const struct timeline *t, enum kind kind, const struct recall_record *one)
{
    for (size_t i = t->count; i-- > 0;) {
        struct entry *e = &t->at[i];
        if (is_alike(e, kind, &one->record)) {
            bool is_open = e->episode == t->episode || one->record.at_ms - e->last->record.at_ms <= TOGETHER_MS;
            bool happened_again = kind == KIND_NEWS && json_object_get(e->names, one->observer) != NULL;
            return is_open && !happened_again ? e : NULL;
        }

        bool is_own_suspicion = is(e->first->record.event, "member-suspect") && json_object_get(e->names, one->observer) != NULL;
        if (is_own_suspicion && is(one->record.event, "member-failed")) {
            return NULL; /* an earlier entry would show the verdict before its suspicion */
        }
    }
    return NULL;
}

static struct entry *add_entry(struct timeline *t, enum kind kind, const struct recall_record *one)
{
    const char *event = one->record.event;
    bool is_trouble = is(event, "member-suspect") || is(event, "member-failed") || is(event, "member-leave");
    bool is_return = is(event, "member-alive") || is(event, "member-join");
    if (kind != KIND_MORE_PROBES && (t->episode % 2 == 0 ? is_trouble : is_return)) {
        t->episode++;
    }

    struct entry *e = &t->at[t->count++];
    *e =
        (struct entry){.kind = kind, .episode = t->episode, .first = one, .sickest = one, .most_paused = one, .names = must(json_object())};
    return e;
}

static void add_record(struct timeline *t, const struct recall_record *one)
{
    const struct story_record *r = &one->record;
    enum kind kind = kind_of(t, r);
    struct entry *e = find_entry(t, kind, one);

    bool begins_trouble = is(r->event, "member-suspect") && t->episode % 2 == 0;
    if (kind == KIND_MORE_PROBES && (e == NULL || begins_trouble)) {
        e = add_entry(t, KIND_FIRST_PROBE, one);
    } else if (e == NULL || e->kind == KIND_FIRST_PROBE) {
        e = add_entry(t, kind, one);
    }

    e->count++;
    e->last = one;
    e->sickest = r->own_health > e->sickest->record.own_health ? one : e->sickest;
    e->most_paused = r->own_pause_ms > e->most_paused->record.own_pause_ms ? one : e->most_paused;
    json_object_set_new_nocheck(e->names, kind == KIND_CONFIRMATION ? r->accuser : one->observer, json_null());
}

/* ---- wording ---- */

void timeline_clock(struct text *out, uint64_t at_ms)
{
    time_t seconds = (time_t)(at_ms / 1000);
    struct tm when = {0};
    localtime_r(&seconds, &when);
    text_printf(out, "%02d:%02d:%02d.%03u  ", when.tm_hour, when.tm_min, when.tm_sec, (unsigned)(at_ms % 1000));
}

void timeline_sentence(struct text *out, const struct story_record *record)
{
    char with[1024], without[1024];
    struct story_record healthy = *record;
    healthy.own_health = 0;
    story_sentence(record, with, sizeof with);
    story_sentence(&healthy, without, sizeof without);

    text_puts(out, without);
    if (!is(with, without)) {
        text_printf(out, "; Lifeguard score %llu", (unsigned long long)record->own_health);
    }
}

/* "a, b, c and 7 more", from the name at this index on. */
static void say_names(struct text *out, json_t *names, size_t from)
{
    size_t index = 0, begin = out->size;
    for (void *at = json_object_iter(names); at != NULL; at = json_object_iter_next(names, at), index++) {
        const char *name = json_object_iter_key(at);
        if (index == from + NAMED_MAX || (index > from && out->size - begin + strlen(name) > NAMED_WIDTH)) {
            text_printf(out, " and %zu more", json_object_size(names) - index);
            return;
        }
        if (index >= from) {
            text_printf(out, "%s%s", index == from ? "" : ", ", name);
        }
    }
}

static void say_others(struct text *out, const struct entry *e)
{
    char span[16];
    uint64_t span_ms = e->last->record.at_ms - e->first->record.at_ms;
    if (json_object_size(e->names) > 1) {
        text_puts(out, " (also ");
        say_names(out, e->names, 1);
    } else if (e->kind == KIND_BYSTANDER && e->count > 1) {
        text_printf(out, " (%zu times", e->count);
    } else {
        return;
    }

    if (span_ms > TOGETHER_MS) {
        text_printf(out, ", within %s", columns_age(span, span_ms + 999));
    }
    text_puts(out, ")");
}

/* An observer in a bad state may be the real cause, so the worst is named, unless the entry's sentence has told of it. */
static void say_worst(struct text *out, const struct entry *e)
{
    bool is_told = e->kind != KIND_MORE_PROBES;
    if (!is_told && e->sickest->record.own_health > 0) {
        text_printf(out, "; %s had Lifeguard score %llu", e->sickest->observer, (unsigned long long)e->sickest->record.own_health);
    }
    if (e->most_paused->record.own_pause_ms > 0 && !(is_told && e->most_paused == e->first)) {
        text_printf(out, "; %s was paused for %llu ms", e->most_paused->observer, (unsigned long long)e->most_paused->record.own_pause_ms);
    }
}

/* A verdict repeats the probe that led to it, and a verdict at second hand also the timer of the original one. */
static void drop_repeated_evidence(const struct timeline *t, size_t episode, struct story_record *verdict)
{
    for (const struct entry *e = t->at; e < t->at + t->count; e++) {
        const struct story_record *other = &e->first->record;
        if (e->episode != episode) {
            continue;
        }

        if (e->kind == KIND_FIRST_PROBE && is(other->stream, verdict->stream)) {
            verdict->direct[0] = '\0';
        }
        if (is(verdict->reason, "declared-dead") && is(other->event, "member-failed") && !is(other->reason, "declared-dead")) {
            verdict->timer_max_ms = 0;
        }
    }
}

static void say_entry(struct text *out, const struct timeline *t, const struct entry *e)
{
    struct story_record record = e->first->record;
    if (e->kind == KIND_CONFIRMATION) {
        text_puts(out, "the suspicion was confirmed by ");
        say_names(out, e->names, 0);
        return;
    }

    if (e->kind == KIND_MORE_PROBES) {
        text_printf(out, "%zu more probe%s failed%s", e->count, e->count == 1 ? "" : "s", is(record.stream, "answered") ? " over UDP" : "");
    } else {
        if (is(record.event, "member-failed")) {
            drop_repeated_evidence(t, e->episode, &record);
        }
        timeline_sentence(out, &record);
    }
    say_others(out, e);
    say_worst(out, e);
}

/* ---- layout ---- */

/* 0 if a name is so long that a column for it would leave too little room for the text. */
static int observer_width(const struct timeline *t)
{
    int widest = 0;
    for (size_t i = 0; i < t->count; i++) {
        int width = columns_width(t->at[i].first->observer);
        widest = width > widest ? width : widest;
    }
    return widest <= OBSERVER_WIDTH_MAX ? widest : 0;
}

static void write_entry(const struct timeline *t, struct entry *e, int name_width, int width)
{
    struct text text = {0};
    int padding = name_width > 0 ? name_width - columns_width(e->first->observer) : 0;
    text_printf(&text, "%s" TIMELINE_SAYS "%*s  ", e->first->observer, padding, "");
    say_entry(&text, t, e);

    int indent = TIMELINE_CLOCK_WIDTH + (name_width > 0 ? (int)strlen(TIMELINE_SAYS) + name_width : 0) + 2;
    timeline_clock(&e->lines, e->first->record.at_ms);
    wrap_text(&e->lines, text.data, (struct wrap){.width = width, .column = TIMELINE_CLOCK_WIDTH, .indent = indent});
    text_deinit(&text);
}

static size_t first_shown(const struct timeline *t, int lines_max)
{
    size_t latest_trouble = t->episode % 2 == 1 || t->episode == 0 ? t->episode : t->episode - 1;
    size_t first = t->count;
    int lines = 1; /* the note about what is left out */
    for (size_t i = t->count; i-- > 0;) {
        lines += wrap_count_lines(&t->at[i].lines);
        bool begins_episode = i == 0 || t->at[i - 1].episode != t->at[i].episode;
        if (t->at[i].episode >= latest_trouble || (begins_episode && lines <= lines_max)) {
            first = i;
        }
    }
    return first;
}

void timeline_write(struct text *out, const struct recall *recall, const char *name, int width, int lines_max)
{
    struct timeline t = {.name = name, .at = must(calloc(recall->count + 1, sizeof *t.at))};
    for (size_t i = 0; i < recall->count; i++) {
        if (!repeats_suspicion(recall, i)) {
            add_record(&t, &recall->at[i]);
        }
    }

    int name_width = observer_width(&t);
    for (size_t i = 0; i < t.count; i++) {
        write_entry(&t, &t.at[i], name_width, width);
    }

    size_t first = first_shown(&t, lines_max);
    if (first > 0) {
        text_printf(out, "(%zu earlier %s left out; --all shows everything)\n", first, first == 1 ? "entry is" : "entries are");
    }
    for (size_t i = 0; i < t.count; i++) {
        text_puts(out, i >= first ? t.at[i].lines.data : "");
        text_deinit(&t.at[i].lines);
        json_decref(t.at[i].names);
    }
    free(t.at);
}
