/* SPDX-License-Identifier: MIT
 *
 * A node that leaves hands its last writes over, or says that it could not. values_test.c has the stories with large values.
 */
#include "../lib/story.h"

#include "core/base/bytes.h"
#include <hearsay/lifecycle.h>
#include <hearsay/store.h>

#include <stdio.h>

#define SLOW 250000       /* bytes per second: 2 Mbit/s */
#define PLAIN_LEAVE_S 3   /* a leave without writes ends within this time, even among two nodes … */
#define WHOLE_LEAVE_S 8.5 /* … and the agent gives up after this one */

static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);
static bool has_warned;

static void note_leave(void *context, struct host *host, const struct hearsay_event *event)
{
    has_warned = event->type == HEARSAY_LEAVE_DONE ? event->change != 0 : has_warned;
    tell_story(context, host, event);
}

static void with_store(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    o->store = 1;
}

/* As `sim advise --cheapest` recommends. */
static void with_cheap_store(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_eager = 0;
    o->store_fanout = 1;
    o->store_interval_ms = 3000;
}

static void with_cheap_store_of_memberlist(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_cheap_store(c, o, number);
    o->personality = HEARSAY_MEMBERLIST;
}

static void with_memberlist_and_two_stores(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_cheap_store_of_memberlist(c, o, number);
    o->store = number > 1;
}

static void with_one_disk(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_cheap_store(c, o, number);
    o->store_durable = number == 1;
}

static void with_one_store(struct story *, struct hearsay_options *o, unsigned number)
{
    o->store = number == 1;
}

static void start_stores(struct story *c, unsigned count, amend_options *amend)
{
    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = note_leave;
    start_with(c, count, amend);
    advance(c, seconds(20));
}

static void write_keys(struct story *c, nodes who, unsigned first, unsigned count)
{
    static const uint8_t value[200];
    struct host *host = host_of(c, who);
    for (unsigned i = first; i < first + count; i++) {
        char key[16];
        (void)snprintf(key, sizeof key, "key/%u", i);
        hearsay_err err = hearsay_put(host->node, host_now(host), bytes_of_string(key), bytes_of(value, sizeof value), 0, 1, NULL);
        expect(c, err == HEARSAY_OK, "it writes");
    }
    host_drain(host);
}

static unsigned keys_of(struct story *c, nodes who)
{
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(host_of(c, who)->node, &stats);
    return (unsigned)stats.entries;
}

static void expect_keys_within(struct story *c, span time, nodes who, unsigned count)
{
    for (span until = time_of(c) + time; keys_of(c, who) < count; advance(c, ms(100))) {
        expect(c, time_of(c) < until, "it has %u keys, not %u", count, keys_of(c, who));
    }
}

/* The process then ends. */
static void finish_leave(struct story *c, nodes who, double most_s, bool warns)
{
    expect_told_within(c, seconds(most_s), who, HEARSAY_LEAVE_DONE, nobody);
    expect(c, has_warned == warns, warns ? "it warns of its writes" : "it does not warn");
    expect(c, hearsay_has_unconfirmed_writes(host_of(c, who)->node) == warns, "the call agrees with the event");
    switch_off(c, who);
}

static void third_has_disk(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_durable = number == 3;
}

/* n3 starts beside two members. Returns the ticket of its only seed, which the host has not resolved yet. */
static uint32_t start_job(struct story *c, amend_options *amend)
{
    uint32_t ticket = 0;
    start_stores(c, 2, with_store);
    start_apart_with(c, 1, amend);
    host_of(c, n3)->is_disk_sound = true;

    struct host *job = host_of(c, n3);
    expect(c, hearsay_add_seeds(job->node, host_now(job), HEARSAY_SEEDS_REPEATED, 1, true, false, &ticket) == HEARSAY_OK, "it has a seed");
    return ticket;
}

static void leave_and_resolve_late(struct story *c, uint32_t ticket)
{
    leave(c, n3);
    advance(c, ms(5300)); /* the first name server is down */

    struct host *job = host_of(c, n3);
    struct hearsay_target target = {.address = world_address(host_of(c, n1)->place)};
    hearsay_seed_resolved(job->node, host_now(job), &(struct hearsay_resolved_seed){ticket, .targets = &target, .target_count = 1});
    host_drain(job);
    finish_leave(c, n3, WHOLE_LEAVE_S - 5.3, false);
}

STORY(a_write_survives_a_leave_during_the_lookup_of_the_seed)
{
    uint32_t ticket = start_job(c, with_store);
    write_keys(c, n3, 0, 1);
    leave_and_resolve_late(c, ticket);
    expect_keys_within(c, seconds(10), n2, 1);
}

