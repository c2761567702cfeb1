/* SPDX-License-Identifier: MIT
 *
 * Stories of messages to one member, and of members that restart. Each message begins with its number, so the receiver checks the order.
 */
#include "lib/story.h"

#include <stdlib.h>
#include <string.h>

#define MIB ((size_t)1 << 20)

static struct tally {
    size_t bytes;
    unsigned sent, received, arrived, unknown, disordered, damaged;
    unsigned strange, restarts, restarts_at_message, open_at_leave;
    unsigned answers_left;
    uint32_t last_from[64];
} tallies[64];
static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);
static uint8_t room[HEARSAY_MESSAGE_MAX + 1];

static void count_event(void *context, struct host *host, const struct hearsay_event *event)
{
    struct tally *t = &tallies[host->number];
    if (event->type == HEARSAY_DIRECT_MESSAGE || event->type == HEARSAY_MESSAGE) {
        uint32_t number, *last = &t->last_from[event->from == NULL ? 0 : strtoul(event->from + 1, NULL, 10)];
        memcpy(&number, event->payload.data, sizeof number);
        t->disordered += number <= *last;
        t->damaged += memcmp(event->payload.data + 4, room + 4, event->payload.size - 4) != 0;
        t->bytes += event->payload.size;
        t->received++;
        struct hearsay_member sender = {0};
        t->strange += event->from != NULL && (!hearsay_find_member(host->node, event->from, &sender) || sender.status == HEARSAY_FAILED);
        t->restarts_at_message = t->restarts;
        *last = number;
        if (t->answers_left > 0) {
            t->answers_left--;
            number = ++t->sent;
            memcpy(room, &number, sizeof number);
            t->damaged += hearsay_send_reliable(host->node, host_now(host), sender.name, room, event->payload.size, NULL) != HEARSAY_OK;
        }
    } else if (event->type == HEARSAY_MESSAGE_DONE) {
        *(event->is_ok ? &t->arrived : &t->unknown) += 1;
    } else {
        t->restarts += event->type == HEARSAY_MEMBER_RESTART;
        t->open_at_leave += event->type == HEARSAY_LEAVE_DONE ? t->sent - t->arrived - t->unknown : 0;
        tell_story(context, host, event);
    }
}

static void begin(struct story *c, unsigned count, amend_options *amend)
{
    memset(tallies, 0, sizeof tallies);
    for (size_t i = 0; i < sizeof room; i += 251) {
        room[i] = (uint8_t)(i >> 8);
    }
    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = count_event;
    start_with(c, count, amend);
}

static struct tally *tally(struct story *c, nodes who)
{
    return &tallies[host_of(c, who)->number];
}

static hearsay_err send_to(struct story *c, nodes who, nodes whom, size_t size, bool is_reliable)
{
    struct host *from = host_of(c, who);
    const char *to = host_of(c, whom)->name;
    uint32_t number = tally(c, who)->sent + 1;
    memcpy(room, &number, sizeof number);
    hearsay_err err = is_reliable ? hearsay_send_reliable(from->node, host_now(from), to, room, size, NULL)
                                  : hearsay_send_best_effort(from->node, host_now(from), to, room, size);
    tally(c, who)->sent += err == HEARSAY_OK;
    host_drain(from);
    return err;
}

static void send_many(struct story *c, nodes who, nodes whom, unsigned count, size_t size)
{
    for (unsigned i = 0; i < count; i++) {
        expect(c, send_to(c, who, whom, size, true) == HEARSAY_OK, "message %u is accepted", i);
    }
}

static void expect_all_done_within(struct story *c, span time, nodes who)
{
    const struct tally *t = tally(c, who);
    for (span end = time_of(c) + time; t->arrived + t->unknown < t->sent && time_of(c) < end;) {
        advance(c, ms(10));
    }
    expect(c, t->arrived + t->unknown == t->sent, "each of %u messages ends once: %u arrived, %u unknown", t->sent, t->arrived, t->unknown);
}

static void expect_received(struct story *c, nodes who, unsigned count)
{
    const struct tally *t = tally(c, who);
    expect(c, t->received == count && t->disordered + t->damaged == 0, "%u messages come whole and in order: %u came, %u out of order",
           count, t->received, t->disordered);
    expect(c, t->strange == 0, "each sender is a living member");
}

static void hold(struct story *c, nodes who, bool is_held)
{
    hearsay_hold_messages(host_of(c, who)->node, host_now(host_of(c, who)), is_held);
    host_drain(host_of(c, who));
}

static void plain(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c, (void)number;
    hearsay_options_memberlist(options);
}

