/* SPDX-License-Identifier: MIT
 *
 * hearsay leave: the agent says goodbye and ends.
 */
#include "cli/client.h"
#include "cli/command.h"

#include <stdio.h>

#define LEAVE_WAIT_MS 60000

static int talk(struct client *client)
{
    client->wait_ms = LEAVE_WAIT_MS;
    if (!client_ask(client, "leave", bytes_of(NULL, 0))) {
        return EXIT_FAILED;
    }
    puts("Graceful leave complete");
    return EXIT_DONE;
}

const struct command command_leave = {
    .name = "leave",
    .summary = "make the agent leave the cluster and exit",
    .usage = "leave [flags]",
    .text = "  The agent announces that it leaves, so that nobody reports it as failed, and exits. Example: hearsay leave\n",
    .flags = command_rpc_flags,
    .run_bare = client_run,
    .talk = talk,
};
