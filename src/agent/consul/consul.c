/* SPDX-License-Identifier: MIT
 *
 * See consul.h: routes, their parameters, and what is refused. A parameter that a route does not know is refused too, so that no filter
 * and no condition is ever ignored.
 */
#include "agent/consul/call.h"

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
    if (call_catalog_gap(call) == NULL && hearsay_find_member(call->agent->node, call->agent->name, &self)) {
        hearsay_address_text(&self.address, address, sizeof address);
    }
    text_json_c(&call->body, address);
    call_give(call);
}

static void answer_event(struct call *call)
{
    struct hearsay_bytes payload = call->request->body;
    uint64_t unique[] = {uv_hrtime(), agent_unix_ms(call->agent)};
    char id[CONSUL_ID_SIZE];
    hearsay_err err = hearsay_uv_send_event(call->agent->uv, call->name, payload.data, payload.size, false);
    agent_flush(call->agent);
    if (err == HEARSAY_ERR_TOO_LARGE) {
        call_fail(call, 413, "name and payload of an event have at most %u bytes", call->agent->event_bytes_max);
    } else if (err != HEARSAY_OK) {
        call_fail(call, 500, "%s", hearsay_err_text(err));
    } else {
        shapes_id(bytes_of(unique, sizeof unique), id);
        json_put(&call->body,
                 FIELDS(field_str("ID", id), field_str("Name", call->name), field_bin("Payload", payload), field_str("NodeFilter", ""),
                        field_str("ServiceFilter", ""), field_str("TagFilter", ""), field_uint("Version", 1), field_uint("LTime", 0)));
        call_give(call);
    }
}

/* ---- routes ---- */

#define ANY_CALL "dc,token,pretty,stale,consistent,leader,cached,max_stale,index,wait" /* Go's client sends its options with every call */
#define NO_CONSENSUS "hearsay has no consensus, so it cannot promise mutual exclusion or order; nothing was changed"

