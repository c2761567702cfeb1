/* SPDX-License-Identifier: MIT
 *
 * Stories of gossip alone. Repair would hide its faults, so repair and exchanges of lists are off. Serf's agents have only this path.
 */
#include "lib/story.h"

#include <stdio.h>

static void without_repair(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c, (void)number;
    options->announce_abilities = 0;
    options->push_pull_interval_ms = 3600000;
}

STORY(an_order_to_leave_is_passed_on)
{
    start_with(c, 5, without_repair);
    crash(c, n3);
    expect_sees_within(c, seconds(40), except(n3), n3, DEAD);
    cut(c, n1, n5);
    force_leave(c, n1, n3);
    expect_sees_within(c, seconds(1), except(n3), n3, LEFT);
}

STORY(an_event_is_heard_once_although_many_copies_come)
{
    start_with(c, 5, without_repair);
    send_event(c, n1, "deploy", "");
    advance(c, seconds(3));
    expect_heard_times(c, everyone, "deploy", 1);
}

static void with_a_short_memory(struct story *c, struct hearsay_options *options, unsigned number)
{
    without_repair(c, options, number);
    options->event_buffer = 64;
}

STORY(the_sender_of_a_burst_still_hears_the_others)
{
    start_with(c, 3, with_a_short_memory);
    advance(c, seconds(5));
    for (unsigned i = 1; i <= 200; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "burst %u", i);
        send_event(c, n1, name, "");
    }
    send_event(c, n2, "meanwhile", "");
    expect_heard_within(c, seconds(5), everyone, "meanwhile");
    expect_heard_within(c, seconds(20), everyone, "burst 200");
}

STORY(two_lives_with_one_incarnation_are_told_apart)
{
    start_with(c, 3, without_repair);
    cut(c, n1, n2 | n3);
    set_tag(c, n3, "colour", "old");
    expect_tag_within(c, seconds(2), n2, n3, "colour", "old");
    advance(c, ms(700)); /* n2 stops telling it on */
    crash(c, n3);
    mend(c);
    restart(c, n3);
    join(c, n3, n1);
    expect_joined_within(c, seconds(1), n3);
    set_tag(c, n3, "colour", "new");
    expect_tag_within(c, seconds(2), everyone, n3, "colour", "new");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
