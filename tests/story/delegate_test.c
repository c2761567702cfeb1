/* SPDX-License-Identifier: MIT
 *
 * What a program does with memberlist's Delegate: it broadcasts changes, and exchanges its whole state in each push/pull.
 */
#include "core/node/node.h"
#include "../lib/story.h"

#include "core/base/bytes.h"

#include <stdio.h>

#define MEMBERS 40
#define MESSAGES 6000

static struct program {
    uint8_t heard[MESSAGES];
    unsigned messages, large_events, states, joins;
    uint64_t state_hash; /* of the last state */
} programs[MEMBERS];
static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);

static void count_event(void *context, struct host *host, const struct hearsay_event *event)
{
    struct program *p = &programs[host->number];
    if (event->type == HEARSAY_MESSAGE) {
        p->heard[event->payload.data[0] << 8 | event->payload.data[1]]++;
        p->messages++;
    } else if (event->type == HEARSAY_LARGE_EVENT) {
        p->heard[event->payload.data[0] << 8 | event->payload.data[1]]++;
        p->large_events++;
    } else if (event->type == HEARSAY_REMOTE_STATE) {
        p->states++;
        p->joins += event->is_ok;
        p->state_hash = bytes_hash(event->payload, 0);
    } else {
        tell_story(context, host, event);
    }
}

static void plain(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    hearsay_options_memberlist(o);
}

static void with_extensions(struct story *c, struct hearsay_options *o, unsigned number)
{
    plain(c, o, number);
    o->announce_abilities = o->extensions = 1;
}

static void begin_apart(struct story *c, unsigned count, amend_options *amend)
{
    memset(programs, 0, sizeof programs);
    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = count_event;
    start_apart_with(c, count, amend);
}

static void begin(struct story *c, unsigned count, amend_options *amend)
{
    begin_apart(c, count, amend);
    join(c, except(n1), n1);
    expect_converged_within(c, seconds(180));
    advance(c, seconds(10));
}

/* ---- broadcasts ---- */

static void send_numbers(struct story *c, nodes who, unsigned first, unsigned count, size_t size)
{
    struct host *host = host_of(c, who);
    for (unsigned i = first; i < first + count; i++) {
        uint8_t message[1400] = {(uint8_t)(i >> 8), (uint8_t)i};
        expect(c, hearsay_broadcast(host->node, host_now(host), message, size) == HEARSAY_OK, "it broadcasts");
    }
    host_drain(host);
}

static void expect_silence_after(struct story *c, span time)
{
    advance(c, time);
    uint64_t copies = programs[1].messages + counters_of(c, n2)->drop_event_duplicate;
    advance(c, seconds(20));
    expect(c, programs[1].messages + counters_of(c, n2)->drop_event_duplicate == copies, "the gossip has ended");
}

/* Plain gossip misses a member now and then. */
static void expect_each_once(struct story *c, unsigned count)
{
    expect(c, programs[0].messages == 0, "the sender hears no echo");
    for (unsigned i = 1; i < story_world(c)->host_count; i++) {
        expect(c, programs[i].messages >= count * 3 / 4, "n%u has most messages, not %u", i + 1, programs[i].messages);
        for (unsigned k = 0; k < count; k++) {
            expect(c, programs[i].heard[k] <= 1, "n%u hears message %u only once", i + 1, k);
        }
    }
}

STORY(a_burst_of_broadcasts_dies_out)
{
    begin(c, 5, plain);
    send_numbers(c, n1, 0, 2000, 14);
    expect_silence_after(c, seconds(20));
    expect_each_once(c, 2000);
}

STORY(a_burst_that_waits_for_minutes_in_the_queues_arrives_once)
{
    begin(c, 5, plain);
    send_numbers(c, n1, 0, 600, 800);
    expect_silence_after(c, seconds(240));
    expect_each_once(c, 600);
}

