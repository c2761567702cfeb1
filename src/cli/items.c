/* SPDX-License-Identifier: MIT
 *
 * hearsay items: lists the items of one agent, withdraws one from all nodes, or repeats the installs of one that have failed.
 */
#include "cli/columns.h"
#include "cli/command.h"
#include "cli/holders.h"
#include "cli/plain.h"
#include "cli/rollout.h"
#include "cli/value.h"
#include "common/rpc/json.h"
#include "core/wire/msgpack.h"

#include <hearsay/items_uv.h>

static bool lists_all;
static struct rollout rollout = {.timeout = "1m"};

struct listed_item {
    struct hearsay_bytes id, name, from, tags, state, install, problem;
    uint64_t size, sent_ms;
    bool keeps;
};

static bool read_item(struct reader *r, struct listed_item *i)
{
    *i = (struct listed_item){.size = 0};
    return FIELDS_READ(r, INTO("Item", &i->id), INTO("Name", &i->name), INTO("From", &i->from), INTO("Tags", &i->tags),
                       INTO("State", &i->state), INTO("Install", &i->install), INTO("Problem", &i->problem), INTO("Size", &i->size),
                       INTO("AtMs", &i->sent_ms), INTO("Keep", &i->keeps));
}

static bool is_gone(const struct listed_item *i)
{
    return bytes_equal(i->state, bytes_of_string("dropped")) || bytes_equal(i->state, bytes_of_string("rejected")) ||
           bytes_equal(i->state, bytes_of_string("withdrawn"));
}

static void add_row(struct columns *table, const struct listed_item *i, uint64_t now_ms)
{
    char name[1024], id[13], from[1024], tags[1024], state[32], install[32], problem[1024], size[24], age[16];
    plain_into(name, sizeof name, i->name);
    snprintf(id, sizeof id, "%.*s", (int)i->id.size, i->id.size == 0 ? "" : (const char *)i->id.data);
    plain_into(from, sizeof from, i->from);
    snprintf(tags, sizeof tags, "%.*s", (int)i->tags.size, i->tags.size == 0 ? "" : (const char *)i->tags.data);
    for (char *end = tags; (end = strchr(end, '\n')) != NULL;) {
        *end = ',';
    }
    plain_into(state, sizeof state, i->state);
    plain_into(install, sizeof install, i->install);
    plain_into(problem, sizeof problem, i->problem);
    snprintf(size, sizeof size, "%llu", (unsigned long long)i->size);
    COLUMNS_ADD(table, name, id, size, holders_state(state, install), columns_age(age, now_ms > i->sent_ms ? now_ms - i->sent_ms : 0), from,
                i->keeps ? "yes" : "no", tags[0] == '\0' ? "-" : tags, problem);
}

static void add_json(struct text *json, const struct listed_item *i)
{
    json_next(json, "\n");
    json_put(json,
             FIELDS(field_text("item", i->id), field_text("name", i->name), field_text("origin", i->from), field_uint("size", i->size),
                    field_uint("began_ms", i->sent_ms), field_bool("keep", i->keeps), field_text("tags", i->tags),
                    field_text("state", i->state), field_text("install", i->install), field_text("problem", i->problem)));
}

static int list_items(void)
{
    struct hearsay_bytes answer;
    struct columns table = {.what = "items", .right = 1u << 2 | 1u << 4};
    struct text json = {0};
    struct listed_item item;
    if (!client_ask(&rollout.client, "item-list", bytes_of(NULL, 0)) || !client_next(&rollout.client, &answer, false)) {
        return EXIT_FAILED;
    }
    struct reader r = reader_of(answer), items = FIELD_MISSING;
    uint64_t now_ms = 0;
    if (!FIELDS_READ(&r, INTO("TimeMs", &now_ms), INTO("Items", &items))) {
        return command_fail("the agent sent an invalid answer");
    }
    if (command_is_json) {
        json_open(&json, FIELDS(field_uint("time_ms", now_ms)));
        json_key(&json, "items", "[");
    } else {
        COLUMNS_ADD(&table, "NAME", "ITEM", "BYTES", "STATE", "AGE", "FROM", "KEEP", "TAGS", "DETAIL");
    }
    for (uint32_t count = msgpack_get_array(&items); count > 0 && read_item(&items, &item); count--) {
        if (is_gone(&item) && !lists_all) {
            continue;
        }
        if (command_is_json) {
            add_json(&json, &item);
        } else {
            add_row(&table, &item, now_ms);
        }
    }
    if (command_is_json) {
        printf("%s]}\n", json.data);
    } else {
        columns_print(&table);
    }
    text_deinit(&json);
    return EXIT_DONE;
}

