/* SPDX-License-Identifier: MIT
 *
 * Keeps the present problems of a node, the most severe first. Each kind has its own limit, so a flood of one kind hides no other.
 */
#include "core/problems/problem_list.h"

#include "core/base/print.h"

/* One entry about "..." replaces the problems beyond the limit. Nobody reports its end, so it expires after this time. */
#define PROBLEM_OVERFLOW_US (600 * PROBLEM_SECOND)

struct hearsay_problems *hearsay_problems_create(const struct hearsay_allocator *allocator, hearsay_problems_observer *observer,
                                                 void *context)
{
    struct hearsay_allocator memory = allocator == NULL || allocator->resize == NULL ? memory_system : *allocator;
    struct hearsay_problems *list = memory_zeros(&memory, sizeof *list);
    if (list != NULL) {
        *list = (struct hearsay_problems){.memory = memory, .observer = observer, .context = context};
    }
    return list;
}

static void remove_problem(struct hearsay_problems *list, struct problem_entry **at)
{
    struct problem_entry *entry = *at;
    *at = entry->next;
    if (entry->is_shown && list->observer != NULL) {
        list->observer(list->context, &entry->problem, true);
    }
    memory_free(&list->memory, entry);
}

void hearsay_problems_destroy(struct hearsay_problems *list)
{
    if (list == NULL) {
        return;
    }

    struct hearsay_allocator memory = list->memory;
    list->observer = NULL;
    while (list->first != NULL) {
        remove_problem(list, &list->first);
    }
    memory_free(&memory, list);
}

static bool is_problem(const struct problem_entry *entry, const char *id, const char *about)
{
    struct hearsay_bytes wanted = bytes_of_string(about);
    if (wanted.size > HEARSAY_NAME_MAX) {
        wanted.size = HEARSAY_NAME_MAX;
    }
    return bytes_equal(bytes_of_string(entry->about), wanted) && bytes_equal(bytes_of_string(entry->problem.kind->id), bytes_of_string(id));
}

struct problem_entry *problem_list_find(const struct hearsay_problems *list, const char *id, const char *about)
{
    struct problem_entry *entry = list->first;
    while (entry != NULL && !is_problem(entry, id, about)) {
        entry = entry->next;
    }
    return entry;
}

static bool has_room_for_problem(const struct hearsay_problems *list, const struct hearsay_problem_kind *kind)
{
    unsigned count = 0;
    for (const struct problem_entry *entry = list->first; entry != NULL; entry = entry->next) {
        if (entry->problem.kind == kind && !is_problem(entry, kind->id, "...")) {
            count++;
        }
    }
    return count < HEARSAY_PROBLEMS_OF_A_KIND;
}

static struct problem_entry *add_problem(struct hearsay_problems *list, const struct hearsay_problem *problem, uint64_t after_us)
{
    struct problem_entry *entry = memory_zeros(&list->memory, sizeof *entry), **at = &list->first;
    if (entry == NULL) {
        return NULL;
    }

    while (*at != NULL && (*at)->problem.kind->severity >= problem->kind->severity) {
        at = &(*at)->next;
    }

    struct printer about = print_begin(entry->about, sizeof entry->about);
    print_text(&about, problem->about);
    entry->problem = (struct hearsay_problem){problem->kind, entry->about, entry->text, problem->since_us};
    entry->shown_at = list->now + after_us;
    entry->next = *at;
    *at = entry;
    return entry;
}

/* Brief conditions that keep replacing each other renew the overflow entry, although none of them lasts long enough to be shown. */
static bool is_idle_overflow(const struct hearsay_problems *list, const struct problem_entry *overflow)
{
    const struct problem_entry *shown = list->first;
    while (shown != NULL && !(shown->is_shown && shown->problem.kind == overflow->problem.kind)) {
        shown = shown->next;
    }
    return shown == NULL && is_problem(overflow, overflow->problem.kind->id, "...");
}

static void show_problem_if_due(struct hearsay_problems *list, struct problem_entry *entry)
{
    if (!entry->is_shown && list->now >= entry->shown_at && !is_idle_overflow(list, entry)) {
        entry->is_shown = true;
        if (list->observer != NULL) {
            list->observer(list->context, &entry->problem, false);
        }
    }
}

static void renew_problem(struct hearsay_problems *list, struct hearsay_problem problem, uint64_t after_us, uint64_t for_us)
{
    struct problem_entry *entry = problem_list_find(list, problem.kind->id, problem.about);
    if (entry == NULL && !has_room_for_problem(list, problem.kind)) {
        problem.about = "...";
        problem.text = "There are more problems of this kind than the list shows.";
        if (for_us > PROBLEM_OVERFLOW_US) {
            for_us = PROBLEM_OVERFLOW_US;
        }
        entry = problem_list_find(list, problem.kind->id, problem.about);
    }

    if (entry == NULL) {
        entry = add_problem(list, &problem, after_us);
    }
    if (entry == NULL || entry->problem.kind != problem.kind) { /* if the host and a rule report the same id, the first stays */
        return;
    }

    struct printer text = print_begin(entry->text, sizeof entry->text);
    print_text(&text, problem.text);
    entry->ends_at = for_us > UINT64_MAX - list->now ? UINT64_MAX : list->now + for_us;
    show_problem_if_due(list, entry);
}

void problem_list_put(struct hearsay_problems *list, const struct problem_rule *rule, const char *about, uint64_t since_us,
                      const char *const *pieces)
{
    char text[HEARSAY_PROBLEM_TEXT_MAX + 1];
    struct printer printer = print_begin(text, sizeof text);
    print_pieces(&printer, pieces);
    renew_problem(list, (struct hearsay_problem){&rule->kind, about, text, since_us}, rule->after_us, rule->for_us);
}

void problem_list_sweep(struct hearsay_problems *list)
{
    for (struct problem_entry **at = &list->first; *at != NULL;) {
        if ((*at)->ends_at < list->now) {
            remove_problem(list, at);
        } else {
            show_problem_if_due(list, *at);
            at = &(*at)->next;
        }
    }
}

void hearsay_problems_report(struct hearsay_problems *list, uint64_t now, const struct hearsay_problem_kind *kind, const char *about,
                             const char *text, uint64_t for_us)
{
    list->now = now;
    renew_problem(list, (struct hearsay_problem){kind, about == NULL ? "" : about, text == NULL ? "" : text, now}, 0, for_us);
}

void hearsay_problems_end(struct hearsay_problems *list, const struct hearsay_problem_kind *kind, const char *about)
{
    struct problem_entry **at = &list->first;
    while (*at != NULL && ((*at)->problem.kind != kind || !is_problem(*at, kind->id, about))) {
        at = &(*at)->next;
    }
    if (*at != NULL) {
        remove_problem(list, at);
    }
}

const struct hearsay_problem *hearsay_problems_next(const struct hearsay_problems *list, const struct hearsay_problem *previous)
{
    const struct problem_entry *entry = previous == NULL ? list->first : ((const struct problem_entry *)previous)->next;
    while (entry != NULL && !entry->is_shown) {
        entry = entry->next;
    }
    return entry == NULL ? NULL : &entry->problem;
}
