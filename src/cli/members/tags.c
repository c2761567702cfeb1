/* SPDX-License-Identifier: MIT
 *
 * hearsay tags: changes the tags of the agent.
 */
#include "cli/base/client.h"
#include "cli/base/command.h"
#include "common/rpc/fields.h"
#include "core/wire/msgpack.h"

#include <stdio.h>
#include <string.h>

#define ROOM 65536

static struct flag_list set, gone;

static bool put_request(struct writer *w)
{
    uint8_t gone_room[ROOM], set_room[ROOM];
    struct writer keys = writer_of(gone_room, sizeof gone_room), pairs = writer_of(set_room, sizeof set_room);
    for (size_t i = 0; i < gone.count; i++) {
        msgpack_put_str(&keys, bytes_of_string(gone.at[i]));
    }
    msgpack_put_map(&pairs, (uint32_t)set.count);
    for (size_t i = 0; i < set.count; i++) {
        const char *equals = strchr(set.at[i], '=');
        if (equals == NULL || equals == set.at[i]) {
            return command_misused("--set %s: give it as key=value", set.at[i]);
        }
        msgpack_put_str(&pairs, bytes_of(set.at[i], (size_t)(equals - set.at[i])));
        msgpack_put_str(&pairs, bytes_of_string(equals + 1));
    }
    fields_write(w, FIELDS(field_array("DeleteTags", gone.count, writer_bytes(&keys)), field_encoded("Tags", writer_bytes(&pairs))));
    if (w->is_full || keys.is_full || pairs.is_full) {
        return COMMAND_FAIL_FALSE("the tags are too long for one request; keep large values in the store");
    }
    return true;
}

/* Serf does not know this request, and then nothing is said. */
static void say_if_not_kept(struct client *client)
{
    char answer[200];
    if (client_send(client, "tags-kept", bytes_of(NULL, 0)) && client_header(client, answer, sizeof answer, true) &&
        strcmp(answer, "not kept") == 0) {
        fputs("The change holds until the agent restarts or reloads. To keep it, give the agent a data_dir or a tags_file.\n", stderr);
    }
}

static int run(void)
{
    static uint8_t room[ROOM];
    struct writer w = writer_of(room, sizeof room);
    if (set.count == 0 && gone.count == 0) {
        return COMMAND_USAGE("nothing to change: give --set key=value or --delete key");
    }
    if (!put_request(&w)) {
        return EXIT_FAILED;
    }
    struct client *client = client_connect();
    if (!client_ask(client, "tags", writer_bytes(&w))) {
        return EXIT_FAILED;
    }
    puts("Successfully updated agent tags");
    say_if_not_kept(client);
    return EXIT_DONE;
}

static const struct flag flags[] = {
    {"set", FLAG_LIST, &set, "KEY=VALUE", "set or change a tag (may be repeated)"},
    {"delete", FLAG_LIST, &gone, "KEY", "remove a tag (may be repeated)"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_tags = {
    .name = "tags",
    .summary = "change the tags of the agent",
    .usage = "tags [flags]",
    .text = "  Changes the agent's tags on all members. Deletions come first. An agent with --data-dir or --tags-file keeps the\n"
            "  change. Otherwise it holds until the next restart or reload.\n\n"
            "    hearsay tags --set role=web --delete draining\n",
    .flags = flags,
    .advice = "set a tag with --set KEY=VALUE, or delete one with --delete KEY",
    .run_bare = run,
};
