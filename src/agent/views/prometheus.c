/* SPDX-License-Identifier: MIT
 *
 * Metrics in Prometheus' text format (version 0.0.4). hearsay's own names always say what they count; Serf's and memberlist's are given on
 * request, for dashboards that know them, where we count the same thing.
 */
#include "agent/dns/dns.h"
#include "agent/log/log.h"
#include "agent/log/problems.h"
#include "agent/views/view.h"

#include <hearsay/services.h>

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

/* Prometheus wants seconds, and its linter takes _us_ for microseconds. Dashboards know the first names, so scrapers are given both; they say which
 * version of the format they want, and people and linters do not. */
static void put_counter(struct text *out, const char *field, const char *help, uint64_t value, bool is_scraper)
{
    static const struct {
        const char *field, *name;
        double unit;
    } renamed[] = {{"paused_ms", "hearsay_paused_seconds_total", 1e-3}, {"drop_not_for_us", "hearsay_drop_misdirected_total", 1}};
    char name[80];
    bool is_shown = true;
    for (size_t i = 0; i < sizeof renamed / sizeof renamed[0]; i++) {
        if (strcmp(field, renamed[i].field) == 0) {
            const char *text = strncmp(help, "milliseconds", 12) == 0 ? help + 5 : help; /* "seconds of …" */
            head(out, renamed[i].name, "counter", text);
            text_printf(out, "%s %.15g\n", renamed[i].name, (double)value * renamed[i].unit);
            is_shown = is_scraper;
        }
    }
    if (is_shown) {
        snprintf(name, sizeof name, "hearsay_%s_total", field);
        counter(out, name, help, value);
    }
}

/* One series for each kind, so that names of members and strangers make no series. */
static void put_problems(struct text *out)
{
    head(out, "hearsay_problem", "gauge", "1 while this agent has a problem of this kind; see `hearsay status`");
    for (const struct hearsay_problem *p = problems_next(NULL); p != NULL; p = problems_next(p)) {
        const struct hearsay_problem *first = problems_next(NULL);
        while (strcmp(first->kind->id, p->kind->id) != 0) {
            first = problems_next(first);
        }
        if (first == p) {
            text_printf(out, "hearsay_problem{id=\"%s\",severity=\"%s\"} 1\n", p->kind->id, problem_severity(p));
        }
    }
}

static void put_own(const struct agent *agent, const struct hearsay_stats *s, bool is_scraper, struct text *out)
{
    const struct hearsay_counters *c = hearsay_counters(agent->node);
    head(out, "hearsay_info", "gauge", "version of this agent");
    text_printf(out, "hearsay_info{version=\"%s\"} 1\n", hearsay_version());
    put_problems(out);
    head(out, "hearsay_members", "gauge", "members by status as this node sees them");
    labelled(out, "hearsay_members", "status", "alive", s->alive);
    labelled(out, "hearsay_members", "status", "suspect", s->suspect);
    labelled(out, "hearsay_members", "status", "failed", s->failed);
    labelled(out, "hearsay_members", "status", "left", s->left);
    gauge(out, "hearsay_health_score", "Lifeguard's score of this node itself; 0 is healthy", s->health_score);
    gauge(out, "hearsay_streams", "streams open now", s->streams);
    gauge(out, "hearsay_encrypted", "1 when packets are encrypted", s->is_encrypted);
    gauge(out, "hearsay_isolated", "1 while almost no other member answers this node", s->isolated_ms > 0);
    gauge(out, "hearsay_leaving", "1 while this node leaves", s->is_leaving);
    head(out, "hearsay_clock", "gauge", "Lamport clocks");
    labelled(out, "hearsay_clock", "of", "members", s->member_time);
    labelled(out, "hearsay_clock", "of", "events", s->event_time);
    labelled(out, "hearsay_clock", "of", "queries", s->query_time);
    head(out, "hearsay_queue", "gauge", "rumours waiting to be told");
    labelled(out, "hearsay_queue", "of", "members", s->member_queue);
    labelled(out, "hearsay_queue", "of", "intents", s->intent_queue);
    labelled(out, "hearsay_queue", "of", "events", s->event_queue);
    labelled(out, "hearsay_queue", "of", "queries", s->query_queue);
    counter(out, "hearsay_lines_dropped_total", "lines of log and event log that nobody read in time",
            log_dropped() + agent->event_lines_dropped);
#define PUT_ONE(field, sentence) put_counter(out, #field, sentence, c->field, is_scraper);
    HEARSAY_COUNTERS(PUT_ONE)
#undef PUT_ONE
}

