/* SPDX-License-Identifier: MIT
 *
 * hearsay reload: what SIGHUP does, for containers without `kill`, and with the outcome.
 */
#include "cli/base/client.h"
#include "cli/base/command.h"
#include "cli/base/plain.h"
#include "common/rpc/fields.h"

#include <stdio.h>

#define RELOAD_WAIT_MS 60000

static int talk(struct client *client)
{
    struct hearsay_bytes answer = {NULL, 0}, waiting = {NULL, 0};
    char text[1024];
    client->wait_ms = RELOAD_WAIT_MS;
    client->unsupported = "this agent reloads only on SIGHUP: send it that signal";
    if (!client_ask(client, "reload", bytes_of(NULL, 0)) || !client_next(client, &answer, false)) {
        return EXIT_FAILED;
    }
    puts("Configuration reloaded");
    if (ANSWER_READ(answer, INTO("Waiting", &waiting)) && waiting.size > 0) {
        plain_into(text, sizeof text, waiting);
        plain_tame(text);
        printf("%s Restart it.\n", text);
    }
    return EXIT_DONE;
}

const struct command command_reload = {
    .name = "reload",
    .summary = "make the agent read its configuration again",
    .usage = "reload [flags]",
    .text =
        "  The agent reads its configuration, tokens and certificate again, as on SIGHUP. The command names the settings that wait for a\n"
        "  restart, and fails if the configuration is invalid. Example: hearsay reload\n",
    .flags = command_rpc_flags,
    .run_bare = client_run,
    .talk = talk,
};
