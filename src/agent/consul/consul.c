/* SPDX-License-Identifier: MIT
 *
 * See consul.h: routes, and what is refused. Clients take 404 for "there is none", so what Consul has and we lack gets 501. Parameters that
 * Consul ignores are ignored, but no filter and no condition ever is.
 */
#include "agent/consul/routes.h"

#include "common/address.h"

#define CONSUL_PORT 8500
#define VERSION "1.8.0+hearsay" /* Nomad places no service on a node with less */

/* ---- the agent and its cluster ---- */

static void answer_self(struct call *call)
{
    const struct agent *agent = call->agent;
    struct hearsay_member self;
    char id[CONSUL_ID_SIZE];
    (void)hearsay_find_member(agent->node, agent->name, &self);
    shapes_id(bytes_of_string(agent->name), id);

    const struct field *config =
        FIELDS(field_str("Datacenter", agent->config->consul_datacenter), field_str("NodeName", agent->name), field_str("NodeID", id),
               field_str("Revision", hearsay_version()), field_bool("Server", false), field_str("Version", VERSION));
    json_open(&call->body, FIELDS(field_map("Config", config), field_json("DebugConfig", "{}"), field_json("Stats", "{}")));

    json_key(&call->body, "Member", "");
    shapes_member(call, &self);
    shapes_open_tags(&call->body, "Meta", &self);
    text_puts(&call->body, "}}");
    call_give(call);
}

static void put_member(struct call *call, const struct row *row)
{
    json_next(&call->body, "");
    shapes_member(call, &row->member);
}

static void answer_members(struct call *call)
{
    struct web_list list = {.rows.end = "]", .put = put_member};
    const char *segment = call_argument(call, "segment");
    if (segment != NULL && segment[0] != '\0' && strcmp(segment, "_all") != 0) {
        call_fail(call, 501, "hearsay has no network segments");
        return;
    }
    text_puts(&call->body, "[");
    ops_mark_members(&list.rows, call->agent);
    web_list_give(call, &list);
}

static void answer_datacenters(struct call *call)
{
    text_puts(&call->body, "[");
    text_json_c(&call->body, call->agent->config->consul_datacenter);
    text_puts(&call->body, "]");
    call_give(call);
}

/* Clients ask this to learn whether the API is ready. Each agent answers for itself, so it names itself, also as its only peer. */
static void answer_leader(struct call *call)
{
    struct hearsay_member self;
    char address[ADDRESS_TEXT_MAX] = "";
    if (ops_gap(call->agent, NEED_SERVICES) == NULL && hearsay_find_member(call->agent->node, call->agent->name, &self)) {
        hearsay_address_text(&self.address, address, sizeof address);
    }
    bool is_list = strcmp(call->request->path, "/v1/status/peers") == 0;
    text_printf(&call->body, !is_list ? "\"%s\"" : address[0] == '\0' ? "[]" : "[\"%s\"]", address);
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
    struct event_request event = {.name = call->name, .payload = call->request->body, .follows_writes = true, .skips_head_start = true};
    call_switch(call, "after_writes", &event.follows_writes, "after_writes is true or false");
    if (!call_has_fault(call)) {
        ops_send_event(&event, call_op(call, reply_fired));
    }
}

/* ---- routes ---- */

#define NO_CONSENSUS "hearsay has no consensus, so it cannot promise mutual exclusion or order; nothing was changed"

#define MESH_PATHS "/v1/connect,/v1/agent/connect,/v1/catalog/connect,/v1/health/connect,/v1/health/ingress,/v1/config,/v1/discovery-chain"
#define CONSULS_PATHS                                                                                                                      \
    "/v1/agent/,/v1/catalog/,/v1/coordinate/,/v1/event/,/v1/exported-,/v1/health/,/v1/imported-,/v1/internal/,/v1/namespace,"              \
    "/v1/operator/,/v1/partition,/v1/peering,/v1/query,/v1/snapshot,/v1/status/,/api/,/debug/,/ui"

