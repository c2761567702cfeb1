/* SPDX-License-Identifier: MIT
 *
 * See ops.h: the rows of long lists. A mark has the name of the node, or none for a service of the registry.
 */
#include "agent/ops/ops.h"

#include "agent/services/own.h"

struct detail {
    double rtt;
    uint64_t change;
    char id[HEARSAY_SERVICE_ID_MAX + 1]; /* a mark ends behind its NUL */
};

void ops_mark_instance(struct listing *rows, const struct hearsay_service *service)
{
    struct detail detail = {service->rtt, service->change, ""};
    if (service->id.size < sizeof detail.id) {
        bytes_copy(detail.id, service->id.data, service->id.size);
        listing_mark(rows, service->node, &detail, offsetof(struct detail, id) + strlen(detail.id) + 1);
    }
}

struct sorted_mark {
    double rtt;
    const char *node, *id;
};

static int by_place(const void *first, const void *second)
{
    const struct sorted_mark *a = first, *b = second;
    int order = a->rtt != b->rtt ? (a->rtt > b->rtt ? 1 : -1) : strcmp(a->node, b->node);
    return order != 0 ? order : strcmp(a->id, b->id);
}

void ops_sort_instances(struct listing *rows)
{
    struct text unsorted = text_take(&rows->marks);
    struct sorted_mark *marks = must(calloc(rows->added + 1, sizeof *marks));
    for (struct sorted_mark *m = marks; m < marks + rows->added; m++) {
        m->node = m == marks ? unsorted.data : strchr(m[-1].id, '\0') + 1;
        m->id = listing_detail(m->node) + offsetof(struct detail, id);
        memcpy(&m->rtt, listing_detail(m->node), sizeof m->rtt);
    }
    qsort(marks, rows->added, sizeof *marks, by_place);
    for (const struct sorted_mark *m = marks; m < marks + rows->added; m++) {
        text_put(&rows->marks, m->node, (size_t)(strchr(m->id, '\0') + 1 - m->node));
    }
    free(marks);
    text_deinit(&unsorted);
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
    for (const struct own *own = agent->registry->first; own != NULL; own = own->next) {
        if (name == NULL || strcmp(own->d.name, name) == 0) {
            ops_mark_instance(rows, &(struct hearsay_service){.node = "", .id = bytes_of_string(own->d.id)});
        }
    }
}

/* False if it is gone. The row borrows its id from the store. */
static bool read_row(const struct agent *agent, const char *node, const struct detail *detail, struct row *row)
{
    struct hearsay_service *s = &row->service;
    struct hearsay_bytes id = bytes_of_string(detail->id);
    struct hearsay_entry entry;
    *row = (struct row){.own = node[0] == '\0' ? registry_find(agent->registry, detail->id) : NULL};
    if (node[0] == '\0' || !hearsay_find_member(agent->node, node, &row->member)) {
        return row->own != NULL;
    }
    if (id.size == 0 || !instances_entry(agent, node, id, &entry) || !hearsay_service_decode(entry.value, s)) {
        return id.size == 0;
    }
    uint16_t port = s->address.port;
    if (s->address.size == 0) {
        s->address = row->member.address;
    }
    s->address.port = port;
    s->node = node;
    s->node_status = row->member.status;
    s->id = bytes_of(entry.key.data + entry.key.size - id.size, id.size);
    s->change = detail->change;
    s->rtt = detail->rtt;
    s->is_healthy = s->state <= HEARSAY_SERVICE_WARNING && (s->node_status == HEARSAY_ALIVE || s->node_status == HEARSAY_SUSPECT);
    return true;
}

bool ops_next_row(struct agent *agent, struct listing *rows, const struct text *out, struct row *row)
{
    for (;;) {
        struct detail detail = {.id = ""};
        bool is_group = rows->done == rows->marks.size;
        const char *node = listing_next(rows, out, &detail);
        if (node != NULL && is_group) {
            rows->done = rows->marks.size = rows->added = 0;
            rows->expand(agent, rows, node);
        } else if (node == NULL || read_row(agent, node, &detail, row)) {
            return node != NULL;
        }
    }
}
