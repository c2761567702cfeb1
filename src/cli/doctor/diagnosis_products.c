/* SPDX-License-Identifier: MIT
 *
 * Which products share a cluster, whether the versions they demand fit together, and whether the state that each adds of its own (silences of
 * Alertmanager, keys of dskit) is the same everywhere. See diagnosis.h and product.h.
 */
#include "cli/doctor/diagnosis.h"
#include "cli/doctor/versions.h"

static bool differ(enum product_kind a, enum product_kind b)
{
    return !product_is(a, b) && !product_is(b, a);
}

static void compare_kinds(const struct census *c, struct findings *f)
{
    uint32_t first = CENSUS_NONE;
    for (uint32_t i = 0; i < c->view_count; i++) {
        enum product_kind kind = c->observations[i].product.kind;
        if (!c->observations[i].is_seen) {
            continue;
        }
        if (first == CENSUS_NONE) {
            first = i;
        } else if (differ(kind, c->observations[first].product.kind)) {
            enum product_kind other = c->observations[first].product.kind;
            struct finding *one = findings_add(f, FINDING_PROBLEM, "personality",
                                               "If the seeds belong to different clusters, ask each by itself. If the two share one cluster, give "
                                               "each its own label.",
                                               "%s and %s are mixed", product_title(other), product_title(kind));
            finding_show(one, "%s is %s", census_name(c, first), product_title(other));
            finding_show(one, "%s is %s", census_name(c, i), product_title(kind));
            return;
        }
    }
}

static void compare_ranges(const struct census *c, struct findings *f)
{
    struct versions versions = {.count = 0};
    char clash[256];
    for (uint32_t i = 0; i < c->view_count; i++) {
        for (uint32_t s = 0; s < c->observations[i].claim_count; s++) {
            struct claim claim = census_claim(c, i, s);
            if (claim_is_up(claim)) {
                versions_take(&versions, c->subjects[s].name, claim.versions);
            }
        }
    }
    if (versions_clash(&versions, clash, sizeof clash)) {
        findings_add(f, FINDING_PROBLEM, "version-clash",
                     "upgrade the older, or keep them apart: the two refuse state syncs and joins with each other",
                     "versions clash: %s", clash);
    }
}

/* The product's own version, as its tags tell. */
static void compare_builds(const struct census *c, struct findings *f)
{
    for (uint32_t i = 0; i < c->view_count; i++) {
        const struct product *p = &c->observations[i].product;
        if (c->observations[i].is_seen && p->build_count > 1) {
            finding_show(findings_add(f, FINDING_WARNING, "builds", "finish the upgrade", "%zu versions of %s are mixed: %s",
                                      p->build_count, product_title(p->kind), p->builds),
                         "seen by %s", census_name(c, i));
            return;
        }
    }
}

static void compare_states(const struct census *c, struct findings *f)
{
    uint32_t first = CENSUS_NONE;
    struct finding *one = NULL;
    char text[512];
    for (uint32_t i = 0; i < c->view_count; i++) {
        const struct product *p = &c->observations[i].product;
        if (!c->observations[i].is_seen || (p->kind != PRODUCT_ALERTMANAGER && p->kind != PRODUCT_DSKIT)) {
            continue;
        }
        if (first == CENSUS_NONE) {
            first = i;
            continue;
        }
        const struct product *other = &c->observations[first].product;
        if (p->kind != other->kind || p->digest == other->digest) {
            continue;
        }
        if (one == NULL) {
            one = findings_add(f, FINDING_WARNING, "state-differs",
                               "right after a change this is normal; if it lasts longer than a minute, state syncs between them fail: "
                               "check their logs, and TCP in both directions",
                               "members agree on who is there, but not on %s",
                               p->kind == PRODUCT_ALERTMANAGER ? "silences" : "which keys exist");
            product_describe(other, text, sizeof text);
            finding_show(one, "%s: %s", census_name(c, first), text);
        }
        product_describe(p, text, sizeof text);
        finding_show(one, "%s: %s", census_name(c, i), text);
    }
}

/* Autopilot soon removes a dead server, which then counts as left. Only the number of servers still shows the loss. */
static void say_few_servers(const struct census *c, const struct product *p, const char *peers, struct findings *f)
{
    bool has_majority = 2 * p->servers > p->servers_expected;
    const char *result = has_majority ? "survives fewer failures than planned" : "may have no leader";
    char next[256], list[CENSUS_LIST];
    snprintf(next, sizeof next, "Run `%s`, and bring the missing servers back or replace them. If fewer are intended, lower bootstrap_expect.",
             peers);
    struct finding *one = findings_add(f, has_majority && p->servers >= 3 ? FINDING_NOTE : FINDING_WARNING, "few-servers", next,
                                       "no member sees more than %zu living server%s, so %s %s", p->servers, p->servers == 1 ? "" : "s",
                                       product_title(p->kind), result);
    if (p->servers_expected > 0) {
        finding_show(one, "bootstrap_expect is %zu", p->servers_expected);
        finding_show(one, "a new cluster elects no leader until that many servers have met");
    }

    uint32_t *left = must(calloc((size_t)c->subject_count + 1, sizeof *left)), count = 0;
    for (uint32_t s = 0; s < c->subject_count; s++) {
        left[count] = s;
        count += c->subjects[s].has_left;
    }
    if (count > 0) {
        finding_show(one, "left, or failed and removed by autopilot: %s", census_list(c, left, count, list));
    }
    free(left);
}

/* Consul and Nomad need a majority of their servers. Gossip tells only how many they began with. */
static void count_servers(const struct census *c, struct findings *f)
{
    const struct product *best = NULL;
    for (uint32_t i = 0; i < c->view_count; i++) {
        const struct product *p = &c->observations[i].product;
        bool has_servers = c->observations[i].is_seen && (p->kind == PRODUCT_CONSUL || p->kind == PRODUCT_NOMAD);
        if (has_servers && (best == NULL || p->servers > best->servers)) {
            best = p;
        }
    }
    if (best == NULL) {
        return;
    }

    const char *peers = best->kind == PRODUCT_CONSUL ? "consul operator raft list-peers -stale" : "nomad operator raft list-peers -stale";
    char next[256];
    if (best->servers < best->servers_expected || best->servers == 0) {
        say_few_servers(c, best, peers, f);
    }
    if (best->founders > 1) {
        snprintf(next, sizeof next, "Compare `%s` on these servers. If they belong to different clusters, give each its own label.", peers);
        findings_add(f, FINDING_PROBLEM, "founders", next,
                     "%zu servers run with -bootstrap, so each can be a leader: two clusters have merged, or the flag was copied",
                     best->founders);
    }
}

void diagnosis_of_products(const struct census *c, bool is_split, struct findings *f)
{
    compare_kinds(c, f);
    compare_ranges(c, f);
    compare_builds(c, f);
    count_servers(c, f);
    if (!is_split) {
        compare_states(c, f);
    }
}