static void few_streams(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c, (void)number;
    options->streams_max = 24;
}

static void third_is_older(struct story *, struct hearsay_options *options, unsigned number)
{
    options->extensions = number != 3;
}

STORY(messages_of_all_sizes_reach_one_member_in_order_and_no_bystander)
{
    begin(c, 3, NULL);
    expect(c, send_to(c, n1, n2, HEARSAY_MESSAGE_MAX + 1, true) == HEARSAY_ERR_TOO_LARGE, "there is a limit");
    send_many(c, n1, n2, 3000, 64);
    send_many(c, n1, n2, 1, HEARSAY_MESSAGE_MAX);
    send_many(c, n1, n1, 1, 4);
    expect_all_done_within(c, seconds(10), n1);
    expect_received(c, n2, 3001);
    expect_received(c, n1, 1);
    expect(c, tally(c, n1)->unknown == 0, "all are confirmed");
    expect(c, send_to(c, n1, n2, 1400, false) == HEARSAY_ERR_TOO_LARGE, "a datagram has a limit");
    expect(c, send_to(c, n1, n2, 1200, false) == HEARSAY_OK, "1,200 bytes fit");
    advance(c, seconds(20));
    expect_received(c, n2, 3002);
    expect_received(c, n3, 0);
    advance(c, seconds(190));
    expect(c, stats_of(c, n1).streams == 0, "idle links are closed");
}

STORY(a_slow_receiver_slows_the_sender_and_loses_nothing)
{
    begin(c, 3, NULL);
    send_many(c, n1, n2, 1, 4);
    advance(c, ms(100));
    hold(c, n2, true);
    for (unsigned round = 0; round < 25; round++) {
        while (send_to(c, n1, n2, 1000, true) == HEARSAY_OK) {
        }
        advance(c, seconds(1));
    }
    expect(c, tally(c, n2)->bytes <= MIB / 2 && tally(c, n1)->sent < 5000, "one window has come, and 4 MiB wait");
    expect(c, send_to(c, n1, n3, 4, true) == HEARSAY_OK, "another member is not in the way");
    hold(c, n2, false);
    expect_all_done_within(c, seconds(5), n1);
    expect_received(c, n2, tally(c, n1)->sent - 1);
    expect(c, tally(c, n1)->unknown == 0, "waiting is no failure");
}

STORY(messages_to_a_member_that_goes_end_as_unknown)
{
    begin(c, 4, NULL);
    send_many(c, n1, n2, 10, 64);
    expect_all_done_within(c, seconds(1), n1);
    switch_off(c, n2);
    send_many(c, n1, n2, 5, 64);
    crash(c, n3);
    send_many(c, n1, n3, 5, 64);
    expect_all_done_within(c, seconds(30), n1);
    expect(c, tally(c, n1)->arrived == 10, "only what came is confirmed");
    expect_sees_within(c, seconds(30), n1, n2, DEAD);
    expect(c, send_to(c, n1, n2, 4, true) == HEARSAY_ERR_UNKNOWN_MEMBER, "a failed member gets no message");
}

STORY(cuts_in_between_neither_repeat_nor_reorder_messages)
{
    begin(c, 3, NULL);
    for (unsigned round = 0; round < 8; round++) {
        expect_converged_within(c, seconds(60));
        send_many(c, n1, n2, 100, 10000);
        advance(c, ms(round));
        cut(c, n1, n2);
        advance(c, seconds(round * 6));
        mend(c);
    }
    expect_all_done_within(c, seconds(60), n1);
    expect(c, tally(c, n2)->received >= tally(c, n1)->arrived && tally(c, n1)->unknown > 0, "what is confirmed has come");
    expect_received(c, n2, tally(c, n2)->received);
}

STORY(links_for_messages_stay_open_beyond_streams_max)
{
    begin(c, 20, few_streams);
    for (unsigned from = 1; from <= 20; from++) {
        for (unsigned to = 1; to <= 20; to++) {
            send_many(c, n(from), n(to), 2, 100);
        }
    }
    for (unsigned i = 1; i <= 20; i++) {
        expect_all_done_within(c, seconds(10), n(i));
    }
    for (unsigned i = 1; i <= 20; i++) {
        expect_received(c, n(i), 40);
    }
    advance(c, seconds(120));
    expect(c, stats_of(c, n1).streams >= 40, "it has a link to and from each member");
    hearsay_descriptors_short(host_of(c, n1)->node, host_now(host_of(c, n1)));
    host_drain(host_of(c, n1));
    send_many(c, n2, n1, 1, 4);
    advance(c, seconds(1));
    expect(c, stats_of(c, n1).streams < 4, "a host that is short of descriptors gets them back");
    expect_received(c, n1, 41);
}

