/* SPDX-License-Identifier: MIT
 *
 * See holders.h.
 */
#include "cli/holders.h"

#include "cli/clock.h"
#include "cli/columns.h"
#include "cli/plain.h"
#include "common/rpc/fields.h"
#include "core/wire/msgpack.h"

#include <stdlib.h>

static json_t *plain_json(struct hearsay_bytes bytes)
{
    char text[1024];
    plain_into(text, sizeof text, bytes);
    return json_string(text);
}

static const char *text_at(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? "" : text;
}

static uint64_t number_at(const json_t *object, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(object, key));
}

static bool is_in_state(const json_t *node, const char *state)
{
    return strcmp(text_at(node, "state"), state) == 0;
}

static bool has_answered(const json_t *node)
{
    return node != NULL && !is_in_state(node, "silent") && !is_in_state(node, "unsupported") && !is_in_state(node, "failed");
}

static void read_nodes(json_t *nodes, struct reader r, const json_t *earlier)
{
    for (uint32_t count = msgpack_get_array(&r); count > 0; count--) {
        struct hearsay_bytes name = {NULL, 0}, state = name, problem = name;
        uint64_t bytes = 0;
        char key[1024];
        if (!FIELDS_READ(&r, INTO("Name", &name), INTO("State", &state), INTO("Bytes", &bytes), INTO("Problem", &problem))) {
            return;
        }
        plain_into(key, sizeof key, name);
        json_t *before = json_object_get(earlier, key);
        if (has_answered(before) && !bytes_equal(state, bytes_of_string("failed"))) {
            json_object_set(nodes, key, before);
        } else {
            json_object_set_new(
                nodes, key,
                json_pack("{s:o, s:I, s:o}", "state", plain_json(state), "bytes", (json_int_t)bytes, "problem", plain_json(problem)));
        }
    }
}

json_t *holders_read(struct hearsay_bytes answer, const json_t *earlier)
{
    struct reader r = reader_of(answer), members = FIELD_MISSING, answers = members;
    struct hearsay_bytes id = {NULL, 0}, name = id, from = id;
    uint64_t size = 0, sent_ms = 0;
    if (!FIELDS_READ(&r, INTO("Item", &id), INTO("Name", &name), INTO("From", &from), INTO("Size", &size), INTO("AtMs", &sent_ms),
                     INTO("Members", &members), INTO("Answers", &answers)) ||
        id.size == 0) {
        return NULL;
    }
    json_t *nodes = json_object();
    read_nodes(nodes, members, json_object_get(earlier, "nodes"));
    read_nodes(nodes, answers, NULL);
    return json_pack("{s:o, s:o, s:o, s:I, s:I, s:o}", "item", plain_json(id), "name", plain_json(name), "origin", plain_json(from), "size",
                     (json_int_t)size, "began_ms", (json_int_t)sent_ms, "nodes", nodes);
}

struct holders_tally holders_count(const json_t *report)
{
    struct holders_tally t = {0};
    json_t *nodes = json_object_get(report, "nodes");
    for (void *at = json_object_iter(nodes); at != NULL; at = json_object_iter_next(nodes, at)) {
        const json_t *node = json_object_iter_value(at);
        t.kept += is_in_state(node, "kept");
        t.refusing += is_in_state(node, "rejected") || is_in_state(node, "dropped") || is_in_state(node, "waiting");
        t.unsupported += is_in_state(node, "unsupported");
        t.failed += is_in_state(node, "failed");
        t.off += is_in_state(node, "off");
        t.bytes += number_at(node, "bytes");
    }
    t.busy = json_object_size(nodes) - t.kept - t.refusing - t.unsupported - t.failed - t.off;
    return t;
}

static const char *detail_of(const json_t *node)
{
    static const char *const details[][2] = {
        {"rejected", "a judge found it invalid; see that agent's log"},
        {"missing", "it has not begun to fetch it"},
        {"silent", "it did not answer"},
        {"failed", "it can fetch the item when it returns"},
        {"off", "it has no --items-dir"},
        {"unsupported", "no answer: a Serf agent, or an older hearsay"},
    };
    for (size_t i = 0; i < sizeof details / sizeof details[0]; i++) {
        if (is_in_state(node, details[i][0])) {
            return details[i][1];
        }
    }
    return text_at(node, "problem");
}

static int compare_names(const void *a, const void *b)
{
    return strverscmp(*(const char *const *)a, *(const char *const *)b);
}

static void print_nodes(json_t *nodes, uint64_t size, bool lists_all)
{
    const char **names = calloc(json_object_size(nodes) + 1, sizeof *names);
    size_t count = 0;
    for (void *at = json_object_iter(nodes); at != NULL && names != NULL; at = json_object_iter_next(nodes, at)) {
        names[count] = json_object_iter_key(at);
        count += lists_all || !is_in_state(json_object_iter_value(at), "kept");
    }
    if (count > 0) {
        struct columns table = {.what = "members", .right = 1u << 2};
        qsort(names, count, sizeof *names, compare_names);
        COLUMNS_ADD(&table, "NODE", "STATE", "HAS", "DETAIL");
        for (size_t i = 0; i < count; i++) {
            const json_t *node = json_object_get(nodes, names[i]);
            char share[16];
            snprintf(share, sizeof share, "%u %%",
                     size == 0 ? 100u * is_in_state(node, "kept") : (unsigned)(100 * number_at(node, "bytes") / size));
            COLUMNS_ADD(&table, names[i], text_at(node, "state"), share, detail_of(node));
        }
        columns_print(&table);
        putchar('\n');
    }
    free(names);
}

void holders_print(const json_t *report, bool is_json, bool lists_all)
{
    json_t *nodes = json_object_get(report, "nodes");
    struct holders_tally t = holders_count(report);
    uint64_t size = number_at(report, "size"), sent_ms = number_at(report, "began_ms"), now_ms = clock_unix_ms();
    char line[2200], age[16];
    if (is_json) {
        plain_put_json(stdout, report, JSON_INDENT(2));
        putchar('\n');
        return;
    }
    print_nodes(nodes, size, lists_all);
    snprintf(line, sizeof line, "%zu of %zu nodes have %s (item %.12s, %llu bytes, sent by %s %s ago).", t.kept, json_object_size(nodes),
             text_at(report, "name"), text_at(report, "item"), (unsigned long long)size, text_at(report, "origin"),
             columns_age(age, now_ms > sent_ms ? now_ms - sent_ms : 0));
    plain_tame(line);
    puts(line);
    if (t.off + t.unsupported > 0 && size <= 1u << 20) {
        puts("hearsay nodes without --items-dir get a file of this size as a large event.");
    }
}
