/* SPDX-License-Identifier: MIT
 *
 * Meeting the cluster: --join (or exit), --retry-join, and the members that the snapshot remembers, until one of them answers.
 * The names of --retry-join are asked again for as long as the agent runs, since a name server may know only some of the others at first, and
 * groups that found each other separately would stay apart.
 */
#include "agent/join/joining.h"

#include "agent/config/config.h"
#include "agent/log/log.h"
#include "agent/log/problems.h"
#include "common/address.h"
#include "core/base/join_fault.h"
#include "driver/seek.h"
#include <hearsay/cluster.h>

#define ALONE_ATTEMPTS 3 /* a second apart, since a name server may learn of the others a little later */
#define JOIN_PATIENCE_MS 5000
#define NAME_CACHED_MS 30000
#define NAME_PATIENCE_MS 45000 /* a name may be unknown or outdated while its hosts start, and caches keep that for 30 s */

static const struct hearsay_problem_kind alone = {
    "alone", HEARSAY_WARNING, false, "This is normal for the first or only agent. Otherwise check the addresses to join."};
static const struct hearsay_problem_kind not_joined = {
    "not-joined", HEARSAY_CRITICAL, true, "Check the addresses to join, the firewall, the key and the label."};
static const struct hearsay_problem_kind seeds_silent = {
    "seeds-silent", HEARSAY_WARNING, false, "They may be a cluster that this group cannot reach. Check the network, or remove them."};

static const char *const *peers_of(const struct words *words)
{
    return (const char *const *)words->at;
}

/* Is anybody there? */
static bool has_company(const struct agent *agent)
{
    struct hearsay_member m;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        if ((m.status == HEARSAY_ALIVE || m.status == HEARSAY_SUSPECT) && !m.is_self) {
            return true;
        }
    }
    return false;
}

static void stop_seeking(struct agent *agent)
{
    agent->is_seeking = agent->is_rejoining = false;
    problem_end(&not_joined, "");
    agent_changed(agent);
}

static void become_first(struct agent *agent)
{
    stop_seeking(agent);
    problem_begin(&alone, "", "This agent is alone: it found nobody but itself at the addresses to join.");
}

/* A host that is silent or has another key may well be in a cluster. One that refuses runs no agent, but may have entries of the store on its
 * disk. Names of pods that do not exist yet cannot be resolved, and bring no result. */
static void on_join_result(void *part, const struct hearsay_event *event)
{
    struct joining *joining = part;
    struct hearsay_store_stats store;
    hearsay_get_store_stats(joining->agent->node, &store);
    joining->may_have_others |= store.is_on || event->errors != JOIN_FAULT_REFUSED;
    joining->met_other_cluster = event->errors == JOIN_FAULT_CLUSTER;
}

/* Without an error, every address led to this agent, perhaps through a load balancer. */
static bool found_only_self(const struct joining *joining, const char *error)
{
    return seek_found_self(joining->agent->uv) && (error == NULL || !joining->may_have_others);
}

static void report_not_joined(void *part)
{
    struct joining *joining = part;
    if (joining->agent->is_seeking) {
        problem_begin(&not_joined, "", "This agent has not joined, with no other member found yet: %s.",
                      joining->failure[0] == '\0' ? "nobody has answered" : joining->failure);
        agent_later(joining->agent, JOIN_PATIENCE_MS, report_not_joined, joining);
    }
}

static bool has_host_name(const struct words *peers)
{
    for (size_t i = 0; i < peers->count; i++) {
        struct hearsay_address address;
        const char *slash = strrchr(peers->at[i], '/');
        if (!hearsay_address_parse(slash == NULL ? peers->at[i] : slash + 1, ADDRESS_DEFAULT_PORT, &address)) {
            return true;
        }
    }
    return false;
}

/* A name may list former addresses of members until caches have forgotten them. */
static void report_silent_seeds(void *part)
{
    struct joining *joining = part;
    struct agent *agent = joining->agent;
    struct text names = {0};
    size_t all = 0, silent = agent->state == AGENT_IS_RUNNING ? seek_silent(agent->uv, &all, &names) : 0;
    bool has_names = has_host_name(&agent->config->retry_join) || has_host_name(&agent->config->start_join);
    joining->silent_ms = 2 * silent >= all ? joining->silent_ms + JOIN_PATIENCE_MS : 0;
    if (silent > 0 && joining->silent_ms > (has_names ? NAME_CACHED_MS : 0) && has_company(agent)) {
        problem_begin(&seeds_silent, "", "%zu of %zu addresses to join have never answered, such as %s.", silent, all, names.data);
    } else {
        problem_end(&seeds_silent, "");
    }
    text_deinit(&names);
    agent_later(agent, JOIN_PATIENCE_MS, report_silent_seeds, joining);
}

