/* SPDX-License-Identifier: MIT
 *
 * Reports what an operator should know about the join rounds (rounds.h): that the node is the first, that it has not joined, or that
 * seeds stay silent.
 */
#ifndef HEARSAY_LIFECYCLE_SEED_REPORT_H
#define HEARSAY_LIFECYCLE_SEED_REPORT_H

#include "core/base/print.h"
#include "core/base/seed_facts.h"
#include "core/lifecycle/rounds.h"

/* Have at least half of the list's hosts never answered? Adds them to the report. */
bool seed_report_count_silent(const struct rounds *r, const struct seed_list *list, struct hearsay_seed_report *report);
struct hearsay_seed_report seed_report_of(const struct rounds *r, const struct lifecycle *life, uint64_t host_now);
/* Counts the addresses that have never answered, and the names that have none. list and names may be nullptr. */
struct unheard_seeds seed_report_unheard(const struct rounds *r, const struct seed_list *list, struct printer *names);
/* list may be NULL. */
struct seed_facts seed_report_facts(const struct rounds *r, const struct seed_list *list);

#endif
