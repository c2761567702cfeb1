/* SPDX-License-Identifier: MIT
 *
 * hearsay join: lets an agent meet a cluster.
 */
#include "cli/base/client.h"
#include "cli/base/command.h"
#include "cli/base/plain.h"
#include "common/rpc/fields.h"
#include "core/wire/msgpack.h"
#include "common/address.h"

#include <stdio.h>

#define ROOM 65536
#define JOIN_WAIT_MS 120000 /* the agent tries every address, each with its own time limit */

static bool replay;

static int contacted(struct client *client)
{
    struct hearsay_bytes object;
    if (!client_next(client, &object, false)) {
        return -1;
    }
    struct reader r = reader_of(object);
    (void)msgpack_get_map(&r);
    (void)msgpack_get_raw(&r);
    int64_t number = msgpack_get_int(&r);
    return r.is_bad ? -1 : (int)number;
}

/* Serf's errors span lines; ours do not. */
static void squeeze(char *text)
{
    char *to = text;
    for (const char *from = text; *from != 0; from++) {
        bool is_space = *from == ' ' || *from == '\n' || *from == '\t';
        if (!is_space || (to > text && to[-1] != ' ')) {
            *to++ = is_space ? ' ' : *from;
        }
    }
    to -= to > text && to[-1] == ' ';
    *to = 0;
    plain_tame(text);
}

static int run(int count, char **arguments)
{
    uint8_t room[ROOM], peer_room[ROOM];
    struct writer w = writer_of(room, sizeof room), peers = writer_of(peer_room, sizeof peer_room);
    char error[1024];
    for (int i = 0; i < count; i++) {
        address_drop_secrets(arguments[i]);
        msgpack_put_str(&peers, bytes_of_string(arguments[i]));
    }
    fields_write(&w, FIELDS(field_array("Existing", (size_t)count, writer_bytes(&peers)), field_bool("Replay", replay)));
    if (w.is_full || peers.is_full) {
        return command_fail("too many addresses");
    }
    struct client *client = client_connect();
    client->wait_ms = JOIN_WAIT_MS;
    if (!client_send(client, "join", writer_bytes(&w)) || !client_header(client, error, sizeof error, false)) {
        return EXIT_FAILED;
    }
    if (error[0] != 0) {
        squeeze(error);
        bool names_failure = strncmp(error, "cannot join", strlen("cannot join")) == 0;
        return command_fail("%s%s", names_failure ? "" : "could not join: ", error);
    }
    int number = contacted(client);
    if (number >= 0) {
        printf("Successfully joined cluster by contacting %d nodes.\n", number);
    }
    return number >= 0 ? EXIT_DONE : EXIT_FAILED;
}

static const struct flag flags[] = {
    {"replay", FLAG_SWITCH, &replay, NULL, "also deliver the user events from before joining"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_join = {
    .name = "join",
    .summary = "make the agent join a cluster",
    .usage = "join [flags] ADDRESS …",
    .text = "  Makes the agent join the cluster of these members. One that answers is enough.\n\n"
            "    hearsay join 10.0.0.1 10.0.0.2:7946\n",
    .flags = flags,
    .least = 1,
    .most = -1,
    .run = run,
};
