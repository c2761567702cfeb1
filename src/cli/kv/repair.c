/* SPDX-License-Identifier: MIT
 *
 * hearsay repair: compares the agent's store with a member's now, instead of when its turn comes, and mends what differs.
 */
#include "cli/kv/facts.h"
#include "cli/kv/kv.h"
#include "cli/base/value.h"
#include "common/rpc/fields.h"

static const char *timeout = "60s";

static int run(int count, char **arguments)
{
    uint8_t room[HEARSAY_NAME_MAX + 64];
    struct writer w = writer_of(room, sizeof room);
    uint64_t timeout_ms;
    if (!value_span("timeout", timeout, &timeout_ms)) {
        return EXIT_FAILED;
    }
    fields_write(&w, FIELDS(field_str("Member", count > 0 ? arguments[0] : ""), field_uint("Timeout", timeout_ms)));
    if (w.is_full) {
        return command_fail("the name of a member has at most %d bytes", HEARSAY_NAME_MAX);
    }
    struct client *client = client_connect();
    client->wait_ms = (int)(timeout_ms < 86400000 ? timeout_ms : 86400000) + 2000;
    json_t *answer = kv_ask(client, "kv-repair", writer_bytes(&w)) ? facts_next(client) : NULL;
    if (answer == NULL) {
        return EXIT_FAILED;
    }
    (command_is_json ? facts_print_json(answer) : facts_print(answer, ""));
    json_decref(answer);
    return EXIT_DONE;
}

static const struct flag flags[] = {
    {"timeout", FLAG_TEXT, &timeout, "DURATION", "longest wait for the result (default 60s)"},
    COMMAND_FORMAT_FLAG("how to print (default text)"),
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_repair = {
    .name = "repair",
    .summary = "compare the store with that of another member",
    .usage = "repair [flags] [MEMBER]",
    .text = "  Compares the shared store of the agent with that of MEMBER, or of one that it chooses, moves the entries that differ, and "
            "says what\n"
            "  was found and moved. Agents also do this by themselves.\n\n"
            "    hearsay repair n3\n",
    .flags = flags,
    .most = 1,
    .run = run,
};
