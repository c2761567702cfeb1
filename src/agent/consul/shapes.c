/* SPDX-License-Identifier: MIT
 *
 * See routes.h: nodes, services and checks as Consul 1.7 writes them. The tags of a member are the meta of its node.
 */
#include "agent/consul/routes.h"

#include "agent/services/instances.h"

void shapes_id(struct hearsay_bytes seed, char id[CONSUL_ID_SIZE])
{
    unsigned long long high = bytes_hash(seed, 1), low = bytes_hash(seed, 2);
    snprintf(id, CONSUL_ID_SIZE, "%08llx-%04llx-%04llx-%04llx-%012llx", high >> 32, high >> 16 & 0xffff, high & 0xffff, low >> 48,
             low & 0xffffffffffff);
}

void shapes_indexes(struct call *call, uint64_t index)
{
    json_add(&call->body, FIELDS(field_uint("CreateIndex", index), field_uint("ModifyIndex", index)));
}

void shapes_open_tags(struct text *out, const char *name, const struct hearsay_member *member)
{
    struct hearsay_bytes key, value;
    json_key(out, name, "{");
    for (size_t position = 0; hearsay_next_tag(member, &position, &key, &value);) {
        json_pair(out, key, value);
    }
}

void shapes_member(struct call *call, const struct hearsay_member *member)
{
    static const uint8_t statuses[] = {
        [HEARSAY_ALIVE] = 1, [HEARSAY_SUSPECT] = 1, [HEARSAY_LEAVING] = 2, [HEARSAY_LEFT] = 3, [HEARSAY_FAILED] = 4};
    const uint8_t *v = member->versions;
    struct hearsay_bytes known;
    json_open(&call->body, FIELDS(field_str("Name", member->name), field_str("Addr", HOST_TEXT(&member->address)),
                                  field_uint("Port", member->address.port), field_uint("Status", statuses[member->status]),
                                  field_uint("ProtocolMin", v[0]), field_uint("ProtocolMax", v[1]), field_uint("ProtocolCur", v[2]),
                                  field_uint("DelegateMin", v[3]), field_uint("DelegateMax", v[4]), field_uint("DelegateCur", v[5])));

    shapes_open_tags(&call->body, "Tags", member);
    json_add(&call->body, FIELDS(FIELD_IF(!hearsay_find_tag(member, "dc", &known), field_str("dc", call->agent->config->consul_datacenter)),
                                 FIELD_IF(!hearsay_find_tag(member, "role", &known), field_str("role", "node"))));
    text_puts(&call->body, "}}");
}

void shapes_node(struct call *call, const struct hearsay_member *member, const char *meta_key)
{
    char id[CONSUL_ID_SIZE];
    shapes_id(bytes_of_string(member->name), id);
    const char *ip = HOST_TEXT(&member->address);
    bool is_six = strchr(ip, ':') != NULL;
    const struct field *addresses = FIELDS(field_str("lan", ip), field_str(is_six ? "lan_ipv6" : "lan_ipv4", ip), field_str("wan", ip),
                                           field_str(is_six ? "wan_ipv6" : "wan_ipv4", ip));
    json_add(&call->body, FIELDS(field_str("ID", id), field_str("Node", member->name), field_str("Address", ip),
                                 field_str("Datacenter", call->agent->config->consul_datacenter), field_map("TaggedAddresses", addresses)));
    shapes_open_tags(&call->body, meta_key, member);
    text_puts(&call->body, "}");
}

/* /v1/catalog/service has node and service in one object, and other names for the service's keys. */
#define KEY(name) (is_flat ? "Service" name : (name))

void shapes_service(struct call *call, const struct hearsay_service *service, struct hearsay_bytes value, bool is_flat)
{
    struct text *out = &call->body;
    struct hearsay_service own = {.rtt = 0}; /* without the address of its node */
    struct extras extras;

    (void)hearsay_service_decode(value, &own);
    extras_read(value, &extras);
    struct hearsay_service_weights weights = hearsay_service_decode_weights(value);

    json_add(out, FIELDS(field_text(KEY("ID"), service->id), field_text(is_flat ? "ServiceName" : "Service", service->name),
                         field_text(KEY("Address"), extras.host.size > 0 ? extras.host : bytes_of_string(HOST_TEXT(&own.address))),
                         field_uint(KEY("Port"), service->address.port),
                         field_map(KEY("Weights"), FIELDS(field_uint("Passing", weights.passing), field_uint("Warning", weights.warning))),
                         FIELD_IF(weights.is_standby, field_bool(KEY("Standby"), true)), field_bool(KEY("EnableTagOverride"), false),
                         FIELD_IF(is_flat, field_str("ServiceKind", ""))));
    instances_put_labels(service, KEY("Tags"), KEY("Meta"), out);
}