STORY(large_messages_of_many_senders_take_turns)
{
    begin(c, 7, NULL);
    story_world(c)->options.segment_bytes = 65536;
    for (unsigned i = 2; i <= 7; i++) {
        send_many(c, n(i), n1, 1, 14 * MIB);
    }
    for (unsigned i = 2; i <= 7; i++) {
        expect_all_done_within(c, seconds(10), n(i));
    }
    expect_received(c, n1, 6);
}

STORY(a_member_without_the_ability_gets_no_link)
{
    begin(c, 3, third_is_older);
    send_many(c, n1, n3, 1, 4);
    expect_all_done_within(c, seconds(11), n1);
    expect(c, tally(c, n1)->unknown == 1, "the sender learns it");
    expect_received(c, n3, 0);
}

STORY(a_plain_cluster_carries_both_kinds)
{
    begin(c, 3, plain);
    send_many(c, n1, n2, 20, 64);
    send_many(c, n1, n2, 1, MIB);
    expect_all_done_within(c, seconds(5), n1);
    expect(c, tally(c, n1)->unknown == 0, "hearsay confirms them");
    expect(c, send_to(c, n1, n2, 1300, false) == HEARSAY_OK, "a datagram is accepted");
    advance(c, seconds(5));
    expect_received(c, n2, 22);
    expect_received(c, n3, 0);
}

STORY(answers_carry_the_confirmations_through_several_windows)
{
    begin(c, 3, NULL);
    tally(c, n1)->answers_left = tally(c, n2)->answers_left = 1500;
    send_many(c, n1, n2, 1, 1000);
    advance(c, seconds(4));
    expect_received(c, n1, 1500);
    expect(c, tally(c, n1)->arrived == 1501 && tally(c, n2)->arrived == 1500, "all are confirmed");
    tally(c, n2)->answers_left = 1;
    send_many(c, n1, n2, 1, 4);
    advance(c, 100);
    hearsay_refuse_messages(host_of(c, n1)->node, host_now(host_of(c, n1)));
    host_drain(host_of(c, n1));
    advance(c, ms(100));
    expect(c, tally(c, n1)->arrived == 1502 && tally(c, n2)->unknown == 1, "a request is confirmed although its answer is refused");
}

STORY(a_message_without_progress_ends_as_unknown)
{
    begin(c, 3, NULL);
    hold(c, n2, true);
    send_many(c, n1, n2, 3, 64);
    expect_all_done_within(c, seconds(36), n1);
    hold(c, n2, false);
    send_many(c, n1, n2, 1, 64);
    expect_all_done_within(c, seconds(1), n1);
    expect(c, tally(c, n1)->unknown == 3, "only the held ones are unknown");
    expect_received(c, n2, 1);
}

static void begin_leave(struct story *c, nodes who)
{
    expect(c, hearsay_leave(host_of(c, who)->node, host_now(host_of(c, who))) == HEARSAY_OK, "it leaves");
    host_drain(host_of(c, who));
}

STORY(a_leave_waits_for_accepted_messages_but_not_for_ever)
{
    begin(c, 3, NULL);
    hold(c, n2, true);
    hold(c, n3, true);
    send_many(c, n1, n2, 3, MIB);
    send_many(c, n1, n3, 2, 64);
    begin_leave(c, n1);
    advance(c, seconds(6));
    hold(c, n2, false);
    advance(c, ms(2500));
    send_many(c, n1, n2, 1, 64); /* after the goodbye */
    advance(c, seconds(2));
    const struct tally *t = tally(c, n1);
    expect(c, t->arrived == 4 && t->unknown == 2 && t->open_at_leave == 0, "each has its outcome before the leave is done");
    expect_received(c, n2, 4);
    expect_never_told(c, everyone, HEARSAY_MEMBER_FAILED, nobody);
}

static void refuse_and_send(struct story *c, amend_options *amend)
{
    begin(c, 3, amend);
    send_many(c, n1, n2, 1, 4);
    expect_all_done_within(c, seconds(1), n1);
    send_many(c, n1, n2, 1, 4);
    hearsay_refuse_messages(host_of(c, n2)->node, host_now(host_of(c, n2)));
    send_many(c, n2, n1, 1, 4);
    send_many(c, n3, n2, 1, 4);
    advance(c, seconds(1));
    expect(c, tally(c, n1)->unknown == 1 && tally(c, n3)->unknown == 1, "the senders learn it at once");
    expect_received(c, n2, 1);
    expect_received(c, n1, 1);
}

