/* SPDX-License-Identifier: MIT
 *
 * /v1/catalog and /v1/health. Each route gathers rows of nodes or instances, filters and sorts them as Consul does, and writes them.
 * A node is in the catalog until it leaves. If it has failed, its check serfHealth is critical.
 */
#include "agent/consul/routes.h"

#include "agent/services/registry.h"

#include <math.h>

#define DIGEST_ROWS 5000 /* in a longer list any change counts */

struct rows {
    struct call *call;
    const char *service; /* "" = all, NULL = none */
    const char *node;    /* NULL = any */
    const char *state;   /* only rows with such a check; may be NULL */
    bool has_nodes, is_passing_only, takes_tags;
    row_writer *put;            /* NULL = only the names of services are written */
    struct listing *marks;      /* takes the rows, with the distance from `near` as their rtt; or */
    struct hearsay_service *at; /* a node has only its name */
    const char *near;           /* may be NULL */
    struct hearsay_coordinate from;
    size_t count, capacity, most;
};

/* ---- gathering ---- */

/* "KEY:VALUE" */
static bool has_meta(const struct hearsay_member *member, const char *pair)
{
    struct hearsay_bytes value;
    char key[HEARSAY_META_MAX + 1];
    size_t size = strcspn(pair, ":");
    snprintf(key, sizeof key, "%.*s", (int)size, pair);
    return hearsay_find_tag(member, key, &value) && bytes_equal(value, bytes_of_string(pair + size + (pair[size] == ':')));
}

/* Returns the entry of an instance. For a node it is that of any of its services, which all tell of its maintenance. */
static struct hearsay_bytes read_extras(const struct agent *agent, const struct row *row, struct extras *extras)
{
    char prefix[HEARSAY_KEY_MAX];
    struct hearsay_entry entry = {.value = instances_value(agent, &row->service)};
    if (row->service.name.size == 0) {
        snprintf(prefix, sizeof prefix, "%s%s/", HEARSAY_SERVICE_PREFIX, row->member.name);
        (void)hearsay_next_entry(agent->node, bytes_of_string(prefix), &(struct hearsay_bytes){0}, &entry);
    }
    extras_read(entry.value, extras);
    if (row->service.name.size == 0 && strcmp(row->member.name, agent->name) == 0) { /* it may have no services */
        extras->node_maintenance = bytes_of_string(agent->registry->maintenance);
    }
    return entry.value;
}

/* Those in this state, or with "any" all. Returns their number. */
static size_t checks_of(const struct agent *agent, const struct row *row, bool is_of_node, const char *state,
                        struct consul_check checks[CONSUL_CHECKS_MAX])
{
    struct extras extras;
    size_t count = 0, kept = 0;
    (void)read_extras(agent, row, &extras);
    if (!is_of_node) {
        count = shapes_checks(&row->service, &extras, checks);
    } else {
        checks[0] = shapes_node_check(&row->member);
        checks[1] = shapes_node_maintenance(extras.node_maintenance);
        count = extras.node_maintenance.size > 0 ? 2 : 1;
    }
    for (size_t i = 0; i < count; i++) {
        if (strcmp(state, "any") == 0 || strcmp(state, hearsay_service_state_text(checks[i].state)) == 0) {
            checks[kept++] = checks[i];
        }
    }
    return kept;
}

static double distance(const struct rows *rows, const char *node)
{
    struct hearsay_coordinate to;
    if (strcmp(node, rows->near) == 0) {
        return -1;
    }
    return hearsay_get_coordinate(rows->call->agent->node, node, &to) ? hearsay_round_trip(&rows->from, &to) : INFINITY;
}

static bool add_row(void *context, const struct hearsay_service *service)
{
    struct rows *rows = context;
    struct hearsay_member member;
    const char *value;
    bool is_wanted = (rows->node == NULL || strcmp(rows->node, service->node) == 0) &&
                     (!rows->is_passing_only || (service->is_healthy && service->state == HEARSAY_SERVICE_PASSING));
    for (size_t position = 0; is_wanted && rows->takes_tags && (value = call_next(rows->call, "tag", &position)) != NULL;) {
        is_wanted = value[0] == '\0' || hearsay_service_has_tag(service, bytes_of_string(value));
    }
    for (size_t position = 0; is_wanted && rows->node == NULL && (value = call_next(rows->call, "node-meta", &position)) != NULL;) {
        is_wanted = hearsay_find_member(rows->call->agent->node, service->node, &member) && has_meta(&member, value);
    }
    if (is_wanted && rows->marks != NULL) {
        double rtt = rows->near == NULL ? 0 : distance(rows, service->node);
        ops_mark_instance(rows->marks,
                          &(struct hearsay_service){.node = service->node, .id = service->id, .rtt = rtt, .change = service->change});
    } else if (is_wanted) {
        if (rows->count == rows->capacity) {
            rows->capacity = 2 * rows->capacity + 16;
            rows->at = must(realloc(rows->at, rows->capacity * sizeof *rows->at));
        }
        rows->at[rows->count++] = *service;
    }
    return rows->count < rows->most;
}