STORY(a_write_that_waits_for_the_disk_survives_a_leave_during_the_lookup_of_the_seed)
{
    uint32_t ticket = start_job(c, third_has_disk);
    write_keys(c, n3, 0, 1);
    leave_and_resolve_late(c, ticket);
    expect_keys_within(c, seconds(10), n2, 1);
}

STORY(an_event_survives_a_leave_during_the_lookup_of_the_seed)
{
    uint32_t ticket = start_job(c, with_store);
    send_event(c, n3, "done", "");
    leave_and_resolve_late(c, ticket);
    expect_heard_within(c, seconds(10), n1 | n2, "done");
}

STORY(only_a_job_with_news_waits_for_a_silent_name_server)
{
    (void)start_job(c, with_store);
    leave(c, n3);
    finish_leave(c, n3, 0.1, false);
}

STORY(a_job_warns_if_the_name_server_stays_silent)
{
    (void)start_job(c, with_store);
    write_keys(c, n3, 0, 1);
    leave(c, n3);
    finish_leave(c, n3, WHOLE_LEAVE_S, true);
}

STORY(a_write_without_eager_copies_survives_a_leave)
{
    start_stores(c, 5, with_cheap_store);
    write_keys(c, n5, 0, 1);
    leave(c, n5);
    finish_leave(c, n5, PLAIN_LEAVE_S, false);
    expect_keys_within(c, seconds(60), n1, 1);
}

STORY(a_write_survives_a_leave_with_the_protocol_of_memberlist)
{
    start_stores(c, 5, with_cheap_store_of_memberlist);
    write_keys(c, n5, 0, 1);
    leave(c, n5);
    finish_leave(c, n5, PLAIN_LEAVE_S, false);
    expect_keys_within(c, seconds(60), n1, 1);
}

STORY(a_delete_survives_a_leave)
{
    start_stores(c, 2, with_cheap_store);
    write_keys(c, n2, 0, 1);
    expect_keys_within(c, seconds(60), n1, 1);

    struct host *host = host_of(c, n2);
    expect(c, hearsay_delete(host->node, host_now(host), bytes_of_string("key/0"), 1, NULL) == HEARSAY_OK, "it deletes");
    leave(c, n2);
    finish_leave(c, n2, PLAIN_LEAVE_S, false);
    expect(c, keys_of(c, n1) == 0, "the key is gone");
}

STORY(a_write_that_still_waits_for_the_disk_goes_to_a_store_in_memory)
{
    start_stores(c, 2, with_one_disk);
    write_keys(c, n1, 0, 1);
    leave(c, n1);
    finish_leave(c, n1, PLAIN_LEAVE_S, false);
    expect_keys_within(c, 0, n2, 1);
}

STORY(an_import_without_eager_copies_survives_a_leave_and_packet_loss)
{
    start_stores(c, 3, with_cheap_store);
    lose(c, 0.02);
    write_keys(c, n3, 0, 10000);
    leave(c, n3);
    finish_leave(c, n3, WHOLE_LEAVE_S, false);
    expect_keys_within(c, seconds(120), n1, 10000);
}

static void with_rare_rounds(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_cheap_store(c, o, number);
    o->store_mode = HEARSAY_PUSH;
    o->store_interval_ms = 60000;
}

static nodes first_holder(struct story *c, nodes among)
{
    for (unsigned i = 1; i <= story_world(c)->host_count; i++) {
        if ((among & n(i)) != 0 && keys_of(c, n(i)) > 0) {
            return n(i);
        }
    }
    return nobody;
}

STORY(a_write_survives_several_leaves_in_a_row)
{
    start_stores(c, 5, with_rare_rounds);
    advance(c, seconds(120));
    write_keys(c, n5, 0, 1);

    nodes staying = everyone;
    for (unsigned i = 0; i < 4; i++) {
        nodes holder = first_holder(c, staying);
        leave(c, holder);
        finish_leave(c, holder, PLAIN_LEAVE_S, false);
        staying &= ~holder;
        expect(c, first_holder(c, staying) != nobody, "a member still has the key");
    }
}

STORY(members_that_leave_together_hand_over_to_the_one_that_stays)
{
    start_stores(c, 5, with_cheap_store);
    for (unsigned i = 2; i <= 5; i++) {
        write_keys(c, n(i), i, 1);
    }

    leave(c, except(n1));
    expect_told_within(c, seconds(3), except(n1), HEARSAY_LEAVE_DONE, nobody);
    expect_keys_within(c, 0, n1, 4);
}

