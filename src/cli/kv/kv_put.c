/* SPDX-License-Identifier: MIT
 *
 * hearsay kv put and delete: writes one entry. When the command ends well the agent has it durably (in memory without --data-dir), and with
 * --copies as many agents have. delete --prefix does that for all keys with a prefix.
 */
#include "cli/kv/kv.h"

#include "cli/base/plain.h"
#include "cli/base/value.h"
#include "cli/kv/sweep.h"
#include "common/rpc/fields.h"

#include <ctype.h>
#include <hearsay/services.h>
#include <stdlib.h>
#include <string.h>

static const char *file, *ttl, *copies = "1", *timeout = "10s";
static uint64_t copy_count, timeout_ms, ttl_ms;
static bool is_prefix;

/* ---- the value ---- */

static bool read_value(int count, char **arguments, struct hearsay_bytes *value)
{
    if ((count > 1) == (file != NULL)) {
        return command_misused("give the value as an argument, as - for standard input, or with --file FILE");
    }
    if (file != NULL || strcmp(arguments[1], "-") == 0) {
        return value_file(file != NULL ? file : "-", value);
    }
    *value = bytes_of_string(arguments[1]);
    return value->size <= KV_VALUE_MAX || COMMAND_FAIL_FALSE("the value has %zu bytes; at most %u are possible", value->size, KV_VALUE_MAX);
}

/* ---- the request ---- */

static bool read_flags(struct hearsay_bytes key)
{
    return kv_check_key(key) && value_number("copies", copies, 1, 1000, &copy_count) &&
           value_span("timeout", timeout, &timeout_ms) && (ttl == NULL || value_span("ttl", ttl, &ttl_ms));
}

static int show(struct client *client, struct hearsay_bytes key)
{
    struct kv_item item;
    if (!kv_next_item(client, &item)) {
        return EXIT_FAILED;
    }
    if (command_is_json) {
        json_print(stdout, FIELDS(kv_field_key(key), field_str("version", KV_VERSION(&item)), field_uint("copies", item.copies)));
    }
    return EXIT_DONE;
}

static int ask(const char *command, struct hearsay_bytes key, const struct hearsay_bytes *value)
{
    struct client *client = client_connect();
    const struct field *request = FIELDS(field_bin("Key", key), field_uint("Copies", copy_count), field_uint("Timeout", timeout_ms),
                                         value == NULL ? field_none() : field_bin("Value", *value),
                                         FIELD_IF(value != NULL, field_uint("TTL", ttl_ms)));
    client->wait_ms = (int)(timeout_ms < 3600000 ? timeout_ms : 3600000) + 2000; /* the agent gives up first, and says what is missing */
    return kv_ask_fields(client, command, request) ? show(client, key) : EXIT_FAILED;
}

static int run_put(int count, char **arguments)
{
    struct hearsay_bytes key = bytes_of_string(arguments[0]), value;
    return read_flags(key) && read_value(count, arguments, &value) ? ask("kv-put", key, &value) : EXIT_FAILED;
}

/* ---- a prefix ---- */

/* "tenants/9" probably means the folder "tenants/9/", but also matches "tenants/90/". Each field is the first key of its kind. */
struct matches {
    size_t prefix_size;
    bool ends_in_name; /* and not in a separator, as "session:" does */
    char *below;       /* PREFIX/ */
    char *beside;
    char *in_other_folder;
};

static bool is_ambiguous(const struct matches *m)
{
    return m->in_other_folder != nullptr || (m->below != nullptr && m->beside != nullptr);
}

static void keep_first(char **first, struct hearsay_bytes key)
{
    if (*first == nullptr) {
        *first = plain_tame_copy(key);
    }
}

static bool look_at_key(void *context, const struct kv_item *item)
{
    struct matches *m = context;
    if (item->key.size == m->prefix_size || bytes_begin_with(item->key, HEARSAY_SERVICE_PREFIX)) {
        return true;
    }

    const uint8_t *rest = item->key.data + m->prefix_size;
    const uint8_t *slash = memchr(rest, '/', item->key.size - m->prefix_size);
    if (slash == rest) {
        keep_first(&m->below, item->key);
    } else if (slash != nullptr && m->ends_in_name) {
        keep_first(&m->in_other_folder, item->key);
    } else {
        keep_first(&m->beside, item->key);
    }
    return !is_ambiguous(m);
}

