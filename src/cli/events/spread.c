/* SPDX-License-Identifier: MIT
 *
 * hearsay spread: how a user event spread through the cluster: when each node first heard of it and from whom, the curve, the figures. The
 * agent asks the others and counts (src/agent/ops/spreads.c); this prints what it says, as a table or as the JSON that /v1/spread has.
 */
#include "cli/base/client.h"
#include "cli/base/columns.h"
#include "cli/base/command.h"
#include "cli/items/holders.h"
#include "cli/base/plain.h"
#include "common/explain/spread_words.h"
#include "common/rpc/fields.h"
#include "core/wire/msgpack.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define WAIT_MS 30000
#define BAR 40   /* columns */
#define CURVE 12 /* rows at most */

static const char *ltime_word;

struct heard {
    char *name, *from, *how; /* plain */
    int64_t after_us, hops;  /* hops -1 = unknown */
};

struct spread {
    char *name;
    bool has_origin;
    uint64_t ltime, began_ms, members, answered, hops;
    int64_t half_us, most_us, all_us, moved_us;
    struct heard *nodes;
    size_t count;
    struct hearsay_bytes absent; /* a map from each reason to names */
};

/* ---- reading -------------------------------------------------------------------------------------------------------------------- */

static bool read_nodes(struct reader *r, struct spread *s)
{
    uint32_t count = msgpack_get_array(r);
    if (r->is_bad || (s->nodes = calloc(count + 1, sizeof *s->nodes)) == NULL) {
        return false;
    }
    for (; s->count < count; s->count++) {
        struct heard *h = &s->nodes[s->count];
        struct hearsay_bytes name = {NULL, 0}, from = name, how = name;
        if (!FIELDS_READ(r, INTO("Name", &name), INTO("From", &from), INTO("How", &how), INTO("AfterUs", &h->after_us), INTO("Hops", &h->hops))) {
            return false;
        }
        h->name = plain_copy(name);
        h->from = plain_copy(from);
        h->how = plain_copy(how);
        if (name.data == NULL || from.data == NULL || how.data == NULL) {
            return false;
        }
    }
    return true;
}

static void read_whole(struct reader *r, void *bytes)
{
    const uint8_t *begin = r->at;
    msgpack_skip(r);
    *(struct hearsay_bytes *)bytes = bytes_of(begin, (size_t)(r->at - begin));
}

static bool read_spread(struct spread *s, struct hearsay_bytes object)
{
    struct reader r = reader_of(object), nodes = {.is_bad = false};
    struct hearsay_bytes name = {NULL, 0};
    bool is_read = FIELDS_READ(&r, INTO("Name", &name), INTO("LTime", &s->ltime), INTO("AtMs", &s->began_ms), INTO("Members", &s->members),
                               INTO("Answered", &s->answered), INTO("Hops", &s->hops), INTO("HalfUs", &s->half_us),
                               INTO("MostUs", &s->most_us), INTO("AllUs", &s->all_us), INTO("MovedUs", &s->moved_us),
                               INTO("IsOrigin", &s->has_origin), INTO("Nodes", &nodes), INTO_BY("Absent", &s->absent, read_whole));
    s->name = plain_copy(name);
    is_read = is_read && name.data != NULL && s->absent.size > 0 && (nodes.at == NULL || read_nodes(&nodes, s));
    s->has_origin &= s->count > 0;
    return is_read;
}

static void free_spread(struct spread *s)
{
    for (size_t i = 0; s->nodes != NULL && i <= s->count; i++) { /* the last may be half read */
        free(s->nodes[i].name);
        free(s->nodes[i].from);
        free(s->nodes[i].how);
    }
    free(s->nodes);
    free(s->name);
}

/* ---- for people ----------------------------------------------------------------------------------------------------------------- */

static double ms(int64_t us)
{
    return (double)us / 1000;
}