STORY(a_steady_flow_near_the_capacity_of_gossip_arrives_once)
{
    begin(c, 5, plain);
    for (unsigned i = 0; i < MESSAGES; i += 10) {
        send_numbers(c, n1, i, 10, 56);
        advance(c, ms(100));
    }
    expect_silence_after(c, seconds(60));
    expect_each_once(c, MESSAGES);
}

STORY(a_busy_cluster_delivers_a_repeated_broadcast)
{
    begin(c, 5, plain);
    for (unsigned i = 0; i < MESSAGES; i += 10) {
        send_numbers(c, n1, i % 1000 == 0 ? 0 : i, 1, 100);
        send_numbers(c, n1, i + 1, 9, 100);
        advance(c, ms(100));
    }
    expect_silence_after(c, seconds(10));

    unsigned missed = 0;
    for (unsigned i = 1; i < 5; i++) {
        expect(c, programs[i].heard[0] <= 6, "n%u hears no repeat twice", i + 1);
        missed += 6U - programs[i].heard[0];
        programs[i].heard[0] = 1;
    }
    expect(c, missed <= 4, "at most 4 of 24 deliveries are missing, not %u", missed); /* plain gossip misses about one in 200 */
    expect_each_once(c, MESSAGES);
}

static void without_compression(struct story *c, struct hearsay_options *o, unsigned number)
{
    plain(c, o, number);
    o->compression = 0;
}

STORY(a_burst_arrives_once_over_slow_links)
{
    story_world(c)->options.link.bytes_per_second = 32000;
    begin(c, 5, without_compression);
    send_numbers(c, n1, 0, 600, 800);
    expect_silence_after(c, seconds(240));
    expect_each_once(c, 600);
}

/* Its probes still succeed, so only the delay of their acks shows that its link is full. */
STORY(a_sender_on_a_slow_link_does_not_lose_its_burst)
{
    static const struct link slow = {.latency_us = 1000, .bytes_per_second = 32000};
    begin(c, 5, without_compression);
    host_of(c, n1)->link = &slow;
    host_of(c, n1)->link_way = WAY_OUT;

    send_numbers(c, n1, 0, 150, 800);
    expect_silence_after(c, seconds(60));
    expect_each_once(c, 150);
}

STORY(a_brief_pause_during_a_burst_causes_no_duplicates)
{
    begin(c, 5, without_compression);
    send_numbers(c, n1, 0, 600, 800);
    advance(c, seconds(3));

    freeze(c, n5);
    advance(c, ms(900));
    thaw(c, n5);

    expect_silence_after(c, seconds(240));
    expect_each_once(c, 600);
}

static void with_short_queue(struct story *c, struct hearsay_options *o, unsigned number)
{
    plain(c, o, number);
    o->queue_max = 16;
}

STORY(more_broadcasts_than_the_filter_holds_die_out_too)
{
    begin(c, MEMBERS, with_short_queue);
    for (unsigned i = 0; i < MEMBERS * 8; i++) {
        send_numbers(c, n(1 + i % MEMBERS), 16 * i, 16, 14);
        advance(c, ms(10));
    }
    expect_silence_after(c, seconds(30));
}

STORY(the_largest_broadcast_does_not_starve_behind_small_ones)
{
    begin(c, 2, with_extensions);
    send_numbers(c, n1, 0, 1, host_of(c, n1)->node->options.packet_bytes_max - 5);
    for (unsigned i = 1; i <= 10; i++) {
        send_numbers(c, n1, i, 1, 14);
        advance(c, ms(100));
    }
    expect(c, programs[1].heard[0] == 1, "it has arrived within a second");
}

STORY(small_broadcasts_do_not_starve_behind_the_largest_ones)
{
    begin(c, 2, plain);
    send_numbers(c, n1, 1, 100, host_of(c, n1)->node->options.packet_bytes_max - 5);
    send_numbers(c, n1, 0, 1, 14);
    advance(c, ms(250));
    expect(c, programs[1].heard[0] == 1, "it has arrived with the next round");
}

