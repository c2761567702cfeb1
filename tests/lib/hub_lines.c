/* SPDX-License-Identifier: MIT
 *
 * See hub_lines.h.
 */
#include "hub_lines.h"

#include "core/base/check.h"
#include "core/wire/frames.h"

static void hear(struct neighbours *world, struct hub_line *line, struct hearsay_bytes bytes)
{
    struct frames frames;
    frames_init(&frames, &world->envelope);
    CHECK(frames_feed(&frames, bytes));
    line->bytes += bytes.size;

    struct hub_message m;
    for (struct hearsay_bytes frame; frames_next(&frames, &frame) == STREAM_WHOLE;) {
        CHECK(hub_message_read(frame, &m));
        line->cells += hub_message_is_cell(&m);
        line->token = m.kind == HUB_WELCOME ? m.token : line->token;
    }
    frames_return(&frames);
    frames_deinit(&frames);
}

static void on_output(struct neighbours *world, const struct hearsay_output *output)
{
    struct hub_lines *h = (struct hub_lines *)world;
    h->dialled += output->type == HEARSAY_SEND_PACKET || output->type == HEARSAY_OPEN_STREAM;

    for (struct hub_line *line = h->lines; line < h->lines + HUB_LINES; line++) {
        if (output->type == HEARSAY_SEND_STREAM && output->stream == line->stream) {
            hear(world, line, output->bytes);
        } else if (output->type == HEARSAY_CLOSE_STREAM && output->stream == line->stream) {
            line->stream = 0;
        }
    }
}

void hub_lines_init(struct hub_lines *h)
{
    static const struct hearsay_tag tag = {"hearsay_hub", "1"};
    *h = (struct hub_lines){0};
    neighbours_init(&h->world, on_output);

    struct hearsay_options *o = &h->world.options;
    o->tags = &tag;
    o->tag_count = 1;
    o->keys[0] = (struct hearsay_key){.size = 16};
    o->key_count = 1;
}

void hub_lines_dial(struct hub_lines *h, struct hub_line *line, struct hearsay_address address)
{
    struct hearsay_address router = neighbour_address(200);
    *line = (struct hub_line){address, .stream = hearsay_stream_accepted(h->world.node, h->world.now, &router)};
    hub_lines_say(h, line, (struct hub_message){HUB_HELLO, .from = address, .body = bytes_of_string("n1")});
}

void hub_lines_say(struct hub_lines *h, const struct hub_line *line, struct hub_message m)
{
    struct buffer frame = {.memory = &memory_system};
    CHECK(hub_message_write(&m, &frame));
    neighbour_writes_frame(&h->world, line->stream, buffer_bytes(&frame));
    neighbours_take(&h->world);
    buffer_deinit(&frame);
}
