/* SPDX-License-Identifier: MIT
 *
 * See view.h: entries of the store, with the names of their writers.
 */
#include "agent/views/view.h"

#define REST_US_PER_MEMBER 20 /* between two readings of the members, so that unknown writers cost little */

/* A version has only a hash of its writer's name, so we keep the members sorted by that hash. */
struct kv_writer {
    uint64_t origin;
    size_t name; /* offset in writer_names */
};

static int compare_origins(const void *a, const void *b)
{
    uint64_t x = ((const struct kv_writer *)a)->origin, y = ((const struct kv_writer *)b)->origin;
    return (x > y) - (x < y);
}

static void read_members(struct agent_store *store, const struct agent *agent)
{
    struct hearsay_member member;
    text_clear(&store->writers);
    text_clear(&store->writer_names);
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &member);) {
        struct kv_writer writer = {hearsay_store_origin(agent->node, member.name), store->writer_names.size};
        text_put(&store->writers, &writer, sizeof writer);
        text_put(&store->writer_names, member.name, strlen(member.name) + 1);
    }
    if (store->writers.size > 0) { /* an agent that has left can prune itself */
        qsort(store->writers.data, store->writers.size / sizeof(struct kv_writer), sizeof(struct kv_writer), compare_origins);
    }
    store->writers_read_at = hearsay_uv_now(agent->uv);
}

static const char *look_up(const struct agent_store *store, uint64_t origin)
{
    const struct kv_writer wanted = {.origin = origin};
    size_t count = store->writers.size / sizeof wanted;
    const struct kv_writer *found = count == 0 ? NULL : bsearch(&wanted, store->writers.data, count, sizeof wanted, compare_origins);
    return found == NULL ? NULL : store->writer_names.data + found->name;
}

/* The name is valid until the next call. NULL if no known member wrote it. */
static const char *find_writer(struct agent *agent, const struct hearsay_entry *entry)
{
    struct agent_store *store = &agent->store;
    const char *name = look_up(store, entry->version.origin);
    uint64_t rest_us = store->writers.size / sizeof(struct kv_writer) * REST_US_PER_MEMBER;
    if (name != NULL || hearsay_uv_now(agent->uv) - store->writers_read_at < rest_us) {
        return name;
    }
    read_members(store, agent);
    return look_up(store, entry->version.origin);
}

static uint64_t ttl_left_ms(const struct hearsay_entry *entry, uint64_t unix_ms)
{
    uint64_t end_ms = entry->expires_hlc >> 16;
    return entry->expires_hlc == 0 ? 0 : end_ms > unix_ms ? end_ms - unix_ms : 1;
}

/* event NULL: without the two fields of a change. */
static void write_entry(struct text *out, enum face face, struct agent *agent, const struct hearsay_entry *entry, uint64_t unix_ms, bool has_value,
                        const char *event, uint64_t change)
{
    char version[34] = "";
    uint64_t ttl_ms = ttl_left_ms(entry, unix_ms);
    const char *writer = find_writer(agent, entry);
    if (face == FACE_HTTP) {
        snprintf(version, sizeof version, "%016llx-%016llx", (unsigned long long)entry->version.hlc, (unsigned long long)entry->version.origin);
    }
    const struct field *fields =
        FIELDS(field_str_if_any("Event", event), event == NULL ? field_none() : field_uint("Change", change),
               NAMED(field_bin("Key", entry->key), field_key(entry->key)),
               has_value ? field_bin(NAMED("Value", "value"), entry->value.size > 0 ? entry->value : bytes_of("", 0)) : field_none(),
               NAMED(field_uint("Hlc", entry->version.hlc), field_str("version", version)), FOR_RPC(field_uint("Origin", entry->version.origin)),
               field_uint(NAMED("Size", "size"), entry->value.size),
               NAMED(field_uint("TTL", ttl_ms), ttl_ms == 0 ? field_none() : field_double("ttl_s", (double)ttl_ms / 1000)),
               NAMED(field_str_if_any("Writer", writer), field_str_or_nil("writer", writer)),
               FOR_HTTP(field_uint("written_ms", entry->version.hlc >> 16)));
    NAMED(fields_put, json_put)(out, fields);
}

void kv_write_entry(struct text *out, enum face face, struct agent *agent, const struct hearsay_entry *entry, uint64_t unix_ms, bool has_value)
{
    write_entry(out, face, agent, entry, unix_ms, has_value, NULL, 0);
}

void kv_write_change(struct text *out, struct agent *agent, const struct hearsay_entry *entry, uint64_t unix_ms, uint64_t change)
{
    write_entry(out, FACE_RPC, agent, entry, unix_ms, !entry->is_tombstone, entry->is_tombstone ? "delete" : "put", change);
}
