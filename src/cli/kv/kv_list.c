/* SPDX-License-Identifier: MIT
 *
 * hearsay kv list and export: entries in the order of their keys, a page at a time, so that neither side holds them all.
 */
#include "cli/kv/lines.h"

#include "cli/base/closed_streams.h"
#include "cli/base/columns.h"
#include "cli/base/plain.h"
#include "common/rpc/fields.h"
#include "core/wire/msgpack.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define POLL_MS 50
#define QUIET_MS 1000    /* a longer wait is announced */
#define PATIENCE_MS 5000 /* of a list, for an agent that expects to be complete soon */

bool kv_accepts_stale;

struct listing {
    bool is_json, is_terminal, has_values;
    kv_visit visit;  /* who takes the entries; NULL = they are printed */
    void *context;
    bool is_over;    /* and wants no more */
    uint64_t count;
    struct columns table;
    char gap[256]; /* why entries were missing when the list began; empty if none were */
    bool is_stale; /* the agent is stranded: nobody is going to fill the gap */
    uint8_t last[KV_KEY_MAX];
    size_t last_size;
};

/* ---- one entry ---- */

static void print_text(struct listing *l, const struct kv_item *item)
{
    char ttl[32] = "-", size[24], written[32], *key = plain_tame_copy(item->key), *writer = kv_writer_text(item);
    if (item->ttl_ms > 0) {
        snprintf(ttl, sizeof ttl, "%.0fs", (double)item->ttl_ms / 1000);
    }
    if (l->count == 0) {
        COLUMNS_ADD(&l->table, "KEY", "SIZE", "TTL", "VERSION", "WRITTEN", "WRITER");
    }
    snprintf(size, sizeof size, "%llu", (unsigned long long)item->size);
    COLUMNS_ADD(&l->table, key, size, ttl, KV_VERSION(item), kv_written_text(item, written), writer);
    free(key);
    free(writer);
}

static void print_json(const struct listing *l, const struct kv_item *item)
{
    json_print_between(stdout, l->count == 0 ? "[" : ",\n ",
                       FIELDS(kv_field_key(item->key), field_str("version", KV_VERSION(item)), field_uint("size", item->size),
                              kv_field_ttl(item), kv_field_writer(item), field_uint("written_ms", item->hlc >> 16)),
                       "");
}

/* ---- a page ---- */

static bool print_page(struct listing *l, struct reader *r)
{
    struct kv_item item;
    uint32_t count = msgpack_get_array(r);
    for (uint32_t i = 0; i < count && !r->is_bad && !l->is_over; i++) {
        kv_read_item(r, &item);
        if (r->is_bad || item.key.size == 0 || item.key.size > KV_KEY_MAX) {
            return false;
        }
        if (l->visit != NULL) {
            l->is_over = !l->visit(l->context, &item);
        } else if (l->is_json) {
            print_json(l, &item);
        } else {
            print_text(l, &item);
        }
        l->count++;
        memcpy(l->last, item.key.data, item.key.size);
        l->last_size = item.key.size;
    }
    if (l->visit == NULL && !l->is_json && (count > 0 || (l->count == 0 && l->gap[0] == '\0'))) {
        columns_print(&l->table);
    }
    return true;
}

static bool ask_page(struct client *client, const struct listing *l, struct hearsay_bytes prefix)
{
    return kv_ask_fields(client, "kv-list",
                         FIELDS(field_bin("Prefix", prefix), field_bin("After", bytes_of(l->last, l->last_size)),
                                field_bool("Values", l->has_values)));
}

static bool is_accepted(const struct listing *l)
{
    return l->gap[0] == '\0' || (l->is_stale && kv_accepts_stale);
}

/* Asks until the agent is complete, or time is up. Later pages do not matter: what it misses then was written after the list began. */
static bool first_page(struct client *client, struct listing *l, struct hearsay_bytes prefix, uint64_t timeout_ms, struct hearsay_bytes *page)
{
    for (uint64_t waited_ms = 0;; waited_ms += POLL_MS) {
        struct hearsay_bytes gap = bytes_of_string("");
        bool is_brief = false;
        if (!ask_page(client, l, prefix) || !client_next(client, page, false)) {
            return false;
        }
        l->is_stale = false;
        (void)ANSWER_READ(*page, INTO("Incomplete", &gap), INTO("Brief", &is_brief), INTO("Stale", &l->is_stale));
        snprintf(l->gap, sizeof l->gap, "%.*s", (int)gap.size, gap.size == 0 ? "" : (const char *)gap.data);
        plain_tame(l->gap);
        if (is_accepted(l) || waited_ms >= (timeout_ms == 0 && is_brief ? PATIENCE_MS : timeout_ms)) {
            return true;
        }
        if (waited_ms == QUIET_MS) {
            fprintf(stderr, "Waiting: %s\n", l->gap);
        }
        usleep(POLL_MS * 1000);
    }
}

bool kv_await_complete(uint64_t timeout_ms, const char *outcome, bool *is_stale)
{
    struct listing l = {.last_size = KV_KEY_MAX};
    struct client client;
    struct hearsay_bytes page;
    memset(l.last, 0xff, sizeof l.last); /* the page after the last possible key costs nothing */
    if (!client_open(&client)) {
        return false;
    }
    bool is_answered = first_page(&client, &l, bytes_of_string(""), timeout_ms, &page);
    client_close(&client);
    if (is_answered && !is_accepted(&l)) {
        command_fail("%s: ask another agent, or raise --timeout; %s", l.gap, outcome);
    }
    *is_stale = l.is_stale;
    return is_answered && is_accepted(&l);
}

