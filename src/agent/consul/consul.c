/* SPDX-License-Identifier: MIT
 *
 * See consul.h: routes, their parameters, and what is refused. A parameter that a route does not know is refused too, so that no filter
 * and no condition is ever ignored.
 */
#include "agent/consul/routes.h"

#include "common/address.h"

#define CONSUL_PORT 8500
#define VERSION "1.7.3+hearsay" /* whose API this is */

/* ---- the agent and its cluster ---- */

static void answer_self(struct call *call)
{
    const struct agent *agent = call->agent;
    struct hearsay_member self;
    struct hearsay_bytes key, value;
    char id[CONSUL_ID_SIZE];
    (void)hearsay_find_member(agent->node, agent->name, &self);
    shapes_id(bytes_of_string(agent->name), id);
    const struct field *config =
        FIELDS(field_str("Datacenter", agent->config->consul_datacenter), field_str("NodeName", agent->name), field_str("NodeID", id),
               field_str("Revision", hearsay_version()), field_bool("Server", false), field_str("Version", VERSION));
    json_open(&call->body, FIELDS(field_map("Config", config), field_json("DebugConfig", "{}"), field_json("Stats", "{}")));
    json_key(&call->body, "Member", "");
    shapes_member(call, &self);
    json_key(&call->body, "Meta", "{");
    for (size_t position = 0; hearsay_next_tag(&self, &position, &key, &value);) {
        json_pair(&call->body, key, value);
    }
    text_puts(&call->body, "}}");
    call_give(call);
}

static void answer_members(struct call *call)
{
    struct hearsay_member member;
    const char *segment = call_argument(call, "segment");
    if (segment != NULL && segment[0] != '\0' && strcmp(segment, "_all") != 0) {
        call_fail(call, 501, "hearsay has no network segments");
        return;
    }
    text_puts(&call->body, "[");
    for (size_t position = 0; hearsay_next_member(call->agent->node, &position, &member);) {
        json_next(&call->body, "");
        shapes_member(call, &member);
    }
    text_puts(&call->body, "]");
    call_give(call);
}

static void answer_datacenters(struct call *call)
{
    text_puts(&call->body, "[");
    text_json_c(&call->body, call->agent->config->consul_datacenter);
    text_puts(&call->body, "]");
    call_give(call);
}

/* Clients ask this to learn whether the API is ready. Each agent answers for itself, so it names itself. */
static void answer_leader(struct call *call)
{
    struct hearsay_member self;
    char address[ADDRESS_TEXT_MAX] = "";
    if (ops_gap(call->agent, NEED_SERVICES) == NULL && hearsay_find_member(call->agent->node, call->agent->name, &self)) {
        hearsay_address_text(&self.address, address, sizeof address);
    }
    text_json_c(&call->body, address);
    call_give(call);
}

static void reply_fired(struct call *call, struct op_result result)
{
    struct hearsay_bytes payload = call->request->body;
    uint64_t unique[] = {uv_hrtime(), agent_unix_ms(call->agent)};
    char id[CONSUL_ID_SIZE];
    if (result.code == OP_TOO_LARGE) {
        call_fail(call, 413, "name and payload of an event have at most %u bytes", call->agent->event_bytes_max);
    } else if (!call_refuses(call, result)) {
        shapes_id(bytes_of(unique, sizeof unique), id);
        json_put(&call->body,
                 FIELDS(field_str("ID", id), field_str("Name", call->name), field_bin("Payload", payload), field_str("NodeFilter", ""),
                        field_str("ServiceFilter", ""), field_str("TagFilter", ""), field_uint("Version", 1), field_uint("LTime", 0)));
        call_give(call);
    }
}

static void answer_event(struct call *call)
{
    ops_send_event(&(struct event_request){.name = call->name, .payload = call->request->body}, call_op(call, reply_fired));
}

/* ---- routes ---- */

#define ANY_CALL "dc,token,pretty,stale,consistent,leader,cached,max_stale,index,wait" /* Go's client sends its options with every call */
#define ASKS_NOTHING "filter=,ns=,ns=default,partition=default"
#define NO_CONSENSUS "hearsay has no consensus, so it cannot promise mutual exclusion or order; nothing was changed"

