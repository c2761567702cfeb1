/* SPDX-License-Identifier: MIT
 *
 * hearsay kv tune: changes how one agent tells fresh entries, while it runs.
 */
#include "cli/kv/kv.h"

#include "cli/sim/sim.h"
#include "cli/value.h"
#include "common/rpc/fields.h"

#include <string.h>

static const char *mode, *fanout, *interval;

static bool read_mode(uint64_t *number)
{
    static const char *const words[] = {"push", "pull", "push-pull"}; /* 1, 2, 3 of the option store_mode */
    for (uint32_t i = 0; i < 3; i++) {
        if (strcmp(mode, words[i]) == 0) {
            *number = i + 1;
            return true;
        }
    }
    return command_misused("--mode %s: it must be push, pull or push-pull", mode);
}

static bool put_request(struct writer *w)
{
    uint64_t modes = 0, members = 0, ms = 0;
    if ((mode != NULL && !read_mode(&modes)) || (fanout != NULL && !value_number("fanout", fanout, 1, 255, &members)) ||
        (interval != NULL && !value_span("interval", interval, &ms))) {
        return false;
    }
    if (interval != NULL && (ms < 10 || ms > 3600000)) {
        return command_misused("--interval %s: from 10ms to 1h", interval);
    }
    fields_write(w, FIELDS(mode == NULL ? field_none() : field_uint("Mode", modes), fanout == NULL ? field_none() : field_uint("Fanout", members),
                           interval == NULL ? field_none() : field_uint("Interval", ms)));
    return true;
}

static int run(int count, char **arguments)
{
    uint8_t room[128];
    struct writer w = writer_of(room, sizeof room);
    struct client client;
    struct hearsay_bytes object;
    (void)count;
    (void)arguments;
    if (mode == NULL && fanout == NULL && interval == NULL) {
        (void)command_misused("nothing to change: give --mode, --fanout or --interval");
        return EXIT_USAGE;
    }
    if (!put_request(&w) || !client_open(&client)) {
        return EXIT_FAILED;
    }
    int result = kv_ask(&client, "kv-tune", writer_bytes(&w)) && client_next(&client, &object, false) ? EXIT_DONE : EXIT_FAILED;
    client_close(&client);
    return result;
}

static const struct flag flags[] = {
    {"mode", FLAG_TEXT, &mode, "MODE", "push, pull or push-pull"},
    {"fanout", FLAG_TEXT, &fanout, "COUNT", "members met per round"},
    {"interval", FLAG_TEXT, &interval, "SPAN", "time between rounds: 100ms, 1s"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_kv_tune = {
    .name = "kv tune",
    .summary = "change how new entries spread, until the agent restarts",
    .usage = "kv tune [flags]",
    .text = "  Changes how this agent spreads new entries, until it restarts. The permanent settings are --set store_mode and its neighbours.\n\n"
            "    hearsay kv tune --mode push --fanout 2 --interval 500ms\n",
    .flags = flags,
    .flags_anywhere = true,
    .run = run,
};
