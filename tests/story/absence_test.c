/* SPDX-License-Identifier: MIT
 *
 * Members that return after the others have reaped them. Here that takes a minute instead of a day.
 */
#include "../lib/story.h"

#include <hearsay/cluster.h>
#include <hearsay/lifecycle.h>
#include <hearsay/problems.h>

#include <string.h>

#define LONG_AWAY seconds(300)
#define WEEK_MS (UINT64_C(7) * 86400000)

static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);
static unsigned untold_leaves;
static struct hearsay_address seed_addresses[3];

/* Seed number k is the first address of the host n(k + 1). */
static void resolve_seeds(void *context, struct host *host, const struct hearsay_event *event)
{
    if (event->type == HEARSAY_RESOLVE_SEED) {
        struct hearsay_target target = {.address = seed_addresses[event->number]};
        bool is_own = event->number == host->number;
        struct hearsay_resolved_seed seed = {event->ticket, (uint32_t)event->number, &target, !is_own, .has_own = is_own};
        hearsay_seed_resolved(host->node, host_now(host), &seed);
        return;
    }

    untold_leaves += event->type == HEARSAY_LEAVE_DONE && event->text != NULL;
    tell_story(context, host, event);
}

static void forgetful(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    o->reconnect_timeout_ms = o->tombstone_timeout_ms = 60000;
}

static void add_seeds(struct story *c, nodes who, enum hearsay_seed_kind kind, unsigned seeds)
{
    struct host *host = host_of(c, who);
    expect(c, hearsay_add_seeds(host->node, host_now(host), kind, seeds, false, false, &(uint32_t){0}) == HEARSAY_OK, "it takes its seeds");
    host_drain(host);
}

static void prepare(struct story *c, unsigned count, unsigned seeds)
{
    untold_leaves = 0;
    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = resolve_seeds;
    start_apart_with(c, count, forgetful);
    for (unsigned i = 0; i < seeds; i++) {
        seed_addresses[i] = world_address(host_of(c, n(i + 1))->place);
    }
}

static void join_seeds(struct story *c, unsigned count, unsigned seeds, uint32_t interval_ms)
{
    for (unsigned i = 1; i <= count; i++) {
        struct hearsay_node *node = host_of(c, n(i))->node;
        hearsay_set_cluster(node, (struct hearsay_cluster_id){1, 7}, HEARSAY_CLUSTER_KNOWN, NULL);
        if (interval_ms > 0) {
            hearsay_set_join_interval(node, interval_ms);
        }
        add_seeds(c, n(i), HEARSAY_SEEDS_REPEATED, seeds);
    }
    expect_converged_within(c, seconds(10));
    advance(c, seconds(10));
}

/* The first `seeds` hosts are the seeds of all. Without an interval, each joins once. */
static void begin(struct story *c, unsigned count, unsigned seeds, uint32_t interval_ms)
{
    prepare(c, count, seeds);
    join_seeds(c, count, seeds, interval_ms);
}

/* Does the node have a problem of this kind, with these words in its text? */
static bool reports(struct story *c, nodes who, const char *id, const char *words)
{
    struct hearsay_problems *list = hearsay_problems_create(NULL, NULL, NULL);
    hearsay_problems_check(list, host_now(host_of(c, who)), host_of(c, who)->node, NULL);

    bool is_found = false;
    for (const struct hearsay_problem *p = NULL; (p = hearsay_problems_next(list, p)) != NULL;) {
        is_found |= strcmp(p->kind->id, id) == 0 && strstr(p->text, words) != NULL;
    }
    hearsay_problems_destroy(list);
    return is_found;
}

static bool warns_of_seed(struct story *c, nodes who)
{
    return reports(c, who, "seed-lost", "");
}

static bool is_ready(struct story *c, nodes who)
{
    return hearsay_why_unready(host_of(c, who)->node) == NULL;
}

static void retire_first_seed(struct story *c, nodes by)
{
    struct host *host = host_of(c, by);
    expect(c, hearsay_force_leave(host->node, host_now(host), "n1", false) == HEARSAY_ERR_UNKNOWN_MEMBER, "n1 has been reaped");
    host_drain(host);
    advance(c, seconds(5));
}

/* ---- outages ---- */

STORY(two_sites_that_have_reaped_each_other_warn_and_merge_again)
{
    begin(c, 4, 2, 5000);
    partition(c, n1 | n3, n2 | n4);
    advance(c, LONG_AWAY);
    expect_sees(c, n1 | n3, n2 | n4, NONE);
    expect(c, warns_of_seed(c, n1) && warns_of_seed(c, n4), "both sites warn");

    mend(c);
    expect_converged_within(c, seconds(30));
    expect(c, !warns_of_seed(c, n1) && !warns_of_seed(c, n4), "the warnings end");
}

