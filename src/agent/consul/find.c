/* SPDX-License-Identifier: MIT
 *
 * /v1/catalog and /v1/health. Each route gathers rows of nodes or instances, filters and sorts them as Consul does, and writes them.
 * A node is in the catalog until it leaves. If it has failed, its check serfHealth is critical.
 */
#include "agent/consul/routes.h"

#include "agent/services/instances.h"

#include <math.h>

struct rows {
    struct call *call;
    const char *node; /* NULL = any */
    bool is_passing_only;
    struct row *at;
    size_t count, capacity;
};

/* ---- gathering ---- */

/* "KEY:VALUE" */
static bool has_meta(const struct hearsay_member *member, const char *pair)
{
    struct hearsay_bytes key, value;
    size_t size = strcspn(pair, ":");
    for (size_t position = 0; hearsay_next_tag(member, &position, &key, &value);) {
        if (bytes_equal(key, bytes_of(pair, size))) {
            return bytes_equal(value, bytes_of_string(pair + size + (pair[size] == ':')));
        }
    }
    return false;
}

static void add_row(struct rows *rows, const struct row *row)
{
    enum hearsay_status status = row->member.status;
    const char *pair;
    bool is_wanted = status == HEARSAY_ALIVE || status == HEARSAY_SUSPECT || status == HEARSAY_FAILED;
    for (size_t position = 0; is_wanted && (pair = call_next(rows->call, "node-meta", &position)) != NULL;) {
        is_wanted = has_meta(&row->member, pair);
    }
    if (is_wanted && rows->count == rows->capacity) {
        rows->capacity = 2 * rows->capacity + 16;
        rows->at = must(realloc(rows->at, rows->capacity * sizeof *rows->at));
    }
    if (is_wanted) {
        rows->at[rows->count++] = *row;
    }
}

static bool add_instance(void *context, const struct hearsay_service *service)
{
    struct rows *rows = context;
    struct row row = {.service = *service};
    const char *tag;
    bool is_wanted = (rows->node == NULL || strcmp(rows->node, service->node) == 0) &&
                     (!rows->is_passing_only || (service->is_healthy && service->state == HEARSAY_SERVICE_PASSING));
    for (size_t position = 0; is_wanted && (tag = call_next(rows->call, "tag", &position)) != NULL;) {
        is_wanted = tag[0] == '\0' || hearsay_service_has_tag(service, bytes_of_string(tag));
    }
    if (is_wanted && hearsay_find_member(rows->call->agent->node, service->node, &row.member)) {
        add_row(rows, &row);
    }
    return true;
}

/* name "" = of all services. */
static void gather_instances(struct rows *rows, const char *name)
{
    instances_each(rows->call->agent, (struct hearsay_services_query){.name = bytes_of_string(name)}, add_instance, rows);
}

static void gather_nodes(struct rows *rows)
{
    struct row row = {.distance = 0};
    for (size_t position = 0; hearsay_next_member(rows->call->agent->node, &position, &row.member);) {
        if (rows->node == NULL || strcmp(rows->node, row.member.name) == 0) {
            add_row(rows, &row);
        }
    }
}

/* ---- order ---- */

static int compare_bytes(struct hearsay_bytes a, struct hearsay_bytes b)
{
    int order = a.size == 0 || b.size == 0 ? 0 : memcmp(a.data, b.data, a.size < b.size ? a.size : b.size);
    return order != 0 ? order : (a.size > b.size) - (a.size < b.size);
}

static int by_place(const void *first, const void *second)
{
    const struct row *a = first, *b = second;
    int order = a->distance != b->distance ? (a->distance > b->distance ? 1 : -1) : strcmp(a->member.name, b->member.name);
    return order != 0 ? order : compare_bytes(a->service.id, b->service.id);
}

static int by_service(const void *first, const void *second)
{
    int order = compare_bytes(((const struct row *)first)->service.name, ((const struct row *)second)->service.name);
    return order != 0 ? order : by_place(first, second);
}

