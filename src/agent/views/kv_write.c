/* SPDX-License-Identifier: MIT
 *
 * See kv_write.h.
 */
#include "agent/views/kv_write.h"

#include "agent/base/fields.h"
#include "agent/views/kv_writers.h"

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
    const char *writer = kv_writers_find(agent, entry);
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

void kv_write_mark(struct text *out, const char *event, uint64_t change, const char *gap)
{
    fields_put(out, FIELDS(field_str("Event", event), field_uint("Change", change), field_str_if_any("Incomplete", gap)));
}

void kv_write_done(struct text *out, const struct hearsay_event *event)
{
    fields_put(out, FIELDS(field_uint("Copies", event->copies), field_uint("Hlc", event->hlc), field_uint("Origin", event->origin)));
}

void kv_write_repaired(struct text *out, const struct hearsay_event *event)
{
    fields_put(out, FIELDS(event->member.name == NULL ? field_none() : field_str("member", event->member.name),
                           field_uint("found", event->found), field_uint("moved", event->moved), field_uint("bytes", event->bytes),
                           field_uint("depth", event->depth)));
}