STORY(a_host_that_joined_once_stays_isolated_and_returns)
{
    begin(c, 5, 1, 0);
    cut(c, n5, everyone);
    advance(c, LONG_AWAY);
    expect_sees(c, n5, except(n5), NONE);
    expect(c, stats_of(c, n5).isolated_ms > 0, "it is still isolated");

    mend(c);
    expect_converged_within(c, seconds(30));
    expect_told_within(c, seconds(5), n5, HEARSAY_ISOLATION_OVER, nobody);
    expect(c, times_told(c, n5, HEARSAY_ROUND_DONE, nobody) == 1, "its program hears of no round after the last");
}

STORY(force_leave_ends_the_isolation_and_the_warning_after_the_reap)
{
    begin(c, 5, 1, 5000);
    switch_off(c, n1);
    cut(c, n5, everyone);
    advance(c, LONG_AWAY);
    expect(c, stats_of(c, n5).isolated_ms > 0 && warns_of_seed(c, n3), "the seed is missed");

    retire_first_seed(c, n5);
    retire_first_seed(c, n2);
    expect(c, stats_of(c, n5).isolated_ms == 0 && !warns_of_seed(c, n5) && !warns_of_seed(c, n3), "nobody misses it any more");
}

STORY(a_seed_that_has_left_is_not_lost)
{
    begin(c, 6, 1, 5000);
    leave(c, n1);
    advance(c, seconds(10));
    crash(c, n1);
    cut(c, n5, everyone);
    advance(c, LONG_AWAY);
    expect(c, stats_of(c, n5).isolated_ms == 0 && !warns_of_seed(c, n5) && !warns_of_seed(c, n3), "nobody misses it");
}

/* Seeds are often configured by a public address, and advertise a private one. */
STORY(a_seed_that_has_left_is_not_blamed_on_a_worker)
{
    prepare(c, 5, 3);
    for (unsigned i = 1; i <= 3; i++) {
        crash(c, n(i));
        host_swap_addresses(host_of(c, n(i)));
        restart(c, n(i));
    }
    join_seeds(c, 5, 3, 5000);

    leave(c, n3);
    advance(c, seconds(10));
    crash(c, n3 | n5);
    advance(c, LONG_AWAY);
    expect_sees(c, n4, n5, NONE);
    expect(c, !warns_of_seed(c, n1) && !warns_of_seed(c, n4), "two of three seeds are enough");
}

STORY(a_group_does_not_miss_the_replaced_seed_of_a_finished_join)
{
    begin(c, 4, 1, 0);
    start_apart_with(c, 1, forgetful);
    hearsay_set_join_interval(host_of(c, n5)->node, 5000);
    add_seeds(c, n5, HEARSAY_SEEDS_REQUIRED, 1); /* as an agent does with --join */
    expect_converged_within(c, seconds(10));

    switch_off(c, n1);
    advance(c, LONG_AWAY);
    expect(c, !warns_of_seed(c, n2) && !warns_of_seed(c, n5), "neither the program nor the agent warns");
}

STORY(a_host_that_joined_once_follows_the_name_of_its_lost_seed)
{
    begin(c, 3, 1, 0);
    partition(c, n3, n1 | n2);
    crash(c, n1);
    restart_at_new_address(c, n1);
    join(c, n1, n2);
    seed_addresses[0] = world_address(host_of(c, n1)->place);
    advance(c, LONG_AWAY);
    expect(c, warns_of_seed(c, n3), "it misses its seed");

    mend(c);
    expect_converged_within(c, seconds(40));
}

STORY(a_lone_node_joins_the_replacement_of_its_lost_seed)
{
    begin(c, 2, 1, 5000);
    start_apart(c, 1);
    crash(c, n1 | n3);
    advance(c, LONG_AWAY);

    restart_at_address_of(c, n3, n1);
    expect_agree_within(c, seconds(30), n2 | n3);
}

/* The crashed `who` starts empty at the address of the only seed, and n4 joins it before the seed's former peers do. */
static void let_a_newcomer_come_first(struct story *c, nodes who, enum hearsay_data data)
{
    begin(c, 3, 1, 5000);
    start_apart(c, 2);
    crash(c, n1 | n5);
    advance(c, seconds(30));

    if (who == n1) {
        restart(c, n1);
    } else {
        restart_at_address_of(c, who, n1);
    }
    hearsay_set_cluster(host_of(c, who)->node, (struct hearsay_cluster_id){host_wall_ms(host_of(c, who)), 8}, HEARSAY_CLUSTER_NEW, NULL);
    hearsay_describe_data(host_of(c, who)->node, data, NULL);

    partition(c, who | n4, n2 | n3);
    hearsay_describe_data(host_of(c, n4)->node, HEARSAY_DATA_NONE, NULL);
    join(c, n4, who);
    expect_agree_within(c, seconds(5), who | n4);
    mend(c);
}

