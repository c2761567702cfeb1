/* SPDX-License-Identifier: MIT
 *
 * Members with the key send a hub well-formed frames in any order, while time passes. The hub must never dial, send cells only down
 * lines that have repeated its token, bound its memory, and free everything.
 */
#include "choices.h"
#include "fuzz.h"

#include "../lib/hub_lines.h"
#include "core/base/virtual_address.h"
#include "core/wire/frames.h"

enum { MEMORY_MAX = 16 << 20 };

static struct hub_lines hub;
static bool has_repeated[HUB_LINES];
static struct buffer ping = {.memory = &memory_system}; /* the hub answers it, so that its circuits send too */

/* The first is the hub's own. */
static struct hearsay_address any_address(void)
{
    struct hearsay_address real = neighbour_address(1 + choose(4));
    return one_in(2) ? address_virtual("device", &real) : real;
}

static void seal_ping(void)
{
    uint8_t room[MESSAGE_BYTES_MAX];
    struct message m = {.type = MESSAGE_PING, .ping = {.node = bytes_of_string("n1")}};
    FUZZ_CHECK(frames_seal(&hub.world.envelope, message_bytes(&m, room), &ping));
}

static struct hub_message any_message(const struct hub_line *line)
{
    static const uint8_t zeros[HUB_BODY_MAX];
    static const uint64_t offsets[] = {0, 0, 0, 1, 20, 4096, UINT64_MAX};
    static const size_t sizes[] = {0, 1, 20, HUB_BODY_MAX};

    struct hub_message m = {.kind = one_in(4) ? choose(HUB_KINDS) : HUB_DATAGRAM + choose(HUB_KINDS - HUB_DATAGRAM)};
    m.to = one_in(2) ? any_address() : neighbour_address(1);
    m.from = m.kind == HUB_BEHIND || one_in(30) ? any_address() : line->address;
    m.token = one_in(8) ? line->token : choose(3);
    m.offset = ONE_OF(offsets);
    m.taken = ONE_OF(offsets);
    m.body = one_in(2) ? buffer_bytes(&ping) : bytes_of(zeros, ONE_OF(sizes));
    return m;
}

static void say(const struct hub_line *line, struct hub_message m)
{
    has_repeated[line - hub.lines] |= (m.kind == HUB_ATTACH || m.kind == HUB_ATTACH_HUB) && m.token == line->token;
    hub_lines_say(&hub, line, m);
}

static void dial(struct hub_line *line)
{
    has_repeated[line - hub.lines] = false;
    hub_lines_dial(&hub, line, any_address());
    if (!one_in(4)) {
        say(line, (struct hub_message){one_in(4) ? HUB_ATTACH_HUB : HUB_ATTACH, .token = line->token});
    }
}

static void step(struct neighbours *world, struct hub_line *line)
{
    if (line->stream == 0) {
        dial(line);
    } else if (one_in(30)) {
        hearsay_stream_closed(world->node, world->now, line->stream, (enum hearsay_close)choose(5));
        line->stream = 0;
    } else if (one_in(20)) {
        hearsay_stream_unsent(world->node, world->now, line->stream, choose(1 << 20));
    } else if (one_in(10)) {
        neighbours_wait(world, one_in(16) ? 40000000 : 400000);
    } else if (one_in(100)) {
        (void)!hearsay_set_tags(world->node, world->now, world->options.tags, !one_in(4));
    } else {
        say(line, any_message(line));
    }
    neighbours_take(world);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    choices = reader_of(bytes_of(data, size));
    hub_lines_init(&hub);
    neighbours_start(&hub.world);
    seal_ping();

    for (unsigned steps = 0; steps < 1000 && reader_left(&choices) > 0; steps++) {
        step(&hub.world, &hub.lines[choose(HUB_LINES)]);
        FUZZ_CHECK(hub.dialled == 0 && hub.world.counting.bytes < MEMORY_MAX);
        for (unsigned i = 0; i < HUB_LINES; i++) {
            FUZZ_CHECK(hub.lines[i].cells == 0 || has_repeated[i]);
        }
    }

    buffer_deinit(&ping);
    FUZZ_CHECK(neighbours_stop(&hub.world));
    return 0;
}
