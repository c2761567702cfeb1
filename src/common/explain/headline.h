/* SPDX-License-Identifier: MIT
 *
 * Sums up what is worth a look although it is no problem, such as unhealthy instances and notes. It is the first line of `hearsay status`,
 * which is all that many people read, the top of the agent's page, and a note of `hearsay doctor`.
 */
#ifndef HEARSAY_EXPLAIN_HEADLINE_H
#define HEARSAY_EXPLAIN_HEADLINE_H

#include "common/text.h"

#include <jansson.h>

#define HEADLINE_ALL_WELL "No problems."

enum headline_fact {
    HEADLINE_UNSERVED, /* names a service without a healthy instance */
    HEADLINE_FAILING,  /* names the service of an unhealthy instance */
    HEADLINE_RESTING,  /* names the node of an instance in maintenance */
};

/* Facts about services are collected in a text, since a large catalog takes many turns of the agent's loop. */
void headline_note(struct text *facts, enum headline_fact fact, const char *name);
/* Returns a sentence to be freed, or nullptr if there is nothing to say. problems is an answer of GET /v1/problems?all. */
[[nodiscard]] char *headline_of(const json_t *problems, const struct text *facts, size_t suspects);

#endif