/* Living members with a store: was the last root that they told found equal to ours? */
static void put_holders(const struct agent *agent, struct text *out)
{
    struct hearsay_store_peer peer;
    uint64_t equal = 0, behind = 0, unknown = 0;
    for (size_t position = 0; hearsay_next_store_peer(agent->node, &position, &peer);) {
        if (peer.name != NULL && peer.is_up) {
            uint64_t *state = peer.equal_epoch == 0 ? &unknown : peer.root_epoch > peer.equal_epoch ? &behind : &equal;
            ++*state;
        }
    }
    head(out, "hearsay_store_holders", "gauge", "living members with a store: equal to ours when last compared, or not");
    labelled(out, "hearsay_store_holders", "state", "equal", equal);
    labelled(out, "hearsay_store_holders", "state", "different", behind);
    labelled(out, "hearsay_store_holders", "state", "unknown", unknown);
}

static void put_store(const struct agent *agent, const struct hearsay_store_stats *s, struct text *out)
{
    gauge(out, "hearsay_store_entries", "keys in the store", s->entries);
    gauge(out, "hearsay_store_tombstones", "deleted keys that are still remembered", s->tombstones);
    gauge(out, "hearsay_store_bytes", "bytes of keys and values", s->bytes);
    gauge(out, "hearsay_store_pending", "writes that wait for the disk", s->pending);
    gauge(out, "hearsay_store_disk_failing", "1 when the last writes did not reach the disk", s->is_disk_failing);
    gauge(out, "hearsay_store_synchronised", "0 while this node lacks entries that others have", s->is_synchronised);
    counter(out, "hearsay_store_refused_total", "entries of others for which there was no room", s->refused);
    put_holders(agent, out);
    head(out, "hearsay_clock_ahead_seconds", "gauge", "how far the median of the other clocks is ahead of this host's");
    text_printf(out, "hearsay_clock_ahead_seconds %.3f\n", (double)s->clock_ahead_ms / 1000);
}

/* Every agent knows the services of all nodes, so each tells the same. */
static void put_services(struct hearsay_services *catalog, struct text *out)
{
    struct hearsay_services_name name;
    uint64_t instances = 0, healthy = 0, down = 0;
    hearsay_services_update(catalog);
    for (size_t position = 0; hearsay_services_next_name(catalog, &position, &name);) {
        instances += name.instances;
        healthy += name.healthy;
        down += name.instances > 0 && name.healthy == 0;
    }
    head(out, "hearsay_service_instances", "gauge", "instances of services in the whole cluster");
    labelled(out, "hearsay_service_instances", "health", "healthy", healthy);
    labelled(out, "hearsay_service_instances", "health", "unhealthy", instances - healthy);
    gauge(out, "hearsay_services_down", "services of which no instance is healthy", down);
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
    struct hearsay_stats stats;
    struct hearsay_store_stats store;
    hearsay_get_stats(agent->node, &stats);
    hearsay_get_store_stats(agent->node, &store);
    if (wants(names, "hearsay")) {
        put_own(agent, &stats, strstr(accept, "version=0.0.4") != NULL, out);
        if (store.is_on) {
            put_store(agent, &store, out);
            put_services(agent->catalog, out);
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
