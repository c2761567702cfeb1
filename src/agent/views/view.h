/* SPDX-License-Identifier: MIT
 *
 * What the agent shows of its members, its figures, its records and its store. Each view is described once, as a list of fields. RPC sends
 * it as msgpack, and HTTP as JSON. A new field is one line in its view, and appears in both. `face` only selects among the
 * older fields, which RPC and HTTP were released with under different names.
 */
#ifndef HEARSAY_AGENT_VIEW_H
#define HEARSAY_AGENT_VIEW_H

#include "agent/peers/survey.h"
#include "agent/base/fields.h"
#include "agent/ops/ops.h"

enum face { FACE_RPC, FACE_HTTP };

#define FOR_RPC(field) (face == FACE_RPC ? (field) : field_none())
#define FOR_HTTP(field) (face == FACE_HTTP ? (field) : field_none())
#define FACE_OF(rows) ((rows)->is_json ? FACE_HTTP : FACE_RPC)
#define NAMED(rpc, http) (face == FACE_RPC ? (rpc) : (http))

/* Appends one value in msgpack. */
typedef void view(const struct agent *agent, enum face face, struct text *out);
view view_status, view_store_figures;

/* Makes rows of the flight recorder's newest `most` records: those about this member, or about all if name is empty. */
void view_records(const struct agent *agent, struct hearsay_bytes name, size_t most, struct listing *rows);
/* These begin a long list. The last one is the JSON of GET /v1/problems?all, for RPC too. */
listing_writer view_members, view_store;
void view_spread(const struct spreading *s, struct listing *rows, struct text *out);
/* {"index":…,"services":[…]}, for RPC too. */
void view_catalog(const struct agent *agent, const struct catalog_query *query, struct listing *rows, struct text *out);
/* Appends one instance to an open JSON list. */
void view_instance(const struct agent *agent, const struct hearsay_service *service, struct text *out);
/* prometheus.c: Prometheus' text format. accept is the request's header, by which scrapers are known. */
void view_metrics(const struct agent *agent, const char *names, const char *accept, struct text *out);

#define KV_INCOMPLETE "it is not here, but %s: ask another agent" /* with the gap */
/* {Key, Size, Hlc, Origin, Writer, TTL, Value}; TTL is what is left of it in ms, 0 = it stays. HTTP gets its JSON. */
void kv_write_entry(struct text *out, enum face face, struct agent *agent, const struct hearsay_entry *entry, uint64_t unix_ms,
                    bool has_value);
/* The same with Change and Event: "put" or "delete". */
void kv_write_change(struct text *out, struct agent *agent, const struct hearsay_entry *entry, uint64_t unix_ms, uint64_t change);

/* Offers the documents that `hearsay status` and `hearsay debug` collect from members (peers/documents.h). */
void support_offer(struct agent *agent);

/* False with a line in error if the address book cannot be read. */
bool health_open(struct agent *agent, char *error, size_t size);
/* Applies the rules now, so that a reader sees no stale entry. part is the agent. */
void health_check(void *part);
/* Appends why this agent is not ready, if it is not. */
bool health_is_ready(struct agent *agent, struct text *why);
/* Appends the JSON of GET /v1/problems, and returns whether the agent is ready. */
bool health_json(struct agent *agent, struct text *out);
/* The incidents of one member, and the conclusion of `hearsay why`. */
struct survey_verdict health_judge(struct agent *agent, const char *member, enum survey_scope scope);
/* Begins the JSON of the problems of all members. */
void health_survey(struct agent *agent, enum survey_notes notes, uint32_t round, struct listing *rows, struct text *out);
/* Begins the JSON of GET /v1/problems?all: the same, and what `hearsay status` makes of it. */
listing_writer health_overview;

#define VIEW_TAGS_BYTES ((size_t)2 * HEARSAY_META_MAX)
/* The tags as a map. */
struct hearsay_bytes view_tags(const struct hearsay_member *member, uint8_t room[VIEW_TAGS_BYTES]);

#endif
