/* SPDX-License-Identifier: MIT
 *
 * Slow members and slow links. Both make answers late, and late answers look like loss, a firewall, a wrong clock or a bad disk. So these
 * rules run first, and absorb all that. A slow process leaves its kernel fast, and a slow link does not; that tells them apart.
 *
 * A delay that harms nothing is a note, because some links are long and some hosts are busy.
 */
#include "common/explain/incident_rules.h"

#define STALLS 3
#define STALLED_MS 3000   /* in all */
#define CALM_MIN_MS 10000 /* an idle process notices only some of its stalls */
#define RETURNS 2
#define LATELY_MS 30000
#define HARMFUL_MS 800 /* more than a satellite needs */

static bool is_in_doubt(const struct evidence *e, uint32_t p)
{
    return party_is_absent(e, p) || e->parties[p].reply == REPLY_MISSING ||
           tally_of(e, p, FACTS(REFUTED) | FACTS(FAILED), e->now_ms - LATELY_MS).facts > 0;
}

/* As incidents_blame, but the incident stays a note unless one of its members is harmed. */
static struct incident *blame_delay(struct incidents *all, enum cause cause, uint32_t p, int64_t since_ms, bool is_harmful)
{
    struct incident *incident = incidents_share(all, cause);
    if (incident != NULL && (is_harmful || incident->member_count == 0)) {
        incident->weight = is_harmful ? WEIGHT_WARNING : WEIGHT_NOTE;
    }
    return incidents_blame(all, cause, p, since_ms);
}

/* The stalls go on until the process has run three times as long as it did between them. */
void rule_own_stalls(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    const struct fact *stalls = tally_of(e, p, FACTS(STALLED), ANY_TIME).newest;
    if (stalls == NULL || stalls->count < STALLS || stalls->total < STALLED_MS || !party_is_unexplained(all, p)) {
        return;
    }

    int64_t span_ms = stalls->last_ms - stalls->first_ms, calm_ms = e->now_ms - stalls->last_ms;
    if (calm_ms < CALM_MIN_MS || calm_ms < 3 * (span_ms - stalls->total) / (stalls->count - 1)) {
        incident_prove(blame_delay(all, CAUSE_SLOW_PROCESS, p, stalls->first_ms, is_in_doubt(e, p)),
                       "%s has stood still %u times within %s, for at least %s in all.", e->parties[p].shown, stalls->count,
                       SPAN_WORDS(span_ms), SPAN_WORDS(stalls->total));
    }
}

/* A member may be too slow to send its own facts. Others see that it returns again and again, and that its host hardly ever is silent. */
void rule_seen_stalls(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    int64_t from_ms = e->now_ms - LATELY_MS;
    const struct fact *refuted = party_longest_series(e, p, FACTS(REFUTED), from_ms);
    const struct fact *failed = party_longest_series(e, p, FACTS(FAILED), from_ms);
    uint32_t returns = refuted == NULL ? 0 : refuted->count;
    if (failed != NULL && failed->count > 0 && tally_of(e, p, FACTS(BACK), from_ms).facts > 0) {
        returns += failed->count - (e->parties[p].status == HEARSAY_FAILED);
    }
    if (returns < RETURNS || party_started_at(e, p) != ANY_TIME || !party_is_unexplained(all, p)) {
        return;
    }

    struct tally mute = tally_of(e, p, FACTS(MUTE), from_ms);
    bool has_other_fault = tally_of(e, p, FACTS(REFUSED) | FACTS(RESTARTED), from_ms - LATELY_MS).facts > 0 ||
                           STALLS * tally_of(e, p, FACTS(TIMED_OUT), from_ms).count >= mute.count;
    bool is_stalling = mute.count >= STALLS && !has_other_fault;
    if (is_stalling && (party_is_listed(&e->parties[p]) || e->parties[p].status == HEARSAY_FAILED)) {
        incident_prove(blame_delay(all, CAUSE_SLOW_PROCESS, p, mute.first_ms, true),
                       "%s has fallen silent and answered again %u times. Its host accepted connections meanwhile.", e->parties[p].shown,
                       returns);
    }
}

static bool is_unpunctual(const struct evidence *e, uint32_t p)
{
    bool is_awaited = e->parties[p].status == HEARSAY_ALIVE && e->parties[p].reply == REPLY_MISSING;
    return is_awaited || tally_of(e, p, FACTS(LATE), ANY_TIME).facts > 0;
}

/* The asker's slow link explains why a member that nobody suspects has answered it late, or not at all. */
static void excuse_focus(struct incidents *all)
{
    const struct evidence *e = all->evidence;
    if (e->focus != NOBODY && e->parties[e->focus].status == HEARSAY_ALIVE && is_unpunctual(e, e->focus)) {
        incident_add(incidents_share(all, CAUSE_SLOW_LINK), e->focus, ROLE_AFFECTED, e->now_ms);
    }
}

/* Serf agents owe no answer, and a suspect may have another fault. */
static uint32_t count_unpunctual(const struct evidence *e)
{
    uint32_t count = 0;
    for (uint32_t p = 0; p < e->party_count; p++) {
        count += is_unpunctual(e, p);
    }
    return count;
}

/* If nobody answers the asker in time, the slow link is its own. If it has tested only one path, it may be that of either end. */
void find_slow_links(struct incidents *all)
{
    const struct evidence *e = all->evidence;
    bool is_pair = count_unpunctual(e) == 1, is_asker_a_member = party_is_listed(&e->parties[e->asker]);
    bool is_asker_blamed = false;
    for (uint32_t p = 0; p < e->party_count; p++) {
        const struct fact *late = tally_of(e, p, FACTS(LATE), ANY_TIME).newest;
        if (late == NULL || late->count < EVIDENCE_LATE_MS || !party_is_unexplained(all, p)) {
            continue;
        }

        bool is_own = late->total == 0 && is_asker_a_member;
        bool is_harmful = late->count >= HARMFUL_MS || is_in_doubt(e, p);
        struct incident *incident = blame_delay(all, CAUSE_SLOW_LINK, is_own ? e->asker : p, late->first_ms, is_harmful);
        incident_prove(incident, "A round trip from %s to the host of %s takes %u ms.", e->parties[late->observer].shown,
                       e->parties[p].shown, late->count);
        if (is_own && is_pair) {
            incident_add(incident, p, ROLE_MEMBER, late->first_ms);
            incident_prove(incident, "It may be the link of either; ping a third host from both.");
        } else if (is_own) {
            incident_prove(incident,
                           "No other member answers it in time either. If a ping to its gateway is quick, their links are the slow ones.");
            is_asker_blamed = true;
        }
    }

    if (is_asker_blamed) {
        excuse_focus(all);
    }
}