STORY(a_broadcast_from_before_the_join_does_not_come_back)
{
    begin_apart(c, 2, plain);
    send_numbers(c, n1, 0, 1, 14);
    advance(c, seconds(100));
    join(c, n2, n1);
    expect_silence_after(c, seconds(10));
    expect_each_once(c, 1);
}

STORY(a_member_that_was_paused_replays_no_old_broadcasts)
{
    begin(c, 3, plain);
    freeze(c, n3);
    send_numbers(c, n1, 0, 2, 14);
    advance(c, seconds(62));
    thaw(c, n3);
    expect_silence_after(c, seconds(60));
    expect_each_once(c, 2);
}

STORY(a_member_that_was_paused_while_it_relayed_replays_nothing)
{
    begin(c, 3, plain);
    send_numbers(c, n1, 0, 1, 14);
    for (unsigned i = 0; i < 1000 && programs[2].messages == 0; i++) {
        advance(c, ms(1));
    }

    freeze(c, n3);
    advance(c, seconds(62));
    thaw(c, n3);
    expect_silence_after(c, seconds(60));
    expect_each_once(c, 1);
}

static void with_eager_copies(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_extensions(c, o, number);
    o->eager = 1;
}

STORY(a_sender_that_was_paused_after_its_eager_copies_replays_nothing)
{
    begin(c, 3, with_eager_copies);
    send_numbers(c, n1, 0, 1, 14);
    for (unsigned i = 0; i < 1000 && programs[1].messages + programs[2].messages == 0; i++) {
        advance(c, ms(1));
    }

    freeze(c, n1);
    advance(c, seconds(62));
    thaw(c, n1);
    expect_silence_after(c, seconds(60));
    expect_each_once(c, 1);
}

STORY(a_worker_that_is_hardly_ever_awake_sends_its_broadcasts)
{
    begin(c, 3, plain);
    for (unsigned i = 0; i < 3; i++) {
        send_numbers(c, n1, 5 * i, 5, 14);
        freeze(c, n1);
        advance(c, seconds(22));
        thaw(c, n1);
        advance(c, ms(300));
    }

    freeze(c, n1);
    advance(c, seconds(5));
    expect(c, programs[1].messages == 15 && programs[2].messages == 15, "both have all messages");
}

static void with_short_leave(struct story *c, struct hearsay_options *o, unsigned number)
{
    plain(c, o, number);
    o->leave_propagate_ms = 200;
}

STORY(a_worker_that_leaves_after_a_pause_sends_its_broadcasts)
{
    begin(c, 3, with_short_leave);
    send_numbers(c, n1, 0, 5, 14);
    freeze(c, n1);
    advance(c, seconds(25));
    thaw(c, n1);

    leave(c, n1);
    expect_told_within(c, seconds(10), n1, HEARSAY_LEAVE_DONE, nobody);
    switch_off(c, n1);
    advance(c, seconds(5));
    expect(c, programs[1].messages == 5 && programs[2].messages == 5, "both have all messages");
}

STORY(a_member_that_relays_a_burst_after_a_short_pause_causes_no_duplicates)
{
    begin(c, 10, plain);
    send_numbers(c, n1, 0, 30, 900);
    advance(c, seconds(5));

    freeze(c, n3);
    advance(c, seconds(19));
    thaw(c, n3);
    expect_silence_after(c, seconds(120));
    expect_each_once(c, 30);
}

STORY(a_short_pause_of_all_members_loses_no_broadcasts)
{
    begin(c, 10, plain);
    send_numbers(c, n1, 0, 100, 100);
    advance(c, ms(400));

    freeze(c, everyone);
    advance(c, seconds(3));
    thaw(c, everyone);
    expect_silence_after(c, seconds(30));
    expect_each_once(c, 100);
}

static void suspend_during_burst(struct story *c)
{
    begin(c, 10, plain);
    send_numbers(c, n1, 0, 100, 100);
    advance(c, ms(400));

    freeze(c, everyone);
    advance(c, seconds(600));
    thaw(c, everyone);
}

