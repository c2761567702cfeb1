/* SPDX-License-Identifier: MIT
 *
 * See ops.h: what queries of the catalog select, and changes of this agent's own services.
 */
#include "agent/ops/ops.h"

#include "agent/services/own.h"

struct op_result ops_check_catalog(const struct agent *agent)
{
    if (ops_check_store(agent, NEED_NOTHING).code == OP_OK && agent->catalog != NULL) {
        return OP_SUCCESS(NULL);
    }
    return OP_ERROR(OP_STORE_OFF, "the store of this agent is off, and services are kept there: start it with --store"
                                  " (package: \"store\": true in /etc/hearsay/settings.json)");
}

/* Applies the filters that the library's catalog lacks. */
static bool wants_instance(const struct catalog_query *query, const struct hearsay_service *service)
{
    return !(query->is_unhealthy_only && service->is_healthy) &&
           (query->node.size == 0 || bytes_equal(query->node, bytes_of_string(service->node)));
}

bool ops_wants_instances(const struct catalog_query *query)
{
    return query->name.size > 0 || query->node.size > 0 || query->is_unhealthy_only;
}

struct selection {
    const struct catalog_query *query;
    struct listing *rows; /* or */
    uint64_t digest;      /* a sum, so the order does not count */
};

static bool select_instance(void *context, const struct hearsay_service *s)
{
    struct selection *selection = context;
    if (!wants_instance(selection->query, s)) {
        return true;
    }
    if (selection->rows != NULL) {
        ops_mark_instance(selection->rows, s);
    } else if (ops_wants_instances(selection->query)) {
        selection->digest += bytes_hash(s->id, s->change);
    } else { /* all that a list of names shows of it */
        selection->digest += bytes_hash(s->name, s->is_healthy ? 1u + s->state : 0);
    }
    return true;
}

/* Marks the wanted instances. Without rows it returns their digest, which is 0 if there are none. */
static uint64_t select_instances(const struct agent *agent, const struct catalog_query *q, struct hearsay_bytes name, struct listing *rows)
{
    struct selection selection = {q, rows, 0};
    instances_each(agent, (struct hearsay_services_query){.name = name, .tag = q->tag, .is_healthy_only = q->is_healthy_only},
                   select_instance, &selection);
    return selection.digest;
}

uint64_t ops_catalog_digest(const struct agent *agent, const struct catalog_query *query)
{
    return select_instances(agent, query, query->name, NULL);
}

void ops_mark_services(struct listing *rows, const struct agent *agent, const struct catalog_query *query)
{
    struct hearsay_services_name name;
    struct words names = {0};
    if (query->name.size > 0) {
        (void)select_instances(agent, query, query->name, rows);
        return;
    }
    for (size_t position = 0; hearsay_services_next_name(agent->catalog, &position, &name);) {
        if (!ops_wants_instances(query) || select_instances(agent, query, name.name, NULL) != 0) {
            (void)lists_add_bytes(&names, name.name);
        }
    }
    lists_sort_words(&names);
    for (size_t i = 0; i < names.count; i++) {
        if (ops_wants_instances(query)) {
            (void)select_instances(agent, query, bytes_of_string(names.at[i]), rows);
        } else {
            listing_mark(rows, names.at[i], NULL, 0);
        }
    }
    lists_free_words(&names);
}

uint64_t ops_catalog_index(const struct agent *agent, struct hearsay_bytes name)
{
    return name.size == 0 ? hearsay_services_update(agent->catalog) : hearsay_services_change(agent->catalog, name);
}

/* op->text is the node, op->after the cursor, and op->mark counts the services. */
static void prune_slice(void *part)
{
    struct op *op = part;
    const char *error = leftovers_prune(op->agent, op->text.data, &op->after, &op->mark);
    if (error == NULL && op->after.size > 0) {
        agent_later(op->agent, 1, prune_slice, op);
    } else {
        op_finish(op, error == NULL ? OP_SUCCESS(&op->mark) : OP_ERROR(OP_FAILED, error));
    }
}

void ops_prune(const char *node, struct op *op)
{
    text_put(&op->text, node, strlen(node) + 1);
    prune_slice(op);
}

/* op->text is the refusal, if there was one. */
static void on_kept(void *user, const char *error)
{
    struct op *op = user;
    if (op->text.size > 0) {
        op_finish(op, OP_ERROR(OP_INVALID, op->text.data));
    } else {
        op_finish(op, error == NULL ? OP_SUCCESS(NULL) : OP_ERROR(OP_FAILED, error));
    }
}

void ops_change_service(const struct service_request *request, struct op *op)
{
    struct registry *registry = op->agent->registry;
    if (registry == NULL) {
        op_finish(op, OP_ERROR(OP_UNAVAILABLE, "services are not kept here"));
        return;
    }
    if (request->kind == SERVICE_REGISTER) {
        text_puts(&op->text, registry_register(registry, request->definition, request->has_more));
    } else if (request->kind == SERVICE_MAINTAIN) {
        text_puts(&op->text, registry_maintain(registry, request->id, request->reason));
    } else if (request->kind == SERVICE_MERGE) {
        text_puts(&op->text, registry_merge(registry, request->definition, request->replaces_checks));
    } else if (request->kind == SERVICE_ADD_CHECK) {
        text_puts(&op->text, registry_add_check(registry, request->id, request->definition));
    } else if (request->kind == SERVICE_DROP_CHECK) {
        text_puts(&op->text, registry_remove_check(registry, request->id));
    } else if (request->kind == SERVICE_REPORT) {
        text_puts(&op->text, registry_report(registry, request->id, request->check, request->state, request->output));
    } else if (!request->may_be_absent || registry_find(registry, request->id) != NULL) {
        text_puts(&op->text, registry_deregister(registry, request->id));
    }
    if (op->text.size > 0 ? !request->may_end_series : request->has_more) {
        on_kept(op, NULL);
    } else {
        op_set_timeout(op, request->timeout_ms, "the disk does not answer");
        registry_sync(registry, on_kept, op);
    }
}
