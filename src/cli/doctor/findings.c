/* SPDX-License-Identifier: MIT
 *
 * See findings.h.
 */
#include "cli/doctor/findings.h"

#include "cli/status/problem_text.h"
#include "common/rpc/json.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#define EVIDENCE_SHOWN 12

static const char *const words[] = {"problem", "warning", "note"};
static const char *const colours[] = {"\033[1;31m", "\033[1;33m", "\033[1;36m"};

struct finding *findings_add(struct findings *f, enum severity severity, const char *kind, const char *next, const char *format, ...)
{
    va_list arguments;
    char *sentence;
    va_start(arguments, format);
    sentence = must(vasprintf(&sentence, format, arguments) < 0 ? NULL : sentence);
    va_end(arguments);
    f->at = must(reallocarray(f->at, f->count + 1, sizeof *f->at));
    f->at[f->count] = (struct finding){severity, kind, must(strdup(next)), sentence, {NULL, 0}, f->count, .incident = -1};
    return &f->at[f->count++];
}

void finding_show(struct finding *finding, const char *format, ...)
{
    va_list arguments;
    char *line;
    va_start(arguments, format);
    line = must(vasprintf(&line, format, arguments) < 0 ? NULL : line);
    va_end(arguments);
    if (text_is_utf8(bytes_of_string(line))) {
        lists_add_word(&finding->evidence, line);
    }
    free(line);
}

void findings_about(struct findings *f, size_t from, const char *name)
{
    for (size_t i = from; i < f->count; i++) {
        lists_add_word(&f->at[i].about, name);
    }
}

static int worse(const void *left, const void *right)
{
    const struct finding *a = left, *b = right;
    if (a->severity != b->severity) {
        return a->severity < b->severity ? -1 : 1;
    }
    return a->number < b->number ? -1 : a->number > b->number;
}

void findings_sort(struct findings *f)
{
    if (f->count > 0) {
        qsort(f->at, f->count, sizeof f->at[0], worse);
    }
}

size_t findings_serious(const struct findings *f)
{
    size_t count = 0;
    for (size_t i = 0; i < f->count; i++) {
        count += f->at[i].severity != FINDING_NOTE;
    }
    return count;
}

void finding_print(const struct finding *one, bool has_colour)
{
    size_t lines = one->evidence.count;
    int column = (int)strlen("problem  ");
    printf("\n%s%-7s%s  ", has_colour ? colours[one->severity] : "", words[one->severity], has_colour ? "\033[0m" : "");
    problem_print_wrapped(one->sentence, column, column);
    for (size_t j = 0; j < lines && j < EVIDENCE_SHOWN; j++) {
        problem_print_wrapped(one->evidence.at[j], printf("           "), column + 4);
    }
    if (lines > EVIDENCE_SHOWN) {
        printf("           and %zu more\n", lines - EVIDENCE_SHOWN);
    }
    if (one->next[0] == '\0') {
        return;
    }
    column = printf("         next: ");
    problem_print_wrapped(one->next, column, column);
}

void findings_json(const struct findings *f, struct text *items)
{
    for (size_t i = 0; i < f->count; i++) {
        const struct finding *one = &f->at[i];
        struct text evidence = {0};
        for (size_t j = 0; j < one->evidence.count; j++) {
            json_item_str(&evidence, one->evidence.at[j]);
        }
        json_item(items, FIELDS(field_str("severity", words[one->severity]), field_str("kind", one->kind),
                                field_str("finding", one->sentence), field_list("evidence", &evidence), field_str("next", one->next),
                                FIELD_IF(one->incident >= 0, field_int("incident", one->incident))));
        text_deinit(&evidence);
    }
}

void findings_free(struct findings *f)
{
    for (size_t i = 0; i < f->count; i++) {
        free(f->at[i].next);
        free(f->at[i].sentence);
        lists_free_words(&f->at[i].evidence);
        lists_free_words(&f->at[i].about);
    }
    free(f->at);
}