STORY(a_node_that_refuses_messages_confirms_none_and_still_sends)
{
    refuse_and_send(c, NULL);
}

STORY(a_plain_node_refuses_messages_too)
{
    refuse_and_send(c, plain);
}

STORY(a_restarted_seed_knows_the_sender_before_its_message)
{
    begin(c, 4, NULL);
    advance(c, seconds(10));
    crash(c, n1);
    restart(c, n1);
    send_many(c, n2, n1, 1, 4);
    expect_all_done_within(c, seconds(10), n2);
    expect_received(c, n1, 1);
}

STORY(a_restart_comes_before_the_first_message_of_the_new_process)
{
    begin(c, 20, NULL);
    advance(c, seconds(10));
    crash(c, n1);
    restart(c, n1);
    cut(c, n3, everyone); /* it misses the news */
    join(c, n1, n2);
    advance(c, ms(300));
    mend(c);
    send_many(c, n1, n3, 1, 4);
    expect_all_done_within(c, seconds(10), n1);
    expect_received(c, n3, 1);
    expect(c, tally(c, n3)->restarts_at_message == 1, "the restart comes first");
}

static void expect_restarts(struct story *c, unsigned count, nodes whom, unsigned times)
{
    for (unsigned i = 1; i <= count; i++) {
        unsigned told = times_told(c, n(i), HEARSAY_MEMBER_RESTART, whom);
        expect(c, told == (n(i) == whom ? 0 : times), "n%u is told of %u restarts, not %u", i, times, told);
    }
}

STORY(every_member_sees_each_quick_restart_once)
{
    start(c, 40);
    set_tag(c, n2, "role", "web");
    advance(c, seconds(5));
    expect_restarts(c, 40, nobody, 0);
    for (unsigned times = 1; times <= 3; times++) {
        crash(c, n3);
        restart(c, n3);
        join(c, n3, n1 | n2);
        advance(c, seconds(2));
        expect_restarts(c, 40, n3, times);
    }
    expect_never_told(c, everyone, HEARSAY_MEMBER_FAILED, nobody);
    expect_never_told(c, everyone, HEARSAY_MEMBER_UPDATE, n3);
}

STORY(a_seed_that_restarts_and_joins_nobody_is_noticed)
{
    start(c, 5);
    advance(c, seconds(10));
    for (unsigned times = 1; times <= 3; times++) {
        crash(c, n1);
        restart(c, n1);
        advance(c, seconds(10));
        expect_restarts(c, 5, n1, times);
        expect_converged_within(c, seconds(5));
    }
}

/* The new process refutes what was said about the old one. Its claim is then the newest, so nobody has a reason to correct it. */
static void restart_a_silent_seed(struct story *c, unsigned count)
{
    start(c, count);
    for (unsigned silent_ms = 500; silent_ms <= 6000; silent_ms += 500) {
        advance(c, seconds(20));
        switch_off(c, n1);
        advance(c, ms(silent_ms));
        restart(c, n1);
        expect_converged_within(c, seconds(10));
    }
}

STORY(a_seed_that_restarts_under_suspicion_finds_its_only_member)
{
    restart_a_silent_seed(c, 2);
}

STORY(a_seed_that_restarts_under_suspicion_finds_its_members)
{
    restart_a_silent_seed(c, 5);
}

STORY(a_seed_that_restarts_during_the_gossip_about_it_finds_its_members)
{
    start(c, 3);
    for (unsigned times = 0; times < 300; times++) {
        crash(c, n1);
        restart(c, n1);
        expect_converged_within(c, seconds(10));
        advance(c, ms(50));
    }
}

STORY(a_member_that_was_away_learns_of_a_restart_and_a_cut_is_none)
{
    start(c, 5);
    cut(c, n5, everyone);
    crash(c, n2);
    restart(c, n2);
    join(c, n2, n1);
    advance(c, seconds(120));
    mend(c);
    expect_converged_within(c, seconds(60));
    advance(c, seconds(5));
    expect_restarts(c, 5, n2, 1);
    expect_restarts(c, 5, n5, 0);
}

/* n1 queues the messages of all others, and takes one in each `pause`. It holds its senders while more than `most` wait. */
static void read_slowly(struct story *c, span time, span pause, unsigned most, bool renews_hold)
{
    unsigned taken = 0;
    bool is_held = false;
    for (span end = time_of(c) + time, take_at = time_of(c) + pause; time_of(c) < end; advance(c, ms(is_held ? 50 : 1))) {
        bool takes = time_of(c) >= take_at && taken < tally(c, n1)->received;
        if (takes) {
            taken++;
            take_at = time_of(c) + pause;
        }

        bool is_full = tally(c, n1)->received - taken > most;
        if (is_full != is_held || (takes && renews_hold)) {
            hold(c, n1, is_full);
            is_held = is_full;
        }
    }
    hold(c, n1, false);
}