static void on_member(void *part, const struct hearsay_event *event)
{
    struct joining *joining = part;
    if (!event->member.is_self) {
        stop_seeking(joining->agent);
        problem_end(&alone, "");
    }
    if (!joining->has_warned && hearsay_get_cluster(joining->agent->node).is_unconfirmed) {
        joining->has_warned = true;
        log_put(LOG_WARN, "agent: the key or label has changed, and no member could confirm that this agent's data belongs to this cluster");
    }
}

static void start_join(void *part);

static void on_start_joined(struct hearsay_uv *uv, size_t contacted, const char *error, void *user)
{
    struct joining *joining = user;
    struct agent *agent = joining->agent;
    if (agent->state != AGENT_IS_RUNNING) {
        return;
    }
    if (contacted > 0) {
        log_banner("==> Join completed. Synced with %zu initial agents", contacted);
        log_put(LOG_INFO, "agent: joined: %zu nodes", contacted);
        agent_trim(agent, 2000);
        return;
    }
    const char *reason = error == NULL ? "every address is this agent's own" : error;
    if (has_company(agent) || seek_found_self(uv)) { /* somebody must be the first */
        log_put(error == NULL ? LOG_INFO : LOG_WARN, "agent: nobody else to join yet: %s", reason);
        if (agent->is_seeking && agent->config->retry_join.count == 0 && found_only_self(joining, error)) {
            become_first(agent);
        }
        return;
    }
    if (joining->given_key.is_on_trial || hearsay_get_cluster(agent->node).objection != NULL) {
        agent_later(agent, joining->given_key.is_on_trial ? 1000 : (uint64_t)agent->config->retry_interval_ms, start_join, joining);
        return;
    }
    log_failure("failed to join: %s (use --retry-join to keep trying)", reason);
    agent_fail(agent);
}

static void start_join(void *part)
{
    struct joining *joining = part;
    const struct config *config = joining->agent->config;
    if (joining->agent->state == AGENT_IS_RUNNING) {
        seek_company(joining->agent->uv, peers_of(&config->start_join), config->start_join.count, config->is_replaying != 0, on_start_joined,
                     joining);
    }
}

static void retry_join(void *part);

static void on_retry_joined(struct hearsay_uv *uv, size_t contacted, const char *error, void *user)
{
    struct joining *joining = user;
    struct agent *agent = joining->agent;
    if (agent->state != AGENT_IS_RUNNING) {
        return;
    }
    agent_later(agent, (uint64_t)agent->config->retry_interval_ms, retry_join, joining);
    if (contacted > 0) {
        log_put(LOG_INFO, "agent: Join completed. Synced with %zu initial agents", contacted);
        joining->attempts = 0;
        joining->has_met = true;
        agent_trim(agent, 2000);
        return;
    }
    if (has_company(agent)) { /* an address at which nobody is any more is no problem of ours; but who reinstalled its machine should hear of it */
        bool is_news = error != NULL && joining->met_other_cluster && strcmp(error, joining->refusal) != 0;
        if (is_news) {
            snprintf(joining->refusal, sizeof joining->refusal, "%s", error);
        }
        log_put(is_news ? LOG_WARN : LOG_DEBUG, "agent: nobody new to join%s%s", error == NULL ? "" : ": ", error == NULL ? "" : error);
        return;
    }
    const char *reason = error == NULL ? "every address is this agent's own" : error;
    if (found_only_self(joining, error)) {
        log_put(joining->times_alone == 0 ? LOG_INFO : LOG_DEBUG, "agent: nobody else to join yet: %s", reason);
        if (++joining->times_alone < ALONE_ATTEMPTS) {
            agent_later(agent, 1000, retry_join, joining);
        } else {
            become_first(agent);
        }
        return;
    }
    joining->times_alone = 0;
    joining->attempts++;
    snprintf(joining->failure, sizeof joining->failure, "%s", reason);
    if (!seek_found_self(uv) && agent->config->retry_max > 0 && !joining->has_met && joining->attempts > agent->config->retry_max) {
        log_put(LOG_ERR, "agent: maximum retry join attempts made, exiting: %s", reason);
        log_failure("failed to join after %lld attempts: %s", (long long)joining->attempts, reason);
        agent_fail(agent);
        return;
    }
    log_put(LOG_WARN, "agent: Join failed: %s, retrying in %lld ms", reason, (long long)agent->config->retry_interval_ms);
}