static int change_item(const char *request, const char *name)
{
    return rollout_ask(&rollout, request, FIELDS(field_str("Name", name))) ? rollout_follow(&rollout) : EXIT_FAILED;
}

/* Tags give one name several versions, and each may have failed somewhere. */
static int retry_versions(const char *name)
{
    struct hearsay_bytes answer;
    struct text copy = {0};
    struct listed_item item;
    if (!client_ask(&rollout.client, "item-list", bytes_of(NULL, 0)) || !client_next(&rollout.client, &answer, false)) {
        return EXIT_FAILED;
    }
    text_put(&copy, answer.data, answer.size);
    struct reader r = reader_of(bytes_of(copy.data, copy.size)), items = FIELD_MISSING;
    int result = change_item("item-retry", name);
    for (uint32_t count = FIELDS_READ(&r, INTO("Items", &items)) ? msgpack_get_array(&items) : 0; count > 0 && read_item(&items, &item);
         count--) {
        char id[HEARSAY_ITEM_ID_DIGITS + 1];
        bool is_version = bytes_equal(item.name, bytes_of_string(name));
        snprintf(id, sizeof id, "%.*s", (int)item.id.size, item.id.size == 0 ? "" : (const char *)item.id.data);
        if (is_version && rollout.is_earlier && !is_gone(&item) && change_item("item-retry", id) != EXIT_DONE) {
            result = EXIT_FAILED;
        }
        rollout.is_earlier |= is_version;
    }
    text_deinit(&copy);
    return result;
}

static int run_items(int count, char **arguments)
{
    const char *verb = count == 0 ? "list" : arguments[0];
    const char *request = strcmp(verb, "withdraw") == 0 ? "item-withdraw" : strcmp(verb, "retry") == 0 ? "item-retry" : NULL;
    if (!value_span("timeout", rollout.timeout, &rollout.timeout_ms)) {
        return EXIT_USAGE;
    }
    if (request == NULL ? strcmp(verb, "list") != 0 || count > 1 : count != 2) {
        return COMMAND_USAGE("give no argument for the list, or `withdraw NAME`, or `retry NAME`");
    }
    if (request != NULL && !hearsay_item_name_is_valid(arguments[1])) {
        return COMMAND_USAGE("%s", hearsay_err_text(HEARSAY_ERR_ITEM_NAME));
    }
    if (!client_open(&rollout.client)) {
        return EXIT_FAILED;
    }
    rollout.client.unsupported = "this is a Serf agent or an older hearsay agent, which cannot list or withdraw items";
    int result = request == NULL              ? list_items()
                 : strcmp(verb, "retry") == 0 ? retry_versions(arguments[1])
                                              : change_item(request, arguments[1]);
    client_close(&rollout.client);
    return result;
}

static const struct flag flags[] = {
    {"all", FLAG_SWITCH, &lists_all, NULL, "also list items that were rejected, removed or withdrawn"},
    {"ignore-failed", FLAG_SWITCH, &rollout.ignores_failed, NULL, "withdraw, retry: succeed although members are down"},
    {"no-wait", FLAG_SWITCH, &rollout.is_not_waiting, NULL, "withdraw, retry: print the id and end"},
    {"timeout", FLAG_TEXT, &rollout.timeout, "TIME", "stop waiting after this long without progress (default 1m)"},
    COMMAND_FORMAT_FLAG("how to print (default text)"),
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_items = {
    .name = "items",
    .summary = "list the files of `hearsay send`, withdraw one, or repeat its install",
    .usage = "items [flags] [withdraw NAME | retry NAME]",
    .text =
        "  Lists the items of this agent. `withdraw` removes one from the folders of all nodes; what handlers installed stays. `retry`\n"
        "  runs the handlers again on the nodes where they failed. Both wait and end as `hearsay send` does.\n\n"
        "    hearsay items; hearsay items retry app.tar; hearsay items withdraw app.conf\n",
    .flags = flags,
    .most = 2,
    .flags_anywhere = true,
    .run = run_items,
};