static void expect_all_arrive(struct story *c, unsigned count, unsigned each)
{
    for (unsigned i = 2; i <= count; i++) {
        expect_all_done_within(c, seconds(10), n(i));
        expect(c, tally(c, n(i))->arrived == each, "all messages of n%u arrive, not only %u", i, tally(c, n(i))->arrived);
    }
    expect_received(c, n1, (count - 1) * each);
}

STORY(a_reader_that_takes_a_message_every_30_s_loses_nothing)
{
    begin(c, 40, NULL);
    for (unsigned i = 2; i <= 40; i++) {
        send_many(c, n(i), n1, 60, 10000);
    }
    read_slowly(c, seconds(200), seconds(29.9), 10, true);
    expect_all_arrive(c, 40, 60);
}

STORY(large_messages_that_wait_for_their_turn_hear_of_a_read_that_ends_a_hold)
{
    begin(c, 6, NULL);
    latency(c, ms(10), 0);
    for (unsigned i = 2; i <= 6; i++) {
        send_many(c, n(i), n1, 1, HEARSAY_MESSAGE_MAX); /* only four are assembled at once */
    }
    advance(c, ms(200));
    hold(c, n1, true);
    advance(c, seconds(22));
    hold(c, n1, true);
    advance(c, seconds(29));

    hold(c, n1, false);
    hold(c, n1, true); /* the next message has filled the queue */
    advance(c, seconds(29));
    hold(c, n1, false);
    expect_all_arrive(c, 6, 1);
}

STORY(a_reader_that_only_begins_and_ends_holds_is_not_flooded)
{
    begin(c, 9, NULL);
    for (unsigned i = 2; i <= 9; i++) {
        send_many(c, n(i), n1, 200, 10000);
    }
    read_slowly(c, seconds(90), ms(200), 100, false);
    expect_all_arrive(c, 9, 200);
}

STORY(short_holds_of_a_fast_reader_do_not_slow_its_sender)
{
    begin(c, 2, NULL);
    latency(c, ms(40), 0);
    send_many(c, n2, n1, 400, 8000);
    for (unsigned i = 0; i < 60; i++) {
        hold(c, n1, true);
        advance(c, ms(2));
        hold(c, n1, false);
        advance(c, ms(23));
    }
    expect_received(c, n1, 400);
}

STORY(senders_give_up_on_a_reader_that_has_stopped)
{
    begin(c, 3, NULL);
    hold(c, n1, true);
    send_many(c, n2, n1, 3, 64);
    advance(c, seconds(20));
    hold(c, n1, true);
    advance(c, seconds(29));
    expect(c, tally(c, n2)->unknown == 0, "it waits for 30 s after the last read");
    expect_all_done_within(c, seconds(7), n2);
    expect(c, tally(c, n2)->unknown == 3, "then it gives up");
}

static void without_renewal(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c, (void)number;
    options->stream_hold_renewal = 0;
}

STORY(without_renewal_a_timer_that_repeats_the_hold_keeps_no_sender_waiting)
{
    begin(c, 2, without_renewal);
    hold(c, n1, true);
    send_many(c, n2, n1, 3, 64);
    for (unsigned i = 0; i < 37; i++) {
        advance(c, seconds(1));
        hold(c, n1, true);
    }
    expect(c, tally(c, n2)->unknown == 3, "the sender gives up");
}

STORY(a_member_that_has_left_hands_its_data_over)
{
    begin(c, 3, NULL);
    begin_leave(c, n1);
    advance(c, seconds(10));
    expect_sees(c, n2, n1, LEFT);
    send_many(c, n1, n2, 3, MIB);
    expect_all_done_within(c, seconds(2), n1);
    advance(c, seconds(90)); /* the list of n3 has dropped it by now */
    send_many(c, n1, n3, 1, 64);
    expect_all_done_within(c, seconds(2), n1);
    expect(c, tally(c, n1)->arrived == 4, "all are confirmed");
    expect(c, send_to(c, n2, n1, 4, true) == HEARSAY_ERR_UNKNOWN_MEMBER, "it gets no answer");

    forget_for_good(c, n2, n1);
    advance(c, seconds(2));
    send_many(c, n1, n2, 1, 64);
    expect_all_done_within(c, seconds(11), n1);
    expect_received(c, n2, 3);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