static struct spread_figures figures_of(const struct spread *s)
{
    struct spread_figures figures = {s->answered, s->count, s->hops, s->half_us, s->all_us, .absent = s->absent};
    for (size_t i = 0; i < s->count; i++) {
        figures.has_unknown_hops |= s->nodes[i].hops < 0;
    }
    return figures;
}

static void print_nodes(const struct spread *s)
{
    struct columns table = {.what = "nodes", .right = 1u << 1 | 1u << 2};
    COLUMNS_ADD(&table, "NODE", "AFTER", "HOPS", "FROM");
    for (size_t i = 0; i < s->count; i++) {
        const struct heard *h = &s->nodes[i];
        char hops[24] = "?", after[32], from[1024];
        bool is_ours = strcmp(h->how, "ours") == 0;
        if (h->hops >= 0) {
            snprintf(hops, sizeof hops, "%lld", (long long)h->hops);
        }
        snprintf(after, sizeof after, "%9.1f ms", ms(h->after_us));
        snprintf(from, sizeof from, "%s%s", is_ours ? "sent here" : h->from[0] == '\0' ? "a former member" : h->from,
                 strcmp(h->how, "exchange") == 0 ? " (state sync)" : "");
        COLUMNS_ADD(&table, h->name, after, hops, from);
    }
    columns_print(&table);
}

/* How many had heard by when: a row for each node, or for each twelfth of them. */
static void print_curve(const struct spread *s, uint64_t all)
{
    size_t rows = s->count < CURVE ? s->count : CURVE;
    printf("\n");
    for (size_t row = 1; row <= rows; row++) {
        size_t heard = row * s->count / rows;
        int bar = (int)(heard * BAR / all);
        printf("%9.1f ms  %3llu %%  %.*s\n", ms(s->nodes[heard - 1].after_us), (unsigned long long)(heard * 100 / all), bar,
               "########################################");
    }
}

static void print_text(struct spread *s)
{
    char when[32], *origin = s->has_origin ? s->nodes[0].name : NULL;
    time_t seconds = (time_t)(s->began_ms / 1000);
    struct tm clock;
    struct spread_figures figures = figures_of(s);
    struct text words = {};
    plain_tame(s->name);
    for (size_t i = 0; i < s->count; i++) {
        plain_tame(s->nodes[i].name);
        plain_tame(s->nodes[i].from);
    }
    localtime_r(&seconds, &clock);
    strftime(when, sizeof when, "%H:%M:%S", &clock);
    printf("%s (clock %llu), %s%s at %s.%03u\n\n", s->name, (unsigned long long)s->ltime,
           origin != NULL ? "sent by " : "whose sender is unknown, first received", origin != NULL ? origin : "", when,
           (unsigned)(s->began_ms % 1000));
    if (s->count > 0) {
        print_nodes(s);
        print_curve(s, spread_words_expected(&figures));
    }
    spread_words(&figures, &words);
    printf("\n%s\n", words.data);
    text_deinit(&words);
    printf("Each node reported how long ago it received the event.\n");
    if (s->moved_us != 0) {
        printf("Some times were adjusted by up to %.1f ms, so that no node comes before its sender.\n", ms(s->moved_us));
    }
}

/* ---- for programs --------------------------------------------------------------------------------------------------------------- */

static struct field field_ms(const char *name, int64_t us)
{
    return us < 0 ? field_nil(name) : field_exact(name, ms(us));
}

