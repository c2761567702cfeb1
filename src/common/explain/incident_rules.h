/* SPDX-License-Identifier: MIT
 *
 * What the rules of incidents.h share.
 */
#ifndef HEARSAY_EXPLAIN_INCIDENT_RULES_H
#define HEARSAY_EXPLAIN_INCIDENT_RULES_H

#include "common/explain/incidents.h"

#define ANY_TIME (INT64_MIN / 2)
#define NEWS_MS 2000 /* members see the same thing so far apart */
#define SIGNS_OF_A_PROCESS (FACTS(OCCUPIED) | FACTS(TURNED_AWAY))

/* Some facts about one party, summed up. */
struct tally {
    uint32_t facts;
    uint64_t count;
    int64_t first_ms, last_ms; /* ANY_TIME without facts */
    const struct fact *newest;
};

/* Of the facts of these kinds that were last seen at from_ms or later. */
struct tally tally_of(const struct evidence *e, uint32_t party, uint64_t kinds, int64_t from_ms);

static inline bool party_is_listed(const struct party *p)
{
    return p->status == HEARSAY_ALIVE || p->status == HEARSAY_SUSPECT || p->status == HEARSAY_LEAVING;
}

/* Does it fail to answer, by more than one lost question? */
bool party_is_absent(const struct evidence *e, uint32_t party);
/* When an absent member fell silent. */
int64_t party_silent_since(const struct evidence *e, uint32_t party);
/* How connections to a member have ended since it fell silent. */
struct tally party_connections(const struct evidence *e, uint32_t party, uint64_t kinds);
/* The fact with the highest count among those that tally_of would sum up, or NULL. */
const struct fact *party_longest_series(const struct evidence *e, uint32_t party, uint64_t kinds, int64_t from_ms);
/* When its process started, by its own word. ANY_TIME if it has not sent its facts. */
int64_t party_started_at(const struct evidence *e, uint32_t party);
uint32_t parties_listed(const struct evidence *e);
/* Does no incident explain its absence yet? */
bool party_is_unexplained(const struct incidents *all, uint32_t party);

/* Both return NULL if the list is full. incidents_share finds the incident of this cause, so that equal causes form one. */
struct incident *incidents_open(struct incidents *all, enum cause cause);
struct incident *incidents_share(struct incidents *all, enum cause cause);
/* Adds the member to the incident of this cause. Returns that incident if it needs a proof, which its first member gives. What is over
 * happened to each member at its own time, so the member in focus gets an incident of its own. */
struct incident *incidents_blame(struct incidents *all, enum cause cause, uint32_t party, int64_t since_ms);
/* All three do nothing without an incident. */
void incident_quote(const struct evidence *e, struct incident *incident, const struct fact *f);
void incident_add(struct incident *incident, uint32_t party, enum role role, int64_t since_ms);
void incident_prove(struct incident *incident, const char *format, ...) __attribute__((format(printf, 2, 3)));
uint32_t incident_first(const struct evidence *e, const struct incident *incident);
/* Does an incident explain such a fact? Either party may be NOBODY. */
bool incidents_cover(const struct incidents *all, enum fact_kind kind, uint32_t observer, uint32_t subject);

/* incident_addresses.c: who has a member's address now. */
void find_shared_addresses(struct incidents *all);
void find_refusals(struct incidents *all);
void rule_address_in_use(struct incidents *all, uint32_t p);
/* incident_series.c: what happens again and again. */
void rule_restart_loop(struct incidents *all, uint32_t p);
void rule_orderly_cycles(struct incidents *all, uint32_t p);
void rule_flapping(struct incidents *all, uint32_t p);
void add_histories(struct incidents *all);
/* incident_delays.c: slow members and links. */
void rule_own_stalls(struct incidents *all, uint32_t p);
void rule_seen_stalls(struct incidents *all, uint32_t p);
void find_slow_links(struct incidents *all);
/* incident_missing.c */
void find_missing(struct incidents *all);
/* incident_paths.c: blames the common ends of the paths that have such facts. */
void find_bad_paths(struct incidents *all, enum cause cause, uint64_t kinds);
/* incident_silences.c */
void find_lost_address(struct incidents *all);
void find_no_route(struct incidents *all);
void rule_no_hub(struct incidents *all, uint32_t p);
void find_never_answered(struct incidents *all);
void find_silences(struct incidents *all);
void find_healed_cuts(struct incidents *all);

#endif
