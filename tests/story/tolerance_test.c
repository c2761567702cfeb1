/* SPDX-License-Identifier: MIT
 *
 * With the defaults, a virtual machine may pause without being declared failed. Unlike a paused process it accepts no connections either,
 * so nothing tells it from a host without power. A detector that gives its verdicts sooner therefore fails these stories.
 */
#include "lib/story.h"

/* Each pause hits another member, at another point of the others' rounds. */
static void pause_machines(struct story *c, unsigned members, span length, unsigned pauses)
{
    start(c, members);
    advance(c, seconds(10));

    for (unsigned i = 0; i < pauses; i++) {
        nodes machine = n(1 + i % members);

        cut(c, machine, everyone);
        freeze(c, machine);
        advance(c, length);
        mend(c);
        thaw(c, machine);
        advance(c, seconds(10.3));

        expect(c, times_told(c, everyone, HEARSAY_MEMBER_FAILED, nobody) == 0, "pause %u is no failure", i + 1);
        expect_converged_within(c, 0);
    }
    expect(c, times_told(c, everyone, HEARSAY_MEMBER_SUSPECT, nobody) > 0, "the pauses were long enough for suspicions");
}

STORY(a_machine_among_five_may_pause_for_four_seconds)
{
    pause_machines(c, 5, seconds(4), 10);
}

STORY(a_machine_among_twenty_may_pause_for_five_and_a_half_seconds)
{
    pause_machines(c, 20, seconds(5.5), 10);
}

STORY(a_machine_among_a_hundred_may_pause_for_eight_seconds)
{
    pause_machines(c, 100, seconds(8), 3);
}

STORY(a_machine_among_two_hundred_may_pause_for_eight_seconds)
{
    pause_machines(c, 200, seconds(8), 1);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
