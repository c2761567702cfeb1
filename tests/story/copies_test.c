/* SPDX-License-Identifier: MIT
 *
 * Writes that wait for copies, while others write the same key.
 */
#include "../lib/store_story.h"

static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);
static unsigned confirmed, replaced, timed_out;

static void count_outcome(void *context, struct host *host, const struct hearsay_event *event)
{
    if (event->type == HEARSAY_PUT_DONE && event->is_ok) {
        confirmed++;
    } else if (event->type == HEARSAY_PUT_DONE) {
        *(strstr(event->text, "a newer write came") == event->text ? &replaced : &timed_out) += 1;
    }
    tell_story(context, host, event);
}

static void start_stores(struct story *c, unsigned count)
{
    confirmed = replaced = timed_out = 0;
    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = count_outcome;

    start_with(c, count, with_disk);
    for (unsigned i = 1; i <= count; i++) {
        host_of(c, n(i))->is_disk_sound = true;
    }
    advance(c, seconds(20));
}

STORY(the_same_write_from_five_nodes_gets_its_copies_everywhere)
{
    start_stores(c, 5);
    host_of(c, n1)->disk_delay_us = 300000; /* a newer write overtakes its own on the way to the disk */
    for (unsigned i = 1; i <= 5; i++) {
        expect(c, try_put(c, n(i), 0, 10, 5) == HEARSAY_OK, "it writes");
    }

    advance(c, seconds(3));
    expect(c, confirmed == 5, "all five are confirmed, not %u", confirmed);
}

STORY(a_replaced_write_without_its_copies_fails_with_its_own_error)
{
    start_stores(c, 3);
    switch_off(c, n3);
    expect(c, try_put(c, n1, 0, 10, 3) == HEARSAY_OK, "it writes");
    advance(c, ms(100));
    expect(c, try_put(c, n2, 0, 20, 3) == HEARSAY_OK, "another node replaces the value");

    advance(c, seconds(30));
    expect(c, confirmed == 0 && replaced == 1 && timed_out == 1, "only the newer write counts as timed out");
}

STORY(each_of_many_waiting_writes_gets_one_outcome)
{
    enum { WRITES = 20000 };
    start_stores(c, 2);
    cut(c, n1, n2);
    for (unsigned key = 0; key < WRITES; key++) {
        expect(c, try_put(c, n1, key, 10, 2) == HEARSAY_OK, "it writes");
    }

    advance(c, ms(500));
    mend(c);
    advance(c, seconds(30));
    expect(c, confirmed > 0 && confirmed + timed_out == WRITES, "%u are confirmed and %u have timed out", confirmed, timed_out);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