/* ---- all of it ---- */

static void show_progress(const struct listing *l, bool is_end)
{
    if (l->is_terminal) {
        fprintf(stderr, "\r%llu %s%s", (unsigned long long)l->count, kv_entries(l->count), is_end ? "\n" : "");
    }
}

/* An empty list would deny keys that the others may have, so even --stale fails with one. */
static int judge_list(const struct listing *l)
{
    if (l->gap[0] == '\0') {
        return EXIT_DONE;
    }
    if (!is_accepted(l) || l->count == 0) {
        const char *remedy = l->is_stale && l->count > 0 ? "add --stale to accept what it has" : "try again later";
        return command_fail("the list may be incomplete: %s; ask another agent, or %s", l->gap, remedy);
    }
    fprintf(stderr, "The entries are stale, and some may be missing: %s.\n", l->gap);
    return EXIT_DONE;
}

static int walk(struct client *client, struct listing *l, struct hearsay_bytes prefix)
{
    struct hearsay_bytes object;
    bool is_more = true;
    while (is_more && !l->is_over) {
        uint64_t before = l->count;
        if (before == 0 ? !first_page(client, l, prefix, 0, &object) : !ask_page(client, l, prefix) || !client_next(client, &object, false)) {
            return EXIT_FAILED;
        }
        struct reader entries = FIELD_MISSING;
        is_more = false;
        if (!ANSWER_READ(object, INTO("Entries", &entries), INTO("More", &is_more)) || !print_page(l, &entries) ||
            (is_more && l->count == before)) {
            return command_fail("the agent sent an invalid list");
        }
        show_progress(l, !is_more);
        if (l->visit == NULL && ferror(stdout)) {
            return command_fail("cannot write: %s", strerror(errno));
        }
    }
    if (l->is_over) {
        return EXIT_FAILED;
    }
    if (l->is_json) {
        puts(l->count == 0 ? "[]" : "]");
    }
    if (fflush(stdout) != 0) {
        return command_fail("cannot write: %s", strerror(errno));
    }
    return judge_list(l);
}

static int list(struct listing *l, int count, char **arguments)
{
    struct hearsay_bytes prefix = bytes_of_string(count > 0 ? arguments[0] : "");
    if (prefix.size > KV_KEY_MAX) {
        return COMMAND_USAGE("the prefix has %zu bytes; keys have at most %u", prefix.size, KV_KEY_MAX);
    }
    return walk(client_connect(), l, prefix);
}

static int run_list(int count, char **arguments)
{
    struct listing l = {.is_json = command_is_json, .table = {.what = "entries", .right = 1 << 1 | 1 << 2}};
    return list(&l, count, arguments);
}

bool kv_walk(struct hearsay_bytes prefix, bool has_values, kv_visit visit, void *context)
{
    struct listing l = {.visit = visit, .context = context, .has_values = has_values};
    struct client client;
    bool is_done = client_open(&client) && walk(&client, &l, prefix) == EXIT_DONE;
    client_close(&client);
    return is_done;
}

struct exporting {
    FILE *out;
    const char *name;
    uint64_t count;
    uint32_t sum;
};

static bool export_one(void *context, const struct kv_item *item)
{
    struct exporting *all = context;
    all->count++;
    all->sum += line_write(all->out, item);
    return !ferror(all->out) || COMMAND_FAIL_FALSE("cannot write %s: %s", all->name, strerror(errno));
}

bool kv_export(FILE *out, const char *name, uint64_t *count, uint32_t *sum)
{
    struct exporting all = {.out = out, .name = name};
    bool is_done = kv_walk(bytes_of_string(""), true, export_one, &all);
    *count = all.count;
    *sum = all.sum;
    return is_done;
}

static int run_export(int count, char **arguments)
{
    struct exporting all = {.out = stdout, .name = "the output"};
    struct listing l = {.visit = export_one, .context = &all, .has_values = true,
                        .is_terminal = isatty(STDERR_FILENO) != 0 && isatty(STDOUT_FILENO) == 0};
    return closed_streams_require_output() ? list(&l, count, arguments) : EXIT_FAILED;
}

static const struct flag list_flags[] = {
    COMMAND_FORMAT_FLAG("how to print (default text)"),
    KV_STALE_FLAG,
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

static const struct flag export_flags[] = {KV_STALE_FLAG, COMMAND_RPC_FLAGS, {.name = NULL}};

const struct command command_kv_list = {
    .name = "kv list",
    .summary = "list entries in the order of their keys",
    .usage = "kv list [flags] [PREFIX]",
    .text = "  Lists the entries whose keys begin with PREFIX, or all, with size, version, time and writer. If the agent lacks\n"
            "  entries, it lists what is there, says so and exits with 1.\n\n"
            "    hearsay kv list --format json session/\n",
    .flags = list_flags,
    .most = 1,
    .run = run_list,
};

const struct command command_kv_export = {
    .name = "kv export",
    .summary = "write entries as JSON lines",
    .usage = "kv export [flags] [PREFIX]",
    .text =
        "  Writes a JSON line per entry to standard output, which kv import takes: the key (key_base64 if it is no text), the value in\n"
        "  base64, and ttl_s and expires_ms if the entry expires. If the agent lacks entries, it says so and exits with 1.\n\n"
        "    hearsay kv export session/ > sessions.jsonl\n",
    .flags = export_flags,
    .most = 1,
    .run = run_export,
};
