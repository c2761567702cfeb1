/* SPDX-License-Identifier: MIT
 *
 * The state of the store, and of the members that hold it. See view.h.
 */
#include "agent/views/view.h"

#include <jansson.h>

static const char *mode_word(uint32_t mode)
{
    return mode == HEARSAY_PUSH ? "push" : mode == HEARSAY_PULL ? "pull" : "push-pull";
}

static struct field root_field(const uint8_t *root, size_t size, char text[33])
{
    for (size_t i = 0; i < size; i++) {
        snprintf(text + 2 * i, 3, "%02x", root[i]);
    }
    return field_str("root", text);
}

/* What this node knows of a member as a holder of the store; peer NULL: nothing. */
static void put_member(struct listing *rows, struct text *out, const struct hearsay_member *member, const struct hearsay_store_peer *peer,
                       uint64_t unix_ms)
{
    enum face face = FACE_OF(rows);
    static const struct hearsay_store_peer none = {.name = NULL};
    char root[33];
    const struct hearsay_store_peer *p = peer == NULL ? &none : peer;

    listing_put(
        rows, out,
        FIELDS(field_str("name", member->name), FOR_HTTP(field_bool("up", p->is_up)),
               FOR_RPC(field_str("address", ADDRESS_TEXT(&member->address))),
               FOR_RPC(field_str("status", hearsay_status_text(member->status))),
               FOR_RPC(field_str("store", peer != NULL             ? "yes"
                                          : member->abilities == 0 ? "unknown"
                                                                   : "no")),
               field_uint("equal_epoch", p->equal_epoch),
               field_uint("equal_s_ago", p->equal_epoch == 0 || unix_ms / 1000 < p->equal_epoch ? 0 : unix_ms / 1000 - p->equal_epoch),
               field_uint("repairs", p->sessions), field_uint("bytes_in", p->bytes_in), field_uint("bytes_out", p->bytes_out),
               field_uint("entries_in", p->entries_in), field_uint("entries_out", p->entries_out),
               field_map("said", FIELDS(field_uint("incarnation", member->incarnation), root_field(p->root, sizeof p->root, root),
                                        field_uint("root_epoch", p->root_epoch), field_uint("root_entries", p->root_count)))));
}

/* The detail of a mark is the position of the member among the peers of the store, where another may stand by now. */
static void write_members(struct agent *agent, struct listing *rows, struct text *out)
{
    struct hearsay_member member;
    struct hearsay_store_peer peer;
    size_t position;
    for (const char *name; (name = listing_next(rows, out, &position)) != NULL;) {
        bool is_peer = hearsay_next_store_peer(agent->node, &position, &peer) && peer.name != NULL && strcmp(peer.name, name) == 0;
        if (hearsay_find_member(agent->node, name, &member)) {
            put_member(rows, out, &member, is_peer ? &peer : NULL, agent_unix_ms(agent));
        }
    }
}

void view_store_figures(const struct agent *agent, enum face face, struct text *out)
{
    char root[33];
    struct hearsay_store_stats s = agent_store_stats(agent);
    const char *unwritable = ops_disk_fault(agent);
    if (!s.is_on) {
        text_puts(out, "\xc0"); /* nil */
        return;
    }

    if (unwritable == NULL && s.is_clock_astray) {
        unwritable = "the store refuses writes, because this machine's clock is too far from the others'";
    }

    fields_put(out,
               FIELDS(field_str("name", agent->name), field_uint("entries", s.entries), field_uint("tombstones", s.tombstones),
                      field_uint("bytes", s.bytes), field_uint("memory_bytes", s.memory), root_field(s.root, sizeof s.root, root),
                      field_uint("root_epoch", s.root_epoch), field_uint("root_entries", s.root_count),
                      field_uint("unsettled", s.unsettled), field_uint("pending", s.pending), field_uint("change", s.change),
                      field_uint("purged_until_ms", s.purge_hlc >> 16), field_int("clock_ahead_ms", s.clock_ahead_ms),
                      field_bool("clock_astray", s.is_clock_astray), field_str("mode", mode_word(agent->store.mode)),
                      field_uint("fanout", agent->store.fanout), field_uint("interval_ms", agent->store.interval_ms),
                      field_bool("eager_copies", agent->store.is_eager), field_str_if_any("incomplete", ops_gap(agent, NEED_ALL_ENTRIES)),
                      field_str_if_any("unwritable", unwritable), FOR_HTTP(field_bool("durable", agent->store.path != NULL)),
                      field_str("kept_in", agent->store.path == NULL ? "memory" : agent->store.path),
                      field_uint("waiting_for_disk_bytes", hearsay_uv_disk_waiting(agent->uv))));
}

/* A member that failed before it ever answered this process has unknown abilities. So has a Serf agent, but its acks bring a coordinate. */
static bool may_hold_store(const struct agent *agent, const struct hearsay_member *member)
{
    bool is_unknown = member->abilities == 0 && !hearsay_get_coordinate(agent->node, member->name, &(struct hearsay_coordinate){});
    return is_unknown || (member->abilities & HEARSAY_CAN_STORE) != 0;
}

/* RPC lists all other members, and HTTP those that hold the store. */
void view_store(struct agent *agent, struct listing *rows, struct text *out)
{
    enum face face = FACE_OF(rows);
    struct hearsay_member member;
    struct hearsay_store_peer peer;
    struct text figures = {0}, failed = {0};

    json_t *ends = must(json_object()); /* by name: the position behind each peer */
    for (size_t position = 0; hearsay_next_store_peer(agent->node, &position, &peer);) {
        json_object_set_new_nocheck(ends, peer.name, json_integer((json_int_t)position));
    }

    for (size_t position = 0; hearsay_next_member(agent->node, &position, &member);) {
        size_t end = (size_t)json_integer_value(json_object_get(ends, member.name));
        if (!member.is_self && (face == FACE_RPC || end > 0)) {
            listing_mark(rows, member.name, &(size_t){end - 1}, sizeof end);
        }
        if (face != FACE_RPC && member.status == HEARSAY_FAILED && may_hold_store(agent, &member)) {
            json_item_str(&failed, member.name);
        }
    }

    view_store_figures(agent, face, &figures);
    listing_open(rows, write_members, out,
                 FIELDS(field_encoded("store", text_bytes(&figures)), FIELD_IF(failed.size > 0, field_list("failed_peers", &failed)),
                        LISTING_ROWS(rows, NAMED("members", "peers"))));

    text_deinit(&figures);
    text_deinit(&failed);
    json_decref(ends);
}
