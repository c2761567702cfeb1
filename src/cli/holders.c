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

const char *holders_state(const char *state, const char *install)
{
    return strcmp(install, "running") == 0 ? "installing" : strcmp(install, "failed") == 0 ? "install-failed" : state;
}

static const char *state_of(const json_t *node)
{
    return holders_state(text_at(node, "state"), text_at(node, "install"));
}

static bool is_in_state(const json_t *node, const char *state)
{
    return strcmp(state_of(node), state) == 0;
}

/* A lost answer changes nothing, and neither does a crash after the install. */
static bool stays_valid(const json_t *before, struct hearsay_bytes state)
{
    if (before == NULL || is_in_state(before, "silent") || is_in_state(before, "failed") || is_in_state(before, "skipped")) {
        return false;
    }
    return bytes_equal(state, bytes_of_string("failed")) ? is_in_state(before, "kept") : !bytes_equal(state, bytes_of_string("skipped"));
}

static void read_nodes(json_t *nodes, struct reader r, const json_t *earlier)
{
    for (uint32_t count = msgpack_get_array(&r); count > 0; count--) {
        struct hearsay_bytes name = {NULL, 0}, state = name, problem = name, install = name;
        uint64_t bytes = 0;
        char key[1024];
        if (!FIELDS_READ(&r, INTO("Name", &name), INTO("State", &state), INTO("Bytes", &bytes), INTO("Problem", &problem),
                         INTO("Install", &install))) {
            return;
        }
        plain_into(key, sizeof key, name);
        json_t *before = json_object_get(earlier, key);
        if (stays_valid(before, state)) {
            json_object_set(nodes, key, before);
        } else {
            json_object_set_new(nodes, key,
                                json_pack("{s:o, s:I, s:o, s:o}", "state", plain_json(state), "bytes", (json_int_t)bytes, "problem",
                                          plain_json(problem), "install", plain_json(install)));
        }
    }
}

json_t *holders_read(struct hearsay_bytes answer, const json_t *earlier)
{
    struct reader r = reader_of(answer), members = FIELD_MISSING, answers = members;
    struct hearsay_bytes id = {NULL, 0}, name = id, from = id;
    uint64_t size = 0, sent_ms = 0;
    bool is_withdrawal = false, is_joining = false;
    if (!FIELDS_READ(&r, INTO("Item", &id), INTO("Name", &name), INTO("From", &from), INTO("Size", &size), INTO("AtMs", &sent_ms),
                     INTO("Members", &members), INTO("Answers", &answers), INTO("Withdrawal", &is_withdrawal),
                     INTO("Joining", &is_joining)) ||
        id.size == 0) {
        return NULL;
    }
    json_t *nodes = json_object();
    read_nodes(nodes, members, json_object_get(earlier, "nodes"));
    read_nodes(nodes, answers, NULL);
    return json_pack("{s:o, s:o, s:o, s:I, s:I, s:b, s:b, s:o}", "item", plain_json(id), "name", plain_json(name), "origin",
                     plain_json(from), "size", (json_int_t)size, "began_ms", (json_int_t)sent_ms, "withdrawal", is_withdrawal, "joining",
                     is_joining, "nodes", nodes);
}

struct holders_tally holders_count(const json_t *report)
{
    struct holders_tally t = {0};
    json_t *nodes = json_object_get(report, "nodes");
    for (void *at = json_object_iter(nodes); at != NULL; at = json_object_iter_next(nodes, at)) {
        const json_t *node = json_object_iter_value(at);
        t.kept += is_in_state(node, "kept");
        t.refusing +=
            is_in_state(node, "rejected") || is_in_state(node, "dropped") || is_in_state(node, "waiting") || is_in_state(node, "outdated");
        t.broken += is_in_state(node, "install-failed");
        t.skipped += is_in_state(node, "skipped");
        t.unsupported += is_in_state(node, "unsupported");
        t.failed += is_in_state(node, "failed");
        t.off += is_in_state(node, "off");
        t.bytes += number_at(node, "bytes");
    }
    t.busy = json_object_size(nodes) - t.kept - t.refusing - t.unsupported - t.failed - t.off - t.broken - t.skipped;
    return t;
}

void holders_names(const json_t *report, const char *state, char *names, size_t size)
{
    json_t *nodes = json_object_get(report, "nodes");
    size_t at = 0;
    names[0] = '\0';
    for (void *i = json_object_iter(nodes); i != NULL && at < size; i = json_object_iter_next(nodes, i)) {
        if (is_in_state(json_object_iter_value(i), state)) {
            bool fits = at + strlen(json_object_iter_key(i)) + sizeof ", , ..." <= size;
            at += (size_t)snprintf(names + at, size - at, "%s%s", at == 0 ? "" : ", ", fits ? json_object_iter_key(i) : "...");
            at = fits ? at : size;
        }
    }
}

static const char *detail_of(const json_t *node)
{
    static const char *const details[][2] = {
        {"rejected", "a judge found it invalid; see that agent's log"},
        {"missing", "it has not begun to fetch it"},
        {"silent", "it did not answer"},
        {"failed", "it is down, and can fetch the item when it returns"},
        {"installing", "its handlers are running"},
        {"skipped", "its tags do not match"},
        {"outdated", "its hearsay is too old for --tag and withdrawals; upgrade it"},
        {"off", "it has no --items-dir"},
        {"unsupported", "no answer: a Serf agent, or an older hearsay"},
    };
    for (size_t i = 0; i < sizeof details / sizeof details[0]; i++) {
        if (is_in_state(node, details[i][0])) {
            return details[i][1];
        }
    }
    if (is_in_state(node, "kept") && text_at(node, "install")[0] == '\0') {
        return "an older hearsay, which does not tell how its handlers ended";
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
        count += lists_all || (!is_in_state(json_object_iter_value(at), "kept") && !is_in_state(json_object_iter_value(at), "skipped"));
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
            COLUMNS_ADD(&table, names[i], state_of(node), share, detail_of(node));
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
    bool is_withdrawal = json_is_true(json_object_get(report, "withdrawal"));
    print_nodes(nodes, size, lists_all && !is_withdrawal);
    if (is_withdrawal) {
        snprintf(line, sizeof line, "%zu of %zu nodes have removed %s.", t.kept, json_object_size(nodes), text_at(report, "name"));
        plain_tame(line);
        puts(line);
        return;
    }
    snprintf(line, sizeof line, "%zu of %zu nodes have %s (item %.12s, %llu bytes, sent by %s %s ago).", t.kept,
             json_object_size(nodes) - t.skipped, text_at(report, "name"), text_at(report, "item"), (unsigned long long)size,
             text_at(report, "origin"), columns_age(age, now_ms > sent_ms ? now_ms - sent_ms : 0));
    plain_tame(line);
    puts(line);
    if (t.off + t.unsupported > 0 && size <= 1u << 20 && t.skipped == 0) {
        puts("hearsay nodes without --items-dir get a file of this size as a large event.");
    }
}
