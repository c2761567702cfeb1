/* SPDX-License-Identifier: MIT
 *
 * The services of all nodes as JSON: the names, or the instances. It asks the library's catalog and knows neither RPC nor HTTP.
 */
#include "agent/rpc/catalog.h"

#include "agent/rpc/kv_state.h"
#include "agent/services/instances.h"
#include "core/base/bytes.h"
#include "common/address.h"

struct writing {
    const struct agent *agent;
    const struct catalog_query *query;
    struct text *out;
    const char *comma;
};

static void put_tags(const struct hearsay_service *service, struct text *out)
{
    struct hearsay_bytes key, value;
    text_puts(out, ",\"tags\":[");
    for (size_t position = 0; hearsay_service_next_tag(service, &position, &value);) {
        text_puts(out, position > 1 ? "," : "");
        text_json(out, value);
    }
    text_puts(out, "],\"meta\":{");
    for (size_t position = 0; hearsay_service_next_meta(service, &position, &key, &value);) {
        text_puts(out, position > 1 ? "," : "");
        text_json(out, key);
        text_puts(out, ":");
        text_json(out, value);
    }
    text_puts(out, "}");
}

static bool put_instance(void *context, const struct hearsay_service *service)
{
    struct writing *w = context;
    char ip[46];
    if ((w->query->is_unhealthy_only && service->is_healthy) ||
        (w->query->node.size > 0 && !bytes_equal(w->query->node, bytes_of_string(service->node)))) {
        return true;
    }
    struct hearsay_service_detail detail = instances_detail(w->agent, service);
    address_host_text(&service->address, ip);
    text_puts(w->out, w->comma);
    text_puts(w->out, "\n {\"name\":");
    text_json(w->out, service->name);
    text_puts(w->out, ",\"node\":");
    text_json_c(w->out, service->node);
    text_puts(w->out, ",\"id\":");
    text_json(w->out, service->id);
    text_printf(w->out, ",\"address\":\"%s\",\"port\":%u,\"healthy\":%s,\"state\":\"%s\",\"node_status\":\"%s\"", ip, service->address.port,
                service->is_healthy ? "true" : "false", hearsay_service_state_text(service->state),
                hearsay_status_text(service->node_status));
    if (service->rtt >= 0) {
        text_printf(w->out, ",\"rtt_ms\":%.3f", service->rtt * 1000);
    }
    put_tags(service, w->out);
    text_puts(w->out, ",\"output\":");
    text_json(w->out, service->output);
    text_printf(w->out, ",\"since_ms\":%llu,\"check\":", (unsigned long long)detail.since_ms);
    text_json(w->out, detail.check);
    text_puts(w->out, "}");
    w->comma = ",";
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
    text_printf(w->out, "%s\n {\"name\":", w->comma);
    text_json(w->out, name->name);
    text_printf(w->out, ",\"instances\":%u,\"healthy\":%u,\"warning\":%u}", name->instances, name->healthy, warnings);
    w->comma = ",";
}

bool catalog_wants_instances(const struct catalog_query *query)
{
    return query->name.size > 0 || query->node.size > 0 || query->is_unhealthy_only;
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
        if (!catalog_wants_instances(w->query)) {
            put_name(w, &names[i]);
        } else if (!w->query->is_unhealthy_only || names[i].healthy < names[i].instances) {
            put_instances(w, names[i].name);
        }
    }
    free(names);
}

uint64_t catalog_index(const struct agent *agent, struct hearsay_bytes name)
{
    return name.size == 0 ? hearsay_services_update(agent->catalog) : hearsay_services_change(agent->catalog, name);
}

void catalog_json(const struct agent *agent, const struct catalog_query *query, struct text *out)
{
    struct writing writing = {agent, query, out, ""};
    text_printf(out, "{\"index\":%llu,\"services\":[", (unsigned long long)catalog_index(agent, query->name));
    if (query->name.size == 0) {
        put_all(&writing);
    } else {
        put_instances(&writing, query->name);
    }
    const char *gap = kv_state(agent).gap;
    text_puts(out, "]");
    if (gap != NULL) {
        text_puts(out, ",\"complete\":false,\"warning\":");
        text_json_c(out, gap);
    }
    text_puts(out, "}\n");
}