/* Distances change all the time, so a blocking read does not look at them. As in Consul, ?near of an unknown node changes nothing. */
static void sort(struct rows *rows, int (*compare)(const void *, const void *))
{
    const struct agent *agent = rows->call->agent;
    const char *near = rows->call->is_digest ? NULL : call_argument(rows->call, "near");
    struct hearsay_coordinate from, to;
    near = near != NULL && strcmp(near, "_agent") == 0 ? agent->name : near;
    bool is_near = near != NULL && hearsay_get_coordinate(agent->node, near, &from);
    for (size_t i = 0; is_near && i < rows->count; i++) {
        const char *name = rows->at[i].member.name;
        rows->at[i].distance = strcmp(name, near) == 0                          ? -1
                               : hearsay_get_coordinate(agent->node, name, &to) ? hearsay_round_trip(&from, &to)
                                                                                : INFINITY;
    }
    if (rows->count > 1) {
        qsort(rows->at, rows->count, sizeof *rows->at, compare);
    }
}

/* ---- writing ---- */

static void put_node(struct call *call, const struct row *row)
{
    json_open(&call->body, NULL);
    shapes_node(call, &row->member, "Meta");
    shapes_indexes(call, 1);
    text_puts(&call->body, "}");
}

static void put_service(struct call *call, const struct row *row, bool is_flat)
{
    json_open(&call->body, NULL);
    if (is_flat) {
        shapes_node(call, &row->member, "NodeMeta");
    }
    shapes_service(call, &row->service, instances_value(call->agent, &row->service), is_flat);
    shapes_indexes(call, row->service.change);
    text_puts(&call->body, "}");
}

static void put_checks(struct call *call, const struct row *row, bool is_of_node, const char *state)
{
    struct consul_check checks[CONSUL_CHECKS_MAX];
    struct extras extras;
    size_t count = 1;
    if (is_of_node) {
        checks[0] = shapes_node_check(&row->member);
    } else {
        extras_read(instances_value(call->agent, &row->service), &extras);
        count = shapes_checks(&row->service, &extras, checks);
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(state, "any") == 0 || strcmp(state, hearsay_service_state_text(checks[i].state)) == 0) {
            json_next(&call->body, "");
            shapes_check(call, row->member.name, is_of_node ? NULL : &row->service, &checks[i]);
        }
    }
}

static void put_health(struct call *call, const struct row *row)
{
    json_open(&call->body, NULL);
    json_key(&call->body, "Node", "");
    put_node(call, row);
    json_key(&call->body, "Service", "");
    put_service(call, row, false);
    json_key(&call->body, "Checks", "[");
    put_checks(call, row, true, "any");
    put_checks(call, row, false, "any");
    text_puts(&call->body, "]}");
}

static void put_flat(struct call *call, const struct row *row)
{
    put_service(call, row, true);
}

/* These two free the rows. */
static void put_list(struct rows *rows, void (*put)(struct call *call, const struct row *row))
{
    sort(rows, by_place);
    text_puts(&rows->call->body, "[");
    for (size_t i = 0; i < rows->count; i++) {
        json_next(&rows->call->body, "");
        put(rows->call, &rows->at[i]);
    }
    text_puts(&rows->call->body, "]");
    free(rows->at);
}

static void put_check_list(struct rows *rows, const char *state)
{
    sort(rows, by_place);
    text_puts(&rows->call->body, "[");
    for (size_t i = 0; i < rows->count; i++) {
        put_checks(rows->call, &rows->at[i], rows->at[i].service.name.size == 0, state);
    }
    text_puts(&rows->call->body, "]");
    free(rows->at);
}

static void put_key(struct text *out, struct hearsay_bytes key, const char *start)
{
    json_next(out, "");
    text_json(out, key);
    text_printf(out, ":%s", start);
}

/* ---- results ---- */

/* Each name with the tags of all its instances. */
static void write_services(struct call *call)
{
    struct rows rows = {.call = call};
    struct hearsay_bytes tag;
    json_t *seen = must(json_object());
    gather_instances(&rows, "");
    sort(&rows, by_service);
    text_puts(&call->body, "{");
    for (size_t i = 0; i < rows.count; i++) {
        const struct hearsay_service *service = &rows.at[i].service;
        if (i == 0 || !bytes_equal(service->name, rows.at[i - 1].service.name)) {
            text_puts(&call->body, i == 0 ? "" : "]");
            put_key(&call->body, service->name, "[");
            json_object_clear(seen);
        }
        for (size_t position = 0; hearsay_service_next_tag(service, &position, &tag);) {
            if (json_object_getn(seen, (const char *)tag.data, tag.size) == NULL) {
                json_object_setn_new_nocheck(seen, (const char *)tag.data, tag.size, json_true());
                json_next(&call->body, "");
                text_json(&call->body, tag);
            }
        }
    }
    text_puts(&call->body, rows.count == 0 ? "}" : "]}");
    json_decref(seen);
    free(rows.at);
}

