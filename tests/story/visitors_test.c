/* SPDX-License-Identifier: MIT
 *
 * A member goes before it has delivered all its keys. The others do without a newcomer's keys, but not without those of the cluster.
 */
#include "../lib/store_story.h"

#define KEYS 2500

static const struct link slow = {.latency_us = 1000, .bytes_per_second = 125000};

static void with_memberlist(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->personality = HEARSAY_MEMBERLIST;
}

static void slow_down(struct story *c, nodes who)
{
    host_of(c, who)->link = &slow;
    host_of(c, who)->link_way = WAY_OUT;
}

static void leave_for_good(struct story *c, nodes who)
{
    leave(c, who);
    expect_told_within(c, seconds(9), who, HEARSAY_LEAVE_DONE, nobody);
    crash(c, who);
}

static void expect_only_a_part(struct story *c, nodes who)
{
    expect(c, store_of(c, who).entries < KEYS, "it has only a part of the keys");
}

/* n3 writes its keys alone, and then joins over a slow link. */
static void begin_visit(struct story *c, amend_options *amend)
{
    start_with(c, 2, amend);
    put_keys(c, n1, KEYS, 100, 20, 0);
    advance(c, seconds(20));

    start_apart_with(c, 1, amend);
    slow_down(c, n3);
    put_keys(c, n3, 0, KEYS, 1000, 0);
    advance(c, seconds(4));
    join(c, n3, n1);
    advance(c, seconds(2));
}

STORY(the_others_stay_ready_when_a_newcomer_leaves_halfway)
{
    begin_visit(c, with_store);
    leave_for_good(c, n3);
    advance(c, seconds(5));

    for (unsigned i = 0; i < 120; i++) {
        expect(c, is_ready(c, n1) && is_ready(c, n2), "both are ready");
        advance(c, seconds(1));
    }
    expect_only_a_part(c, n1);
}

STORY(force_leave_gives_up_a_crashed_newcomer_even_an_hour_later)
{
    begin_visit(c, with_store);
    switch_off(c, n3);
    advance(c, seconds(3600));
    expect(c, store_of(c, n1).entries == store_of(c, n2).entries, "no repair with n3 keeps the two from repairing each other");
    expect(c, shows_problem_after(c, seconds(15), n1, "store-incomplete", "force-leave"), "the problem names the step");
    expect(c, shows_problem_after(c, seconds(15), n1, "store-incomplete", "n3"), "and the member");

    force_leave(c, n2, n3);
    advance(c, seconds(5));
    expect(c, is_ready(c, n1) && is_ready(c, n2), "both are ready");
}

STORY(without_force_leave_a_crashed_newcomer_is_given_up_by_itself)
{
    begin_visit(c, with_memberlist);
    switch_off(c, n3);
    advance(c, seconds(120));
    expect_only_a_part(c, n1);
    expect(c, is_ready(c, n1) && is_ready(c, n2), "both are ready");
}

STORY(a_new_node_stays_unready_if_its_source_leaves_halfway)
{
    start_with(c, 1, with_store);
    put_keys(c, n1, 0, KEYS, 1000, 0);
    advance(c, seconds(20));

    slow_down(c, n1);
    start_apart_with(c, 1, with_store);
    join(c, n2, n1);
    advance(c, seconds(2));
    leave_for_good(c, n1);

    advance(c, seconds(120));
    expect_only_a_part(c, n2);
    expect(c, !is_ready(c, n2), "it is not ready");
    expect(c, !shows_problem_after(c, seconds(15), n2, "store-incomplete", "force-leave"), "force-leave is no remedy");
}

STORY(an_empty_seed_stays_unready_if_a_restarted_member_leaves_halfway)
{
    start_with(c, 2, with_disk);
    host_of(c, n2)->is_disk_sound = true;
    put_keys(c, n2, 0, KEYS, 1000, ms(2));
    advance(c, seconds(30));
    crash(c, everyone);
    disk_wipe(&host_of(c, n1)->disk);

    restart(c, n1);
    advance(c, seconds(15));
    slow_down(c, n2);
    restart(c, n2);
    join(c, n2, n1);
    advance(c, seconds(2));
    leave_for_good(c, n2);

    advance(c, seconds(120));
    expect_only_a_part(c, n1);
    expect(c, !is_ready(c, n1), "it is not ready");
}

/* n3 is new to n1, but its keys are those of the cluster. */
STORY(a_member_that_was_cut_off_stays_unready_if_a_replacement_leaves_halfway)
{
    start_with(c, 2, with_store);
    put_keys(c, n1, KEYS, 100, 20, 0);
    advance(c, seconds(20));

    start_apart_with(c, 1, with_store);
    partition(c, n1, n2 | n3);
    put_keys(c, n2, 0, KEYS, 1000, 0);
    join(c, n3, n2);
    advance(c, seconds(60));
    leave_for_good(c, n2);

    slow_down(c, n3);
    mend(c);
    join(c, n3, n1);
    advance(c, seconds(4));
    leave_for_good(c, n3);

    advance(c, seconds(120));
    expect_only_a_part(c, n1);
    expect(c, !is_ready(c, n1), "it is not ready");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
