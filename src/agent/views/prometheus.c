/* SPDX-License-Identifier: MIT
 *
 * Metrics in Prometheus' text format (version 0.0.4). hearsay's own names always say what they count; Serf's and memberlist's are given on
 * request, for dashboards that know them, where we count the same thing.
 */
#include "agent/dns/dns.h"
#include "agent/log/failures.h"
#include "agent/log/log.h"
#include "agent/log/problems.h"
#include "agent/ops/lost_services.h"
#include "agent/views/view.h"
#include "core/diagnosis/diagnosis.h"

#include <hearsay/services.h>

#define SERVICES_SHOWN 200 /* every agent repeats their series */

static bool wants(const char *names, const char *one)
{
    struct hearsay_bytes name;
    while (lists_next_name(&names, &name)) {
        if (lists_is_name(name, one)) {
            return true;
        }
    }
    return false;
}

static void head(struct text *out, const char *name, const char *kind, const char *help)
{
    text_printf(out, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, kind);
}

static void gauge(struct text *out, const char *name, const char *help, uint64_t value)
{
    head(out, name, "gauge", help);
    text_printf(out, "%s %llu\n", name, (unsigned long long)value);
}

static void counter(struct text *out, const char *name, const char *help, uint64_t value)
{
    head(out, name, "counter", help);
    text_printf(out, "%s %llu\n", name, (unsigned long long)value);
}

static void labelled(struct text *out, const char *name, const char *label, const char *value, uint64_t number)
{
    text_printf(out, "%s{%s=\"%s\"} %llu\n", name, label, value, (unsigned long long)number);
}

static void put_failures(struct text *out)
{
    head(out, "hearsay_requests_failed_total", "counter", "requests of clients that failed on any interface, without their own mistakes");
    for (enum failure sort = 0; sort < FAILURE_SORTS; sort++) {
        labelled(out, "hearsay_requests_failed_total", "reason", failures_word(sort), failures_total(sort));
    }
}

/* Dashboards know the first names of two counters. Scrapers get these too; they say which version of the format they want. */
static void put_own(const struct agent *agent, bool is_scraper, struct text *out)
{
    size_t size = metrics_print(agent->node, problems_list(), NULL, 0);
    (void)metrics_print(agent->node, problems_list(), text_extend(out, size), size + 1);
    counter(out, "hearsay_lines_dropped_total", "lines of log and event log that nobody read in time",
            log_dropped() + agent->event_lines_dropped);
    if (is_scraper) {
        counter(out, "hearsay_paused_ms_total", "as hearsay_paused_seconds_total", hearsay_counters(agent->node)->paused_ms);
        counter(out, "hearsay_drop_not_for_us_total", "as hearsay_drop_misdirected_total", hearsay_counters(agent->node)->drop_not_for_us);
    }
}

enum trouble { TROUBLE_DOWN, TROUBLE_MOSTLY_DOWN, TROUBLE_LESS, TROUBLES };

static uint32_t count_unhealthy(struct hearsay_services_counts counts)
{
    return counts.instances - counts.healthy - counts.maintenance;
}

static enum trouble trouble_of(const struct hearsay_services *catalog, const struct hearsay_services_name *service)
{
    bool is_half_well = service->healthy >= service->instances - service->healthy; /* this spares most services a lookup */
    if (is_half_well || count_unhealthy(hearsay_services_count(catalog, service->name)) <= service->healthy) {
        return TROUBLE_LESS;
    }
    return service->healthy == 0 ? TROUBLE_DOWN : TROUBLE_MOSTLY_DOWN;
}

/* The catalog has only valid names, which need no escaping. */
static void put_service(const struct hearsay_services *catalog, struct hearsay_bytes name, struct text *out)
{
    struct hearsay_services_counts counts = hearsay_services_count(catalog, name);
    const char *const healths[] = {"healthy", "unhealthy", "maintenance"};
    const uint32_t numbers[] = {counts.healthy, count_unhealthy(counts), counts.maintenance};

    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        text_printf(out, "hearsay_service_health{service=\"%s\",health=\"%s\"} %u\n", (const char *)name.data, healths[i], numbers[i]);
    }
}

/* The worst come first, so that the limit hides no service that an alert needs. Returns how many it has written. */
static uint32_t put_each_service(struct hearsay_services *catalog, struct text *out)
{
    uint32_t shown = 0;
    head(out, "hearsay_service_health", "gauge", "instances of each service in the whole cluster");

    for (enum trouble trouble = TROUBLE_DOWN; trouble < TROUBLES; trouble++) {
        struct hearsay_services_name service;
        for (size_t position = 0; shown < SERVICES_SHOWN && hearsay_services_next_name(catalog, &position, &service);) {
            if (trouble_of(catalog, &service) == trouble) {
                put_service(catalog, service.name, out);
                shown++;
            }
        }
    }
    return shown;
}