/* False after saying why. */
static bool check_unambiguous(const char *prefix)
{
    size_t size = strlen(prefix);
    if (prefix[size - 1] == '/') {
        return true;
    }

    struct matches m = {.prefix_size = size, .ends_in_name = !ispunct((unsigned char)prefix[size - 1])};
    bool is_clear = kv_walk(bytes_of_string(prefix), false, look_at_key, &m);
    if (m.in_other_folder != nullptr) {
        command_fail("nothing was deleted, because '%s' matches '%s', which is in another folder. To delete only its own folder,"
                     " write '%s/' with its slash. To delete other folders, give each its full name",
                     prefix, m.in_other_folder, prefix);
    } else if (is_ambiguous(&m)) {
        command_fail("nothing was deleted, because '%s' matches both '%s' and '%s'. To delete only the folder, write '%s/'"
                     " with its slash. To delete all of them, delete that folder first",
                     prefix, m.below, m.beside, prefix);
    }

    free(m.below);
    free(m.beside);
    free(m.in_other_folder);
    return is_clear;
}

static int delete_prefix(const char *argument)
{
    struct hearsay_bytes prefix = bytes_of_string(argument);
    if (prefix.size == 0) {
        return COMMAND_USAGE("the prefix is empty and would match every key, so nothing was deleted; is a variable unset?");
    }
    if (bytes_begin_with(prefix, HEARSAY_SERVICE_PREFIX)) {
        return command_fail("keys that begin with " HEARSAY_SERVICE_PREFIX " are written by services: use hearsay service deregister");
    }

    if (!read_flags(prefix) || !kv_await_complete(timeout_ms, "nothing was deleted", &(bool){false}) || !check_unambiguous(argument)) {
        return EXIT_FAILED;
    }

    uint64_t deleted;
    if (!sweep_run(&(struct sweep){.prefix = prefix, .goal = {copy_count, timeout_ms}, .what = "keys with this prefix"}, &deleted)) {
        return EXIT_FAILED;
    }

    if (command_is_json) {
        json_print(stdout, FIELDS(field_uint("deleted", deleted)));
    } else {
        printf("%llu %s deleted\n", (unsigned long long)deleted, kv_entries(deleted));
    }
    return EXIT_DONE;
}

static int run_delete(char *argument)
{
    struct hearsay_bytes key = bytes_of_string(argument);
    if (is_prefix) {
        return delete_prefix(argument);
    }
    return read_flags(key) ? ask("kv-delete", key, NULL) : EXIT_FAILED;
}

#define SHARED_FLAGS                                                                                                                       \
    {"copies", FLAG_TEXT, &copies, "COUNT", "wait until so many agents have it, on disk if this agent has one (default 1)"},                 \
        {"timeout", FLAG_TEXT, &timeout, "DURATION", "longest wait for --copies (default 10s)"},                                               \
        COMMAND_FORMAT_FLAG("text prints nothing, json the version and how many have it (default text)"),                                  \
        COMMAND_RPC_FLAGS,                                                                                                                 \
    {                                                                                                                                      \
        .name = NULL                                                                                                                       \
    }

static const struct flag put_flags[] = {
    {"file", FLAG_TEXT, &file, "FILE", "read the value from this file"},
    {"ttl", FLAG_TEXT, &ttl, "DURATION", "the entry expires everywhere after this time: 30s, 5m, 1h30m"},
    SHARED_FLAGS,
};

static const struct flag delete_flags[] = {
    {"prefix", FLAG_SWITCH, &is_prefix, NULL, "delete all entries whose keys begin with KEY, and print their number"},
    SHARED_FLAGS,
};

const struct command command_kv_put = {
    .name = "kv put",
    .summary = "write an entry",
    .usage = "kv put [flags] KEY VALUE|-",
    .text = "  Writes VALUE, or standard input, or a file under KEY. Both may be any bytes: keys of 1 to 512, values of up to 1 MiB.\n\n"
            "    hearsay kv put --ttl 1h session/42 alice; tar c conf | hearsay kv put --copies 3 conf.tar -\n",
    .flags = put_flags,
    .least = 1,
    .most = 2,
    .flags_anywhere = true,
    .run = run_put,
};

const struct command command_kv_delete = {
    .name = "kv delete",
    .summary = "delete an entry, or all with a prefix",
    .usage = "kv delete [flags] KEY",
    .text =
        "  Deletes an entry everywhere. A missing key is not an error, since another agent may have one that this agent has not received yet.\n"
        "  With --prefix, it deletes what `kv list KEY` shows, except the entries of services. If the agent lacks entries, it waits\n"
        "  for --timeout, and then fails without deleting any. It also refuses a KEY that may be a folder without its slash: one that\n"
        "  matches both KEY/ and keys beside it, or that ends within the name of a folder, as tenants/9 does in tenants/90/.\n\n"
        "    hearsay kv delete session/42\n"
        "    hearsay kv delete --prefix --copies 2 session/\n",
    .flags = delete_flags,
    .run_one = run_delete,
};
