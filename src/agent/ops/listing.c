/* SPDX-License-Identifier: MIT
 *
 * See ops.h: the cursor over a long list of members or instances.
 */
#include "agent/ops/ops.h"

#include "agent/services/own.h"

/* Followed by member and id with their NULs. */
struct mark {
    uint64_t change;
    double rtt;
    uint64_t is_own;
};

void listing_add(struct listing *rows, const char *member, const struct hearsay_service *service)
{
    const struct hearsay_service *s = service != NULL ? service : &(struct hearsay_service){.rtt = 0};
    text_put(&rows->marks, &(struct mark){s->change, s->rtt, member == NULL}, sizeof(struct mark));
    text_put(&rows->marks, member == NULL ? "" : member, bytes_of_string(member).size + 1);
    text_put(&rows->marks, s->id.data, s->id.size);
    text_put(&rows->marks, "", 1);
    rows->added++;
}

void listing_add_members(struct listing *rows, const struct agent *agent)
{
    struct hearsay_member member;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &member);) {
        listing_add(rows, member.name, NULL);
    }
}

void listing_add_own(struct listing *rows, const struct agent *agent, const char *name)
{
    for (const struct own *own = agent->registry->first; own != NULL; own = own->next) {
        if (name == NULL || strcmp(own->d.name, name) == 0) {
            listing_add(rows, NULL, &(struct hearsay_service){.id = bytes_of_string(own->d.id)});
        }
    }
}

/* False if it is gone. */
static bool read_row(const struct agent *agent, struct listing *rows, struct row *row)
{
    struct hearsay_service *s = &row->service;
    struct hearsay_entry entry;
    struct mark mark;
    const char *node = rows->marks.data + rows->done + sizeof mark, *id = node + strlen(node) + 1;
    memcpy(&mark, rows->marks.data + rows->done, sizeof mark);
    rows->done = (size_t)(id - rows->marks.data) + strlen(id) + 1;
    *row = (struct row){.distance = 0};
    if (mark.is_own) {
        return (row->own = registry_find(agent->registry, id)) != NULL;
    }
    bool is_there =
        hearsay_find_member(agent->node, node, &row->member) &&
        (id[0] == '\0' || (instances_entry(agent, node, bytes_of_string(id), &entry) && hearsay_service_decode(entry.value, s)));
    uint16_t port = s->address.port;
    if (s->address.size == 0) {
        s->address = row->member.address;
    }
    s->address.port = port;
    s->node = node;
    s->node_status = row->member.status;
    s->id = bytes_of_string(id);
    s->change = mark.change;
    s->rtt = mark.rtt;
    s->is_healthy = s->state <= HEARSAY_SERVICE_WARNING && (s->node_status == HEARSAY_ALIVE || s->node_status == HEARSAY_SUSPECT);
    return is_there;
}

bool listing_next(const struct agent *agent, struct listing *rows, struct row *row)
{
    while (!listing_is_over(rows) && rows->in_slice++ < LISTING_SLICE_ROWS) {
        if (read_row(agent, rows, row)) {
            rows->count++;
            return true;
        }
    }
    rows->in_slice = 0;
    return false;
}
