/* SPDX-License-Identifier: MIT
 *
 * /v1/catalog and /v1/health. Each route gathers rows of nodes or instances, filters and sorts them as Consul does, and writes them.
 * A node is in the catalog until it leaves. If it has failed, its check serfHealth is critical.
 */
#include "agent/consul/routes.h"

#include "agent/services/registry.h"

#include <math.h>

enum { DIGEST_ROWS = 5000, DIGEST_BYTES = 4 << 20 }; /* in a longer list any change counts; the bytes are of tags and meta */
enum { SET_PROBES = 16, SET_SLOTS = 65536 };

struct rows {
    struct call *call;
    const char *service; /* "" = all, NULL = none */
    const char *node;    /* NULL = any */
    const char *state;   /* only rows with such a check; may be NULL */
    bool has_nodes, is_passing_only, takes_tags;
    row_writer *put;       /* NULL = only the names of services are written */
    struct listing *marks; /* takes the rows, with the distance from `near` or else the spelling as their rtt; or */
    struct text found;     /* each a struct hearsay_service; a node has only its name */
    const char *near;      /* may be NULL */
    struct hearsay_coordinate from;
    size_t count, bytes;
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
    if (rows->near == NULL || strcmp(node, rows->near) == 0) {
        return -1;
    }
    return hearsay_get_coordinate(rows->call->agent->node, node, &to) ? hearsay_round_trip(&rows->from, &to) : INFINITY;
}

/* Is never 0. Names that differ only in their case are one service, but Consul lists each. */
static uint32_t spelling_of(const struct hearsay_service *service)
{
    return (uint32_t)bytes_hash(service->name, 0) | 1;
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
        double rtt = rows->put == NULL ? spelling_of(service) : distance(rows, service->node);
        ops_mark_instance(rows->marks,
                          &(struct hearsay_service){.node = service->node, .id = service->id, .rtt = rtt, .change = service->change});
    } else if (is_wanted) {
        text_put(&rows->found, service, sizeof *service);
        rows->count++;
        rows->bytes += service->tags.size + service->meta.size;
    }
    return rows->count < DIGEST_ROWS;
}

