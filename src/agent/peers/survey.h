/* SPDX-License-Identifier: MIT
 *
 * The problems and facts of all members, and their incidents.
 * The agent fetches their lists only while somebody looks, and more seldom in a large cluster, so that at most
 * 100 members answer in a second.
 */
#ifndef HEARSAY_AGENT_SURVEY_H
#define HEARSAY_AGENT_SURVEY_H

#include "agent/agent.h"
#include "agent/base/fields.h"

#define SURVEY_EVERY_MS 5000 /* for those who keep looking */

#define SURVEY_NEWEST 0 /* in place of a round's number */

/* Begins a round unless the last one is younger than age_ms. Returns the number of the newest round. */
uint32_t survey_want(struct agent *agent, uint64_t age_ms);
/* Is this round still under way? Later ones do not count, so that readers do not wait for each other. */
bool survey_is_in_round(const struct agent *agent, uint32_t round);
bool survey_is_asking(const struct agent *agent);

/* A client of RPC may take each incident for a fault, so it gets notes only if it asks for them. */
enum survey_notes { SURVEY_WITHOUT_NOTES, SURVEY_WITH_NOTES };
/* Begins the JSON of GET /v1/problems?all: our own document of problems, and what the others said last. round is the one that
 * the reader waits for. */
void survey_list(struct agent *agent, struct hearsay_bytes own, bool is_ready, enum survey_notes notes, uint32_t round,
                 struct listing *rows, struct text *out);

enum survey_scope { SURVEY_OWN, SURVEY_ALL };
struct survey_verdict {
    struct text incidents; /* items of a JSON list */
    struct text diagnosis; /* lines */
};
/* What the same documents say about one member. It asks nobody. Both texts are empty if no member can have this name. */
struct survey_verdict survey_judge(struct agent *agent, struct hearsay_bytes own, const char *member, enum survey_scope scope);
void survey_verdict_deinit(struct survey_verdict *verdict);

#endif