static const struct route routes[] = {
    {"GET", "/v1/catalog/services", find_services, "node-meta", ROUTE_STRICT},
    {"GET", "/v1/catalog/service/", find_service, "node-meta,near,tag", ROUTE_STRICT},
    {"GET", "/v1/catalog/nodes", find_nodes, "node-meta,near", ROUTE_STRICT},
    {"GET", "/v1/catalog/node/", find_node, "", ROUTE_STRICT},
    {"GET", "/v1/catalog/datacenters", answer_datacenters, "", ROUTE_STRICT},
    {"GET", "/v1/health/service/", find_health, "node-meta,near,tag,passing", ROUTE_STRICT},
    {"GET", "/v1/health/checks/", find_checks, "node-meta,near", ROUTE_STRICT},
    {"GET", "/v1/health/node/", find_node_checks, "", ROUTE_STRICT},
    {"GET", "/v1/health/state/", find_state, "node-meta,near", ROUTE_STRICT},
    {"GET", "/v1/kv/", store_read, "recurse,keys,separator,raw", ROUTE_STRICT},
    {"PUT", "/v1/kv/", store_write, "flags", ROUTE_STRICT},
    {"DELETE", "/v1/kv/", store_erase, "recurse", ROUTE_STRICT},
    {"PUT", "/v1/agent/service/register", register_service, "replace-existing-checks", ROUTE_STRICT},
    {"PUT", "/v1/agent/service/deregister/", register_remove, "", ROUTE_STRICT},
    {"PUT", "/v1/agent/service/maintenance/", register_maintain, "enable,reason", ROUTE_STRICT},
    {"PUT", "/v1/agent/check/pass/", register_pass, "note", ROUTE_STRICT},
    {"PUT", "/v1/agent/check/warn/", register_warn, "note", ROUTE_STRICT},
    {"PUT", "/v1/agent/check/fail/", register_fail, "note", ROUTE_STRICT},
    {"PUT", "/v1/agent/check/update/", register_update, "", ROUTE_STRICT},
    {"GET", "/v1/agent/service/", register_services, "", ROUTE_STRICT},
    {"GET", "/v1/agent/services", register_services, "", ROUTE_STRICT},
    {"GET", "/v1/agent/checks", register_checks, "", ROUTE_STRICT},
    {"GET", "/v1/agent/self", answer_self, "", ROUTE_STRICT},
    {"GET", "/v1/agent/members", answer_members, "segment", ROUTE_STRICT},
    {"GET", "/v1/status/leader", answer_leader, "", ROUTE_STRICT},
    {"PUT", "/v1/event/fire/", answer_event, "", ROUTE_STRICT},
    {0},
};

/* Beginnings of paths, and parameters. */
static const struct refusal {
    const char *names, *what, *why;
} refusals[] = {
    {"/v1/session,acquire,release", "sessions and locks are", NO_CONSENSUS},
    {"cas", "check-and-set is", NO_CONSENSUS},
    {"/v1/txn", "transactions are", NO_CONSENSUS},
    {"/v1/acl", "ACLs are", "hearsay has one token for writing and one for reading (--http-token, --http-read-token)"},
    {"/v1/connect,/v1/agent/connect,/v1/catalog/connect,/v1/health/connect,/v1/health/ingress,/v1/config,/v1/discovery-chain", "Connect is",
     "hearsay has no service mesh"},
    {"/v1/catalog/register,/v1/catalog/deregister,/v1/agent/check/register,/v1/agent/check/deregister", "this path is",
     "register a service with all its checks at its agent, with /v1/agent/service/register"},
    {"filter", "filter expressions are", "use tag, passing and node-meta"},
    {"node,service", "filters of events are", "an event reaches all members"},
    {"ns,partition,peer,wan", "namespaces, partitions, peers and the WAN pool are", "hearsay has one cluster"},
};

/* False if it is none of the refusals. */
static bool explain(struct call *call, struct hearsay_bytes name)
{
    for (const struct refusal *r = refusals; r < refusals + sizeof refusals / sizeof refusals[0]; r++) {
        if (router_is_listed(r->names, name)) {
            call_fail(call, 501, "%s not supported: %s", r->what, r->why);
            return true;
        }
    }
    return false;
}

static void refuse_route(struct call *call, const struct route *other)
{
    if (other != NULL) {
        call->answer->allow = other->answer == store_erase ? "GET, PUT, DELETE" : other->method;
        call_fail(call, 405, "method %s not allowed", call->request->method);
    } else if (!explain(call, bytes_of_string(call->request->path))) {
        call_fail(call, 404, "hearsay does not serve this path of Consul's API; doc/consul.md lists those that it does");
    }
}

