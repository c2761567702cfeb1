/* SPDX-License-Identifier: MIT
 *
 * hearsay info: the agent's own figures.
 */
#include "agent/base/lists.h"
#include "cli/base/client.h"
#include "cli/base/command.h"
#include "cli/base/plain.h"
#include "core/wire/msgpack.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

static json_t *read_stats(struct hearsay_bytes object)
{
    struct reader r = reader_of(object);
    json_t *root = json_object();
    uint32_t groups = msgpack_get_map(&r);
    for (uint32_t g = 0; g < groups && !r.is_bad; g++) {
        struct hearsay_bytes name = msgpack_get_raw(&r);
        json_t *group = json_object();
        uint32_t count = msgpack_get_map(&r);
        for (uint32_t i = 0; i < count && !r.is_bad; i++) {
            struct hearsay_bytes k = msgpack_get_raw(&r), v = msgpack_get_raw(&r);
            char *key = plain_copy(k), *value = plain_copy(v);
            json_object_set_new(group, key, json_string(value));
            free(key);
            free(value);
        }
        char *title = plain_copy(name);
        json_object_set_new(root, title, group);
        free(title);
    }
    if (r.is_bad) {
        json_decref(root);
        return NULL;
    }
    return root;
}

/* Calls print for every key in order. */
static void sorted(json_t *object, void (*print)(const char *key, json_t *value))
{
    const char *keys[256], *key;
    size_t count = 0;
    json_t *value;
    json_object_foreach (object, key, value) {
        if (count < sizeof keys / sizeof keys[0]) {
            keys[count++] = key;
        }
    }
    qsort(keys, count, sizeof keys[0], lists_compare_names);
    for (size_t i = 0; i < count; i++) {
        print(keys[i], json_object_get(object, keys[i]));
    }
}

static void print_value(const char *key, json_t *value)
{
    fputs("\t", stdout);
    plain_print_tame(bytes_of_string(key));
    fputs(" = ", stdout);
    plain_print_tame(bytes_of_string(json_string_value(value)));
    putchar('\n');
}

static void print_group(const char *key, json_t *group)
{
    printf("%s:\n", key);
    sorted(group, print_value);
}

static int show(struct client *client)
{
    struct hearsay_bytes object;
    if (!client_ask(client, "stats", bytes_of(NULL, 0)) || !client_next(client, &object, false)) {
        return EXIT_FAILED;
    }
    json_t *stats = read_stats(object);
    if (stats == NULL) {
        return command_fail("the agent sent invalid data");
    }
    if (command_is_json) {
        plain_put_json(stdout, stats, JSON_INDENT(2) | JSON_SORT_KEYS);
        putchar('\n');
    } else {
        sorted(stats, print_group);
    }
    json_decref(stats);
    return EXIT_DONE;
}

const struct command command_info = {
    .name = "info",
    .summary = "print the state of the agent itself",
    .usage = "info [flags]",
    .text = "  Prints the state of the agent itself: queues, clocks, health, tags. Example: hearsay info --format json\n",
    .flags = command_format_flags,
    .run_bare = client_run,
    .talk = show,
};
