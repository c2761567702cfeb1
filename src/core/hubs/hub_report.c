/* SPDX-License-Identifier: MIT
 *
 * See hub_report.h.
 */
#include "core/hubs/hub_report.h"

#include "core/streams/conversations.h"

struct hub_view hub_report_view(const struct hubs *h, const struct turn *turn)
{
    const struct uplink *line = uplinks_attached(h);
    return (struct hub_view){.is_on = h->is_on,
                             .can_serve =
                                 features_repair(turn->options) && envelope_encrypts(turn->envelope) && turn->envelope->verify_incoming,
                             .has_key = turn->envelope->key_count > 0,
                             .is_hub = h->is_hub,
                             .has_line = line != NULL && uplink_works(line, turn)};
}

bool hub_report_reaches(const struct hubs *h, const struct turn *turn, const struct hearsay_member *member)
{
    for (const struct uplink *u = h->uplinks; u < h->uplinks + HUBS_MAX && u->hub != NULL; u++) {
        if (bytes_equal(pool_name(u->hub), bytes_of_string(member->name))) {
            return uplink_works(u, turn);
        }
    }
    return directory_find(&h->routes, &member->address) != NULL;
}

static void keep_earlier_attachment(const struct hubs *h, struct hub_attachment *next, struct hub_attachment other, uint32_t stream)
{
    const struct conversation *c = next->number == 0 || other.number < next->number ? conversation_find(h->streams, stream) : NULL;
    if (c != NULL) {
        *next = other;
        next->address = address_normal(other.is_uplink ? &c->address : &c->first_address);
    }
}

struct hub_attachment hub_report_next_attachment(const struct hubs *h, uint64_t after)
{
    struct hub_attachment next = {0};
    for (const struct uplink *u = h->uplinks; u < h->uplinks + HUBS_MAX; u++) {
        if (u->connection.stream != 0 && u->connection.attachment > after) {
            keep_earlier_attachment(h, &next, (struct hub_attachment){u->connection.attachment, u->hub->name, .is_uplink = true},
                                    u->connection.stream);
        }
    }

    for (uint32_t i = 0; i < h->lines.capacity; i++) {
        const struct line *line = h->lines.cells[i].object;
        if (line != NULL && line->attachment > after) {
            keep_earlier_attachment(h, &next, (struct hub_attachment){line->attachment, .name = line->caller.name}, h->lines.cells[i].id);
        }
    }
    return next;
}

/* It counts routes, because a member that has dialled again may leave a dead line behind. */
uint32_t hub_report_attached_members(const struct hubs *h)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < h->routes.count; i++) {
        const struct line *line = id_map_find(&h->lines, h->routes.at[i].stream);
        count += line != NULL && !line->is_from_hub;
    }
    return count;
}
