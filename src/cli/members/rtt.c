/* SPDX-License-Identifier: MIT
 *
 * hearsay rtt: the round trip between two members, estimated from their network coordinates (Vivaldi), without a packet sent.
 */
#include "cli/base/client.h"
#include "cli/base/command.h"
#include "cli/base/plain.h"
#include "cli/members/roster.h"
#include "common/rpc/fields.h"
#include "core/wire/msgpack.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIMENSIONS_MAX 64

struct coordinate {
    double at[DIMENSIONS_MAX], height, adjustment;
    uint32_t dimensions;
};

static bool read_coordinate(struct reader *r, struct coordinate *c)
{
    struct reader vec = {.is_bad = false};
    if (!FIELDS_READ(r, INTO("Adjustment", &c->adjustment), INTO("Height", &c->height), INTO("Vec", &vec))) {
        return false;
    }
    c->dimensions = vec.at == NULL ? 0 : msgpack_get_array(&vec);
    for (uint32_t i = 0; i < c->dimensions && i < DIMENSIONS_MAX; i++) {
        c->at[i] = msgpack_get_double(&vec);
    }
    return !vec.is_bad && c->dimensions <= DIMENSIONS_MAX;
}

static bool get_coordinate(struct client *client, const char *name, struct coordinate *c)
{
    uint8_t room[1024];
    struct hearsay_bytes object;
    struct writer w = writer_of(room, sizeof room);
    bool is_known = false;
    fields_write(&w, FIELDS(field_str("Node", name)));
    *c = (struct coordinate){0};
    if (w.is_full) {
        return COMMAND_FAIL_FALSE("%s: this is longer than any member's name", name);
    }
    if (!client_ask(client, "get-coordinate", writer_bytes(&w)) || !client_next(client, &object, false)) {
        return false;
    }
    struct reader r = reader_of(object), coord = {.is_bad = false};
    bool is_good = FIELDS_READ(&r, INTO("Ok", &is_known), INTO("Coord", &coord)) && (coord.at == NULL || read_coordinate(&coord, c));
    if (!is_good || !is_known) {
        const char *cause = is_good && roster_is_plain(client) ? ": memberlist's protocol has no coordinates" : "";
        command_fail(!is_good ? "the coordinate of \"%s\" is invalid%s" : "Could not find a coordinate for node \"%s\"%s", name, cause);
    }
    return is_good && is_known;
}

/* Milliseconds, from whole nanoseconds as Serf has it. */
static double distance_ms(const struct coordinate *a, const struct coordinate *b)
{
    double sum = 0;
    for (uint32_t i = 0; i < a->dimensions; i++) {
        sum += (a->at[i] - b->at[i]) * (a->at[i] - b->at[i]);
    }
    double raw = sqrt(sum) + a->height + b->height, adjusted = raw + a->adjustment + b->adjustment;
    return trunc((adjusted > 0 ? adjusted : raw) * 1e9) / 1e6;
}

/* Its own name, from stats: {"agent": {"name": …}}. */
static char *name_of_agent(struct client *client)
{
    struct hearsay_bytes object;
    struct hearsay_bytes name = {NULL, 0};
    struct reader agent = FIELD_MISSING;
    if (!client_ask(client, "stats", bytes_of(NULL, 0)) || !client_next(client, &object, false)) {
        return NULL;
    }
    if (!ANSWER_READ(object, INTO("agent", &agent)) || !FIELDS_READ(&agent, INTO("name", &name)) || name.data == NULL) {
        command_fail("the agent did not send its name");
        return NULL;
    }
    return strndup((const char *)name.data, name.size);
}

static int estimate(struct client *client, char *a, char *b)
{
    struct coordinate one, other;
    if (!get_coordinate(client, a, &one) || !get_coordinate(client, b, &other)) {
        return EXIT_FAILED;
    }
    if (one.dimensions != other.dimensions) {
        return command_fail("the coordinates of %s and %s cannot be compared", a, b);
    }
    double ms = distance_ms(&one, &other);
    if (command_is_json) {
        plain_print_json(FIELDS(field_str("from", a), field_str("to", b), field_exact("rtt_ms", ms)), 2);
    } else {
        plain_tame(a);
        plain_tame(b);
        printf("Estimated %s <-> %s rtt: %.3f ms\n", a, b, ms);
    }
    return EXIT_DONE;
}

static int run(int count, char **arguments)
{
    struct client *client = client_connect();
    char *own = count == 1 ? name_of_agent(client) : NULL;
    int result = count == 2 || own != NULL ? estimate(client, arguments[0], own != NULL ? own : arguments[1]) : EXIT_FAILED;
    free(own);
    return result;
}

const struct command command_rtt = {
    .name = "rtt",
    .summary = "estimate the round trip between two members",
    .usage = "rtt [flags] NAME [NAME]",
    .text = "  Estimates the time a packet takes from one member to another and back, from their network coordinates; the second is the\n"
            "  agent itself when it is not given. No packet is sent.\n\n"
            "    hearsay rtt web-7 db-2\n",
    .flags = command_format_flags,
    .least = 1,
    .most = 2,
    .run = run,
};
