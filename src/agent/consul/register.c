/* SPDX-License-Identifier: MIT
 *
 * /v1/agent: the services and checks of this agent, and its maintenance. The registry reads Consul's definitions itself. A change is
 * answered when it is on disk.
 */
#include "agent/consul/routes.h"

#include "agent/services/own.h"
#include "common/escape.h"
#include "common/input/quote.h"

#define KEEP_MS 30000
#define NO_REASON(what) "Maintenance mode is enabled for this " what ", but no reason was provided. This is a default message."

/* ---- changes ---- */

static void reply_changed(struct call *call, struct op_result result)
{
    if (result.code == OP_FAILED || result.code == OP_TIMEOUT) {
        call_fail(call, 500, "done, but it may not survive a restart: %s", result.text);
    } else if (result.code == OP_NOT_FOUND) { /* clients register again when they read this */
        call_fail(call, 500, "CheckID \"%s\" does not have associated TTL", QUOTE(result.text));
    } else if (!call_refuses(call, result)) {
        call->answer->status = 200;
        call->answer->type = WEB_TEXT;
    }
}

static void change(struct call *call, struct service_request request)
{
    request.timeout_ms = KEEP_MS;
    if (!call_refuses(call, ops_check_store(call->agent, NEED_NOTHING))) {
        ops_change_service(&request, call_op(call, reply_changed));
    }
}

void register_service(struct call *call)
{
    const char *replaces = call_argument(call, "replace-existing-checks");
    bool is_replacing = replaces != NULL && (replaces[0] == '\0' || strcmp(replaces, "true") == 0);
    change(call, (struct service_request){SERVICE_MERGE, .replaces_checks = is_replacing, .definition = call->request->body});
}

void register_remove(struct call *call)
{
    change(call, (struct service_request){SERVICE_DEREGISTER, .id = call->name, .may_be_absent = true});
}

/* Without a name it is of the node. */
void register_maintain(struct call *call)
{
    const char *enable = call_argument(call, "enable"), *reason = call_argument(call, "reason");
    const char *id = call->name[0] == '\0' ? NULL : call->name;
    bool is_on;
    if (reason == NULL || reason[0] == '\0') {
        reason = id == NULL ? NO_REASON("node") : NO_REASON("service");
    }

    if (id != NULL && registry_find(call->agent->registry, id) == NULL) {
        call_fail(call, 404, "No service registered with ID \"%s\"", QUOTE(id));
    } else if (enable == NULL || !switch_read(enable, &is_on)) {
        call_fail(call, 400, "Missing value for enable: give ?enable=true or ?enable=false");
    } else if (!text_is_utf8(bytes_of_string(reason))) {
        call_fail(call, 400, "the reason is not UTF-8");
    } else {
        change(call, (struct service_request){SERVICE_MAINTAIN, .id = id, .reason = is_on ? reason : NULL});
    }
}

/* ---- checks ---- */

/* NULL if there is none. */
static const json_t *string_of(json_t *object, const char *name)
{
    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        if (strcasecmp(key, name) == 0 && json_is_string(value)) {
            return value;
        }
    }
    return NULL;
}

static const char *text_of(json_t *object, const char *name, const char *otherwise)
{
    const json_t *string = string_of(object, name);
    return string == NULL ? otherwise : json_string_value(string);
}

void register_check(struct call *call)
{
    json_error_t problem;
    json_t *check = document_load_request(call->request->body.data, call->request->body.size, 0, &problem);
    const char *id = text_of(check, "ServiceID", text_of(check, "service_id", ""));

    if (check == NULL) {
        call_fail(call, 400, "Request decode failed: %s", problem.text);
    } else if (!json_is_object(check)) {
        call_fail(call, 400, "Request decode failed: send a JSON object");
    } else if (id[0] == '\0') {
        call_fail(call, 501, "checks of a node are not supported: give the check a ServiceID");
    } else if (registry_find(call->agent->registry, id) == NULL) {
        call_fail(call, 500, "ServiceID \"%s\" does not exist", QUOTE(id));
    } else {
        change(call, (struct service_request){SERVICE_ADD_CHECK, .new_check = check, .id = id});
    }
    json_decref(check);
}

/* Consul shows a maintenance as a check. */
void register_remove_check(struct call *call)
{
    static const char prefix[] = "_service_maintenance:";
    const char *id = strncmp(call->name, prefix, sizeof prefix - 1) == 0 ? call->name + sizeof prefix - 1 : NULL;
    if (id == NULL ? strcmp(call->name, "_node_maintenance") == 0 : registry_find(call->agent->registry, id) != NULL) {
        change(call, (struct service_request){SERVICE_MAINTAIN, .id = id});
    } else if (!call_refuses(call, ops_check_store(call->agent, NEED_NOTHING))) {
        ops_change_check(call->name, REGISTRY_DROP, bytes_of_string(""), KEEP_MS, call_op(call, reply_changed));
    }
}

/* A result counts whatever its check has printed. */
static json_t *load_update(struct hearsay_bytes body)
{
    struct text mended = {0};
    text_json_mend(&mended, body);
    json_t *update = document_load_request(mended.data, mended.size, JSON_ALLOW_NUL, NULL);
    text_deinit(&mended);
    return update;
}

/* The path says the state with pass, warn or fail. With update the body does. */
void register_report(struct call *call)
{
    const char *verb = call->request->path + strlen("/v1/agent/check/"), *note = call_argument(call, "note");
    const char *status = verb[0] == 'p' ? "passing" : verb[0] == 'w' ? "warning" : "critical";
    struct hearsay_bytes output = bytes_of_string(note == NULL ? "" : note);
    enum hearsay_service_state state;

    json_t *update = verb[0] == 'u' ? load_update(call->request->body) : NULL;
    if (verb[0] == 'u') {
        const json_t *string = string_of(update, "Output");
        status = text_of(update, "Status", "");
        output = bytes_of(json_string_value(string), json_string_length(string));
    }

    if (!definition_state(status, &state)) {
        call_fail(call, 400, "Invalid check status: '%s'; send a JSON object whose Status is passing, warning or critical", QUOTE(status));
    } else {
        ops_change_check(call->name, state, output, 0, call_op(call, reply_changed));
    }
    json_decref(update);
}