STORY(members_that_leave_together_with_the_protocol_of_memberlist_are_no_heirs)
{
    start_stores(c, 5, with_cheap_store_of_memberlist);
    latency(c, ms(1), ms(1));
    write_keys(c, n5, 0, 1);
    leave(c, except(n1));
    expect_told_within(c, seconds(5), except(n1), HEARSAY_LEAVE_DONE, nobody);
    expect_keys_within(c, 0, n1, 1);
}

STORY(an_heir_hands_over_what_its_restarted_writer_has_lost)
{
    start_stores(c, 3, with_rare_rounds);
    advance(c, seconds(120));
    write_keys(c, n3, 0, 1);
    leave(c, n3);
    finish_leave(c, n3, PLAIN_LEAVE_S, false);

    nodes heir = first_holder(c, n1 | n2);
    restart(c, n3);
    join(c, n3, (n1 | n2) & ~heir);
    advance(c, ms(300));
    leave(c, heir);
    finish_leave(c, heir, PLAIN_LEAVE_S, false);
    expect(c, first_holder(c, except(heir)) != nobody, "a member still has the key");
}

STORY(a_rolling_restart_waits_for_the_store_that_has_returned_empty)
{
    start_stores(c, 2, with_store);
    write_keys(c, n1, 0, 4000);
    advance(c, seconds(20));
    story_world(c)->options.link.bytes_per_second = SLOW;
    leave(c, n2);
    finish_leave(c, n2, PLAIN_LEAVE_S, false);

    restart(c, n2);
    join(c, n2, n1);
    advance(c, ms(500));
    leave(c, n1);
    finish_leave(c, n1, WHOLE_LEAVE_S, false);
    expect_keys_within(c, 0, n2, 4000);
}

STORY(a_whole_cluster_stops_without_delay_or_warning)
{
    start_stores(c, 5, with_store);
    for (unsigned i = 1; i <= 5; i++) {
        write_keys(c, n(i), i, 1);
    }

    leave(c, everyone);
    expect_told_within(c, seconds(PLAIN_LEAVE_S), everyone, HEARSAY_LEAVE_DONE, nobody);
    for (unsigned i = 1; i <= 5; i++) {
        expect(c, !hearsay_has_unconfirmed_writes(host_of(c, n(i))->node), "n%u does not warn", i);
    }
}

static void write_with_copies(struct story *c, nodes who, uint32_t copies)
{
    struct host *host = host_of(c, who);
    hearsay_err err = hearsay_put(host->node, host_now(host), bytes_of_string("key"), bytes_of_string("value"), 0, copies, NULL);
    expect(c, err == HEARSAY_OK, "it writes");
    host_drain(host);
    advance(c, ms(10));
}

STORY(the_last_of_a_stack_does_not_wait_for_a_confirmed_write)
{
    start_stores(c, 9, with_store);
    leave(c, n1);
    expect_told_within(c, seconds(PLAIN_LEAVE_S), n1, HEARSAY_LEAVE_DONE, nobody);
    write_with_copies(c, n9, 3);

    switch_off(c, n1);
    crash(c, from_to(2, 8));
    leave(c, n9);
    finish_leave(c, n9, PLAIN_LEAVE_S + 1, false);
}

STORY(the_last_of_a_stack_does_not_warn_after_it_has_seen_the_others_crash)
{
    start_stores(c, 2, with_store);
    write_with_copies(c, n2, 2);
    crash(c, n1);
    expect_sees_within(c, seconds(10), n2, n1, DEAD);

    leave(c, n2);
    finish_leave(c, n2, PLAIN_LEAVE_S, false);
}

STORY(a_round_that_lists_a_write_confirms_it_for_the_last_of_a_stack)
{
    start_stores(c, 3, with_store);
    write_keys(c, n3, 0, 1);
    advance(c, seconds(2));

    crash(c, n1 | n2);
    leave(c, n3);
    finish_leave(c, n3, PLAIN_LEAVE_S, false);
}

STORY(a_write_that_nobody_has_waits_for_a_member_that_restarts)
{
    start_stores(c, 2, with_store);
    crash(c, n1);
    write_keys(c, n2, 0, 1);
    leave(c, n2);
    advance(c, seconds(2));

    restart(c, n1);
    join(c, n1, n2);
    finish_leave(c, n2, WHOLE_LEAVE_S, false);
    expect_keys_within(c, 0, n1, 1);
}

/* n2 confirms a write that n3 misses, and crashes. */
static void leave_beside_silent_member(struct story *c)
{
    start_stores(c, 3, with_store);
    cut(c, n3, everyone);
    write_with_copies(c, n1, 2);
    crash(c, n2);
    leave(c, n1);
}

