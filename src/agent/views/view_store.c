/* SPDX-License-Identifier: MIT
 *
 * The state of the store, and of the members that hold it. See view.h.
 */
#include "agent/views/view.h"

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
static void write_member(struct text *out, enum face face, const struct hearsay_member *member, const struct hearsay_store_peer *peer,
                         uint64_t unix_ms)
{
    static const struct hearsay_store_peer none = {.name = NULL};
    char root[33];
    const struct hearsay_store_peer *p = peer == NULL ? &none : peer;
    fields_put(
        out, FIELDS(field_str("name", member->name), FOR_HTTP(field_bool("up", p->is_up)),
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

static int compare_peers(const void *a, const void *b)
{
    return strcmp(((const struct hearsay_store_peer *)a)->name, ((const struct hearsay_store_peer *)b)->name);
}

/* Appends them sorted by name, and returns their number. */
static size_t list_peers(const struct hearsay_node *node, struct text *peers)
{
    struct hearsay_store_peer peer;
    for (size_t position = 0; hearsay_next_store_peer(node, &position, &peer);) {
        text_put(peers, &peer, peer.name == NULL ? 0 : sizeof peer);
    }
    if (peers->size > 0) {
        qsort(peers->data, peers->size / sizeof peer, sizeof peer, compare_peers);
    }
    return peers->size / sizeof peer;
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

/* RPC lists all other members, and HTTP those that hold the store. */
void view_store(const struct agent *agent, enum face face, struct text *out)
{
    struct hearsay_member member;
    struct text figures = {0}, members = {0}, peers = {0};
    size_t peer_count = list_peers(agent->node, &peers), count = 0;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &member);) {
        const struct hearsay_store_peer wanted = {.name = member.name};
        const struct hearsay_store_peer *peer =
            peer_count == 0 ? NULL : bsearch(&wanted, peers.data, peer_count, sizeof wanted, compare_peers);
        if (!member.is_self && (face == FACE_RPC || peer != NULL)) {
            write_member(&members, face, &member, peer, agent_unix_ms(agent));
            count++;
        }
    }
    view_store_figures(agent, face, &figures);
    fields_put(out,
               FIELDS(field_encoded("store", text_bytes(&figures)), field_array(NAMED("members", "peers"), count, text_bytes(&members))));
    text_deinit(&figures);
    text_deinit(&members);
    text_deinit(&peers);
}
