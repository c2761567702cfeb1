/* SPDX-License-Identifier: MIT
 *
 * hearsay force-leave: declares a failed member gone for good.
 */
#include "cli/client.h"
#include "cli/command.h"
#include "cli/query.h"
#include "cli/roster.h"
#include "common/rpc/fields.h"

#include <string.h>

static bool prune, is_strict;

static void on_ack(void *has_answered, struct hearsay_bytes from)
{
    (void)from;
    *(bool *)has_answered = true;
}

/* A member that has just crashed is still listed as alive, so we ask it. */
static bool is_answering(const char *name)
{
    bool has_answered = false;
    struct client client = {.rpc.fd = -1};
    struct flag_list node = {{name}, 1};
    struct query ping = {.name = "_serf_ping", .nodes = &node, .wants_acks = true, .timeout_ms = 1000, .awaits = AWAIT_ACKS,
                         .on_ack = on_ack, .context = &has_answered};
    if (client_reopen(&client, CLIENT_PATIENCE_MS) && query_send(&client, &ping)) {
        (void)query_wait(&client, &ping);
    }
    client_close(&client);
    return has_answered;
}

/* Agents accept any name, as Serf's do. False after saying why not. */
static bool may_remove(struct client *client, const char *name)
{
    char status[ROSTER_STATUS_MAX];
    if (!roster_ask_status(client, name, status)) {
        return false;
    }
    bool is_known = status[0] != '\0', is_alive = strcmp(status, "alive") == 0;
    if (is_strict && !is_known) {
        return COMMAND_FAIL_FALSE("no member is called %s", name);
    }
    if (!is_known) { /* the exit code stays Serf's */
        (void)command_fail("this agent knows no member called %s; unless `hearsay status` misses it, take a name from `hearsay members`", name);
    }
    if (is_alive && is_answering(name)) {
        return COMMAND_FAIL_FALSE("%s is alive and would come back at once; use `hearsay evict`, or run `hearsay leave` on its host", name);
    }
    return true;
}

static int run(char *argument)
{
    uint8_t room[1024];
    struct writer w = writer_of(room, sizeof room);
    struct client client;
    fields_write(&w, FIELDS(field_str("Node", argument), field_bool("Prune", prune)));
    if (w.is_full) {
        return command_fail("%s: this is longer than any member's name", argument);
    }
    if (!client_open(&client)) {
        return EXIT_FAILED;
    }
    bool done = may_remove(&client, argument) && client_ask(&client, "force-leave", writer_bytes(&w));
    client_close(&client);
    return done ? EXIT_DONE : EXIT_FAILED;
}

static const struct flag flags[] = {
    {"prune", FLAG_SWITCH, &prune, NULL, "also remove it from the list of members"},
    {"strict", FLAG_SWITCH, &is_strict, NULL, "fail when no member has that name (Serf does not)"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_force_leave = {
    .name = "force-leave",
    .summary = "mark a failed member as left",
    .usage = "force-leave [flags] NAME",
    .text = "  Changes the status of a failed member to left, so that the others stop looking for it. It fails if the member answers.\n\n"
            "    hearsay force-leave --prune web-7\n",
    .flags = flags,
    .least = 1,
    .most = 1,
    .run_one = run,
};