static const struct route {
    const char *method, *path; /* with a '/' at its end: a name follows */
    consul_route *answer;
    const char *parameters;
} routes[] = {
    {"GET", "/v1/catalog/services", find_services, "node-meta"},
    {"GET", "/v1/catalog/service/", find_service, "node-meta,near,tag"},
    {"GET", "/v1/catalog/nodes", find_nodes, "node-meta,near"},
    {"GET", "/v1/catalog/node/", find_node, ""},
    {"GET", "/v1/catalog/datacenters", answer_datacenters, ""},
    {"GET", "/v1/health/service/", find_health, "node-meta,near,tag,passing"},
    {"GET", "/v1/health/checks/", find_checks, "node-meta,near"},
    {"GET", "/v1/health/node/", find_node_checks, ""},
    {"GET", "/v1/health/state/", find_state, "node-meta,near"},
    {"GET", "/v1/kv/", store_read, "recurse,keys,separator,raw"},
    {"PUT", "/v1/kv/", store_write, "flags"},
    {"DELETE", "/v1/kv/", store_erase, "recurse"},
    {"PUT", "/v1/agent/service/register", register_service, "replace-existing-checks"},
    {"PUT", "/v1/agent/service/deregister/", register_remove, ""},
    {"PUT", "/v1/agent/service/maintenance/", register_maintain, "enable,reason"},
    {"PUT", "/v1/agent/check/pass/", register_pass, "note"},
    {"PUT", "/v1/agent/check/warn/", register_warn, "note"},
    {"PUT", "/v1/agent/check/fail/", register_fail, "note"},
    {"PUT", "/v1/agent/check/update/", register_update, ""},
    {"GET", "/v1/agent/service/", register_services, ""},
    {"GET", "/v1/agent/services", register_services, ""},
    {"GET", "/v1/agent/checks", register_checks, ""},
    {"GET", "/v1/agent/self", answer_self, ""},
    {"GET", "/v1/agent/members", answer_members, "segment"},
    {"GET", "/v1/status/leader", answer_leader, ""},
    {"PUT", "/v1/event/fire/", answer_event, ""},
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

static bool is_listed(const char *list, struct hearsay_bytes name)
{
    for (struct hearsay_bytes next; lists_next_name(&list, &next);) {
        if (bytes_equal(next, next.data[0] == '/' && name.size > next.size ? bytes_of(name.data, next.size) : name)) {
            return true;
        }
    }
    return false;
}

/* False if it is none of the refusals. */
static bool explain(struct call *call, struct hearsay_bytes name)
{
    for (const struct refusal *r = refusals; r < refusals + sizeof refusals / sizeof refusals[0]; r++) {
        if (is_listed(r->names, name)) {
            call_fail(call, 501, "%s not supported: %s", r->what, r->why);
            return true;
        }
    }
    return false;
}

/* NULL after an answer. */
static const struct route *find_route(struct call *call)
{
    const char *path = call->request->path, *method = strcmp(call->request->method, "HEAD") == 0 ? "GET" : call->request->method;
    const struct route *other = NULL;
    for (const struct route *route = routes; route < routes + sizeof routes / sizeof routes[0]; route++) {
        size_t size = strlen(route->path);
        if (strncmp(path, route->path, size) != 0 || (route->path[size - 1] != '/' && path[size] != '\0')) {
            continue;
        }
        if (other != NULL && strcmp(other->path, route->path) != 0) {
            break; /* a shorter path with another method */
        }
        other = route;
        call->name = path + size;
        if (strcmp(method, route->method) == 0) {
            return route;
        }
    }
    if (other != NULL) {
        call->answer->allow = other->answer == store_erase ? "GET, PUT, DELETE" : other->method;
        call_fail(call, 405, "method %s not allowed", method);
    } else if (!explain(call, bytes_of_string(path))) {
        call_fail(call, 404, "hearsay does not serve this path of Consul's API; doc/consul.md lists those that it does");
    }
    return NULL;
}

/* False after an answer. */
static bool knows_parameters(struct call *call, const struct route *route)
{
    for (size_t i = 0; i < HTTP_ARGUMENTS && call->request->arguments[i] != NULL; i++) {
        const char *argument = call->request->arguments[i];
        struct hearsay_bytes name = bytes_of(argument, strcspn(argument, "="));
        bool asks_nothing = strcmp(argument, "filter=") == 0 || strcmp(argument, "ns=default") == 0 || strcmp(argument, "ns=") == 0 ||
                            strcmp(argument, "partition=default") == 0;
        if (!asks_nothing && !is_listed(ANY_CALL, name) && !is_listed(route->parameters, name)) {
            if (!explain(call, name)) {
                call_fail(call, 400, "the parameter '%.*s' is not supported here%s%s", (int)name.size, argument,
                          route->parameters[0] == '\0' ? "" : "; this path takes ", route->parameters);
            }
            return false;
        }
    }
    return true;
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

static struct call call_of(void *context, const struct http_request *request, struct http_answer *answer)
{
    struct consul *consul = context;
    struct web *web = consul->listener.web;
    answer->type = CONSUL_TEXT; /* of errors */
    return (struct call){.consul = consul, .web = web, .agent = web->agent, .request = request, .answer = answer};
}

static bool refuse_request(void *context, const struct http_request *request, struct http_answer *answer)
{
    struct call call = call_of(context, request, answer);
    const char *token = call_argument(&call, "token");
    token = token != NULL ? token : request->consul_token[0] != '\0' ? request->consul_token : web_bearer(request);
    bool is_refused = web_refuses_client(call.web, request, token, false, answer);
    answer->status = answer->status == 401 ? 403 : answer->status; /* as Consul */
    return is_refused;
}

static void answer_request(void *context, const struct http_request *request, struct http_answer *answer)
{
    struct call call = call_of(context, request, answer);
    const struct route *route = refuse_request(context, request, answer) ? NULL : find_route(&call);
    if (route != NULL && knows_parameters(&call, route) && read_options(&call, route)) {
        route->answer(&call);
    }
    text_deinit(&call.body);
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
    return (struct web_api){"Consul's API", config->consul_addr, CONSUL_PORT, answer_request, refuse_request};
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
