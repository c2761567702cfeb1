/* SPDX-License-Identifier: MIT
 *
 * hearsay kv get: the value of one entry, byte for byte.
 */
#include "cli/kv/kv.h"
#include "cli/base/plain.h"

#include "cli/base/columns.h"
#include "common/rpc/fields.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

static bool is_detailed;

static void print_json(const struct kv_item *item)
{
    json_print(stdout, FIELDS(kv_field_key(item->key), field_base64("value", item->value), field_str("version", KV_VERSION(item)),
                              field_uint("size", item->value.size), kv_field_ttl(item), kv_field_writer(item),
                              field_uint("written_ms", item->hlc >> 16)));
}

static void print_details(const struct kv_item *item)
{
    char written[32], ttl[16], *key = plain_tame_copy(item->key), *writer = kv_writer_text(item);
    printf("key      %s\nwriter   %s\nwritten  %s\nversion  %s\nsize     %zu\nttl      %s\n", key, writer, kv_written_text(item, written),
           KV_VERSION(item), item->value.size, item->ttl_ms == 0 ? "-" : columns_age(ttl, item->ttl_ms));
    free(key);
    free(writer);
}

static int show(struct client *client, const char *key)
{
    struct kv_item item;
    if (!kv_next_item(client, &item)) {
        return EXIT_FAILED;
    }
    if (item.key.size == 0) {
        char *text = plain_tame_copy(bytes_of_string(key));
        command_fail("there is no '%s'", text);
        free(text);
        return EXIT_FAILED;
    }
    if (command_is_json) {
        print_json(&item);
    } else if (is_detailed) {
        print_details(&item);
    } else {
        fwrite(item.value.data, 1, item.value.size, stdout);
    }
    return fflush(stdout) == 0 ? EXIT_DONE : command_fail("cannot write the value: %s", strerror(errno));
}

static int run(char *argument)
{
    struct hearsay_bytes key = bytes_of_string(argument);
    if (!kv_check_key(key)) {
        return EXIT_FAILED;
    }
    struct client *client = client_connect();
    return kv_ask_fields(client, "kv-get", FIELDS(field_bin("Key", key))) ? show(client, argument) : EXIT_FAILED;
}

static const struct flag flags[] = {
    COMMAND_FORMAT_FLAG("text is the raw value, json has it in base64, with version and writer (default text)"),
    {"detailed", FLAG_SWITCH, &is_detailed, NULL, "print who wrote the value and when, instead of the value"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_kv_get = {
    .name = "kv get",
    .summary = "read an entry",
    .usage = "kv get [flags] KEY",
    .text = "  Prints the value as it is, without adding a line end. Exits with 1 if there is no such key.\n\n"
            "    hearsay kv get conf.tar | tar t\n",
    .flags = flags,
    .run_one = run,
};