STORY(a_group_returns_to_its_wiped_seed_that_a_newcomer_has_joined_first)
{
    let_a_newcomer_come_first(c, n1, HEARSAY_DATA_NONE);
    expect_converged_within(c, seconds(45));
}

STORY(a_group_refuses_an_empty_cluster_without_the_name_of_its_seed)
{
    let_a_newcomer_come_first(c, n5, HEARSAY_DATA_NONE);
    expect_never_sees_for(c, LONG_AWAY, n2 | n3, n4 | n5, ALIVE);
}

STORY(a_group_refuses_a_cluster_with_data_that_has_the_name_of_its_seed)
{
    let_a_newcomer_come_first(c, n1, HEARSAY_DATA_HELD);
    expect_never_sees_for(c, LONG_AWAY, n2 | n3, n1 | n4, ALIVE);
}

/* n1, the only seed of n2 and n3, moves to the cluster of n4 and n5, which stores nothing. Only a leave tells when exactly n1 was lost. */
static void move_the_only_seed(struct story *c, bool leaves)
{
    begin(c, 3, 1, 5000);
    start_apart(c, 2);
    struct hearsay_cluster_id id = {leaves ? host_wall_ms(host_of(c, n4)) : 2, 8};
    for (unsigned i = 4; i <= 5; i++) {
        hearsay_set_cluster(host_of(c, n(i))->node, id, HEARSAY_CLUSTER_KNOWN, NULL);
        hearsay_describe_data(host_of(c, n(i))->node, HEARSAY_DATA_NONE, NULL);
    }
    join(c, n5, n4);
    advance(c, seconds(10));

    if (leaves) {
        leave(c, n1);
        advance(c, seconds(10));
    }
    crash(c, n1);
    advance(c, seconds(20));

    partition(c, n1 | n4 | n5, n2 | n3); /* they would join n1 in the moment in which it is alone */
    restart(c, n1);
    hearsay_set_cluster(host_of(c, n1)->node, (struct hearsay_cluster_id){3, 9}, HEARSAY_CLUSTER_NEW, NULL);
    hearsay_describe_data(host_of(c, n1)->node, HEARSAY_DATA_NONE, NULL);
    join(c, n1, n4);
    expect_agree_within(c, seconds(5), n1 | n4 | n5);
    mend(c);
}

STORY(a_group_does_not_follow_its_seed_that_has_moved_to_a_cluster_without_data)
{
    move_the_only_seed(c, true);
    expect_never_sees_for(c, seconds(120), n2 | n3, n4 | n5, ALIVE);
}

STORY(a_group_refuses_an_older_cluster_without_data_at_the_name_and_address_of_its_failed_seed)
{
    move_the_only_seed(c, false);
    expect_never_sees_for(c, seconds(120), n2 | n3, n4 | n5, ALIVE);
}

/* That cluster is as new and as empty as the group of a wiped seed would be. But the seed has joined it itself. */
STORY(a_group_does_not_follow_its_former_seed_into_a_new_cluster_that_it_has_joined)
{
    begin(c, 3, 1, 5000);
    leave(c, n1);
    advance(c, seconds(10));
    crash(c, n1);
    advance(c, seconds(1)); /* a faster move is a known limitation: see tests/limits/clusters_test.c */
    start_apart(c, 1);

    partition(c, n1 | n4, n2 | n3);
    restart(c, n1);
    for (unsigned i = 1; i <= 4; i += 3) {
        struct host *host = host_of(c, n(i));
        hearsay_set_cluster(host->node, (struct hearsay_cluster_id){host_wall_ms(host), 8 + i}, HEARSAY_CLUSTER_NEW, NULL);
        hearsay_describe_data(host->node, HEARSAY_DATA_NONE, NULL);
    }
    join(c, n1, n4);
    expect_agree_within(c, seconds(5), n1 | n4);

    mend(c);
    expect_never_sees_for(c, LONG_AWAY, n2 | n3, n4, ALIVE);
}

