/* SPDX-License-Identifier: MIT
 *
 * Findings: what is wrong, worst first, each with its evidence and what to do next. It knows nothing of clusters.
 */
#ifndef HEARSAY_CLI_FINDINGS_H
#define HEARSAY_CLI_FINDINGS_H

#include "agent/base/lists.h"

#include <stdbool.h>
#include <stddef.h>

enum severity { FINDING_PROBLEM, FINDING_WARNING, FINDING_NOTE };

struct finding {
    enum severity severity;
    const char *kind; /* one word for programs */
    char *next;       /* what to do about it */
    char *sentence;
    struct words evidence; /* lines */
    size_t number;         /* in the order in which they were found */
    struct words about;    /* the names of the members at which doctor has seen it */
    const struct shared_problem *report; /* or the problem that members report */
    int incident;                        /* the index of the one that explains it, or -1 */
    bool is_repeat;                      /* an earlier finding mentions it, so only JSON and --all show it */
};

struct findings {
    struct finding *at;
    size_t count;
};

/* Adds one; the answer lives until the next. */
struct finding *findings_add(struct findings *f, enum severity severity, const char *kind, const char *next, const char *format, ...)
    __attribute__((format(printf, 5, 6)));
/* Adds a symptom, which names no cause. diagnosis_of_incidents gives it the next step. */
#define findings_observe(f, severity, kind, ...) findings_add(f, severity, kind, "", __VA_ARGS__)
void finding_show(struct finding *finding, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* The findings from this index on are about this member. */
void findings_about(struct findings *f, size_t from, const char *name);
/* Worst first, otherwise as found. */
void findings_sort(struct findings *f);
/* Problems and warnings; notes do not count. */
size_t findings_serious(const struct findings *f);
void finding_print(const struct finding *one, bool has_colour);
/* Appends them as items of a JSON list. */
void findings_json(const struct findings *f, struct text *items);
void findings_free(struct findings *f);

#endif