static void print_json(const struct spread *s)
{
    struct text list = {0}, words = {};
    struct spread_figures figures = figures_of(s);
    spread_words(&figures, &words);
    for (size_t i = 0; i < s->count; i++) {
        const struct heard *h = &s->nodes[i];
        json_item(&list, FIELDS(field_str("name", h->name), field_ms("after_ms", h->after_us),
                                h->hops < 0 ? field_nil("hops") : field_int("hops", h->hops), field_str("how", h->how),
                                field_str_or_nil("from", h->from[0] == '\0' ? NULL : h->from)));
    }
    plain_print_json(FIELDS(field_str("name", s->name), field_uint("ltime", s->ltime), field_uint("began_ms", s->began_ms),
                            field_str_or_nil("origin", s->has_origin ? s->nodes[0].name : NULL), field_uint("members", s->members),
                            field_uint("answered", s->answered), field_uint("heard", s->count), field_uint("hops", s->hops),
                            field_ms("half_ms", s->half_us), field_ms("most_ms", s->most_us), field_ms("all_ms", s->all_us),
                            field_ms("moved_ms", s->moved_us), field_encoded("absent", s->absent),
                            field_uint("expected", spread_words_expected(&figures)), field_str("summary", words.data),
                            field_list("nodes", &list)),
                     2);
    text_deinit(&list);
    text_deinit(&words);
}

/* ---- asking --------------------------------------------------------------------------------------------------------------------- */

static int ask(struct client *client, const char *name, uint64_t ltime)
{
    uint8_t room[2048];
    char error[1024];
    struct writer w = writer_of(room, sizeof room);
    fields_write(&w, FIELDS(field_str("Name", name), field_uint("LTime", ltime), field_bool("Items", ltime == 0)));
    if (w.is_full) {
        return command_fail("this is longer than any event's name");
    }
    client->wait_ms = WAIT_MS; /* the agent waits for the others */
    if (!client_send(client, "spread", writer_bytes(&w)) || !client_header(client, error, sizeof error, false)) {
        return EXIT_FAILED;
    }
    if (strcmp(error, "Unsupported command") == 0) {
        return command_fail("this is a Serf agent, which keeps no record of events");
    }
    return error[0] == '\0' ? EXIT_DONE : command_fail("%s%s%s", name, name[0] == '\0' ? "" : ": ", error);
}

static int show(struct client *client)
{
    struct hearsay_bytes object;
    struct spread s = {.name = NULL};
    int result = EXIT_DONE;
    if (!client_next(client, &object, false)) {
        return EXIT_FAILED;
    }
    struct holders *item = holders_read(object, NULL);
    if (item != NULL) {
        holders_print(item, command_is_json, true);
        holders_free(item);
    } else if (!read_spread(&s, object)) {
        result = command_fail("the agent sent an invalid answer");
    } else if (command_is_json) {
        print_json(&s);
    } else {
        print_text(&s);
    }
    free_spread(&s);
    return result;
}

static int run(int count, char **arguments)
{
    uint64_t ltime = 0;
    if (ltime_word != NULL) {
        size_t length = strspn(ltime_word, "0123456789");
        if (length == 0 || length > 19 || ltime_word[length] != '\0') {
            return COMMAND_USAGE("--ltime %s: give the number that the event has, as in `hearsay monitor`", ltime_word);
        }
        ltime = strtoull(ltime_word, NULL, 10);
    }
    struct client *client = client_connect();
    return ask(client, count > 0 ? arguments[0] : "", ltime) == EXIT_DONE ? show(client) : EXIT_FAILED;
}

static const struct flag flags[] = {
    {"ltime", FLAG_TEXT, &ltime_word, "NUMBER", "Lamport time of the event, if several have this name (default: the newest)"},
    COMMAND_FORMAT_FLAG("how to print (default text)"),
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_spread = {
    .name = "spread",
    .summary = "show how a user event spread, or which nodes have an item",
    .usage = "spread [flags] [EVENT|ITEM]",
    .text =
        "  Asks every hearsay node when and from whom it first received EVENT (default: the newest that this agent remembers). Prints the\n"
        "  path, the share of nodes over time, and how long it took to reach half and all of them.\n"
        "  For the name or id of an item from `hearsay send`, it prints how much of it each node has.\n\n"
        "    hearsay spread deploy\n",
    .flags = flags,
    .most = 1,
    .run = run,
};
