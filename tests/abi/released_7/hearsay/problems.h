/* SPDX-License-Identifier: MIT
 *
 * The current problems of a node, in words and with a remedy: the list that the agent shows in its log, its metrics and `hearsay status`.
 * doc/problems.md describes every kind.
 *
 * Each node keeps such a list. For a list of your own, give it each event of the node, and let it check the node about once a second. A
 * program may report its own problems too. A list belongs to the node's thread, and `now` is the node's clock.
 */
#ifndef HEARSAY_PROBLEMS_H
#define HEARSAY_PROBLEMS_H

#include <hearsay/services.h>

#ifdef __cplusplus
extern "C" {
#endif

#define HEARSAY_PROBLEMS_OF_A_KIND 16 /* one further entry, about "...", stands for all others of that kind */
#define HEARSAY_PROBLEM_TEXT_MAX 511  /* bytes; a longer text is cut, and so is an `about` beyond HEARSAY_NAME_MAX */
#define HEARSAY_UNTIL_ENDED UINT64_MAX

enum hearsay_severity { HEARSAY_WARNING = 0, HEARSAY_CRITICAL = 1 };

/* Must outlive the list. */
struct hearsay_problem_kind {
    const char *id; /* such as "disk-full"; it stays the same in later releases, while texts may change */
    enum hearsay_severity severity;
    bool blocks_readiness; /* a fault of this node, so clients should use another one */
    const char *remedy;
};

/* Valid until the list is changed. */
struct hearsay_problem {
    const struct hearsay_problem_kind *kind;
    const char *about; /* a member, service, address or setting; "" for this node */
    const char *text;  /* may contain names that other nodes chose */
    uint64_t since_us; /* now - since_us is its age, also if it began before the zero of the clock */
};

struct hearsay_problems;

/* Called when a problem begins and when it ends. It must not change the list. */
typedef void hearsay_problems_observer(void *context, const struct hearsay_problem *problem, bool has_ended);

/* Returns the node's own list, which `hearsay status` shows, or NULL without the option diagnosis. The node updates and frees it. */
HEARSAY_API struct hearsay_problems *hearsay_node_problems(struct hearsay_node *node);
/* Creates a list; allocator and observer may be NULL. Returns NULL if memory is out. A problem that finds no memory later is left out. */
HEARSAY_API struct hearsay_problems *hearsay_problems_create(const struct hearsay_allocator *allocator, hearsay_problems_observer *observer,
                                                             void *context);
/* Frees the list. */
HEARSAY_API void hearsay_problems_destroy(struct hearsay_problems *list);
/* Takes an event of the node. Hand in every event. */
HEARSAY_API void hearsay_problems_on_event(struct hearsay_problems *list, uint64_t now, const struct hearsay_event *event);
/* Applies all rules and ends the problems that are over. It looks at every member. services may be NULL. */
HEARSAY_API void hearsay_problems_check(struct hearsay_problems *list, uint64_t now, const struct hearsay_node *node,
                                        struct hearsay_services *services);
/* Returns the first problem if previous is NULL, and NULL after the last. Critical problems come first. */
HEARSAY_API const struct hearsay_problem *hearsay_problems_next(const struct hearsay_problems *list,
                                                                const struct hearsay_problem *previous);

/* Begins a problem, or renews it and replaces its text. It lasts for_us, or HEARSAY_UNTIL_ENDED. about may be NULL. */
HEARSAY_API void hearsay_problems_report(struct hearsay_problems *list, uint64_t now, const struct hearsay_problem_kind *kind,
                                         const char *about, const char *text, uint64_t for_us);
/* Ends a problem that hearsay_problems_report began. */
HEARSAY_API void hearsay_problems_end(struct hearsay_problems *list, const struct hearsay_problem_kind *kind, const char *about);

#ifdef __cplusplus
}
#endif
#endif