/* Every agent knows the services of all nodes, so each tells the same. */
static void put_services(struct hearsay_services *catalog, struct text *out)
{
    hearsay_services_update(catalog);
    struct hearsay_services_counts all = hearsay_services_count(catalog, bytes_of(NULL, 0));
    head(out, "hearsay_service_instances", "gauge", "instances of services in the whole cluster");
    labelled(out, "hearsay_service_instances", "health", "healthy", all.healthy);
    labelled(out, "hearsay_service_instances", "health", "unhealthy", all.instances - all.healthy);
    gauge(out, "hearsay_services_down", "services of which no instance is healthy", all.unhealthy_names);

    uint32_t shown = put_each_service(catalog, out);
    gauge(out, "hearsay_services_omitted", "services that hearsay_service_health has no room for", all.names - shown);
}

/* Only the agents that clients ask know these. */
static void put_vanished_services(const struct agent *agent, struct text *out)
{
    head(out, "hearsay_service_vanished", "gauge", "1 while clients keep asking this agent for a service whose last instance has gone");

    size_t position = 0;
    for (const char *name; (name = lost_services_next_missed(agent, &position)) != nullptr;) {
        labelled(out, "hearsay_service_vanished", "service", name, 1);
    }
}

static void put_dns(const struct dns *dns, struct text *out)
{
    const struct responder_counters *c = &dns->responder->counters;
    gauge(out, "hearsay_dns_connections", "DNS clients connected by TCP", dns->count);
    counter(out, "hearsay_dns_accepted_total", "DNS clients that connected by TCP", dns->accepted);
    counter(out, "hearsay_dns_evicted_total", "DNS connections ended because they were silent, or others needed the room", dns->evicted);
    counter(out, "hearsay_dns_unsent_total", "DNS answers by UDP that the system did not take", dns->unsent);
#define PUT_ONE(field, sentence) counter(out, "hearsay_dns_" #field "_total", sentence, c->field);
    RESPONDER_COUNTERS(PUT_ONE)
#undef PUT_ONE
}

static void put_memberlist(const struct agent *agent, const struct hearsay_stats *s, struct text *out)
{
    const struct hearsay_counters *c = hearsay_counters(agent->node);
    gauge(out, "memberlist_health_score", "as memberlist's memberlist.health.score", s->health_score);
    gauge(out, "memberlist_queue_broadcasts", "as memberlist's memberlist.queue.broadcasts", s->member_queue);
    head(out, "memberlist_node_instances", "gauge", "members by state, as memberlist's memberlist.node.instances");
    labelled(out, "memberlist_node_instances", "node_state", "alive", s->alive);
    labelled(out, "memberlist_node_instances", "node_state", "suspect", s->suspect);
    labelled(out, "memberlist_node_instances", "node_state", "dead", s->failed);
    labelled(out, "memberlist_node_instances", "node_state", "left", s->left);
    counter(out, "memberlist_udp_sent", "bytes, as memberlist's memberlist.udp.sent", c->bytes_out);
    counter(out, "memberlist_udp_received", "bytes, as memberlist's memberlist.udp.received", c->bytes_in);
    counter(out, "memberlist_tcp_accept", "as memberlist's memberlist.tcp.accept", c->streams_in);
    counter(out, "memberlist_tcp_connect", "as memberlist's memberlist.tcp.connect", c->streams_out);
}

static void put_serf(const struct agent *agent, const struct hearsay_stats *s, struct text *out)
{
    const struct hearsay_counters *c = hearsay_counters(agent->node);
    gauge(out, "serf_queue_Intent", "as Serf's serf.queue.Intent", s->intent_queue);
    gauge(out, "serf_queue_Event", "as Serf's serf.queue.Event", s->event_queue);
    gauge(out, "serf_queue_Query", "as Serf's serf.queue.Query", s->query_queue);
    counter(out, "serf_events", "as Serf's serf.events", c->events_in);
    counter(out, "serf_queries", "as Serf's serf.queries", c->queries_in);
}

void view_metrics(const struct agent *agent, const char *names, const char *accept, struct text *out)
{
    struct hearsay_stats stats = agent_stats(agent);
    if (wants(names, "hearsay")) {
        put_own(agent, strstr(accept, "version=0.0.4") != NULL, out);
        put_failures(out);
        if (agent_store_stats(agent).is_on) {
            put_services(agent->catalog, out);
            put_vanished_services(agent, out);
        }
        if (agent->dns != NULL && agent->dns->responder != NULL) {
            put_dns(agent->dns, out);
        }
    }
    if (wants(names, "memberlist")) {
        put_memberlist(agent, &stats, out);
    }
    if (wants(names, "serf")) {
        put_serf(agent, &stats, out);
    }
}
