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
    const struct catalog_query *q = selection->query;
    if ((s->is_healthy ? q->is_unhealthy_only : q->is_healthy_only) || (q->tag.size > 0 && !hearsay_service_has_tag(s, q->tag)) ||
        (q->node.size > 0 && !bytes_equal(q->node, bytes_of_string(s->node)))) {
        return true;
    }
    if (selection->rows != NULL) {
        ops_mark_instance(selection->rows, s);
    } else if (ops_wants_instances(q)) {
        selection->digest += bytes_hash(s->id, s->change);
    } else { /* all that a list of names shows of it */
        selection->digest += bytes_hash(s->name, s->is_healthy ? 1u + s->state : 0);
    }
    return true;
}

uint64_t ops_catalog_digest(const struct agent *agent, const struct catalog_query *query)
{
    struct selection selection = {query, NULL, 0};
    bool is_walked = instances_each(agent, query->name, query->node, select_instance, &selection);
    return is_walked ? selection.digest : ops_catalog_index(agent, query->name);
}

/* The context is the query, and then its tag and node. */
static void mark_service(struct agent *agent, struct listing *rows, const char *name)
{
    struct catalog_query query = *(const struct catalog_query *)(void *)rows->context.data;
    query.tag.data = (const uint8_t *)rows->context.data + sizeof query;
    query.node.data = query.tag.data + query.tag.size;
    (void)instances_each(agent, bytes_of_string(name), query.node, select_instance, &(struct selection){&query, rows, 0});
}

void ops_mark_services(struct listing *rows, const struct agent *agent, const struct catalog_query *query)
{
    struct hearsay_services_name name;
    if (query->name.size > 0) {
        (void)instances_each(agent, query->name, query->node, select_instance, &(struct selection){query, rows, 0});
        return;
    }
    for (size_t position = 0; hearsay_services_next_name(agent->catalog, &position, &name);) {
        if (!query->is_unhealthy_only || name.healthy < name.instances) {
            ops_mark_instance(rows, &(struct hearsay_service){.node = (const char *)name.name.data});
        }
    }
    ops_sort_instances(rows);
    if (ops_wants_instances(query)) {
        rows->groups = text_take(&rows->marks);
        rows->expand = mark_service;
        text_put(&rows->context, query, sizeof *query);
        text_put(&rows->context, query->tag.data, query->tag.size);
        text_put(&rows->context, query->node.data, query->node.size);
    }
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
    struct op_result kept = error == NULL ? OP_SUCCESS(NULL) : OP_ERROR(OP_FAILED, error);
    op_finish(op, op->text.size > 0 ? OP_ERROR(OP_INVALID, op->text.data) : kept);
}

static void publish_and_keep(void *op)
{
    struct agent *agent = ((struct op *)op)->agent;
    registry_publish_all(agent->registry);
    if (agent->registry->has_more) {
        agent_later(agent, 1, publish_and_keep, op);
    } else {
        journal_sync(&agent->registry->journal, on_kept, op);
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
        publish_and_keep(op);
    }
}
