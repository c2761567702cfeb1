/* SPDX-License-Identifier: MIT
 *
 * See ops.h: the owners of a key. A program that embeds the library is a member, and stops owning keys when it dies. A program beside an
 * agent leaves its member and its tags behind, so it can rank the members that have a healthy instance of its service instead.
 */
#include "agent/ops/ops.h"

#include "agent/services/own.h"

#include <hearsay/cluster.h>

struct providers {
    const struct agent *agent;
    struct words nodes; /* once for each healthy instance */
};

static bool add_provider(void *context, const struct hearsay_service *instance)
{
    struct providers *providers = context;
    if (hearsay_services_is_offered(providers->agent->catalog, instance)) {
        lists_add_word(&providers->nodes, instance->node);
    }
    return true;
}

/* Empty if the member has none. */
static struct hearsay_bytes site_of(const struct hearsay_member *member, const char *site_tag)
{
    struct hearsay_bytes site;
    return site_tag != NULL && hearsay_find_tag(member, site_tag, &site) ? site : bytes_of("", 0);
}

/* Lists each member with a healthy instance once, and its site at the same position. */
static void list_candidates(const struct agent *agent, const struct owners_query *query, struct words *names, struct words *sites)
{
    struct providers providers = {.agent = agent};
    instances_each(agent, bytes_of_string(query->service), bytes_of(NULL, 0), add_provider, &providers);
    lists_sort_words(&providers.nodes);

    for (size_t i = 0; i < providers.nodes.count; i++) {
        const char *name = providers.nodes.at[i];
        bool is_repeated = i > 0 && strcmp(name, providers.nodes.at[i - 1]) == 0;
        struct hearsay_member member;
        if (!is_repeated && hearsay_find_member(agent->node, name, &member)) {
            lists_add_word(names, name);
            (void)lists_add_bytes(sites, site_of(&member, query->placement.site_tag));
        }
    }
    lists_free_words(&providers.nodes);
}

static struct op_result check_knowledge(const struct agent *agent, const struct owners_query *query)
{
    if (query->service != NULL) {
        return ops_check_store(agent, NEED_SERVICES);
    }
    if (hearsay_missing_members(agent->node, NULL) > 0) {
        return OP_ERROR(OP_NOT_KNOWN_YET, hearsay_why_unready(agent->node));
    }
    return ops_check_action(agent, HEARSAY_ACTION_DENY);
}

struct op_result ops_owners(const struct agent *agent, const struct owners_query *query, size_t count, struct words *owners)
{
    struct op_result known = check_knowledge(agent, query);
    if (known.code != OP_OK) {
        return known;
    }

    struct words names = {0}, sites = {0};
    const char **ranked = must(malloc(count * sizeof *ranked));
    size_t found;
    if (query->service == NULL) {
        found = hearsay_owners(agent->node, query->key, &query->placement, ranked, count);
    } else {
        list_candidates(agent, query, &names, &sites);
        found = hearsay_owners_among(query->key, (const char *const *)names.at, (const char *const *)sites.at, names.count, ranked, count);
    }

    for (size_t i = 0; i < found; i++) {
        lists_add_word(owners, ranked[i]);
    }
    free((void *)ranked);
    lists_free_words(&names);
    lists_free_words(&sites);
    return OP_SUCCESS(NULL);
}