static void write_service(struct call *call)
{
    struct rows rows = {.call = call};
    gather_instances(&rows, call->name);
    put_list(&rows, put_flat);
}

static void write_nodes(struct call *call)
{
    struct rows rows = {.call = call};
    gather_nodes(&rows);
    put_list(&rows, put_node);
}

static void write_node(struct call *call)
{
    struct rows rows = {.call = call, .node = call->name};
    gather_nodes(&rows);
    if (rows.count == 0) {
        text_puts(&call->body, "null");
        return;
    }
    gather_instances(&rows, "");
    sort(&rows, by_place); /* the node is first */
    json_open(&call->body, NULL);
    json_key(&call->body, "Node", "");
    put_node(call, &rows.at[0]);
    json_key(&call->body, "Services", "{");
    for (size_t i = 1; i < rows.count; i++) {
        put_key(&call->body, rows.at[i].service.id, "");
        put_service(call, &rows.at[i], false);
    }
    text_puts(&call->body, "}}");
    free(rows.at);
}

static bool read_passing(const struct call *call, bool *is_on)
{
    const char *value = call_argument(call, "passing");
    *is_on = false;
    return value == NULL || switch_read(value[0] == '\0' ? NULL : value, is_on);
}

static void write_health(struct call *call)
{
    struct rows rows = {.call = call};
    (void)read_passing(call, &rows.is_passing_only);
    gather_instances(&rows, call->name);
    put_list(&rows, put_health);
}

static void write_checks(struct call *call)
{
    struct rows rows = {.call = call};
    gather_instances(&rows, call->name);
    put_check_list(&rows, "any");
}

static void write_node_checks(struct call *call)
{
    struct rows rows = {.call = call, .node = call->name};
    gather_nodes(&rows);
    gather_instances(&rows, "");
    put_check_list(&rows, "any");
}

static void write_state(struct call *call)
{
    struct rows rows = {.call = call};
    gather_nodes(&rows);
    gather_instances(&rows, "");
    put_check_list(&rows, call->name);
}

/* ---- routes ---- */

static uint64_t digest_result(struct call *call, const void *write)
{
    call->is_digest = true;
    (*(web_route *const *)write)(call);
    call->is_digest = false;
    uint64_t digest = bytes_hash(text_bytes(&call->body), 0);
    text_clear(&call->body);
    return digest;
}

/* An empty list from an agent that does not know yet would make proxies drop their routes, so it gives an error. */
static void answer(struct call *call, const char *service, web_route *write)
{
    struct web_read read = {.subject = ABOUT_SERVICE, .name = bytes_of_string(service), .digest = digest_result, .context = &write};
    const char *gap = ops_gap(call->agent, NEED_SERVICES);
    if (gap != NULL) {
        (void)call_refuses(call, OP_ERROR(OP_NOT_KNOWN_YET, gap));
    } else if (write == write_nodes || !call_refuses(call, ops_check_store(call->agent, NEED_NOTHING))) {
        read.index = ((struct consul *)call->listener)->member_changes + ops_catalog_index(call->agent, read.name);
        if (!web_read_waits(call, &read)) {
            write(call);
            call_give(call);
        }
    }
}

void find_services(struct call *call)
{
    answer(call, "", write_services);
}

void find_service(struct call *call)
{
    answer(call, call->name, write_service);
}

void find_nodes(struct call *call)
{
    answer(call, "", write_nodes);
}

void find_node(struct call *call)
{
    answer(call, "", write_node);
}

void find_health(struct call *call)
{
    bool is_on;
    if (read_passing(call, &is_on)) {
        answer(call, call->name, write_health);
    } else {
        call_fail(call, 400, "Invalid value for ?passing: give true or false");
    }
}

void find_checks(struct call *call)
{
    answer(call, call->name, write_checks);
}

void find_node_checks(struct call *call)
{
    answer(call, "", write_node_checks);
}

void find_state(struct call *call)
{
    answer(call, "", write_state);
}
