/* SPDX-License-Identifier: MIT
 *
 * See kv_write.h.
 */
#include "agent/rpc/kv_write.h"

#include "agent/rpc/fields.h"
#include "agent/rpc/kv_writers.h"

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
                           field_str_if_any("Writer", kv_writers_find(agent, entry)),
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
    fields_put(out, FIELDS(field_str("Event", event), field_uint("Change", change), field_str_if_any("Incomplete", gap)));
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