static bool tolerates(struct call *call, const struct route *route, const char *parameter)
{
    struct hearsay_bytes name = bytes_of(parameter, strcspn(parameter, "="));
    if (router_is_listed(ANY_CALL, name) || router_is_listed(ASKS_NOTHING, bytes_of_string(parameter))) {
        return true;
    }
    if (!explain(call, name)) {
        call_fail(call, 400, "the parameter '%.*s' is not supported here%s%s", (int)name.size, parameter,
                  route->parameters[0] == '\0' ? "" : "; this path takes ", route->parameters);
    }
    return false;
}

/* False after an answer. */
static bool read_options(struct call *call, const struct route *route)
{
    const char *dc = call_argument(call, "dc"), *index = call_argument(call, "index"), *wait = call_argument(call, "wait");
    const char *own = call->agent->config->consul_datacenter;
    call->index = index == NULL ? 0 : strtoull(index, NULL, 10);
    if (dc != NULL && dc[0] != '\0' && strcmp(dc, own) != 0) {
        call_fail(call, 500, "No path to datacenter: this one is '%s' (--consul-datacenter)", own);
    } else if (index != NULL && strspn(index, "0123456789") != strlen(index)) {
        call_fail(call, 400, "Invalid index: give the number from the header X-Consul-Index");
    } else if (wait != NULL && wait[0] != '\0' && strcmp(wait, "0") != 0 && !span_read(wait, SPAN_UNIT_NEEDED, &call->wait_ms)) {
        call_fail(call, 400, "Invalid wait time: give one such as 30s or 5m");
    } else if (call_argument(call, "stale") != NULL && call_argument(call, "consistent") != NULL) {
        call_fail(call, 400, "Cannot specify ?stale with ?consistent, conflicting semantics.");
    } else if (call->name[0] == '\0' && call->name[-1] == '/' && strcmp(route->path, "/v1/kv/") != 0) {
        call_fail(call, 400, "Missing name: it follows %s", route->path);
    } else {
        call->wait_ms = call->wait_ms > 0 ? call->wait_ms : WEB_WAIT_MS;
        return true;
    }
    return false;
}

/* ---- life ---- */

/* The tags of a member are part of the answers about its services. */
static void on_member(void *part, const struct hearsay_event *event)
{
    struct consul *consul = part;
    struct web *web = consul->listener.web;
    struct hearsay_bytes after = {NULL, 0};
    struct hearsay_entry entry;
    struct hearsay_service service;
    struct text prefix = {0};
    consul->member_changes++;
    web_wake(web, web_topic(ABOUT_SERVICE, after));
    text_printf(&prefix, "%s%s/", HEARSAY_SERVICE_PREFIX, event->member.name);
    while (event->type == HEARSAY_MEMBER_UPDATE && hearsay_next_entry(web->agent->node, text_bytes(&prefix), &after, &entry)) {
        if (hearsay_service_decode(entry.value, &service)) {
            web_wake(web, web_topic(ABOUT_SERVICE, service.name));
        }
    }
    text_deinit(&prefix);
}

static struct web_api api_of(const struct config *config)
{
    static const char *const read_fields[] = {"X-Consul-KnownLeader", "true", "X-Consul-LastContact", "0", NULL};
    return (struct web_api){.title = "Consul's API",
                            .address = config->consul_addr,
                            .default_port = CONSUL_PORT,
                            .routes = routes,
                            .statuses = WEB_STATUSES(500, 500),
                            .is_consul = true,
                            .index_field = "X-Consul-Index",
                            .read_fields = read_fields,
                            .refuse_route = refuse_route,
                            .tolerates = tolerates,
                            .read_options = read_options};
}

bool consul_check(const struct config *config, char *error, size_t size)
{
    struct web_api api = api_of(config);
    return web_check_api(config, &api, error, size);
}

bool consul_open(struct consul *consul, struct web *web, char *error, size_t size)
{
    struct web_api api = api_of(web->agent->config);
    *consul = (struct consul){.member_changes = web->epoch}; /* so an index of an earlier run means nothing now */
    if (api.address != NULL) {
        agent_listen(web->agent, EVENTS_MEMBER, on_member, consul);
    }
    return web_serve(web, &consul->listener, &api, error, size);
}