/* It stops soon after `most` rows. */
static void gather(struct rows *rows, size_t most)
{
    const struct agent *agent = rows->call->agent;
    struct hearsay_member m;
    rows->most = most;
    for (size_t position = 0; rows->has_nodes && rows->count < most && hearsay_next_member(agent->node, &position, &m);) {
        if (m.status == HEARSAY_ALIVE || m.status == HEARSAY_SUSPECT || m.status == HEARSAY_FAILED) {
            (void)add_row(rows, &(struct hearsay_service){.node = m.name});
        }
    }
    if (rows->service != NULL) {
        instances_each(agent, (struct hearsay_services_query){.name = bytes_of_string(rows->service)}, add_row, rows);
    }
}

static int by_name(const void *first, const void *second)
{
    const struct hearsay_service *a = first, *b = second;
    int order = instances_compare(a->name, b->name);
    order = order != 0 ? order : strcmp(a->node, b->node);
    return order != 0 ? order : instances_compare(a->id, b->id);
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
    for (size_t i = 0, count = checks_of(call->agent, row, is_of_node, state, checks); i < count; i++) {
        json_next(&call->body, "");
        shapes_check(call, row->member.name, is_of_node ? NULL : &row->service, &checks[i]);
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

/* The name of the call is their state. */
static void put_listed_checks(struct call *call, const struct row *row)
{
    put_checks(call, row, row->service.name.size == 0, call->name);
}

static void put_key(struct text *out, struct hearsay_bytes key, const char *start)
{
    json_next(out, "");
    text_json(out, key);
    text_printf(out, ":%s", start);
}

static void put_named_service(struct call *call, const struct row *row)
{
    put_key(&call->body, row->service.id, "");
    put_service(call, row, false);
}

/* ---- results ---- */

/* Each name with the tags of all its instances. */
static void put_names(struct rows *rows, struct text *out)
{
    struct hearsay_bytes tag;
    json_t *seen = must(json_object());
    if (rows->count > 1) {
        qsort(rows->at, rows->count, sizeof *rows->at, by_name);
    }
    for (size_t i = 0; i < rows->count; i++) {
        const struct hearsay_service *service = &rows->at[i];
        if (i == 0 || !bytes_equal(service->name, service[-1].name)) {
            text_puts(out, i == 0 ? "" : "]");
            put_key(out, service->name, "[");
            json_object_clear(seen);
        }
        for (size_t position = 0; hearsay_service_next_tag(service, &position, &tag);) {
            if (json_object_getn(seen, (const char *)tag.data, tag.size) == NULL) {
                json_object_setn_new_nocheck(seen, (const char *)tag.data, tag.size, json_true());
                json_next(out, "");
                text_json(out, tag);
            }
        }
    }
    text_puts(out, rows->count == 0 ? "" : "]");
    json_decref(seen);
}

/* The context is a copy of the request, for its filters. */
static void write_names(struct agent *agent, struct listing *names, struct text *out)
{
    struct call call = {.agent = agent, .request = (const void *)names->context.data};
    for (struct rows rows = {.call = &call}; (rows.service = listing_next(names, out, NULL)) != NULL; rows = (struct rows){.call = &call}) {
        gather(&rows, SIZE_MAX);
        put_names(&rows, out);
        free(rows.at);
    }
}

/* ---- routes ---- */

/* What a list shows of a row, and for a list of checks a little more. */
static uint64_t digest_row(const struct rows *rows, const struct row *row)
{
    const struct hearsay_service *s = &row->service;
    const struct hearsay_member *m = &row->member;
    bool has_health = rows->put == put_health || rows->put == put_listed_checks, is_node = s->name.size == 0;
    struct consul_check checks[CONSUL_CHECKS_MAX];
    if (rows->state != NULL && checks_of(rows->call->agent, row, is_node, rows->state, checks) == 0) {
        return 0;
    }
    struct extras extras;
    struct hearsay_bytes value = read_extras(rows->call->agent, row, &extras);
    struct hearsay_bytes address = bytes_of(m->address.bytes, m->address.size), place = bytes_of(s->address.bytes, s->address.size);
    struct hearsay_bytes parts[] = {bytes_of_string(m->name), m->meta, address, s->id, s->name, s->tags, s->meta, place};
    struct hearsay_bytes more = is_node ? extras.node_maintenance : has_health ? value : extras.host;
    uint64_t digest = bytes_hash(has_health || !is_node ? more : s->id, 2u * s->address.port + (has_health && m->status == HEARSAY_FAILED));
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        digest = bytes_hash(parts[i], digest);
    }
    return digest;
}

static uint64_t digest_result(struct call *call, const void *query)
{
    struct rows rows = *(const struct rows *)query;
    uint64_t digest = 0;
    gather(&rows, DIGEST_ROWS);
    if (rows.count >= DIGEST_ROWS) {
        digest = WEB_NO_DIGEST;
    } else if (rows.put == NULL) { /* it shows little of its rows */
        put_names(&rows, &call->body);
        digest = bytes_hash(text_bytes(&call->body), 0);
        text_clear(&call->body);
    }
    for (size_t i = 0; rows.put != NULL && rows.count < DIGEST_ROWS && i < rows.count; i++) { /* in any order */
        struct row row = {.service = rows.at[i]};
        (void)hearsay_find_member(call->agent->node, row.service.node, &row.member);
        digest += digest_row(&rows, &row);
    }
    free(rows.at);
    return digest;
}

/* As its first instance spells it. */
static bool add_name(void *names, const struct hearsay_service *service)
{
    (void)lists_add_bytes(names, service->name);
    return false;
}

static void give_names(struct rows *rows)
{
    struct call *call = rows->call;
    struct web_list list = {.rows = {.write = write_names, .end = "}"}};
    struct words names = {0};
    text_put(&list.rows.context, call->request, sizeof *call->request);
    instances_each(call->agent, (struct hearsay_services_query){.turn = 0}, add_name, &names);
    lists_sort_words(&names);
    for (size_t i = 0; i < names.count; i++) {
        listing_mark(&list.rows, names.at[i], NULL, 0);
    }
    lists_free_words(&names);
    text_puts(&call->body, "{");
    web_list_give(call, &list);
}

/* As in Consul, ?near of an unknown node changes nothing. */
static void give_rows(struct rows *rows)
{
    struct call *call = rows->call;
    bool is_of_node = rows->put == put_named_service;
    struct web_list list = {.rows.end = is_of_node ? "}}" : "]", .put = rows->put};
    const char *near = is_of_node ? NULL : call_argument(call, "near");
    near = near != NULL && strcmp(near, "_agent") == 0 ? call->agent->name : near;
    rows->near = near != NULL && hearsay_get_coordinate(call->agent->node, near, &rows->from) ? near : NULL;
    rows->marks = &list.rows;
    gather(rows, SIZE_MAX);
    ops_sort_instances(&list.rows);
    struct row node;
    if (!is_of_node) {
        text_puts(&call->body, "[");
    } else if (!ops_next_row(call->agent, &list.rows, &call->body, &node)) {
        text_puts(&call->body, "null");
        list.rows.end = NULL;
    } else { /* the node is first */
        json_open(&call->body, NULL);
        json_key(&call->body, "Node", "");
        put_node(call, &node);
        json_key(&call->body, "Services", "{");
    }
    web_list_give(call, &list);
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
        read.index = ((struct consul *)call->listener)->member_changes + call->agent->registry->maintenance_changes +
                     ops_catalog_index(call->agent, read.name);
        if (!web_read_waits(call, &read)) {
            (rows.put == NULL ? give_names : give_rows)(&rows);
        }
    }
}