STORY(a_confirmed_write_still_waits_for_a_silent_member)
{
    leave_beside_silent_member(c);
    advance(c, seconds(3));

    mend(c);
    finish_leave(c, n1, WHOLE_LEAVE_S - 3, false);
    expect_keys_within(c, 0, n3, 1);
}

STORY(a_confirmed_write_is_warned_of_if_a_member_stays_silent)
{
    leave_beside_silent_member(c);
    finish_leave(c, n1, WHOLE_LEAVE_S, true);
}

STORY(a_program_that_stops_at_once_is_not_warned_of_a_confirmed_write)
{
    start_stores(c, 3, with_store);
    write_with_copies(c, n3, 3);
    leave(c, n3);
    expect(c, !hearsay_has_unconfirmed_writes(host_of(c, n3)->node), "nothing is unconfirmed");
}

/* The only other store hangs while n3 leaves. */
static struct host *leave_beside_frozen_store(struct story *c)
{
    start_stores(c, 3, with_memberlist_and_two_stores);
    freeze(c, n2);
    write_keys(c, n3, 0, 1);
    leave(c, n3);
    advance(c, seconds(2));
    return host_of(c, n3);
}

STORY(a_leave_that_is_cut_short_is_no_failure_with_the_protocol_of_memberlist)
{
    struct host *host = leave_beside_frozen_store(c);
    hearsay_cut_leave_short(host->node, host_now(host));
    host_drain(host);
    switch_off(c, n3);
    expect_sees_within(c, seconds(1), n1, n3, LEFT);
}

STORY(flushing_events_does_not_end_the_hand_over)
{
    struct host *host = leave_beside_frozen_store(c);
    hearsay_flush_events(host->node, host_now(host));
    host_drain(host);
    advance(c, ms(500));
    expect_sees(c, n1, n3, ALIVE);

    thaw(c, n2);
    finish_leave(c, n3, 4, false);
    expect_keys_within(c, 0, n2, 1);
}

STORY(a_large_value_does_not_end_the_hand_over_of_small_ones_with_the_protocol_of_memberlist)
{
    static const uint8_t large[100000];
    start_stores(c, 3, with_cheap_store_of_memberlist);
    struct host *host = host_of(c, n3);
    write_keys(c, n3, 0, 2000);
    hearsay_err err = hearsay_put(host->node, host_now(host), bytes_of_string("large"), bytes_of(large, sizeof large), 0, 1, NULL);
    expect(c, err == HEARSAY_OK, "it writes");

    leave(c, n3);
    expect_told_within(c, seconds(WHOLE_LEAVE_S), n3, HEARSAY_LEAVE_DONE, nobody);
    switch_off(c, n3);
    expect_keys_within(c, seconds(60), n1, 2000);
}

STORY(a_job_writes_and_leaves_before_its_join_has_ended)
{
    start_stores(c, 8, with_store);
    start_apart_with(c, 1, with_store);
    join(c, n9, n1);
    write_keys(c, n9, 0, 1);
    leave(c, n9);
    finish_leave(c, n9, 3, false);
    expect_keys_within(c, seconds(1), n2, 1);
}

STORY(a_silent_member_is_passed_over)
{
    start_stores(c, 4, with_cheap_store);
    switch_off(c, n2 | n3);
    write_keys(c, n4, 0, 1);
    leave(c, n4);
    finish_leave(c, n4, 4, false);
    expect_keys_within(c, 0, n1, 1);
}

STORY(a_write_is_handed_over_after_a_short_cut)
{
    start_stores(c, 3, with_store);
    cut(c, n3, everyone);
    write_keys(c, n3, 0, 1);
    leave(c, n3);
    advance(c, seconds(3));

    mend(c);
    finish_leave(c, n3, 4, false);
    expect_keys_within(c, seconds(1), n1, 1);
}

STORY(a_leaver_that_stays_cut_off_warns)
{
    start_stores(c, 3, with_store);
    cut(c, n3, everyone);
    write_keys(c, n3, 0, 1);
    leave(c, n3);
    finish_leave(c, n3, WHOLE_LEAVE_S, true);
}

STORY(old_writes_need_no_confirmation)
{
    start_stores(c, 3, with_store);
    write_keys(c, n3, 0, 100);
    advance(c, seconds(10));

    cut(c, n3, everyone);
    leave(c, n3);
    finish_leave(c, n3, PLAIN_LEAVE_S, false);
}