static const struct route routes[] = {
    {"GET", "/v1/catalog/services", find_in_catalog, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/catalog/service/", find_in_catalog, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/catalog/nodes", find_in_catalog, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/catalog/node/", find_in_catalog, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/catalog/datacenters", answer_datacenters, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/health/service/", find_health, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/health/checks/", find_checks, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/health/node/", find_checks, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/health/state/", find_checks, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/kv/", store_read, "", ROUTE_STRICT, RIGHT_READ},
    {"PUT", "/v1/kv/", store_write, "", ROUTE_STRICT, RIGHT_WRITE},
    {"DELETE", "/v1/kv/", store_erase, "", ROUTE_STRICT, RIGHT_WRITE},
    {"GET", "/v1/kv", store_read, "", ROUTE_STRICT, RIGHT_READ},
    {"PUT", "/v1/agent/service/register", register_service, "", ROUTE_STRICT, RIGHT_REGISTER},
    {"PUT", "/v1/agent/service/deregister/", register_remove, "", ROUTE_STRICT, RIGHT_REGISTER},
    {"PUT", "/v1/agent/service/maintenance/", register_maintain, "", ROUTE_STRICT, RIGHT_REGISTER},
    {"PUT", "/v1/agent/maintenance", register_maintain, "", ROUTE_STRICT, RIGHT_REGISTER},
    {"PUT", "/v1/agent/check/register", register_check, "", ROUTE_STRICT, RIGHT_REGISTER},
    {"PUT", "/v1/agent/check/deregister/", register_remove_check, "", ROUTE_STRICT, RIGHT_REGISTER},
    {"PUT", "/v1/agent/check/pass/", register_report, "", ROUTE_STRICT, RIGHT_REGISTER},
    {"PUT", "/v1/agent/check/warn/", register_report, "", ROUTE_STRICT, RIGHT_REGISTER},
    {"PUT", "/v1/agent/check/fail/", register_report, "", ROUTE_STRICT, RIGHT_REGISTER},
    {"PUT", "/v1/agent/check/update/", register_report, "", ROUTE_STRICT, RIGHT_REGISTER},
    {"GET", "/v1/agent/service/", register_services, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/agent/services", register_services, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/agent/checks", register_checks, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/agent/health/service/id/", register_health, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/agent/health/service/name/", register_health, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/agent/self", answer_self, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/agent/members", answer_members, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/status/leader", answer_leader, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"GET", "/v1/status/peers", answer_leader, "", ROUTE_STRICT, RIGHT_OBSERVE},
    {"PUT", "/v1/event/fire/", answer_event, "after_writes", ROUTE_STRICT, RIGHT_EVENT},
    {0},
};

/* The first that fits counts. */
static const struct refusal {
    const char *names; /* parameters, or beginnings of paths */
    const char *paths; /* where a parameter means something; NULL = in writes of the store, whatever its value */
    const char *what, *why;
} refusals[] = {
    {"/v1/session,acquire,release", NULL, "sessions and locks are", NO_CONSENSUS},
    {"cas", NULL, "check-and-set is", NO_CONSENSUS},
    {"prefix,keys,separator,ttl,copies", NULL, "this parameter of a write is", "only ?recurse deletes several keys; nothing was changed"},
    {"/v1/txn", "/", "transactions are", NO_CONSENSUS},
    {"/v1/acl", "/", "ACLs are", "tokens and their rights stand in the agent's configuration (http_tokens)"},
    {MESH_PATHS, "/", "Connect is", "hearsay has no service mesh"},
    {"/v1/catalog/register,/v1/catalog/deregister", "/", "this path is", "use /v1/agent/service/register at the service's agent"},
    {CONSULS_PATHS, "/", "this path is", "doc/consul.md lists those that hearsay serves"},
    {"filter", "/v1/agent/,/v1/catalog/,/v1/health/", "filter expressions are", "use tag, passing and node-meta"},
    {"hash", "/v1/agent/service/", "waiting for a hash is", "wait at /v1/health/service/NAME"},
    {"node,service,tag", "/v1/event/", "filters of events are", "an event reaches all members"},
    {"ns,partition,peer,sameness-group,wan", "/", "namespaces, partitions, peers and the WAN pool are", "hearsay has one cluster"},
};

/* name is the path, or that of a parameter. False if it is none of the refusals. */
static bool explain(struct call *call, struct hearsay_bytes name, bool asks_nothing)
{
    const struct http_request *request = call->request;
    bool is_write = strncmp(request->path, "/v1/kv/", 7) == 0 && !lists_has_name("GET,HEAD", bytes_of_string(request->method));
    for (const struct refusal *r = refusals; r < refusals + sizeof refusals / sizeof refusals[0]; r++) {
        bool applies = r->paths == NULL ? is_write : !asks_nothing && lists_has_name(r->paths, bytes_of_string(request->path));
        if ((applies || name.data == (const uint8_t *)request->path) && lists_has_name(r->names, name)) {
            call_fail(call, 501, "%s not supported: %s", r->what, r->why);
            return true;
        }
    }
    return false;
}

/* Consul redirects a path with "//", "." or ".." to its clean form. A key that exists with them keeps its path. A recursive delete does
 * not guess, because "app/$UNSET/" would delete all of "app/". */
static void tidy_path(struct call *call)
{
    char *path = call->request->path, *to = path;
    struct hearsay_bytes after = {NULL, 0};
    struct hearsay_entry entry;
    bool is_tidy = strstr(path, "//") == NULL && strstr(path, "/./") == NULL && strstr(path, "/../") == NULL;
    if (is_tidy) {
        return;
    }

    bool names_stored_keys = strncmp(path, "/v1/kv/", 7) == 0 && access_may_read(call, path + 7) &&
                             hearsay_next_entry(call->agent->node, bytes_of_string(path + 7), &after, &entry);
    if (names_stored_keys) {
        return;
    }

    if (strcmp(call->request->method, "DELETE") == 0 && call_argument(call, "recurse") != NULL) {
        call->fault = "nothing was deleted: write the prefix without '//', '/./' and '/../'";
        return;
    }

    for (const char *at = path; *at != '\0';) {
        size_t size = 1 + strcspn(at + 1, "/");
        if (strncmp(at, "/../", 4) == 0) {
            to = to == path ? to : memrchr(path, '/', (size_t)(to - path));
        } else if (strncmp(at, "//", 2) != 0 && strncmp(at, "/./", 3) != 0) {
            to = (char *)memmove(to, at, size) + size;
        }
        at += size;
    }
    *to = '\0';
}

static void refuse_route(struct call *call, const struct route *other)
{
    if (other != NULL) {
        call->answer->allow = other->answer == store_erase ? "GET, PUT, DELETE" : other->method;
        call_fail(call, 405, "method %s not allowed", call->request->method);
    } else if (!explain(call, bytes_of_string(call->request->path), false)) {
        call_fail(call, strcmp(call->request->path, "/") == 0 ? 501 : 404, "there is no such path; doc/consul.md lists those below /v1");
    }
}

static bool tolerates(struct call *call, const struct route *, const char *parameter)
{
    const char *value = parameter + strcspn(parameter, "=");
    bool asks_nothing = strlen(value) <= 1 || strcmp(parameter, "ns=default") == 0 || strcmp(parameter, "partition=default") == 0;
    return parameter[0] == '/' || !explain(call, bytes_of(parameter, (size_t)(value - parameter)), asks_nothing);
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
        return !call_has_fault(call);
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
    static const char *const read_fields[] = {"X-Consul-Knownleader", "true", "X-Consul-Lastcontact", "0", NULL};
    static const char *const stale_fields[] = {"X-Consul-Knownleader", "false", "X-Consul-Lastcontact", "30000", NULL};
    return (struct web_api){.title = "Consul's API",
                            .address = config->consul_addr,
                            .default_port = CONSUL_PORT,
                            .routes = routes,
                            .statuses = WEB_STATUSES(500, 500),
                            .is_consul = true,
                            .index_field = "X-Consul-Index",
                            .read_fields = read_fields,
                            .stale_fields = stale_fields,
                            .tidy_path = tidy_path,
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
