/* SPDX-License-Identifier: MIT
 *
 * See kv.h.
 */
#include "cli/kv/kv.h"

#include "agent/config/setup.h"
#include "cli/plain.h"
#include "core/base/base64.h"
#include "common/rpc/fields.h"

#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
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
    if (r.is_bad) {
        command_fail("the agent sent an invalid answer");
    }
    return !r.is_bad;
}

void kv_version(const struct kv_item *item, char out[34])
{
    snprintf(out, 34, "%016" PRIx64 "-%016" PRIx64, item->hlc, item->origin);
}

char *kv_key_text(struct hearsay_bytes key)
{
    char *text = plain_copy(key);
    if (text == NULL) {
        exit(command_fail("out of memory"));
    }
    plain_tame(text);
    return text;
}

static void put_base64(FILE *out, struct hearsay_bytes bytes)
{
    char text[4 * 3072 / 3 + 1];
    for (size_t at = 0; at < bytes.size; at += 3072) { /* a multiple of three, so that the pieces join */
        base64_encode(text, bytes.data + at, bytes.size - at < 3072 ? bytes.size - at : 3072);
        fputs(text, out);
    }
}

void kv_json_value(FILE *out, struct hearsay_bytes value)
{
    fputs("\"value\":\"", out);
    put_base64(out, value);
    fputc('"', out);
}

void kv_json_key(FILE *out, struct hearsay_bytes key)
{
    json_t *string = json_stringn((const char *)key.data, key.size);
    if (string == NULL) {
        fputs("\"key_base64\":\"", out);
        put_base64(out, key);
        fputc('"', out);
        return;
    }
    fputs("\"key\":", out);
    plain_put_json(out, string, JSON_ENCODE_ANY);
    json_decref(string);
}

void kv_json_writer(FILE *out, const struct kv_item *item)
{
    json_t *name = item->writer.size == 0 ? NULL : json_stringn((const char *)item->writer.data, item->writer.size);
    fputs(",\"writer\":", out);
    plain_put_json(out, name == NULL ? json_null() : name, JSON_ENCODE_ANY);
    fprintf(out, ",\"written_ms\":%" PRIu64, item->hlc >> 16);
    json_decref(name);
}

char *kv_writer_text(const struct kv_item *item)
{
    return kv_key_text(item->writer.size == 0 ? bytes_of_string("unknown") : item->writer);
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

