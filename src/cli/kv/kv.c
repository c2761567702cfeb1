/* SPDX-License-Identifier: MIT
 *
 * See kv.h.
 */
#include "cli/kv/kv.h"

#include "cli/base/plain.h"
#include "common/rpc/fields.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

const struct command *const kv_commands[] = {
    /* clang-format off */
    &command_kv_backup,
    &command_kv_delete,
    &command_kv_export,
    &command_kv_get,
    &command_kv_import,
    &command_kv_list,
    &command_kv_put,
    &command_kv_restore,
    &command_kv_status,
    &command_kv_tune,
    &command_kv_watch,
    NULL,
    /* clang-format on */
};

int kv_run(int argc, char **argv)
{
    return command_run_group(kv_commands, "The shared store: every agent with --store has all entries.",
                             "hearsay kv put greeting hello; hearsay kv get greeting", argc, argv);
}

/* ---- asking ---- */

bool kv_ask(struct client *client, const char *command, struct hearsay_bytes body)
{
    client->unsupported = KV_UNSUPPORTED;
    return client_ask(client, command, body);
}

bool kv_ask_fields(struct client *client, const char *command, const struct field *fields)
{
    client->unsupported = KV_UNSUPPORTED;
    return client_ask_fields(client, command, fields);
}

void kv_read_item(struct reader *r, struct kv_item *item)
{
    *item = (struct kv_item){.size = 0};
    (void)FIELDS_READ(r, INTO("Size", &item->size), INTO("Hlc", &item->hlc), INTO("Origin", &item->origin), INTO("TTL", &item->ttl_ms),
                      INTO("Copies", &item->copies), INTO("Change", &item->change), INTO("Key", &item->key), INTO("Value", &item->value),
                      INTO("Event", &item->event), INTO("Writer", &item->writer), INTO("Incomplete", &item->gap));
}

/* ---- writing ---- */

bool kv_next_item(struct client *client, struct kv_item *item)
{
    struct hearsay_bytes object;
    if (!client_next(client, &object, false)) {
        return false;
    }
    struct reader r = reader_of(object);
    kv_read_item(&r, item);
    return !r.is_bad || COMMAND_FAIL_FALSE("the agent sent an invalid answer");
}

const char *kv_version(const struct kv_item *item, char out[34])
{
    snprintf(out, 34, "%016" PRIx64 "-%016" PRIx64, item->hlc, item->origin);
    return out;
}

struct field kv_field_key(struct hearsay_bytes key)
{
    return field_styled(field_key(key), JSON_STYLE_SHORT);
}

struct field kv_field_ttl(const struct kv_item *item)
{
    return FIELD_IF(item->ttl_ms > 0, field_fixed("ttl_s", (double)item->ttl_ms / 1000, 3));
}

struct field kv_field_writer(const struct kv_item *item)
{
    return item->writer.size == 0 ? field_nil("writer") : field_styled(field_text("writer", item->writer), JSON_STYLE_SHORT);
}

char *kv_writer_text(const struct kv_item *item)
{
    return plain_tame_copy(item->writer.size == 0 ? bytes_of_string("unknown") : item->writer);
}

const char *kv_written_text(const struct kv_item *item, char out[32])
{
    time_t at = (time_t)((item->hlc >> 16) / 1000);
    struct tm utc;
    strftime(out, 32, "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&at, &utc));
    return out;
}

/* ---- checking ---- */

bool kv_check_key(struct hearsay_bytes key)
{
    return key.size >= 1 && key.size <= KV_KEY_MAX ? true
                                                   : command_misused("the key has %zu bytes; it must have 1 to %u", key.size, KV_KEY_MAX);
}
