/* SPDX-License-Identifier: MIT
 *
 * See ops.h: the rows of long lists. A list of the catalog marks the nodes of one service at a time. It keeps only the last name and
 * id, so an instance that changes meanwhile still comes once.
 */
#include "agent/ops/ops.h"

#include "agent/ops/lost_services.h"
#include "agent/services/own.h"

#include <math.h>

struct catalog_cursor {
    struct catalog_walk walk; /* its name is that of the present service */
    bool has_all_names, has_one_node;
    const char *node;        /* whose instances come now; NULL = the next mark is due */
    struct hearsay_bytes id; /* of the last one */
    uint8_t name_room[HEARSAY_KEY_MAX], id_room[HEARSAY_KEY_MAX];
};

static struct hearsay_bytes keep(uint8_t room[HEARSAY_KEY_MAX], struct hearsay_bytes bytes)
{
    size_t size = bytes.size < HEARSAY_KEY_MAX ? bytes.size : HEARSAY_KEY_MAX;
    bytes_copy(room, bytes.data, size);
    return bytes_of(room, size);
}

void ops_mark_members(struct listing *rows, const struct agent *agent)
{
    struct hearsay_member member;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &member);) {
        listing_mark(rows, member.name, NULL, 0);
    }
}

void ops_mark_own(struct listing *rows, const struct agent *agent, const char *name)
{
    rows->is_of_registry = true;
    for (const struct own *own = agent->registry->first; own != NULL; own = own->next) {
        if (name == NULL || strcmp(own->d.name, name) == 0) {
            listing_mark(rows, own->d.id, NULL, 0);
        }
    }
}

/* ---- the nodes of a list of the catalog ---- */

struct distance {
    double rtt;
    const char *node;
};

static int by_distance(const void *first, const void *second)
{
    const struct distance *a = first, *b = second;
    return a->rtt != b->rtt ? (a->rtt > b->rtt ? 1 : -1) : strcmp(a->node, b->node);
}

/* A node `near` that is unknown changes nothing. */
static void sort_nodes(struct listing *rows, const struct agent *agent, const char *near)
{
    struct listing unsorted = {.marks = text_take(&rows->marks)};
    struct distance *nodes = must(calloc(rows->added + 1, sizeof *nodes)), *end = nodes;
    struct hearsay_coordinate from, to;
    bool is_placed = near != NULL && hearsay_get_coordinate(agent->node, near, &from);

    for (; !listing_is_over(&unsorted); end++, rows->added--) {
        *end = (struct distance){-1, listing_take(&unsorted, NULL)};
        if (is_placed && strcmp(end->node, near) != 0) {
            end->rtt = hearsay_get_coordinate(agent->node, end->node, &to) ? hearsay_round_trip(&from, &to) : INFINITY;
        }
    }

    qsort(nodes, (size_t)(end - nodes), sizeof *nodes, by_distance);
    for (const struct distance *d = nodes; d < end; d++) {
        listing_mark(rows, d->node, NULL, 0);
    }

    free(nodes);
    listing_deinit(&unsorted);
}

struct marking {
    const struct agent *agent;
    struct listing *rows;
    struct slice slice;
    const char *last;
};

static bool mark_node(void *rows, const struct hearsay_service *service)
{
    listing_mark(rows, service->node, NULL, 0);
    return true;
}

static bool mark_if_selected(void *context, const struct hearsay_service *service)
{
    struct marking *m = context;
    if (m->rows->cursor->walk.selects(m->agent, m->rows->context.data, service)) {
        if (service->node == m->last) {
            m->rows->added++;
        } else {
            listing_mark(m->rows, m->last = service->node, NULL, 0);
        }
    }
    return !slice_is_over(&m->slice);
}

