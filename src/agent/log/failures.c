/* SPDX-License-Identifier: MIT
 *
 * See failures.h.
 */
#include "agent/log/failures.h"

#include "agent/log/problems.h"

#include <uv.h>

/* Anybody who reaches a port can send a wrong token, so this problem never makes the node unready. */
#define CLIENTS_FAILING(remedy) {"clients-failing", HEARSAY_WARNING, false, remedy}

static const struct sort {
    const char *word, *about; /* no service can have the latter as its name */
    uint64_t least;           /* failures in a streak. A person who lacks a right may well try several times */
    struct hearsay_problem_kind kind;
} sorts[FAILURE_SORTS] = {
    [FAILURE_REFUSED] = {"refused", "refused requests", 8,
                         CLIENTS_FAILING("Find the client on that host or its network, and give it the token or the right that it lacks.")},
    [FAILURE_UNAVAILABLE] = {"unavailable", "unserved requests", 5,
                             CLIENTS_FAILING("Do what the error says, or look for a client that holds many requests open.")},
    [FAILURE_UNCONFIRMED] = {"unconfirmed", "unconfirmed writes", 5,
                             CLIENTS_FAILING("Check the disks of that host and of the other members with `iostat -x`.")},
    [FAILURE_NO_INSTANCE] = {"no_instance", "", 5,
                             CLIENTS_FAILING("Start the service and register it again. If it is retired, stop those clients.")},
};

static uint64_t totals[FAILURE_SORTS];
static struct streak streaks[FAILURE_SORTS];

/* A critical problem of the agent itself, such as disk-full, already says why it cannot serve. */
static bool is_explained(enum failure sort)
{
    for (const struct hearsay_problem *p = problems_next(NULL); p != NULL && p->kind->severity == HEARSAY_CRITICAL; p = problems_next(p)) {
        if (p->about[0] == '\0') {
            return sort != FAILURE_REFUSED;
        }
    }
    return false;
}

void failures_note(enum failure sort, const char *error)
{
    struct streak *streak = &streaks[sort];
    failures_count(sort);
    if (is_explained(sort)) {
        *streak = (struct streak){0};
        return;
    }

    streak_add(streak, uv_hrtime() / 1000000);
    if (streak_is_lasting(streak, sorts[sort].least)) {
        problem_seen(&sorts[sort].kind, sorts[sort].about, streak_patience_ms(streak), "Clients keep getting the error \"%s\".", error);
    }
}

void failures_count(enum failure sort)
{
    totals[sort]++;
}

void failures_report_service(const char *name, const struct streak *lookups)
{
    const struct sort *sort = &sorts[FAILURE_NO_INSTANCE];
    if (streak_is_lasting(lookups, sort->least)) {
        problem_seen(&sort->kind, name, streak_patience_ms(lookups),
                     "Clients keep asking for the service %s, and get no instance. It was down, and is no longer registered.", name);
    }
}

void failures_end_service(const char *name)
{
    problem_end(&sorts[FAILURE_NO_INSTANCE].kind, name);
}

uint64_t failures_total(enum failure sort)
{
    return totals[sort];
}

const char *failures_word(enum failure sort)
{
    return sorts[sort].word;
}
