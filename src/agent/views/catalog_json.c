/* SPDX-License-Identifier: MIT
 *
 * The services of all nodes as JSON: the names, or the instances. It asks the library's catalog and knows neither RPC nor HTTP.
 */
#include "agent/views/view.h"

#include "agent/services/extras.h"
#include "agent/services/instances.h"
#include "core/base/bytes.h"
#include "common/address.h"
#include "common/rpc/json.h"

struct writing {
    const struct agent *agent;
    const struct catalog_query *query;
    struct text *out;
};

static void put_tags(const struct hearsay_service *service, struct text *out)
{
    struct hearsay_bytes key, value;
    json_key(out, "tags", "[");
    for (size_t position = 0; hearsay_service_next_tag(service, &position, &value);) {
        json_next(out, "");
        text_json(out, value);
    }
    text_puts(out, "]");
    json_key(out, "meta", "{");
    for (size_t position = 0; hearsay_service_next_meta(service, &position, &key, &value);) {
        json_pair(out, key, value);
    }
    text_puts(out, "}");
}

static bool put_instance(void *context, const struct hearsay_service *service)
{
    struct writing *w = context;
    struct extras extras;
    char ip[46];
    if (!ops_wants_instance(w->query, service)) {
        return true;
    }
    struct hearsay_service_detail detail = instances_detail(w->agent, service);
    address_host_text(&service->address, ip);
    json_next(w->out, "\n ");
    json_open(w->out, FIELDS(field_text("name", service->name), field_str("node", service->node), field_text("id", service->id),
                             field_str("address", ip), field_uint("port", service->address.port), field_bool("healthy", service->is_healthy),
                             field_str("state", hearsay_service_state_text(service->state)),
                             field_str("node_status", hearsay_status_text(service->node_status)),
                             FIELD_IF(service->rtt >= 0, field_fixed("rtt_ms", service->rtt * 1000, 3))));
    put_tags(service, w->out);
    json_add(w->out, FIELDS(field_text("output", service->output), field_uint("since_ms", detail.since_ms), field_text("check", detail.check)));
    extras_read(instances_value(w->agent, service), &extras);
    json_add(w->out, FIELDS(FIELD_IF(extras.host.size > 0, field_text("host", extras.host))));
    text_puts(w->out, "}");
    return true;
}

static int by_name(const void *a, const void *b)
{
    const struct hearsay_services_name *x = a, *y = b;
    size_t shorter = x->name.size < y->name.size ? x->name.size : y->name.size;
    int order = memcmp(x->name.data, y->name.data, shorter);
    return order != 0 ? order : (x->name.size > y->name.size) - (x->name.size < y->name.size);
}

static void put_instances(struct writing *w, struct hearsay_bytes name)
{
    struct hearsay_services_query q = {.name = name, .tag = w->query->tag, .is_healthy_only = w->query->is_healthy_only};
    (void)hearsay_services_find(w->agent->catalog, hearsay_uv_now(w->agent->uv), &q, put_instance, w);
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
            put_instances(w, names[i].name);
        }
    }
    free(names);
}

void catalog_json(const struct agent *agent, const struct catalog_query *query, struct text *out)
{
    struct writing writing = {agent, query, out};
    json_open(out, FIELDS(field_uint("index", ops_catalog_index(agent, query->name))));
    json_key(out, "services", "[");
    if (query->name.size == 0) {
        put_all(&writing);
    } else {
        put_instances(&writing, query->name);
    }
    const char *gap = ops_gap(agent, NEED_ALL_ENTRIES);
    text_puts(out, "]");
    if (gap != NULL) {
        json_add(out, FIELDS(field_bool("complete", false), field_str("warning", gap)));
    }
    text_puts(out, "}\n");
}
