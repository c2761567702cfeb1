/* SPDX-License-Identifier: MIT
 *
 * The services of this node: defined by the configuration or by clients, checked (checks.h), and published in the shared store under the
 * node's name, when something changed and only then. It also keeps that part of the store true: what a former life left there is taken
 * back, and what others deleted is written again.
 */
#ifndef HEARSAY_AGENT_REGISTRY_H
#define HEARSAY_AGENT_REGISTRY_H

#include "agent/agent.h"
#include "agent/services/checks.h"
#include "agent/services/instances.h"
#include "agent/services/journal.h"
#include "agent/services/leftovers.h"

#define REGISTRY_MOST 4096 /* services of one node */

struct own;

struct registry {
    struct agent *agent;
    struct checks checks;
    struct own *first;
    void *by_id; /* a tree of tsearch */
    uint32_t count;
    char *maintenance;      /* why the node is in maintenance, or NULL */
    uint64_t maintenance_changes, digest; /* the second: of the configured services, while all are in use */
    struct journal journal; /* what survives the process */
    struct leftovers leftovers;
    struct instances instances;
    bool is_restored;           /* the former life is read */
    bool has_listed, has_dirty, has_more; /* the store was compared with all services; a service is_dirty; one waits only for its turn */
    uint32_t ticket;            /* the newest of a put that is done */
    uint64_t number;            /* of the store's changes */
    uint64_t refused;           /* the counter drop_entry_foreign, as it was last seen */
    uint64_t opened_ms, repeat_ms;
};

/* Each is false with a line in error. The first only looks, on any thread. */
bool registry_check(const struct words *configured, bool has_store, char *error, size_t size);
bool registry_open(struct registry *r, struct agent *agent, char *error, size_t size);
/* Before the node stops. */
void registry_close(struct registry *r);

/* What clients wish; "" or what is wrong, borrowed until the next call. has_more: others follow, so this one can wait for them. */
const char *registry_register(struct registry *r, struct hearsay_bytes json, bool has_more);
const char *registry_deregister(struct registry *r, const char *id);
/* id NULL: the node with all its services. reason NULL: it is back in service. */
const char *registry_maintain(struct registry *r, const char *id, const char *reason);
/* registry_consul.c: the same for Consul's API. Checks that a registration does not name stay, unless it replaces them. */
const char *registry_merge(struct registry *r, struct hearsay_bytes json, bool replaces_checks);
const char *registry_add_check(struct registry *r, const char *id, struct hearsay_bytes json);
const char *registry_remove_check(struct registry *r, const char *check_id);
/* False if no check with a ttl has this id. */
bool registry_report_by_id(struct registry *r, const char *check_id, enum hearsay_service_state state, struct hearsay_bytes output);
/* check "": the only heartbeat it has. */
const char *registry_report(struct registry *r, const char *id, const char *check, enum hearsay_service_state state,
                            struct hearsay_bytes output);
/* {…,"checks":[…]}: with everything that is known here only. */
void registry_json(const struct own *own, struct text *out);

#endif