/* Without marks it stops soon after DIGEST_ROWS. False if it has left out the instances, because they are too many. */
static bool gather(struct rows *rows)
{
    const struct agent *agent = rows->call->agent;
    struct hearsay_member m;
    for (size_t position = 0; rows->has_nodes && rows->count < DIGEST_ROWS && hearsay_next_member(agent->node, &position, &m);) {
        if (m.status == HEARSAY_ALIVE || m.status == HEARSAY_SUSPECT || m.status == HEARSAY_FAILED) {
            (void)add_row(rows, &(struct hearsay_service){.node = m.name});
        }
    }
    return rows->service == NULL || instances_each(agent, bytes_of_string(rows->service), bytes_of_string(rows->node), add_row, rows);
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

/* ---- names, each with the tags of all its instances ---- */

/* False if the set has this hash already. The set is a row of growing tables with linear probing; it has room for 30,000 or more. */
static bool add_hash(struct text *set, uint64_t hash)
{
    for (size_t begin = 0, size = SET_PROBES; size <= SET_SLOTS; begin += size, size *= 4) {
        if (set->size == begin * sizeof hash) {
            memset(text_extend(set, size * sizeof hash), 0, size * sizeof hash);
        }
        for (size_t i = 0; i < SET_PROBES; i++) {
            uint64_t *slot = (uint64_t *)(void *)set->data + begin + ((hash + i) & (size - 1)), found = *slot;
            if (found == 0 || found == hash) {
                *slot = hash;
                return found == 0;
            }
        }
    }
    return true;
}

/* Returns the sum of the hashes of its new tags, and writes these unless out is NULL. */
static uint64_t add_tags(struct text *seen, const struct hearsay_service *service, struct text *out)
{
    struct reader tags = reader_of(service->tags);
    uint64_t sum = 0, seed = bytes_hash(service->name, 0);
    for (uint32_t left = msgpack_get_array(&tags); left > 0; left--) {
        struct hearsay_bytes tag = msgpack_get_raw(&tags);
        uint64_t hash = bytes_hash(tag, seed);
        bool is_new = add_hash(seen, hash);
        sum += is_new ? hash : 0;
        if (is_new && out != NULL) {
            json_next(out, "");
            text_json(out, tag);
        }
    }
    return sum;
}

/* The context is a copy of the request, for its filters. */
static void mark_service(struct agent *agent, struct listing *marks, const char *name)
{
    struct call call = {.agent = agent, .request = (const void *)marks->context.data};
    (void)gather(&(struct rows){&call, name, .marks = marks});
    ops_sort_instances(marks);
}

/* rows->count is the spelling of the last name that was written. */
static void write_names(struct agent *agent, struct listing *rows, struct text *out)
{
    for (struct row row; ops_next_row(agent, rows, out, &row);) {
        if (spelling_of(&row.service) != row.service.rtt) { /* it has another name by now */
            continue;
        }
        if (spelling_of(&row.service) != rows->count) {
            text_puts(out, rows->count == 0 ? "" : "]");
            put_key(out, row.service.name, "[");
            text_clear(&rows->seen);
            rows->count = spelling_of(&row.service);
            rows->end = "]}";
        }
        (void)add_tags(&rows->seen, &row.service, out);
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
    struct text seen = {0};
    uint64_t digest = 0;
    bool is_short = gather(&rows) && rows.count < DIGEST_ROWS && rows.bytes < DIGEST_BYTES;
    for (size_t i = 0; is_short && i < rows.count; i++) { /* in any order */
        struct row row = {.service = ((const struct hearsay_service *)(void *)rows.found.data)[i]};
        (void)hearsay_find_member(call->agent->node, row.service.node, &row.member);
        if (rows.put != NULL) {
            digest += digest_row(&rows, &row);
        } else { /* it shows little of its rows */
            uint64_t name = bytes_hash(row.service.name, 0);
            digest += add_tags(&seen, &row.service, NULL) + (add_hash(&seen, name) ? name : 0);
        }
    }
    text_deinit(&seen);
    text_deinit(&rows.found);
    return is_short ? digest : WEB_NO_DIGEST;
}

/* As its first instance spells it. */
static bool mark_name(void *marks, const struct hearsay_service *service)
{
    char name[HEARSAY_KEY_MAX];
    snprintf(name, sizeof name, "%.*s", (int)service->name.size, (const char *)service->name.data);
    ops_mark_instance(marks, &(struct hearsay_service){.node = name});
    return false;
}

static void give_names(struct rows *rows)
{
    struct web_list list = {.rows = {.write = write_names, .expand = mark_service, .end = "}"}};
    struct hearsay_services_name name;
    for (size_t position = 0; hearsay_services_next_name(rows->call->agent->catalog, &position, &name);) {
        (void)instances_each(rows->call->agent, name.name, bytes_of(NULL, 0), mark_name, &list.rows);
    }
    ops_sort_instances(&list.rows);
    list.rows.groups = text_take(&list.rows.marks);
    text_put(&list.rows.context, rows->call->request, sizeof *rows->call->request);
    text_puts(&rows->call->body, "{");
    web_list_give(rows->call, &list);
}

static void mark_node(struct agent *agent, struct listing *marks, const char *node)
{
    struct rows rows = {.node = node, .put = put_listed_checks, .marks = marks};
    (void)add_row(&rows, &(struct hearsay_service){.node = node});
    (void)instances_each(agent, bytes_of(NULL, 0), bytes_of_string(node), add_row, &rows);
    ops_sort_instances(marks);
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
    if (rows->has_nodes && rows->service != NULL && rows->node == NULL) { /* the whole catalog comes node by node */
        rows->service = NULL;
        list.rows.expand = mark_node;
    }
    (void)gather(rows);
    ops_sort_instances(&list.rows);
    if (list.rows.expand != NULL) {
        list.rows.groups = text_take(&list.rows.marks);
    }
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
