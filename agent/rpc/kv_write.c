/* SPDX-License-Identifier: MIT
 *
 * See kv_write.h.
 */
#include "agent/rpc/kv_write.h"

#include "agent/rpc/fields.h"
#include "agent/rpc/kv_state.h"
#include "agent/rpc/kv_writers.h"

/* ---- entries ---- */

static struct field text_if_any(const char *name, const char *text)
{
    return text == NULL ? field_none() : field_str(name, text);
}

static uint64_t ttl_left_ms(const struct hearsay_entry *entry, uint64_t unix_ms)
{
    uint64_t end_ms = entry->expires_hlc >> 16;
    return entry->expires_hlc == 0 ? 0 : end_ms > unix_ms ? end_ms - unix_ms : 1;
}

/* event NULL: without the two fields of a change. */
static void write_entry(struct text *out, struct agent *agent, const struct hearsay_entry *entry, uint64_t unix_ms, bool has_value, const char *event,
                        uint64_t change)
{
    uint8_t head[5] = {0xc6}; /* bin 32 */
    bytes_put_u32(head + 1, (uint32_t)entry->value.size);
    fields_put(out, FIELDS(event == NULL ? field_none() : field_str("Event", event), event == NULL ? field_none() : field_uint("Change", change),
                           field_bin("Key", entry->key), field_uint("Size", entry->value.size), field_uint("Hlc", entry->version.hlc),
                           field_uint("Origin", entry->version.origin), field_uint("TTL", ttl_left_ms(entry, unix_ms)),
                           text_if_any("Writer", kv_writers_find(agent, entry)),
                           has_value ? field_encoded("Value", bytes_of(head, sizeof head)) : field_none()));
    if (has_value) {
        text_put(out, entry->value.data, entry->value.size);
    }
}

void kv_write_entry(struct text *out, struct agent *agent, const struct hearsay_entry *entry, uint64_t unix_ms, bool has_value)
{
    write_entry(out, agent, entry, unix_ms, has_value, NULL, 0);
}

void kv_write_change(struct text *out, struct agent *agent, const struct hearsay_entry *entry, uint64_t unix_ms, uint64_t change)
{
    write_entry(out, agent, entry, unix_ms, !entry->is_tombstone, entry->is_tombstone ? "delete" : "put", change);
}

void kv_write_mark(struct text *out, const char *event, uint64_t change, const char *gap)
{
    fields_put(out, FIELDS(field_str("Event", event), field_uint("Change", change), text_if_any("Incomplete", gap)));
}

void kv_write_done(struct text *out, const struct hearsay_event *event)
{
    fields_put(out, FIELDS(field_uint("Copies", event->copies), field_uint("Hlc", event->hlc), field_uint("Origin", event->origin)));
}

void kv_write_repaired(struct text *out, const struct hearsay_event *event)
{
    fields_put(out, FIELDS(event->member.name == NULL ? field_none() : field_str("member", event->member.name),
                           field_uint("found", event->found), field_uint("moved", event->moved), field_uint("bytes", event->bytes)));
}

/* ---- the state ---- */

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
static void write_member(struct text *out, const struct hearsay_member *member, const struct hearsay_store_peer *peer, uint64_t unix_ms)
{
    static const struct hearsay_store_peer none = {.name = NULL};
    char place[56], root[33];
    const struct hearsay_store_peer *p = peer == NULL ? &none : peer;
    hearsay_address_text(&member->address, place, sizeof place);
    fields_put(out, FIELDS(field_str("name", member->name), field_str("address", place), field_str("status", hearsay_status_text(member->status)),
                           field_str("store", peer != NULL ? "yes" : member->abilities == 0 ? "unknown" : "no"),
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

/* Sorted by name; free it. Without memory there are none. */
static struct hearsay_store_peer *list_peers(const struct hearsay_node *node, size_t *count)
{
    struct hearsay_store_peer peer, *peers;
    size_t most = 0;
    for (size_t position = 0; hearsay_next_store_peer(node, &position, &peer);) {
        most++;
    }
    *count = 0;
    peers = most == 0 ? NULL : calloc(most, sizeof *peers);
    for (size_t position = 0; peers != NULL && hearsay_next_store_peer(node, &position, &peer);) {
        if (peer.name != NULL) {
            peers[(*count)++] = peer;
        }
    }
    if (*count > 0) {
        qsort(peers, *count, sizeof *peers, compare_peers);
    }
    return peers;
}

void kv_write_status(struct text *out, const struct agent *agent)
{
    struct hearsay_member member;
    struct hearsay_store_stats s;
    size_t peer_count;
    struct hearsay_store_peer *peers = list_peers(agent->node, &peer_count);
    struct text members = {0};
    const char *name = "";
    char root[33];
    uint32_t count = 0;
    uint64_t unix_ms = agent_unix_ms(agent);
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &member);) {
        if (member.is_self) {
            name = member.name;
        } else {
            const struct hearsay_store_peer wanted = {.name = member.name};
            write_member(&members, &member, peer_count == 0 ? NULL : bsearch(&wanted, peers, peer_count, sizeof *peers, compare_peers), unix_ms);
            count++;
        }
    }
    hearsay_get_store_stats(agent->node, &s);
    struct kv_state state = kv_state(agent);
    const struct field *store =
        FIELDS(field_str("name", name), field_uint("entries", s.entries), field_uint("tombstones", s.tombstones), field_uint("bytes", s.bytes),
               field_uint("memory_bytes", s.memory), root_field(s.root, sizeof s.root, root), field_uint("root_epoch", s.root_epoch),
               field_uint("root_entries", s.root_count), field_uint("unsettled", s.unsettled), field_uint("pending", s.pending),
               field_uint("change", s.change), field_uint("purged_until_ms", s.purge_hlc >> 16), field_int("clock_ahead_ms", s.clock_ahead_ms),
               field_bool("clock_astray", s.is_clock_astray), field_str("mode", mode_word(agent->store.mode)),
               field_uint("fanout", agent->store.fanout), field_uint("interval_ms", agent->store.interval_ms),
               text_if_any("incomplete", state.gap), text_if_any("unwritable", state.disk_fault != NULL ? state.disk_fault : state.clock_fault),
               field_str("kept_in", agent->store.path == NULL ? "memory" : agent->store.path),
               field_uint("waiting_for_disk_bytes", agent->store.disk == NULL ? 0 : hearsay_uv_disk_waiting(agent->uv)));
    fields_put(out, FIELDS(field_map("store", store), field_array("members", count, text_bytes(&members))));
    text_deinit(&members);
    free(peers);
}
