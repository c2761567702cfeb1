/* SPDX-License-Identifier: MIT
 *
 * What one member knows, all know seconds later, whatever was lost; and the dead stay dead.
 */
#include "lib/story.h"

static void cut_off_for_five_seconds(struct story *c, nodes who)
{
    cut(c, who, everyone);
    advance(c, seconds(1));
}

static void reconnect(struct story *c)
{
    advance(c, seconds(4));
    mend(c);
}

STORY(after_a_short_cut_a_member_knows_of_crashes_leaves_joins_and_tags)
{
    start(c, 30);
    advance(c, seconds(10));
    cut_off_for_five_seconds(c, n5);
    crash(c, n2);
    leave(c, n3);
    set_tag(c, n4, "role", "web");
    start_apart(c, 1);
    cut(c, n5, n(31));
    join(c, n(31), n1);
    reconnect(c);
    span began = time_of(c);
    expect_sees_within(c, seconds(5), n5, n2, DEAD);
    expect_sees_within(c, seconds(5), n5, n3, LEFT);
    expect_sees_within(c, seconds(5), n5, n(31), ALIVE);
    expect_tag_within(c, seconds(5), n5, n4, "role", "web");
    expect(c, time_of(c) - began <= seconds(5), "all of it within 5 s");
}

STORY(more_changes_than_a_sketch_holds_are_repaired_by_lists)
{
    start(c, 63);
    advance(c, seconds(10));
    cut_off_for_five_seconds(c, n1);
    for (unsigned i = 2; i <= 63; i++) {
        set_tag(c, n(i), "release", "2");
    }
    reconnect(c);
    advance(c, seconds(5));
    for (unsigned i = 2; i <= 63; i++) {
        expect_tag_within(c, 0, n1, n(i), "release", "2");
    }
}

static void sleep_through(struct story *c, nodes sleeper, void (*news)(struct story *c))
{
    start(c, 6);
    advance(c, seconds(5));
    freeze(c, sleeper);
    cut(c, sleeper, everyone);
    news(c);
    advance(c, seconds(90));
    unsigned joins = times_told(c, n1 | n2, HEARSAY_MEMBER_JOIN, n3 | n4);
    mend(c);
    thaw(c, sleeper);
    advance(c, seconds(40));
    expect(c, times_told(c, n1 | n2, HEARSAY_MEMBER_JOIN, n3 | n4) == joins, "nobody is told that a gone member has joined");
    expect_agree_within(c, 0, except(n3 | n4));
}

static void crash_and_leave(struct story *c)
{
    crash(c, n3);
    leave(c, n4);
    expect_sees_within(c, seconds(10), n1, n4, LEFT);
    crash(c, n4);
}

static void crash_and_prune(struct story *c)
{
    crash(c, n3 | n4);
    expect_sees_within(c, seconds(60), n1 | n2 | n5, n3 | n4, DEAD);
    forget_for_good(c, n1, n3 | n4);
}

STORY(a_member_that_slept_revives_nobody)
{
    sleep_through(c, n6, crash_and_leave);
}

STORY(a_member_that_slept_revives_nobody_who_was_pruned)
{
    sleep_through(c, n6, crash_and_prune);
}

STORY(a_tombstone_does_not_lock_out_a_member_that_starts_again)
{
    start(c, 6);
    for (unsigned i = 0; i < 5; i++) { /* its next life begins below this incarnation */
        set_tag(c, n5, "round", i % 2 == 0 ? "even" : "odd");
        set_tag(c, n6, "round", i % 2 == 0 ? "even" : "odd");
    }
    advance(c, seconds(2));
    crash(c, n5 | n6);
    advance(c, seconds(120));
    restart(c, n5);
    restart_at_new_address(c, n6);
    join(c, n5 | n6, n1);
    expect_converged_within(c, seconds(5));
}

STORY(equal_members_send_no_sketch)
{
    start(c, 10);
    advance(c, seconds(10));
    uint64_t before = counters_of(c, n1)->sketches;
    advance(c, seconds(120));
    expect(c, counters_of(c, n1)->sketches == before, "no sketch in a quiet cluster");
}

STORY(many_failed_members_do_not_delay_healing)
{
    start(c, 150);
    crash(c, except(n1 | n2));
    expect_agree_within(c, seconds(900), n1 | n2);
    advance(c, seconds(60)); /* their health recovers */
    cut(c, n1, n2);
    expect_sees_within(c, seconds(60), n1, n2, DEAD);
    advance(c, seconds(60));
    mend(c);
    expect_agree_within(c, seconds(15), n1 | n2);
}

STORY(survivors_of_a_scale_down_are_not_isolated)
{
    start(c, 24);
    advance(c, seconds(10));
    crash(c, except(n1 | n2 | n3));
    unsigned isolated = 0;
    for (unsigned second = 0; second < 20; second++) {
        advance(c, seconds(1));
        isolated += stats_of(c, n1).isolated_ms > 0 || stats_of(c, n2).isolated_ms > 0 || stats_of(c, n3).isolated_ms > 0;
    }
    expect(c, isolated <= 5, "isolated for 5 s at most, not %u s", isolated);
    expect_sees(c, n1 | n2 | n3, from_to(4, 24), DEAD);
}

STORY(the_last_survivor_is_not_isolated_once_the_others_are_removed)
{
    start(c, 3);
    switch_off(c, n2 | n3);
    expect_sees_within(c, seconds(60), n1, n2 | n3, DEAD);
    expect(c, stats_of(c, n1).isolated_ms > 0, "it is isolated while they may live");
    force_leave(c, n1, n2 | n3);
    advance(c, seconds(3));
    expect(c, stats_of(c, n1).isolated_ms == 0, "it is no longer isolated");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