STORY(a_suspended_cluster_resumes_its_broadcasts)
{
    suspend_during_burst(c);
    expect_silence_after(c, seconds(60));
    expect_each_once(c, 100);
}

static void change_all_meta(struct story *c)
{
    for (unsigned i = 1; i <= story_world(c)->host_count; i++) {
        struct host *host = host_of(c, n(i));
        expect(c, hearsay_set_meta(host->node, host_now(host), bytes_of_string("changed")) == HEARSAY_OK, "it sets its meta");
        host_drain(host);
    }
}

STORY(a_suspended_cluster_resumes_its_broadcasts_although_all_change_their_meta)
{
    suspend_during_burst(c);
    advance(c, seconds(1));
    change_all_meta(c);
    expect_silence_after(c, seconds(60));
    expect_each_once(c, 100);
}

STORY(a_cluster_that_sleeps_again_and_again_spreads_its_broadcasts_and_meta)
{
    begin(c, 10, plain);
    send_numbers(c, n1, 0, 100, 100);
    advance(c, ms(400));
    change_all_meta(c);

    for (unsigned i = 0; i < 10; i++) {
        freeze(c, everyone);
        advance(c, seconds(30));
        thaw(c, everyone);
        advance(c, seconds(8));
    }
    expect_each_once(c, 100);
}

STORY(a_suspended_cluster_resumes_its_broadcasts_although_the_network_returns_late)
{
    suspend_during_burst(c);
    cut(c, n1, everyone);
    advance(c, seconds(2));
    mend(c);
    expect_silence_after(c, seconds(60));
    expect_each_once(c, 100);
}

STORY(a_second_pause_at_the_end_of_the_hold_leaves_no_broadcast_stuck)
{
    begin(c, 10, plain);
    for (unsigned i = 0; i < 2; i++) {
        freeze(c, everyone);
        advance(c, seconds(30));
        thaw(c, everyone);
        advance(c, ms(i == 0 ? 9990 : 250));
    }

    send_numbers(c, n1, 0, 20, 14);
    expect_silence_after(c, seconds(30));
    for (unsigned i = 1; i <= 10; i++) {
        expect(c, host_of(c, n(i))->node->turn.rumors->queues[RUMOR_EVENT].count == 0, "n%u has sent all", i);
    }
}

STORY(a_member_that_slept_until_it_was_forgotten_replays_nothing)
{
    begin(c, 3, plain);
    send_numbers(c, n1, 0, 1, 14);
    for (unsigned i = 0; i < 1000 && programs[2].messages == 0; i++) {
        advance(c, ms(1));
    }

    freeze(c, n3);
    cut(c, n3, everyone);
    advance(c, seconds(300));
    mend(c);
    thaw(c, n3);
    expect_silence_after(c, seconds(60));
    expect_each_once(c, 1);
}

STORY(the_same_bytes_are_a_new_message_after_the_window)
{
    begin(c, 2, plain);
    send_numbers(c, n1, 7, 1, 14);
    advance(c, seconds(10));
    send_numbers(c, n1, 7, 1, 14);
    advance(c, seconds(41));
    expect(c, programs[1].heard[7] == 1, "an early repeat counts as a copy");

    send_numbers(c, n1, 7, 1, 14);
    advance(c, seconds(1));
    expect(c, programs[1].heard[7] == 2, "a repeat after 50 s arrives");

    for (unsigned i = 0; i < 300; i++) {
        send_numbers(c, n1, 100 + i, 1, 4);
        advance(c, ms(15));
    }
    send_numbers(c, n1, 7, 1, 14);
    advance(c, seconds(1));
    expect(c, programs[1].heard[7] == 3, "amid many other messages, a few seconds are enough");
}