/* ---- checks ---- */

#define TEXT(bytes) (int)(bytes).size, (const char *)(bytes).data

size_t shapes_checks(const struct hearsay_service *service, const struct extras *extras, struct consul_check checks[CONSUL_CHECKS_MAX])
{
    size_t count = 0;
    bool has_output = false; /* an entry has that of the first check with the worst state */
    for (; count < extras->check_count; count++) {
        const struct extra_check *extra = &extras->checks[count];
        struct consul_check *check = &checks[count];
        *check = (struct consul_check){.notes = extra->notes, .type = extra->type, .state = extra->state};

        if (extra->id.size > 0) {
            snprintf(check->id, sizeof check->id, "%.*s", TEXT(extra->id));
        } else {
            (void)definition_default_id(check->id, service->id, count, extras->check_count);
        }
        snprintf(check->name, sizeof check->name, extra->name.size > 0 ? "%.*s" : "Service '%.*s' check",
                 TEXT(extra->name.size > 0 ? extra->name : service->name));

        if (!has_output && check->state == service->state) {
            check->output = service->output;
            has_output = true;
        }
    }

    struct consul_check *last = &checks[count];
    if (extras->node_maintenance.size > 0 && bytes_equal(extras->node_maintenance, service->output)) {
        return count; /* only its node is in maintenance */
    }

    if (service->state == HEARSAY_SERVICE_MAINTENANCE) {
        *last = (struct consul_check){.name = "Service Maintenance Mode",
                                      .notes = service->output,
                                      .type = bytes_of_string("maintenance"),
                                      .state = HEARSAY_SERVICE_CRITICAL};
        snprintf(last->id, sizeof last->id, "_service_maintenance:%.*s", TEXT(service->id));
        count++;
    } else if (!has_output && service->state != HEARSAY_SERVICE_PASSING) { /* it has no details of checks, or its host name is unknown */
        *last = (struct consul_check){.name = "Service state", .output = service->output, .state = service->state};
        snprintf(last->id, sizeof last->id, "_service_state:%.*s", TEXT(service->id));
        count++;
    }
    return count;
}

struct consul_check shapes_node_check(const struct hearsay_member *member)
{
    bool is_up = member->status != HEARSAY_FAILED;
    return (struct consul_check){.id = "serfHealth",
                                 .name = "Serf Health Status",
                                 .output = bytes_of_string(is_up ? "Agent alive and reachable" : "Agent not live or unreachable"),
                                 .state = is_up ? HEARSAY_SERVICE_PASSING : HEARSAY_SERVICE_CRITICAL};
}

struct consul_check shapes_node_maintenance(struct hearsay_bytes reason)
{
    return (struct consul_check){"_node_maintenance", "Node Maintenance Mode", reason, .type = bytes_of_string("maintenance"),
                                 .state = HEARSAY_SERVICE_CRITICAL};
}

void shapes_check(struct call *call, const char *node, const struct hearsay_service *service, const struct consul_check *check)
{
    struct hearsay_bytes none = bytes_of("", 0);
    json_open(&call->body, FIELDS(field_str("Node", node), field_str("CheckID", check->id), field_str("Name", check->name),
                                  field_str("Status", hearsay_service_state_text(check->state)), field_text("Notes", check->notes),
                                  field_text("Output", check->output), field_text("ServiceID", service == NULL ? none : service->id),
                                  field_text("ServiceName", service == NULL ? none : service->name), field_text("Type", check->type),
                                  field_json("Definition", "{}")));
    instances_put_labels(service, "ServiceTags", NULL, &call->body);
    shapes_indexes(call, service == NULL ? 1 : service->change);
    text_puts(&call->body, "}");
}