static void retry_join(void *part)
{
    struct joining *joining = part;
    struct agent *agent = joining->agent;
    const struct words *peers = &agent->config->retry_join;
    if (agent->state != AGENT_IS_RUNNING) {
        return;
    }
    log_put(has_company(agent) || joining->times_alone > 0 ? LOG_DEBUG : LOG_INFO, "agent: Joining cluster...(replay: %s)",
            agent->config->is_replaying ? "true" : "false");
    joining->may_have_others = joining->met_other_cluster = false;
    seek_company(agent->uv, peers_of(peers), peers->count, agent->config->is_replaying != 0, on_retry_joined, joining);
}

static void on_rejoined(struct hearsay_uv *uv, size_t contacted, const char *error, void *user)
{
    struct agent *agent = user;
    (void)uv;
    agent->is_rejoining = false;
    if (agent->state != AGENT_IS_RUNNING) {
        return;
    }
    if (contacted > 0) {
        log_put(LOG_INFO, "agent: Re-joined a previously known node");
        agent_trim(agent, 2000);
    } else {
        log_put(LOG_WARN, "agent: Failed to re-join any previously known node (%s); healing goes on looking for them", error);
    }
}

/* Name of a "name/addr:port" is our own? After a restart we stand in our own snapshot. */
static bool is_self(const struct agent *agent, const char *peer)
{
    const char *slash = strrchr(peer, '/'), *name = agent->config->node_name;
    return slash != NULL && strlen(name) == (size_t)(slash - peer) && memcmp(peer, name, strlen(name)) == 0;
}

static void rejoin(struct agent *agent, struct words *peers)
{
    size_t count = peers->count;
    for (size_t i = 0; i < count; i++) {
        if (is_self(agent, peers->at[i])) {
            char *own = peers->at[i];
            peers->at[i] = peers->at[--count];
            peers->at[count] = own;
        }
    }
    if (count > 0) {
        log_put(LOG_INFO, "agent: Attempting re-join to previously known nodes: %zu, the first is %s", count, peers->at[0]);
        agent->is_rejoining = true;
        seek_former(agent->uv, peers_of(peers), count, on_rejoined, agent);
    }
    lists_free_words(peers);
}

/* Whose name it is, a majority has said. Differs: Serf exits with 0, and a supervisor would leave it at that. */
static void on_conflict(void *part, const struct hearsay_event *event)
{
    struct agent *agent = part;
    if (event->is_ok && event->acks >= event->answers / 2 + 1) {
        log_put(LOG_INFO, "serf: majority in name conflict resolution [%u / %u]", event->acks, event->answers);
    } else if (event->is_ok) {
        log_put(LOG_WARN,
                "serf: another node uses or used the name %s, and no majority decided between them [%u / %u]: this node continues",
                agent->config->node_name, event->acks, event->answers);
    } else {
        log_put(LOG_ERR,
                "serf: minority in name conflict resolution, quiting [%u / %u]: another node has the name %s; give every node its own",
                event->acks, event->answers, agent->config->node_name);
        agent_fail(agent);
    }
}

void joining_start(struct joining *joining, struct agent *agent, struct words *former)
{
    *joining = (struct joining){.agent = agent};
    given_key_open(&joining->given_key, agent);
    agent_listen(agent, EVENT(HEARSAY_CONFLICT_RESOLVED), on_conflict, agent);
    agent_listen(agent, EVENT(HEARSAY_MEMBER_JOIN), on_member, joining);
    agent_listen(agent, EVENT(HEARSAY_JOIN_RESULT), on_join_result, joining);
    agent_later(agent, has_host_name(&agent->config->retry_join) ? NAME_PATIENCE_MS : JOIN_PATIENCE_MS, report_not_joined, joining);
    const struct words *start = &agent->config->start_join;
    agent->is_seeking = start->count + agent->config->retry_join.count > 0 || agent->config->discover != NULL;
    if (agent->is_seeking) {
        agent_later(agent, JOIN_PATIENCE_MS, report_silent_seeds, joining);
    }
    if (start->count > 0) {
        log_banner("==> Joining cluster...(replay: %s)", agent->config->is_replaying ? "true" : "false");
        start_join(joining);
    }
    if (agent->config->retry_join.count > 0) {
        retry_join(joining);
    }
    rejoin(agent, former);
}