/* Leaves out the nodes without a selected instance, if one slice is enough to find them. */
static void mark_nodes(struct listing *rows, const struct agent *agent)
{
    const struct catalog_walk *walk = &rows->cursor->walk;
    struct marking marking = {.agent = agent, .rows = rows};
    rows->done = rows->marks.size = rows->added = 0;

    if (walk->kind >= WALK_MEMBERS) {
        ops_mark_members(rows, agent);
    } else {
        instances_each(agent, walk->name, bytes_of(NULL, 0), mark_if_selected, &marking);
    }

    if (slice_is_over(&marking.slice)) {
        rows->marks.size = 0;
        hearsay_services_each_node(agent->catalog, hearsay_uv_now(agent->uv), walk->name, mark_node, rows);
    }

    if (walk->kind != WALK_NEAREST) {
        sort_nodes(rows, agent, walk->near);
    }
}

void ops_walk_catalog(struct listing *rows, const struct agent *agent, struct catalog_walk walk)
{
    struct catalog_cursor *c = rows->cursor = must(malloc(sizeof *c));
    *c = (struct catalog_cursor){walk, .has_all_names = walk.name.size == 0 && walk.kind < WALK_MEMBERS, .has_one_node = walk.node != NULL};
    c->walk.name = keep(c->name_room, walk.name);
    lost_services_on_lookup(agent, walk.name);
    if (c->has_one_node) {
        listing_mark(rows, walk.node, NULL, 0);
        rows->done = c->has_all_names ? rows->marks.size : 0;
    } else if (!c->has_all_names) {
        mark_nodes(rows, agent);
    }
}

/* ---- the steps of a list; those that return true have found a row ---- */

static void step_to_service(const struct agent *agent, struct listing *rows)
{
    struct catalog_cursor *c = rows->cursor;
    const char *name = c->has_all_names ? hearsay_services_name_after(agent->catalog, c->walk.name) : NULL;
    if (name == NULL) {
        free(c);
        rows->cursor = NULL;
        return;
    }

    c->walk.name = keep(c->name_room, bytes_of_string(name));
    struct hearsay_services_counts counts = hearsay_services_count(agent->catalog, c->walk.name);
    bool is_wanted = c->walk.kind == WALK_SPELLINGS || ops_is_lower_case(name);

    if (is_wanted && c->has_one_node) {
        rows->done = 0;
    } else if (is_wanted && (!c->walk.skips_healthy_names || counts.healthy < counts.instances)) {
        mark_nodes(rows, agent);
    }
}

static bool step_to_mark(const struct agent *agent, struct listing *rows, struct row *row)
{
    struct catalog_cursor *c = rows->cursor;
    const char *name = listing_take(rows, NULL);
    if (rows->is_of_registry) {
        row->own = registry_find(agent->registry, name);
        return row->own != NULL;
    }

    bool is_row = (c == NULL || c->walk.kind >= WALK_MEMBERS) && hearsay_find_member(agent->node, name, &row->member);
    row->service = (struct hearsay_service){.node = name, .node_status = is_row ? row->member.status : HEARSAY_NONE};
    is_row = is_row && (c == NULL || c->walk.selects(agent, rows->context.data, &row->service));

    bool has_instances = c != NULL && (c->walk.kind < WALK_MEMBERS || (c->walk.kind == WALK_BOTH && is_row));
    if (has_instances) {
        c->node = name;
        c->id.size = 0;
    }
    return is_row;
}

static bool step_to_instance(const struct agent *agent, struct listing *rows, struct row *row)
{
    struct catalog_cursor *c = rows->cursor;
    if (!hearsay_services_instance_after(agent->catalog, hearsay_uv_now(agent->uv), c->node, c->walk.name, c->id, &row->service)) {
        c->node = NULL;
        return false;
    }
    c->id = keep(c->id_room, row->service.id);
    return (c->walk.kind != WALK_SPELLINGS || bytes_equal(row->service.name, c->walk.name)) &&
           c->walk.selects(agent, rows->context.data, &row->service) && hearsay_find_member(agent->node, c->node, &row->member);
}

bool ops_next_row(struct agent *agent, struct listing *rows, const struct text *out, struct row *row)
{
    bool is_found = false;
    while (!is_found && listing_goes_on(rows, out)) {
        if (rows->cursor != NULL && rows->cursor->node != NULL) {
            is_found = step_to_instance(agent, rows, row);
        } else if (rows->done < rows->marks.size) {
            is_found = step_to_mark(agent, rows, row);
        } else {
            step_to_service(agent, rows);
        }
    }
    return is_found;
}