/* ---- looking: at the registry, which is ahead of the store ---- */

static struct hearsay_bytes view(struct own *own, uint8_t value[HEARSAY_SERVICE_VALUE_MAX], struct hearsay_service *service)
{
    struct hearsay_bytes encoded = bytes_of(value, registry_encode(own, value));
    (void)hearsay_service_decode(encoded, service);
    service->id = bytes_of_string(own->d.id);
    return encoded;
}

static void put_service(struct call *call, struct own *own)
{
    uint8_t value[HEARSAY_SERVICE_VALUE_MAX];
    struct hearsay_service service;
    struct hearsay_bytes encoded = view(own, value, &service);
    json_open(&call->body, NULL);
    shapes_service(call, &service, encoded, false);
    text_puts(&call->body, "}");
}

/* An object with what put writes for each service. */
static void give_all(struct call *call, row_writer *put)
{
    struct web_list list = {.rows.end = "}", .put = put};
    ops_mark_own(&list.rows, call->agent, NULL);
    web_list_give(call, &list);
}

static void put_named_service(struct call *call, const struct row *row)
{
    json_key(&call->body, row->own->d.id, "");
    put_service(call, row->own);
}

/* All, or the one that the path names. */
void register_services(struct call *call)
{
    struct own *own = registry_find(call->agent->registry, call->name);
    if (call->name[0] == '\0') {
        text_puts(&call->body, "{");
        give_all(call, put_named_service);
    } else if (own != NULL) {
        put_service(call, own);
        call_give(call);
    } else {
        call_fail(call, 404, "unknown service ID: %s", QUOTE(call->name));
    }
}

/* As a member of an object, or as an item of an array. */
static void put_check(struct call *call, const struct hearsay_service *service, const struct consul_check *check, bool has_key)
{
    if (has_key) {
        json_key(&call->body, check->id, "");
    } else {
        json_next(&call->body, "");
    }
    shapes_check(call, call->agent->name, service, check);
}

static void put_node_check(struct call *call, bool has_key)
{
    struct consul_check check = shapes_node_maintenance(bytes_of_string(call->agent->registry->maintenance));
    if (check.notes.size > 0) {
        put_check(call, NULL, &check, has_key);
    }
}

static void put_checks(struct call *call, struct own *own, bool has_keys)
{
    uint8_t value[HEARSAY_SERVICE_VALUE_MAX];
    struct consul_check checks[CONSUL_CHECKS_MAX];
    struct hearsay_service service;
    struct extras extras;
    (void)view(own, value, &service);
    registry_extras(own, &extras);
    extras.node_maintenance = own->maintenance == NULL && own->registry->maintenance != NULL ? service.output : bytes_of(NULL, 0);
    for (size_t i = 0, count = shapes_checks(&service, &extras, checks); i < count; i++) {
        checks[i].output = i < extras.check_count ? bytes_of(own->checks[i]->output, own->checks[i]->output_size) : checks[i].output;
        put_check(call, &service, &checks[i], has_keys);
    }
}

static void put_named_checks(struct call *call, const struct row *row)
{
    put_checks(call, row->own, true);
}

void register_checks(struct call *call)
{
    text_puts(&call->body, "{");
    put_node_check(call, true);
    give_all(call, put_named_checks);
}

static void put_health(struct call *call, const struct row *row)
{
    json_next(&call->body, "");
    json_open(&call->body, FIELDS(field_str("AggregatedStatus", hearsay_service_state_text(registry_state(row->own)))));
    json_key(&call->body, "Service", "");
    put_service(call, row->own);
    json_key(&call->body, "Checks", "[");
    put_node_check(call, false);
    put_checks(call, row->own, false);
    text_puts(&call->body, "]}");
}

/* For balancers: the status code tells the worst state. */
void register_health(struct call *call)
{
    bool is_by_id = strncmp(call->name - 4, "/id/", 4) == 0;
    const char *format = call_argument(call, "format");
    int worst = -1;

    for (const struct own *own = call->agent->registry->first; own != NULL; own = own->next) {
        bool is_named = strcmp(is_by_id ? own->d.id : own->d.name, call->name) == 0;
        if (is_named && (int)registry_state(own) > worst) {
            worst = (int)registry_state(own);
        }
    }

    bool wants_text = (format != NULL && strcmp(format, "text") == 0) || strncmp(call->request->accept, "text/plain", 10) == 0;
    if (wants_text) {
        text_puts(&call->body, worst < 0 ? "no such service" : hearsay_service_state_text((enum hearsay_service_state)worst));
        call->answer->type = WEB_TEXT;
        call_give(call);
    } else if (is_by_id && worst < 0) {
        json_put(&call->body, FIELDS(field_str("AggregatedStatus", "critical"), field_nil("Service"), field_nil("Checks")));
        call_give(call);
    } else if (is_by_id) {
        put_health(call, &(struct row){.own = registry_find(call->agent->registry, call->name)});
        call_give(call);
    } else {
        struct web_list list = {.rows.end = "]", .put = put_health};
        ops_mark_own(&list.rows, call->agent, call->name);
        text_puts(&call->body, "[");
        web_list_give(call, &list);
    }

    if (call->answer->status == 200) {
        call->answer->status = (const int[]){404, 200, 429, 503, 503}[worst + 1];
    }
}
