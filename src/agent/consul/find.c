/* SPDX-License-Identifier: MIT
 *
 * /v1/catalog and /v1/health. Each route gathers rows of nodes or instances, filters and sorts them as Consul does, and writes them.
 * A node is in the catalog until it leaves. If it has failed, its check serfHealth is critical. Of a long list only the names are
 * kept, and each slice shows those rows as they are by then.
 */
#include "agent/consul/routes.h"

#include "agent/services/instances.h"

#include <math.h>

#define SLICE_ROWS 256

typedef void row_writer(struct call *call, const struct row *row);

struct rows {
    struct call *call;
    const char *service; /* "" = all, NULL = none */
    const char *node;    /* NULL = any */
    bool has_nodes, is_passing_only;
    row_writer *put;                  /* for an array; or */
    void (*write)(struct rows *rows); /* for an object */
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

static void gather(struct rows *rows)
{
    const struct agent *agent = rows->call->agent;
    struct row row = {.distance = 0};
    for (size_t position = 0; rows->has_nodes && hearsay_next_member(agent->node, &position, &row.member);) {
        if (rows->node == NULL || strcmp(rows->node, row.member.name) == 0) {
            add_row(rows, &row);
        }
    }
    if (rows->service != NULL) {
        instances_each(agent, (struct hearsay_services_query){.name = bytes_of_string(rows->service)}, add_instance, rows);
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
    json_next(&call->body, "");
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

static void put_listed_node(struct call *call, const struct row *row)
{
    json_next(&call->body, "");
    put_node(call, row);
}

static void put_flat(struct call *call, const struct row *row)
{
    json_next(&call->body, "");
    put_service(call, row, true);
}

static void put_any_checks(struct call *call, const struct row *row)
{
    put_checks(call, row, row->service.name.size == 0, "any");
}

static void put_checks_in_state(struct call *call, const struct row *row)
{
    put_checks(call, row, row->service.name.size == 0, call->name);
}

static void put_key(struct text *out, struct hearsay_bytes key, const char *start)
{
    json_next(out, "");
    text_json(out, key);
    text_printf(out, ":%s", start);
}

/* ---- results ---- */

/* Each name with the tags of all its instances. */
static void write_services(struct rows *rows)
{
    struct call *call = rows->call;
    struct hearsay_bytes tag;
    json_t *seen = must(json_object());
    sort(rows, by_service);
    text_puts(&call->body, "{");
    for (size_t i = 0; i < rows->count; i++) {
        const struct hearsay_service *service = &rows->at[i].service;
        if (i == 0 || !bytes_equal(service->name, rows->at[i - 1].service.name)) {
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
    text_puts(&call->body, rows->count == 0 ? "}" : "]}");
    json_decref(seen);
}

static void write_node(struct rows *rows)
{
    struct call *call = rows->call;
    if (rows->count == 0) {
        text_puts(&call->body, "null");
        return;
    }
    sort(rows, by_place); /* the node is first */
    json_open(&call->body, NULL);
    json_key(&call->body, "Node", "");
    put_node(call, &rows->at[0]);
    json_key(&call->body, "Services", "{");
    for (size_t i = 1; i < rows->count; i++) {
        put_key(&call->body, rows->at[i].service.id, "");
        put_service(call, &rows->at[i], false);
    }
    text_puts(&call->body, "}}");
}

/* ---- long lists: talk->rest has the change, the node and the id of each row that is still to come ---- */

static enum http_next next_slice(struct web *web, struct web_talk *talk)
{
    struct call call = {.agent = web->agent, .name = talk->name, .body = web->chunk};
    struct text *rest = &talk->rest;
    if (talk->sent == rest->size) {
        return HTTP_END;
    }
    text_puts(&call.body, talk->has_items ? "}" : "["); /* stands for what was sent, so that json_next knows */
    for (int i = 0; i < SLICE_ROWS && talk->sent < rest->size; i++) {
        struct row row = {.distance = 0};
        struct hearsay_entry entry;
        char *end;
        uint64_t change = strtoull(rest->data + talk->sent, &end, 10);
        const char *node = end + 1, *id = node + strlen(node) + 1;
        talk->sent = (size_t)(id - rest->data) + strlen(id) + 1;
        if (hearsay_find_member(web->agent->node, node, &row.member) &&
            (id[0] == '\0' ||
             (instances_entry(web->agent, node, bytes_of_string(id), &entry) && hearsay_service_decode(entry.value, &row.service)))) {
            row.service.node = node;
            row.service.id = bytes_of_string(id);
            row.service.change = change;
            talk->put(&call, &row);
        }
    }
    talk->has_items |= call.body.size > 1;
    call.body.data[0] = ' ';
    text_puts(&call.body, talk->sent == rest->size ? "]" : "");
    web->chunk = call.body;
    return HTTP_CHUNK;
}

static void begin_slices(const struct rows *rows)
{
    struct web_talk *talk = web_talk(rows->call, ABOUT_NOTHING, bytes_of(NULL, 0));
    for (const struct row *row = rows->at; row < rows->at + rows->count; row++) {
        text_printf(&talk->rest, "%llu ", (unsigned long long)row->service.change);
        text_put(&talk->rest, row->member.name, strlen(row->member.name) + 1);
        text_put(&talk->rest, row->service.id.data, row->service.id.size);
        text_put(&talk->rest, "", 1);
    }
    talk->name = rows->call->name;
    talk->put = rows->put;
    talk->next_chunk = next_slice;
    rows->call->answer->is_stream = true;
}

/* ---- routes ---- */

static void write_result(struct rows *rows)
{
    struct call *call = rows->call;
    if (rows->write != NULL) {
        rows->write(rows);
        return;
    }
    sort(rows, by_place);
    text_puts(&call->body, "[");
    if (rows->count > SLICE_ROWS) {
        begin_slices(rows);
        return;
    }
    for (size_t i = 0; i < rows->count; i++) {
        rows->put(call, &rows->at[i]);
    }
    text_puts(&call->body, "]");
}

/* A long list is not written for this, so any change of one of its rows counts. */
static uint64_t digest_result(struct call *call, const void *query)
{
    struct rows rows = *(const struct rows *)query;
    uint64_t digest = 0;
    gather(&rows);
    if (rows.put == NULL || rows.count <= SLICE_ROWS) {
        call->is_digest = true;
        write_result(&rows);
        call->is_digest = false;
        digest = bytes_hash(text_bytes(&call->body), 0);
        text_clear(&call->body);
    }
    for (size_t i = 0; rows.put != NULL && rows.count > SLICE_ROWS && i < rows.count; i++) {
        const struct hearsay_member *m = &rows.at[i].member;
        uint64_t seed = bytes_hash(bytes_of_string(m->name), 2 * rows.at[i].service.change + (m->status == HEARSAY_FAILED));
        digest += bytes_hash(m->meta, bytes_hash(bytes_of(m->address.bytes, m->address.size), seed));
    }
    free(rows.at);
    return digest;
}

/* An empty list from an agent that does not know yet would make proxies drop their routes, so it gives an error. */
static void answer(struct rows rows)
{
    struct call *call = rows.call;
    struct web_read read = {.subject = ABOUT_SERVICE, .name = bytes_of_string(rows.service), .digest = digest_result, .context = &rows};
    const char *gap = ops_gap(call->agent, NEED_SERVICES);
    if (gap != NULL) {
        (void)call_refuses(call, OP_ERROR(OP_NOT_KNOWN_YET, gap));
    } else if (rows.service == NULL || !call_refuses(call, ops_check_store(call->agent, NEED_NOTHING))) {
        read.index = ((struct consul *)call->listener)->member_changes + ops_catalog_index(call->agent, read.name);
        if (!web_read_waits(call, &read)) {
            gather(&rows);
            write_result(&rows);
            free(rows.at);
            call_give(call);
        }
    }
}

void find_services(struct call *call)
{
    answer((struct rows){call, .service = "", .write = write_services});
}

void find_service(struct call *call)
{
    answer((struct rows){call, .service = call->name, .put = put_flat});
}

void find_nodes(struct call *call)
{
    answer((struct rows){call, .has_nodes = true, .put = put_listed_node});
}

void find_node(struct call *call)
{
    answer((struct rows){call, .service = "", .node = call->name, .has_nodes = true, .write = write_node});
}

void find_health(struct call *call)
{
    const char *passing = call_argument(call, "passing");
    struct rows rows = {call, .service = call->name, .put = put_health};
    if (passing == NULL || switch_read(passing[0] == '\0' ? NULL : passing, &rows.is_passing_only)) {
        answer(rows);
    } else {
        call_fail(call, 400, "Invalid value for ?passing: give true or false");
    }
}

void find_checks(struct call *call)
{
    answer((struct rows){call, .service = call->name, .put = put_any_checks});
}

void find_node_checks(struct call *call)
{
    answer((struct rows){call, .service = "", .node = call->name, .has_nodes = true, .put = put_any_checks});
}

void find_state(struct call *call)
{
    answer((struct rows){call, .service = "", .has_nodes = true, .put = put_checks_in_state});
}