/* Each node announces an event for a minute after it got it, so a first delivery can come that late. */
STORY(large_events_of_many_senders_die_out)
{
    begin(c, 24, with_extensions);
    for (unsigned i = 0; i < 24 * 60; i++) {
        struct host *host = host_of(c, n(1 + i % 24));
        uint8_t number[] = {(uint8_t)(i >> 8), (uint8_t)i};
        expect(c, hearsay_send_large_event(host->node, host_now(host), "large", number, sizeof number) == HEARSAY_OK, "it sends");
        host_drain(host);
    }

    advance(c, seconds(120));
    unsigned heard = programs[1].large_events;
    advance(c, seconds(10));
    expect(c, heard <= 24 * 60 && programs[1].large_events == heard, "none comes again, but there are %u", programs[1].large_events);
    for (unsigned i = 0; i < 24; i++) {
        for (unsigned k = 0; k < 24 * 60; k++) {
            expect(c, programs[i].heard[k] <= 1, "n%u hears event %u only once", i + 1, k);
        }
    }
}

/* ---- the program's own state ---- */

static uint8_t state[HEARSAY_LOCAL_STATE_MAX + 1];

static uint64_t set_random_state(struct story *c, nodes who, size_t size)
{
    struct host *host = host_of(c, who);
    for (size_t i = 0; i < size; i += 8) {
        bytes_put_u64(state + i, rng_next(&story_world(c)->rng));
    }
    expect(c, hearsay_set_local_state(host->node, host_now(host), state, size) == HEARSAY_OK, "it takes the state");
    return bytes_hash(bytes_of(state, size), 0);
}

static void exchange_states(struct story *c, amend_options *amend)
{
    begin_apart(c, 3, amend);
    uint64_t first = set_random_state(c, n1, 800);
    (void)set_random_state(c, n2, 0);
    join(c, n2, n1);
    expect_joined_within(c, seconds(1), n2);
    expect(c, programs[1].state_hash == first && programs[1].joins == 1, "the join brings the state");

    advance(c, seconds(100));
    expect(c, programs[0].states == 0, "an empty state is no event");
    uint64_t second = set_random_state(c, n2, 80);
    advance(c, seconds(31));
    expect(c, programs[0].state_hash == second && programs[0].joins == 0, "the next exchange brings a change");

    join(c, n3, n1);
    advance(c, seconds(60));
    expect(c, programs[2].states == 0, "a program that has set no state gets none");
}

STORY(push_pull_carries_the_state_of_the_program)
{
    exchange_states(c, plain);
}

STORY(equal_member_lists_do_not_keep_the_state_from_travelling)
{
    exchange_states(c, with_extensions);
}

static void with_key(struct story *c, struct hearsay_options *o, unsigned number)
{
    plain(c, o, number);
    o->cipher = cipher_toy(&story_world(c)->nonces);
    o->keys[0] = (struct hearsay_key){.size = 16};
    o->key_count = 1;
}

STORY(the_largest_state_fits_into_an_encrypted_exchange)
{
    begin_apart(c, 2, with_key);
    struct host *host = host_of(c, n1);
    uint64_t hash = set_random_state(c, n1, HEARSAY_LOCAL_STATE_MAX);
    expect(c, hearsay_set_local_state(host->node, host_now(host), state, sizeof state) == HEARSAY_ERR_TOO_LARGE, "a larger one is refused");

    (void)set_random_state(c, n2, 0);
    join(c, n2, n1);
    expect_joined_within(c, seconds(5), n2);
    expect(c, programs[1].state_hash == hash, "it arrives");
}

static void without_periodic_exchange(struct story *c, struct hearsay_options *o, unsigned number)
{
    plain(c, o, number);
    o->push_pull_interval_ms = 0;
}

STORY(large_states_cross_a_slow_link_in_both_directions)
{
    begin_apart(c, 2, without_periodic_exchange);
    story_world(c)->options.link.bytes_per_second = 75000;
    uint64_t first = set_random_state(c, n1, 1000000), second = set_random_state(c, n2, 1000000);
    join(c, n2, n1);
    expect_joined_within(c, seconds(45), n2);
    expect(c, programs[0].state_hash == second && programs[1].state_hash == first, "each has the other's");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