void find_in_catalog(struct call *call)
{
    const char *what = call->request->path + strlen("/v1/catalog/");
    if (strcmp(what, "services") == 0) {
        answer((struct rows){call, .service = ""});
    } else if (strcmp(what, "nodes") == 0) {
        answer((struct rows){call, .has_nodes = true, .put = put_listed_node});
    } else if (strncmp(what, "node/", 5) == 0) {
        answer((struct rows){call, .service = "", .node = call->name, .has_nodes = true, .put = put_named_service});
    } else {
        answer((struct rows){call, .service = call->name, .takes_tags = true, .put = put_flat});
    }
}

void find_checks(struct call *call)
{
    const char *what = call->request->path + strlen("/v1/health/"), *name = call->name;
    bool is_of_node = strncmp(what, "node/", 5) == 0, is_of_state = strncmp(what, "state/", 6) == 0, has_nodes = is_of_node || is_of_state;
    call->name = is_of_state ? name : "any";
    answer((struct rows){call, has_nodes ? "" : name, is_of_node ? name : NULL, call->name, has_nodes, .put = put_listed_checks});
}

void find_health(struct call *call)
{
    const char *passing = call_argument(call, "passing");
    struct rows rows = {call, .service = call->name, .takes_tags = true, .put = put_health};
    if (passing == NULL || switch_read(passing[0] == '\0' ? NULL : passing, &rows.is_passing_only)) {
        answer(rows);
    } else {
        call_fail(call, 400, "Invalid value for ?passing: give true or false");
    }
}
