/* SPDX-License-Identifier: MIT
 *
 * hearsay monitor: the agent's log and events as they happen, until interrupted.
 */
#include "cli/base/client.h"
#include "cli/base/command.h"
#include "cli/base/plain.h"
#include "common/rpc/fields.h"
#include "core/wire/msgpack.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

static const char *level = "info";

static void print_members(struct reader *r)
{
    uint32_t count = msgpack_get_array(r);
    for (uint32_t i = 0; i < count && !r->is_bad; i++) {
        struct hearsay_bytes name = {NULL, 0};
        (void)FIELDS_READ(r, INTO("Name", &name));
        putchar(' ');
        plain_print_tame(name);
    }
}

static void print_event(struct hearsay_bytes object)
{
    struct reader r = reader_of(object);
    uint32_t count = msgpack_get_map(&r);
    printf("Event:");
    for (uint32_t i = 0; i < count && !r.is_bad; i++) {
        struct hearsay_bytes key = msgpack_get_raw(&r);
        if (msgpack_is(key, "Members")) {
            printf(" members");
            print_members(&r);
        } else if (msgpack_is(key, "Event") || msgpack_is(key, "Name") || msgpack_is(key, "Payload")) {
            putchar(' ');
            plain_print_tame(key);
            putchar('=');
            plain_print_tame(msgpack_get_raw(&r));
        } else if (msgpack_is(key, "LTime") || msgpack_is(key, "ID")) {
            putchar(' ');
            plain_print_tame(key);
            printf("=%llu", (unsigned long long)msgpack_get_uint(&r, UINT64_MAX));
        } else {
            msgpack_skip(&r);
        }
    }
    putchar('\n');
}

static void print_log(struct hearsay_bytes object)
{
    struct reader r = reader_of(object);
    (void)msgpack_get_map(&r);
    (void)msgpack_get_raw(&r);
    plain_print_tame(msgpack_get_raw(&r));
    putchar('\n');
}

/* Subscriptions are confirmed between the records of others. */
static int watch(struct client *client, uint64_t stream, uint64_t monitor)
{
    bool is_streaming = false, is_monitoring = false;
    char error[1024];
    while (client_header(client, error, sizeof error, true)) {
        struct hearsay_bytes object;
        uint64_t seq = client->answered_seq;
        bool *is_open = seq == stream ? &is_streaming : seq == monitor ? &is_monitoring : NULL;
        if (error[0] != 0) {
            return command_fail("%s%s", error, seq == monitor ? "; there are trace, debug, info, warn and err" : "");
        }
        if (is_open != NULL && !*is_open) {
            *is_open = true;
            continue;
        }
        if (!client_next(client, &object, true)) {
            break;
        }
        if (seq == monitor) {
            print_log(object);
        } else {
            print_event(object);
        }
        if (fflush(stdout) != 0) {
            return command_fail("cannot write the output: %s", strerror(errno));
        }
    }
    return command_fail("the agent has stopped");
}

static int talk(struct client *client)
{
    client_follow(client);
    bool is_sent = client_send_fields(client, "stream", FIELDS(field_str("Type", "*"))) &&
                   client_send_fields(client, "monitor", FIELDS(field_str("LogLevel", level)));
    return is_sent ? watch(client, client->rpc.seq - 1, client->rpc.seq) : EXIT_FAILED;
}

static const struct flag flags[] = {
    {"log-level", FLAG_TEXT, &level, "LEVEL", "trace, debug, info, warn or err (default info)"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_monitor = {
    .name = "monitor",
    .summary = "follow the agent's log and events",
    .usage = "monitor [flags]",
    .text = "  Prints the agent's last log lines, then log and events as they happen, until interrupted.\n\n"
            "    hearsay monitor --log-level debug\n",
    .flags = flags,
    .run_bare = client_run,
    .talk = talk,
};
