/* SPDX-License-Identifier: MIT
 *
 * hearsay kv status: how the store of one agent is, and what it knows of the others'.
 */
#include "cli/kv/facts.h"
#include "cli/kv/kv.h"
#include "cli/base/plain.h"

#include <stdlib.h>
#include <string.h>

static bool is_gossip;

/* Node by node, the agent's own first, as nodetool's gossipinfo. */
static void print_gossip(const json_t *nodes)
{
    size_t i;
    json_t *node;
    json_array_foreach((json_t *)nodes, i, node)
    {
        const char *name = json_string_value(json_object_get(node, "name"));
        plain_print_tame(bytes_of_string(name == NULL ? "?" : name));
        putchar('\n');
        json_object_update_missing(node, json_object_get(node, "said"));
        json_object_del(node, "name");
        facts_print(node, "  ");
    }
}

static void print_text(const json_t *answer)
{
    const json_t *members = json_object_get(answer, "members");
    facts_print(json_object_get(answer, "store"), "");
    if (json_array_size(members) > 0) {
        putchar('\n');
        facts_print_table(members);
    }
}

static int show(struct client *client)
{
    json_t *answer = kv_ask(client, "kv-status", bytes_of(NULL, 0)) ? facts_next(client) : NULL, *shown = answer;
    if (answer == NULL) {
        return EXIT_FAILED;
    }
    if (is_gossip) {
        shown = json_object_get(answer, "members");
        (void)json_array_insert(shown, 0, json_object_get(answer, "store"));
    }
    if (command_is_json) {
        facts_print_json(shown);
    } else {
        (is_gossip ? print_gossip : print_text)(shown);
    }
    json_decref(answer);
    return EXIT_DONE;
}

static const struct flag flags[] = {
    {"gossip", FLAG_SWITCH, &is_gossip, NULL, "everything that this agent knows about each node"},
    COMMAND_FORMAT_FLAG("how to print (default text)"),
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_kv_status = {
    .name = "kv status",
    .summary = "show the state of the store, and whether the others have the same entries",
    .usage = "kv status [flags]",
    .text = "  Shows the agent's own store: entries, bytes, root and epoch; and for every member with a store when both were last equal, "
            "and what\n"
            "  repair has moved. Two agents with the same root at the same epoch hold the same entries.\n\n"
            "    hearsay kv status --gossip\n",
    .flags = flags,
    .run_bare = client_run,
    .talk = show,
};
