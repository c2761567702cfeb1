/* SPDX-License-Identifier: MIT
 *
 * Messages to one member: the node sends them, and members answer with any frames, in any order, while time passes. The
 * node must bound its memory, end no message twice, and free everything.
 */
#include "choices.h"
#include "fuzz.h"

#include "../lib/neighbours.h"
#include "core/wire/direct_message.h"

enum { LINKS = 8, MEMORY_MAX = 64 << 20 };

static const char *const names[] = {"", "n1", "n2", "n3", "n1"};
static const uint32_t sizes[] = {0, 0, 1, 7, 8, 56, 1000, 40000};
static uint8_t content[40000], room[sizeof content + DIRECT_HEAD_MAX];
static struct neighbours world;
static struct session {
    struct {
        uint32_t id;
        uint64_t offset;
    } links[LINKS];
    unsigned link_count, sent, done;
} session;

static void keep_link(uint32_t id)
{
    session.links[session.link_count % LINKS].id = id;
    session.links[session.link_count++ % LINKS].offset = 0;
}

static void on_output(struct neighbours *, const struct hearsay_output *output)
{
    if (output->type == HEARSAY_OPEN_STREAM) {
        keep_link(output->stream);
    } else if (output->type == HEARSAY_NOTIFY) {
        session.done += output->event.type == HEARSAY_MESSAGE_DONE;
        FUZZ_CHECK(session.done <= session.sent && output->event.payload.size <= HEARSAY_MESSAGE_MAX);
    }
}

static struct hearsay_bytes make_message(bool is_frame, uint64_t *offset)
{
    struct writer w = writer_of(room, sizeof room);
    struct direct_message m = {.offset = *offset};
    m.offset += one_in(20) ? choose(100) : 0;
    m.limit = one_in(4) ? UINT64_MAX : choose(one_in(2) ? 100 : 100000);
    m.flags = one_in(8) ? (uint8_t)choose(8) : 0;
    m.life = one_in(4) ? session.links[choose(LINKS)].id : 7;
    m.from = bytes_of_string(ONE_OF(names));
    m.to = bytes_of_string(one_in(10) ? "n2" : "n1");
    m.bytes = bytes_of(content, *offset == 0 && one_in(2) ? 0 : ONE_OF(sizes));
    bytes_put_u32(content, one_in(8) ? choose(2 * (uint64_t)HEARSAY_MESSAGE_MAX) : ONE_OF(sizes));
    *offset += m.bytes.size;
    direct_message_encode(&w, is_frame, &m);
    if (one_in(20)) {
        w.size = 1 + choose(w.size);
    }
    return writer_bytes(&w);
}

static void step(void)
{
    uint32_t link = choose(LINKS), id = session.links[link].id, ticket;
    struct hearsay_address from = neighbour_address(2);
    const char *to = ONE_OF(names);
    switch (choose(12)) {
    case 0:
        keep_link(hearsay_stream_accepted(world.node, world.now, &from));
        break;
    case 1:
        hearsay_stream_closed(world.node, world.now, id, (enum hearsay_close)choose(5));
        break;
    case 2:
        session.sent += hearsay_send_reliable(world.node, world.now, to, content, ONE_OF(sizes), &ticket) == HEARSAY_OK;
        break;
    case 3:
        neighbours_wait(&world, one_in(8) ? 6000000 : 1000);
        break;
    case 4:
        hearsay_hold_messages(world.node, world.now, one_in(3));
        break;
    case 6:
        if (one_in(16)) {
            hearsay_refuse_messages(world.node, world.now);
        } else if (one_in(16)) {
            (void)!hearsay_leave(world.node, world.now);
        } else if (one_in(4)) {
            hearsay_descriptors_short(world.node, world.now);
        }
        break;
    case 5:
        neighbour_says(&world, 2, make_message(false, &(uint64_t){0}));
        break;
    default:
        hearsay_stream_connected(world.node, world.now, id);
        neighbour_writes_frame(&world, id, make_message(true, &session.links[link].offset));
    }
    neighbours_take(&world);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    choices = reader_of(bytes_of(data, size));
    session = (struct session){0};
    neighbours_init(&world, on_output);
    if (one_in(4)) {
        hearsay_options_memberlist(&world.options);
    }
    neighbours_start(&world);
    for (unsigned i = 2; i <= 3; i++) {
        struct message alive = {.type = MESSAGE_ALIVE, .alive = {1, bytes_of_string(names[i]), neighbour_address(i), .life = 7}};
        neighbour_says(&world, i, message_bytes(&alive, room));
    }
    for (unsigned steps = 0; steps < 1000 && reader_left(&choices) > 0; steps++) {
        step();
        FUZZ_CHECK(world.counting.bytes < MEMORY_MAX);
    }
    FUZZ_CHECK(neighbours_stop(&world));
    return 0;
}