STORY(a_host_that_joined_once_refuses_a_lone_stranger_with_data)
{
    begin(c, 2, 1, 0);
    start_apart(c, 1);
    crash(c, n1 | n3);
    advance(c, LONG_AWAY);

    restart_at_address_of(c, n3, n1);
    hearsay_set_cluster(host_of(c, n3)->node, (struct hearsay_cluster_id){2, 8}, HEARSAY_CLUSTER_KNOWN, NULL);
    send_event(c, n3, "theirs", "");
    expect_never_sees_for(c, seconds(60), n2, n3, ALIVE);
    expect(c, counters_of(c, n2)->drop_foreign > 0, "it has met the stranger");
    expect(c, reports(c, n2, "seed-lost", "answers, but looks like another cluster"), "it says why it stays alone");

    join(c, n2, n3);
    expect_agree_within(c, seconds(10), n2 | n3);
}

STORY(a_stranded_node_refuses_the_cluster_at_the_address_of_a_seed_that_has_left)
{
    begin(c, 3, 2, 0);
    start_apart(c, 2);
    leave(c, n1);
    advance(c, seconds(10));
    crash(c, n1 | n4);
    restart_at_address_of(c, n4, n1);
    join(c, n5, n4);
    advance(c, LONG_AWAY);

    crash(c, n2);
    expect_never_sees_for(c, LONG_AWAY, n3, n4 | n5, ALIVE);
}

STORY(a_program_whose_only_join_has_failed_says_so_until_it_has_a_member)
{
    begin(c, 2, 1, 0);
    start_apart(c, 1);
    expect(c, !reports(c, n3, "alone", ""), "a node that has tried no join has no problem");

    crash(c, n1);
    add_seeds(c, n3, HEARSAY_SEEDS_REPEATED, 1);
    advance(c, LONG_AWAY);
    expect(c, reports(c, n3, "alone", "cannot join through") && is_ready(c, n3), "it names the failure, and stays ready");

    join(c, n2, n3);
    expect_agree_within(c, seconds(10), n2 | n3);
    expect(c, !reports(c, n3, "alone", ""), "the problem ends");
}

/* ---- suspensions ---- */

static void reaping_at_once(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    o->reconnect_timeout_ms = 0;
}

STORY(a_brief_pause_keeps_the_members_however_soon_they_are_reaped)
{
    start_with(c, 3, reaping_at_once);
    freeze(c, n3);
    advance(c, seconds(3));
    thaw(c, n3);
    advance(c, seconds(5));
    expect(c, times_told(c, n3, HEARSAY_MEMBER_JOIN, n1) == 1, "its program hears of no second join");
}

STORY(a_waking_host_revives_nobody_and_learns_who_is_gone)
{
    begin(c, 5, 1, 0);
    freeze(c, n5);
    cut(c, n5, everyone);
    crash(c, n4);
    expect_sees_within(c, seconds(30), n1, n4, DEAD);
    forget_for_good(c, n1, n4);
    advance(c, LONG_AWAY);

    thaw(c, n5);
    advance(c, seconds(1));
    expect(c, hearsay_why_unready(host_of(c, n5)->node) != NULL, "it is not ready before it has joined");
    mend(c);
    expect_converged_within(c, seconds(8));
    expect_never_sees_for(c, seconds(90), n1 | n2 | n3, n4, ALIVE);

    expect(c, times_told(c, n5, HEARSAY_MEMBER_FAILED, n4) == 1, "its program hears that n4 is gone");
    expect_never_told(c, n5, HEARSAY_MEMBER_FAILED, n1 | n2 | n3);
}

static void wake_after_a_week(struct story *c, nodes who)
{
    hearsay_store_resumed(host_of(c, who)->node, host_now(host_of(c, who)), WEEK_MS);
    host_drain(host_of(c, who));
}

STORY(a_cluster_that_was_suspended_as_a_whole_meets_again)
{
    begin(c, 5, 1, 0);
    for (unsigned i = 1; i <= 5; i++) {
        wake_after_a_week(c, n(i));
    }
    expect_converged_within(c, seconds(5));
    advance(c, seconds(30));
    expect_never_told(c, everyone, HEARSAY_MEMBER_FAILED, nobody);
}

STORY(a_host_that_wakes_before_its_network_fails_no_healthy_member)
{
    begin(c, 16, 2, 5000);
    cut(c, n(16), everyone);
    wake_after_a_week(c, n(16));
    advance(c, seconds(15));
    expect(c, !is_ready(c, n(16)), "it is not ready before it has joined");

    mend(c);
    expect_converged_within(c, seconds(15));
    advance(c, seconds(30));
    expect_never_told(c, n(16), HEARSAY_MEMBER_FAILED, nobody);
}

