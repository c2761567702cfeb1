/* SPDX-License-Identifier: MIT
 *
 * What a census shows, as findings; incidents.h finds their causes. Three kinds: what one node answers (reach), what observers say of one member
 * (views), and what holds for the cluster as a whole. They look only at the census; nothing here sends anything.
 */
#ifndef HEARSAY_CLI_DIAGNOSIS_H
#define HEARSAY_CLI_DIAGNOSIS_H

#include "cli/doctor/census.h"
#include "cli/doctor/findings.h"
#include "common/explain/problem_set.h"

/* Part of diagnosis_of_cluster: which products these are, whether they fit together, and whether their own states agree. */
void diagnosis_of_products(const struct census *c, bool is_split, struct findings *f);
/* Members that advertise a wrong address, and failed ones without any. */
void diagnosis_of_addresses(const struct census *c, struct findings *f);
/* This host reaches no member at its own address: that fact, and the members that the views doubt. */
void diagnosis_of_outside(const struct census *c, struct findings *f);
/* Part of diagnosis_of_cluster: compares views by their members alone, when it is not known whose they are. Answers whether it is in parts. */
bool diagnosis_of_unknown_views(const struct census *c, struct findings *f);
/* Members that the seeds' names do not lead to. */
void diagnosis_of_seeds(const struct census *c, struct findings *f);
void diagnosis_of_reach(const struct census *c, struct findings *f);
/* Then they probably share the slow link, and what gets lost on it says nothing about a member. */
bool diagnosis_all_paths_are_slow(const struct census *c);
/* is_split: the cluster is in parts, so that what one part says of members of another needs no finding of its own. */
void diagnosis_of_views(const struct census *c, bool is_split, struct findings *f);
/* Answers whether the cluster is in parts. */
bool diagnosis_of_cluster(const struct census *c, struct findings *f);
/* Adds the problems that the members report themselves. The findings borrow from the result: release it after them. */
struct problem_set diagnosis_of_reports(const struct census *c, struct findings *f);
/* Adds what `hearsay status` at the local agent calls worth a look. Call it after the other findings are in. */
void diagnosis_of_summary(struct findings *f);
/* Finds the incidents, and gives their remedies to the findings that they explain. The incidents borrow from the result, and that from
 * the census. */
struct evidence *diagnosis_of_incidents(const struct census *c, struct findings *f, struct incidents *out);
/* Returns them as a JSON list, with remedies in the product's own words. */
json_t *diagnosis_list_incidents(const struct census *c, const struct incidents *incidents);
/* The id of the incident or finding that the first line must name although all findings are notes, or NULL. */
const char *diagnosis_headline(const struct findings *f, const json_t *incidents);

#endif