STORY(an_import_over_a_slow_link_gets_the_whole_time)
{
    start_stores(c, 2, with_store);
    story_world(c)->options.link.bytes_per_second = SLOW;
    write_keys(c, n2, 0, 5500);
    leave(c, n2);
    finish_leave(c, n2, WHOLE_LEAVE_S, false);
    expect_keys_within(c, 0, n1, 5500);
}

STORY(an_import_that_is_too_long_for_the_leave_is_reported)
{
    start_stores(c, 3, with_store);
    story_world(c)->options.link.bytes_per_second = SLOW;
    write_keys(c, n3, 0, 20000);
    leave(c, n3);
    finish_leave(c, n3, WHOLE_LEAVE_S, true);
}

STORY(an_import_that_has_arrived_does_not_delay_a_distant_leave)
{
    start_stores(c, 3, with_store);
    latency(c, ms(50), 0);
    write_keys(c, n3, 0, 10000);
    expect_keys_within(c, seconds(3), n1, 10000);
    expect_keys_within(c, seconds(3), n2, 10000);

    leave(c, n3);
    finish_leave(c, n3, 2, false);
}

STORY(a_leave_after_a_write_takes_no_longer_in_a_busy_cluster)
{
    start_stores(c, 5, with_store);
    write_keys(c, n5, 0, 2000);
    advance(c, ms(100));

    leave(c, n5);
    for (unsigned i = 0; i < 200; i++) {
        write_keys(c, n1, 2000 + i, 1);
        advance(c, ms(10));
    }
    finish_leave(c, n5, 0, false);
}

STORY(a_restarted_node_hands_over_what_its_former_process_wrote)
{
    start_stores(c, 2, with_one_disk);
    cut(c, n1, n2);
    write_keys(c, n1, 0, 10);
    advance(c, seconds(1));
    crash(c, n1);

    mend(c);
    restart(c, n1);
    join(c, n1, n2);
    leave(c, n1);
    finish_leave(c, n1, 4, false);
    expect_keys_within(c, 0, n2, 10);
}

STORY(the_only_store_of_a_cluster_warns_without_waiting)
{
    start_stores(c, 3, with_one_store);
    write_keys(c, n1, 0, 1);
    leave(c, n1);
    finish_leave(c, n1, PLAIN_LEAVE_S, true);
}

STORY(a_lone_node_leaves_at_once_and_does_not_warn)
{
    start_stores(c, 1, with_store);
    write_keys(c, n1, 0, 1);
    leave(c, n1);
    expect_told_within(c, ms(1), n1, HEARSAY_LEAVE_DONE, nobody);
    expect(c, !has_warned, "it does not warn");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}

STORY(a_lone_seed_gets_the_event_that_a_job_has_sent_before_they_met)
{
    start_apart(c, 2);
    advance(c, seconds(30));

    send_event(c, n2, "deploy", "");
    advance(c, ms(50)); /* the job looks up its seed */
    join(c, n2, n1);
    leave(c, n2);
    expect_told_within(c, seconds(PLAIN_LEAVE_S), n2, HEARSAY_LEAVE_DONE, nobody);
    expect_heard_times(c, n1, "deploy", 1);

    advance(c, seconds(60));
    expect_heard_times(c, n1, "deploy", 1);
}

STORY(a_lone_seed_skips_the_events_from_before_its_start)
{
    start_apart(c, 1);
    send_event(c, n1, "old", "");
    advance(c, seconds(30));
    start_apart(c, 1);
    advance(c, seconds(30));

    send_event(c, n1, "new", "");
    advance(c, seconds(1));
    join(c, n1, n2);
    advance(c, seconds(60));
    expect_heard_times(c, n2, "old", 0);
    expect_heard_times(c, n2, "new", 1);
    expect_never_told(c, n2, HEARSAY_EVENTS_MISSED, nobody);
}

STORY(a_lone_node_that_a_cluster_invites_skips_its_events)
{
    start(c, 2);
    start_apart(c, 1);
    advance(c, seconds(5));
    send_event(c, n1, "old", "");
    advance(c, seconds(5));

    join(c, n1, n3);
    advance(c, seconds(60));
    expect_heard_times(c, n3, "old", 0);
}

static void with_replay(struct story *, struct hearsay_options *o, unsigned)
{
    o->replay_on_join = 1;
}

STORY(a_lone_seed_that_replays_gets_the_events_from_before_its_start)
{
    start_apart(c, 1);
    send_event(c, n1, "old", "");
    advance(c, seconds(30));
    start_apart_with(c, 1, with_replay);
    advance(c, seconds(30));

    send_event(c, n1, "new", "");
    join(c, n1, n2);
    advance(c, seconds(60));
    expect_heard_times(c, n2, "old", 1);
    expect_heard_times(c, n2, "new", 1);
}
