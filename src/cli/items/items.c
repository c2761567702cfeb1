/* SPDX-License-Identifier: MIT
 *
 * hearsay items: lists the items of one agent, withdraws one from all nodes, or repeats the installs of one that have failed.
 */
#include "cli/base/columns.h"
#include "cli/base/command.h"
#include "cli/base/plain.h"
#include "cli/items/rollout.h"
#include "cli/base/value.h"

#include <hearsay/items_uv.h>

static bool lists_all;
static struct rollout rollout = {.timeout = "1m"};

struct listed_item {
    char id[HOLDERS_WORD_BYTES], state[HOLDERS_WORD_BYTES], install[HOLDERS_WORD_BYTES];
    char name[HOLDERS_TEXT_BYTES], from[HOLDERS_TEXT_BYTES], tags[HOLDERS_TEXT_BYTES], problem[HOLDERS_TEXT_BYTES];
    uint64_t size, sent_ms;
    bool keeps;
};

static bool read_item(struct reader *r, struct listed_item *i)
{
    *i = (struct listed_item){.size = 0};
    return FIELDS_READ(r, INTO_PLAIN("Item", i->id), INTO_PLAIN("Name", i->name), INTO_PLAIN("From", i->from), INTO_PLAIN("Tags", i->tags),
                       INTO_PLAIN("State", i->state), INTO_PLAIN("Install", i->install), INTO_PLAIN("Problem", i->problem),
                       INTO("Size", &i->size), INTO("AtMs", &i->sent_ms), INTO("Keep", &i->keeps));
}

static bool is_gone(const struct listed_item *i)
{
    return strcmp(i->state, "dropped") == 0 || strcmp(i->state, "rejected") == 0 || strcmp(i->state, "withdrawn") == 0;
}

static void add_row(struct columns *table, struct listed_item *i, uint64_t now_ms)
{
    char size[24], age[16];
    i->id[12] = '\0';
    for (char *end = i->tags; (end = strchr(end, '\n')) != NULL;) {
        *end = ',';
    }
    snprintf(size, sizeof size, "%llu", (unsigned long long)i->size);
    COLUMNS_ADD(table, i->name, i->id, size, holders_state(i->state, i->install),
                columns_age(age, now_ms > i->sent_ms ? now_ms - i->sent_ms : 0), i->from, i->keeps ? "yes" : "no",
                i->tags[0] == '\0' ? "-" : i->tags, strcmp(i->install, "no-handler") == 0 ? HOLDERS_NO_HANDLER : i->problem);
}

static void add_json(struct text *json, const struct listed_item *i)
{
    json_next(json, "\n");
    json_put(json, FIELDS(field_str("item", i->id), field_str("name", i->name), field_str("origin", i->from), field_uint("size", i->size),
                          field_uint("began_ms", i->sent_ms), field_bool("keep", i->keeps), field_str("tags", i->tags),
                          field_str("state", i->state), field_str("install", i->install), field_str("problem", i->problem)));
}

static int list_items(struct reader items, uint64_t now_ms)
{
    struct columns table = {.what = "items", .right = 1u << 2 | 1u << 4};
    struct text json = {0};
    struct listed_item item;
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

/* Tags give one name several versions, and each may have failed somewhere, even if this agent has no room for it. */
static int retry_versions(struct reader items, const char *name)
{
    struct listed_item item;
    char listed_name[sizeof item.name];
    json_t *newer = must(json_object()); /* the tags of newer versions */
    int result = change_item("item-retry", name);
    plain_into(listed_name, sizeof listed_name, bytes_of_string(name));
    for (uint32_t count = msgpack_get_array(&items); count > 0 && read_item(&items, &item); count--) {
        if (strcmp(item.name, listed_name) != 0) {
            continue;
        }
        bool is_replaced = is_gone(&item) && (json_object_get(newer, "") != NULL || json_object_get(newer, item.tags) != NULL);
        result = rollout.is_earlier && !is_replaced && change_item("item-retry", item.id) != EXIT_DONE ? EXIT_FAILED : result;
        rollout.is_earlier = true;
        json_object_set_new(newer, item.tags, json_true());
    }
    json_decref(newer);
    return result;
}

/* Prints the agent's items, or retries the versions of one name. */
static int use_list(const char *retried)
{
    struct hearsay_bytes answer;
    struct text copy = {0}; /* further answers take its place */
    uint64_t now_ms = 0;
    if (!client_ask(rollout.client, "item-list", bytes_of(NULL, 0)) || !client_next(rollout.client, &answer, false)) {
        return EXIT_FAILED;
    }
    text_put(&copy, answer.data, answer.size);
    struct reader r = reader_of(text_bytes(&copy)), items = FIELD_MISSING;
    int result = !FIELDS_READ(&r, INTO("TimeMs", &now_ms), INTO("Items", &items)) ? command_fail("the agent sent an invalid answer")
                 : retried == NULL                                                ? list_items(items, now_ms)
                                                                                  : retry_versions(items, retried);
    text_deinit(&copy);
    return result;
}

static int run_items(int count, char **arguments)
{
    const char *verb = count == 0 ? "list" : arguments[0];
    bool withdraws = strcmp(verb, "withdraw") == 0, has_name = withdraws || strcmp(verb, "retry") == 0;
    if (!value_span("timeout", rollout.timeout, &rollout.timeout_ms)) {
        return EXIT_USAGE;
    }
    if (has_name ? count != 2 : strcmp(verb, "list") != 0 || count > 1) {
        return COMMAND_USAGE("give no argument for the list, or `withdraw NAME`, or `retry NAME`");
    }
    if (has_name && !hearsay_item_name_is_valid(arguments[1])) {
        return COMMAND_USAGE("%s", hearsay_err_text(HEARSAY_ERR_ITEM_NAME));
    }
    rollout.client = client_connect();
    rollout.client->unsupported = "this is a Serf agent, which cannot list or withdraw items";
    return withdraws ? change_item("item-withdraw", arguments[1]) : use_list(has_name ? arguments[1] : NULL);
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
