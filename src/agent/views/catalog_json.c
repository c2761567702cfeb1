/* SPDX-License-Identifier: MIT
 *
 * The services of all nodes as JSON: the names, or the instances. It asks the library's catalog and knows neither RPC nor HTTP.
 */
#include "agent/views/view.h"

#include "agent/services/extras.h"
#include "agent/services/instances.h"
#include "core/base/bytes.h"
#include "common/rpc/json.h"

struct writing {
    const struct agent *agent;
    const struct catalog_query *query;
    struct listing *rows;
    struct text *out;
};

static void put_instance(const struct agent *agent, const struct hearsay_service *service, struct text *out)
{
    struct extras extras;
    struct hearsay_service_detail detail = instances_detail(agent, service);
    json_next(out, "\n ");
    json_open(out, FIELDS(field_text("name", service->name), field_str("node", service->node), field_text("id", service->id),
                          field_str("address", HOST_TEXT(&service->address)), field_uint("port", service->address.port),
                          field_bool("healthy", service->is_healthy), field_str("state", hearsay_service_state_text(service->state)),
                          field_str("node_status", hearsay_status_text(service->node_status)),
                          FIELD_IF(service->rtt >= 0, field_fixed("rtt_ms", service->rtt * 1000, 3))));
    instances_put_labels(service, "tags", "meta", out);
    json_add(out, FIELDS(field_text("output", service->output), field_uint("since_ms", detail.since_ms), field_text("check", detail.check)));
    extras_read(instances_value(agent, service), &extras);
    json_add(out, FIELDS(FIELD_IF(extras.host.size > 0, field_text("host", extras.host))));
    text_puts(out, "}");
}

void catalog_json_slice(const struct agent *agent, struct listing *rows, struct text *out)
{
    for (struct row row; listing_next(agent, rows, &row);) {
        put_instance(agent, &row.service, out);
    }
}

static bool add_instance(void *context, const struct hearsay_service *service)
{
    struct writing *w = context;
    if (ops_wants_instance(w->query, service)) {
        listing_add(w->rows, service->node, service);
    }
    return true;
}

static int by_name(const void *a, const void *b)
{
    return instances_compare(((const struct hearsay_services_name *)a)->name, ((const struct hearsay_services_name *)b)->name);
}

static void add_instances(struct writing *w, struct hearsay_bytes name)
{
    struct hearsay_services_query q = {.name = name, .tag = w->query->tag, .is_healthy_only = w->query->is_healthy_only};
    (void)hearsay_services_find(w->agent->catalog, hearsay_uv_now(w->agent->uv), &q, add_instance, w);
}

static bool count_warning(void *count, const struct hearsay_service *service)
{
    *(unsigned *)count += service->state == HEARSAY_SERVICE_WARNING;
    return true;
}

static void put_name(struct writing *w, const struct hearsay_services_name *name)
{
    struct hearsay_services_query q = {.name = name->name, .is_healthy_only = true};
    unsigned warnings = 0;
    (void)hearsay_services_find(w->agent->catalog, hearsay_uv_now(w->agent->uv), &q, count_warning, &warnings);
    json_next(w->out, "\n ");
    json_put(w->out, FIELDS(field_text("name", name->name), field_uint("instances", name->instances), field_uint("healthy", name->healthy),
                            field_uint("warning", warnings)));
}

/* The catalog has caught up and the node gets no input meanwhile, so the names stay valid. */
static void put_all(struct writing *w)
{
    const struct agent *agent = w->agent;
    struct hearsay_services_stats stats;
    struct hearsay_services_name *names;
    size_t count = 0;
    hearsay_services_get_stats(agent->catalog, &stats);
    names = must(calloc((size_t)stats.names + 1, sizeof *names));
    for (size_t position = 0; count < stats.names && hearsay_services_next_name(agent->catalog, &position, &names[count]);) {
        count++;
    }
    qsort(names, count, sizeof *names, by_name);
    for (size_t i = 0; i < count; i++) {
        if (!ops_wants_instances(w->query)) {
            put_name(w, &names[i]);
        } else if (!w->query->is_unhealthy_only || names[i].healthy < names[i].instances) {
            add_instances(w, names[i].name);
        }
    }
    free(names);
}

void catalog_json_begin(const struct agent *agent, const struct catalog_query *query, struct listing *rows, struct text *out)
{
    struct writing writing = {agent, query, rows, out};
    const char *gap = ops_gap(agent, NEED_ALL_ENTRIES);
    json_open(out, FIELDS(field_uint("index", ops_catalog_index(agent, query->name)), FIELD_IF(gap != NULL, field_bool("complete", false)),
                          field_str_if_any("warning", gap)));
    json_key(out, "services", "[");
    if (query->name.size == 0) {
        put_all(&writing);
    } else {
        add_instances(&writing, query->name);
    }
}
