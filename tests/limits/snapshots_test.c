/* SPDX-License-Identifier: MIT
 *
 * A node runs on from an old copy of its memory, as after the rollback of a virtual machine. It learns from the others that its event
 * numbers are taken, and then begins a new sequence. An event that it sends before that reuses a number, and the others drop it as a
 * repeat.
 */
#include "lib/story.h"

#include <string.h>

#define ARENA_BYTES ((size_t)8 << 20)
#define HEAD_BYTES 16 /* before each block: its size */

/* All memory of n1. Nothing is reused, so a copy of the arena is a snapshot of the node. */
static struct arena {
    _Alignas(HEAD_BYTES) uint8_t bytes[ARENA_BYTES];
    size_t used;
} arena, snapshot;

static void *resize_in_arena(void *, void *old, size_t size)
{
    size_t needed = HEAD_BYTES + (size + HEAD_BYTES - 1) / HEAD_BYTES * HEAD_BYTES, old_size = 0;
    if (size == 0 || needed > ARENA_BYTES - arena.used) {
        return NULL;
    }

    uint8_t *block = arena.bytes + arena.used + HEAD_BYTES;
    arena.used += needed;
    memcpy(block - HEAD_BYTES, &size, sizeof size);

    if (old != NULL) {
        memcpy(&old_size, (uint8_t *)old - HEAD_BYTES, sizeof old_size);
        memcpy(block, old, old_size < size ? old_size : size);
    }
    return block;
}

/* The world does not roll connections back, so there are none that last. */
static void with_arena(struct story *, struct hearsay_options *o, unsigned number)
{
    o->watch_connections = 0;
    if (number == 1) {
        o->allocator = (struct hearsay_allocator){.resize = resize_in_arena};
    }
}

static void send_an_event_and_roll_back(struct story *c)
{
    arena.used = 0;
    start_with(c, 3, with_arena);
    send_event(c, n1, "before", "");
    advance(c, seconds(10));

    snapshot = arena;
    send_event(c, n1, "undone", "");
    expect_heard_within(c, seconds(1), n2 | n3, "undone");
    advance(c, seconds(5));
    arena = snapshot;
    host_drain(host_of(c, n1));
}

STORY(an_event_right_after_a_rollback_is_dropped)
{
    send_an_event_and_roll_back(c);
    send_event(c, n1, "after", "");

    advance(c, seconds(60));
    expect_heard_times(c, n2 | n3, "after", 0);
}

STORY(an_event_some_seconds_after_a_rollback_arrives)
{
    send_an_event_and_roll_back(c);
    advance(c, seconds(10));

    send_event(c, n1, "after", "");
    expect_heard_within(c, seconds(5), n2 | n3, "after");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
