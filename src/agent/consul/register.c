/* SPDX-License-Identifier: MIT
 *
 * /v1/agent/service and /v1/agent/check: the services of this agent. The registry reads Consul's definitions itself. A change is answered
 * when it is on disk.
 */
#include "agent/consul/routes.h"

#include "agent/services/own.h"

#define KEEP_MS 30000
#define NO_REASON "Maintenance mode is enabled for this service, but no reason was provided. This is a default message."

/* ---- changes ---- */

static void reply_changed(struct call *call, struct op_result result)
{
    if (result.code == OP_FAILED || result.code == OP_TIMEOUT) {
        call_fail(call, 500, "done, but it may not survive a restart: %s", result.text);
    } else if (!call_refuses(call, result)) {
        call->answer->status = 200;
        call->answer->type = WEB_TEXT;
    }
}

static void change(struct call *call, struct service_request request)
{
    request.id = call->name;
    request.timeout_ms = KEEP_MS;
    if (!call_refuses(call, ops_check_store(call->agent, NEED_NOTHING))) {
        ops_change_service(&request, call_op(call, reply_changed));
    }
}

void register_service(struct call *call)
{
    struct hearsay_bytes body = call->request->body;
    change(call, (struct service_request){.kind = SERVICE_REGISTER, .definition = body.size > 0 ? body : bytes_of("", 0)});
}

void register_remove(struct call *call)
{
    change(call, (struct service_request){.kind = SERVICE_DEREGISTER, .may_be_absent = true});
}

void register_maintain(struct call *call)
{
    const char *enable = call_argument(call, "enable"), *reason = call_argument(call, "reason");
    bool is_on;
    if (reason == NULL || reason[0] == '\0') {
        reason = NO_REASON;
    }
    if (registry_find(call->agent->registry, call->name) == NULL) {
        call_fail(call, 404, "No service registered with ID \"%s\"", call->name);
    } else if (enable == NULL || !switch_read(enable, &is_on)) {
        call_fail(call, 400, "Missing value for enable: give ?enable=true or ?enable=false");
    } else if (!text_is_utf8(bytes_of_string(reason))) {
        call_fail(call, 400, "the reason is not UTF-8");
    } else {
        change(call, (struct service_request){.kind = SERVICE_MAINTAIN, .reason = is_on ? reason : NULL});
    }
}

/* ---- heartbeats ---- */

/* The other direction of shapes_checks. */
static bool has_id(const struct own *own, size_t at, const char *id)
{
    static const char prefix[] = "service:";
    size_t size = strlen(own->d.id);
    char number[24] = "";
    if (own->d.checks[at].id != NULL) {
        return strcmp(own->d.checks[at].id, id) == 0;
    }
    if (strncmp(id, prefix, sizeof prefix - 1) != 0 || strncmp(id + sizeof prefix - 1, own->d.id, size) != 0) {
        return false;
    }
    if (own->d.check_count > 1) {
        snprintf(number, sizeof number, ":%zu", at + 1);
    }
    return strcmp(id + sizeof prefix - 1 + size, number) == 0;
}

static void report(struct call *call, enum hearsay_service_state state, const char *output)
{
    for (const struct own *own = call->agent->registry->first; own != NULL; own = own->next) {
        for (size_t i = 0; i < own->d.check_count; i++) {
            if (own->d.checks[i].kind == CHECK_TTL && has_id(own, i, call->name)) {
                check_report(own->checks[i], state, bytes_of_string(output == NULL ? "" : output));
                call->answer->status = 200;
                call->answer->type = WEB_TEXT;
                return;
            }
        }
    }
    call_fail(call, 500, "CheckID \"%s\" does not have associated TTL", call->name); /* clients register again when they read this */
}

void register_pass(struct call *call)
{
    report(call, HEARSAY_SERVICE_PASSING, call_argument(call, "note"));
}

void register_warn(struct call *call)
{
    report(call, HEARSAY_SERVICE_WARNING, call_argument(call, "note"));
}

void register_fail(struct call *call)
{
    report(call, HEARSAY_SERVICE_CRITICAL, call_argument(call, "note"));
}

static const char *text_of(json_t *object, const char *name)
{
    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        if (strcasecmp(key, name) == 0 && json_is_string(value)) {
            return json_string_value(value);
        }
    }
    return "";
}

void register_update(struct call *call)
{
    json_t *update = json_loadb((const char *)call->request->body.data, call->request->body.size, 0, NULL);
    const char *status = text_of(update, "Status");
    enum hearsay_service_state state = HEARSAY_SERVICE_PASSING;
    while (state <= HEARSAY_SERVICE_CRITICAL && strcmp(status, hearsay_service_state_text(state)) != 0) {
        state++;
    }
    if (state <= HEARSAY_SERVICE_CRITICAL) {
        report(call, state, text_of(update, "Output"));
    } else {
        call_fail(call, 400, "Invalid check status: '%.60s'; send a JSON object whose Status is passing, warning or critical", status);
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

/* All, or the one that the path names. */
void register_services(struct call *call)
{
    struct own *own = call->name[0] == '\0' ? call->agent->registry->first : registry_find(call->agent->registry, call->name);
    if (call->name[0] == '\0') {
        text_puts(&call->body, "{");
        for (; own != NULL; own = own->next) {
            json_key(&call->body, own->d.id, "");
            put_service(call, own);
        }
        text_puts(&call->body, "}");
    } else if (own != NULL) {
        put_service(call, own);
    } else {
        call_fail(call, 404, "unknown service ID: %s", call->name);
        return;
    }
    call_give(call);
}

void register_checks(struct call *call)
{
    uint8_t value[HEARSAY_SERVICE_VALUE_MAX];
    struct consul_check checks[CONSUL_CHECKS_MAX];
    struct hearsay_service service;
    struct extras extras;
    text_puts(&call->body, "{");
    for (struct own *own = call->agent->registry->first; own != NULL; own = own->next) {
        (void)view(own, value, &service);
        registry_extras(own, &extras);
        for (size_t i = 0, count = shapes_checks(&service, &extras, checks); i < count; i++) {
            checks[i].output = i < extras.check_count ? bytes_of(own->checks[i]->output, own->checks[i]->output_size) : checks[i].output;
            json_key(&call->body, checks[i].id, "");
            shapes_check(call, call->agent->name, &service, &checks[i]);
        }
    }
    text_puts(&call->body, "}");
    call_give(call);
}