STORY(a_host_that_wakes_without_a_network_reports_its_members_in_the_end)
{
    begin(c, 16, 2, 5000);
    cut(c, n(16), everyone);
    wake_after_a_week(c, n(16));
    expect_told_within(c, seconds(40), n(16), HEARSAY_MEMBER_FAILED, n1);
}

STORY(the_woken_half_of_a_pair_is_ready_and_finds_the_other)
{
    begin(c, 2, 1, 5000);
    cut(c, n2, everyone);
    wake_after_a_week(c, n2);
    advance(c, LONG_AWAY);
    expect(c, is_ready(c, n2), "it is ready, as the survivor of a pair is");

    mend(c);
    expect_converged_within(c, seconds(15));
}

STORY(a_waking_host_does_not_miss_a_seed_that_has_left_meanwhile)
{
    begin(c, 4, 2, 5000);
    freeze(c, n4);
    cut(c, n4, everyone);
    leave(c, n1);
    advance(c, seconds(10));
    crash(c, n1);
    advance(c, LONG_AWAY);

    mend(c);
    thaw(c, n4);
    advance(c, seconds(30));
    expect_sees(c, n4, n2 | n3, ALIVE);
    expect(c, !warns_of_seed(c, n4), "the other seed is enough");
}

STORY(a_site_that_wakes_without_its_uplink_warns)
{
    begin(c, 5, 1, 5000);
    partition(c, n1 | n2 | n3, n4 | n5);
    wake_after_a_week(c, n4);
    wake_after_a_week(c, n5);
    advance(c, LONG_AWAY);
    expect(c, warns_of_seed(c, n4) && warns_of_seed(c, n5), "it misses its seed");

    mend(c);
    expect_converged_within(c, seconds(30));
    expect(c, !warns_of_seed(c, n4), "the warning ends");
}

STORY(a_host_that_was_cut_off_before_its_suspension_keeps_no_failed_member)
{
    begin(c, 4, 1, 0);
    cut(c, n4, everyone);
    expect_sees_within(c, seconds(55), n4, except(n4), DEAD);
    switch_off(c, n3);

    wake_after_a_week(c, n4);
    expect_sees(c, n4, n3, NONE);
    mend(c);
    expect_sees_within(c, seconds(30), n4, n1 | n2, ALIVE);
}

STORY(force_leave_ends_the_wait_of_a_waking_host)
{
    begin(c, 3, 1, 30000);
    switch_off(c, n1 | n2);
    wake_after_a_week(c, n3);
    advance(c, LONG_AWAY);
    expect(c, hearsay_why_unready(host_of(c, n3)->node) != NULL, "it waits for its seed");

    retire_first_seed(c, n3);
    advance(c, seconds(15));
    expect(c, hearsay_why_unready(host_of(c, n3)->node) == NULL, "it is ready");
}

STORY(a_waking_sender_passes_on_only_what_had_reached_nobody)
{
    begin(c, 3, 1, 5000);
    cut(c, n3, everyone);
    send_event(c, n1, "old", "");
    expect_told_within(c, ms(50), n1, HEARSAY_EVENTS_CONFIRMED, nobody);
    switch_off(c, n2);
    send_event(c, n1, "unsent", "");
    advance(c, seconds(30));

    wake_after_a_week(c, n1);
    mend(c);
    expect_heard_within(c, seconds(90), n3, "unsent");
    expect_heard_times(c, n3, "old", 0);
}

/* ---- leaving ---- */

STORY(a_leave_during_a_rejoin_reaches_the_cluster)
{
    begin(c, 3, 1, 0);
    set_tag(c, n3, "role", "web");
    advance(c, seconds(2));
    crash(c, n3);
    advance(c, seconds(20));

    restart(c, n3);
    join_former(c, n3, n1, n1);
    leave(c, n3);
    expect_told_within(c, seconds(8), n3, HEARSAY_LEAVE_DONE, nobody);
    expect_sees(c, n1 | n2, n3, LEFT);
    expect(c, untold_leaves == 0, "it has told somebody");
}

STORY(a_leave_just_after_a_cut_reaches_the_cluster_and_one_during_it_says_so)
{
    begin(c, 3, 1, 0);
    cut(c, n2 | n3, everyone);
    advance(c, seconds(45));
    leave(c, n2);
    expect_told_within(c, seconds(3), n2, HEARSAY_LEAVE_DONE, nobody);
    crash(c, n2);

    mend(c);
    leave(c, n3);
    expect_told_within(c, seconds(8), n3, HEARSAY_LEAVE_DONE, nobody);
    expect_sees(c, n1, n3, LEFT);
    expect(c, untold_leaves == 1, "only n2 has told nobody");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
