/* SPDX-License-Identifier: MIT
 *
 * hearsay kv watch: changes as they happen, until interrupted.
 */
#include "cli/kv/kv.h"
#include "cli/base/plain.h"

#include "cli/base/value.h"
#include "common/rpc/fields.h"
#include "core/wire/msgpack.h"

#include <stdlib.h>

static const char *after;

static void print_text(const struct kv_item *item)
{
    char *key = plain_tame_copy(item->key);
    if (msgpack_is(item->event, "put")) {
        printf("%llu put %s %s %llu bytes\n", (unsigned long long)item->change, key, KV_VERSION(item), (unsigned long long)item->size);
    } else if (msgpack_is(item->event, "delete")) {
        printf("%llu delete %s %s\n", (unsigned long long)item->change, key, KV_VERSION(item));
    } else if (msgpack_is(item->event, "reset")) {
        puts("reset: what follows is everything");
    } else if (item->gap.size > 0) {
        printf("%llu listed: entries may be missing; they follow as changes\n", (unsigned long long)item->change);
    } else if (msgpack_is(item->event, "listed")) {
        printf("%llu listed: that was everything\n", (unsigned long long)item->change);
    }
    free(key);
}

static void print_json(const struct kv_item *item)
{
    bool is_put = msgpack_is(item->event, "put"), is_change = is_put || msgpack_is(item->event, "delete");
    json_print(stdout,
               FIELDS(field_text("event", item->event), field_uint("change", item->change), FIELD_IF(is_change, kv_field_key(item->key)),
                      FIELD_IF(is_change, field_str("version", KV_VERSION(item))), FIELD_IF(is_put, field_base64("value", item->value)),
                      FIELD_IF(is_put, kv_field_ttl(item)), FIELD_IF(item->key.size > 0, kv_field_writer(item)),
                      FIELD_IF(item->key.size > 0, field_uint("written_ms", item->hlc >> 16)),
                      FIELD_IF(item->gap.size > 0, field_bool("complete", false))));
}

static bool is_known(struct hearsay_bytes event)
{
    return msgpack_is(event, "put") || msgpack_is(event, "delete") || msgpack_is(event, "reset") || msgpack_is(event, "listed");
}

static int follow(struct client *client)
{
    char error[1024];
    while (client_header(client, error, sizeof error, true)) {
        struct hearsay_bytes object;
        struct kv_item item;
        if (error[0] != '\0') {
            return command_fail("%s", error);
        }
        if (!client_next(client, &object, true)) {
            break;
        }
        struct reader r = reader_of(object);
        kv_read_item(&r, &item);
        if (r.is_bad) {
            return command_fail("the agent sent an invalid answer");
        }
        if (is_known(item.event)) {
            (command_is_json ? print_json : print_text)(&item);
        }
        if (fflush(stdout) != 0) {
            return EXIT_FAILED; /* nobody reads any more */
        }
    }
    return command_fail("the agent has stopped");
}

static int run(int count, char **arguments)
{
    struct hearsay_bytes prefix = bytes_of_string(count > 0 ? arguments[0] : "");
    uint64_t number = 0;
    if (after != NULL && !value_number("after", after, 0, UINT64_MAX, &number)) {
        return EXIT_FAILED;
    }
    if (prefix.size > KV_KEY_MAX) {
        return COMMAND_USAGE("the prefix has %zu bytes; keys have at most %u", prefix.size, KV_KEY_MAX);
    }
    const struct field *request = FIELDS(field_bin("Prefix", prefix), after == NULL ? field_none() : field_uint("After", number));
    struct client *client = client_connect();
    client_follow(client);
    return kv_ask_fields(client, "kv-watch", request) ? follow(client) : EXIT_FAILED;
}

static const struct flag flags[] = {
    {"after", FLAG_TEXT, &after, "CHANGE", "continue after the change with this number; 0 = list all entries first"},
    COMMAND_FORMAT_FLAG("how to print; json has values in base64 (default text)"),
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_kv_watch = {
    .name = "kv watch",
    .summary = "follow changes as they happen",
    .usage = "kv watch [flags] [PREFIX]",
    .text = "  Prints a line for every change of an entry whose key begins with PREFIX (default: all), until interrupted. Each line begins with\n"
            "  the number of the change; --after continues after such a number. If a key changes several times at once, only the last change is\n"
            "  printed.\n\n"
            "    hearsay kv watch --format json --after 0 session/\n",
    .flags = flags,
    .most = 1,
    .run = run,
};
