/* SPDX-License-Identifier: MIT
 *
 * Reads evidence from JSON, and writes incidents as JSON. doc/problems.md describes both.
 */
#ifndef HEARSAY_EXPLAIN_INCIDENT_JSON_H
#define HEARSAY_EXPLAIN_INCIDENT_JSON_H

#include "common/explain/incidents.h"

#include <jansson.h>

/* Adds a member's document "problems", which it wrote at written_ms of the asker's clock. It leaves out what makes no sense. */
void evidence_read(struct evidence *e, const char *member, const json_t *document, int64_t written_ms);
/* Appends the incidents as items of a JSON list. */
void incidents_json(const struct incidents *all, struct text *items);

#endif
