/* SPDX-License-Identifier: MIT
 *
 * Many members act at once: they restart together, or share the rate of events, the size of a state, or a receiver's room for messages.
 */
#include "../lib/story.h"

#include <string.h>

static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);
static uint64_t event_bytes; /* that n2 has received */
static unsigned sent[10], done[10];

static void count(void *context, struct host *host, const struct hearsay_event *event)
{
    if (event->type == HEARSAY_MESSAGE_DONE) {
        expect(context, event->is_ok, "the message of %s arrives", host->name);
        done[host->number]++;
    } else if (event->type == HEARSAY_USER_EVENT && strcmp(event->name, "bulk") == 0) {
        event_bytes += host->number == 1 ? event->payload.size : 0;
    } else if (event->type != HEARSAY_DIRECT_MESSAGE) {
        tell_story(context, host, event);
    }
}

static void count_events(struct story *c)
{
    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = count;
    story_world(c)->options.segment_bytes = 65536;
    memset(sent, 0, sizeof sent);
    memset(done, 0, sizeof done);
}

static void start_counting(struct story *c, unsigned members, amend_options *amend)
{
    count_events(c);
    start_with(c, members, amend);
    advance(c, seconds(10));
}

/* ---- restarts ---- */

STORY(members_that_restart_together_are_never_shown_as_leaving)
{
    nodes half = from_to(31, 60);
    start(c, 60);
    latency(c, ms(0.2), 0);

    for (unsigned round = 0; round < 12; round++) {
        advance(c, seconds(10));
        leave(c, half);
        advance(c, seconds(4));
        crash(c, half);
        advance(c, seconds(3));

        for (unsigned i = 31; i <= 60; i++) {
            restart(c, n(i));
            join(c, n(i), n1);
            advance(c, ms(10));
        }
        advance(c, seconds(15));
        expect_sees(c, everyone, everyone, ALIVE);
    }
}

static void like_serf_but_n1(struct story *, struct hearsay_options *o, unsigned number)
{
    if (number > 1) {
        hearsay_options_memberlist(o);
        hearsay_options_protocol(o, HEARSAY_SERF);
    }
}

/* n1 still has the tombstone, and Serf would believe it without asking the member. */
STORY(our_tombstone_does_not_make_serf_bury_a_restarted_member)
{
    start_with(c, 8, like_serf_but_n1);
    latency(c, ms(0.2), ms(0.3));

    for (unsigned round = 0; round < 60; round++) {
        advance(c, seconds(20) + round * ms(37));
        crash(c, n8);
        advance(c, seconds(90));

        unsigned verdicts = times_told(c, except(n8), HEARSAY_MEMBER_FAILED, n8);
        restart(c, n8);
        join(c, n8, n2);
        advance(c, seconds(10));
        expect(c, times_told(c, except(n8), HEARSAY_MEMBER_FAILED, n8) == verdicts, "nobody reports the running n8 as failed");
        expect_sees(c, n1, n8, ALIVE);
        expect_sees_within(c, seconds(120), everyone, n8, ALIVE); /* Serf's gossip can miss a member, until a state sync */
    }
}

/* ---- events ---- */

static void flood(struct story *c, nodes who, span time)
{
    static const char payload[400];

    for (span end = time_of(c) + time; time_of(c) < end; advance(c, ms(10))) {
        for (unsigned i = 1; i <= story_world(c)->host_count; i++) {
            struct host *host = host_of(c, n(i));
            while ((who & n(i)) != 0 && hearsay_events_queued(host->node) < 50 &&
                   hearsay_send_event(host->node, host_now(host), "bulk", payload, sizeof payload, false) == HEARSAY_OK) {
                host_drain(host);
            }
        }
    }
}

/* What arrives after the pause empties the bucket of n1, and the stream leaves it nothing to make up for that. */
STORY(a_member_that_was_paused_sends_its_event_while_another_uses_the_whole_rate)
{
    start_counting(c, 4, NULL);
    flood(c, n4, seconds(2));
    freeze(c, n1);
    flood(c, n4, ms(100));
    thaw(c, n1);
    flood(c, n4, seconds(2));

    send_event(c, n1, "deploy", "v2");
    flood(c, n4, seconds(1));
    expect_heard_times(c, everyone, "deploy", 1);
}

static void with_a_low_rate(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    o->event_bytes_per_second = 20000;
}

STORY(twenty_busy_senders_keep_the_rate_of_the_cluster)
{
    start_counting(c, 20, with_a_low_rate);
    flood(c, everyone, seconds(5));

    event_bytes = 0;
    flood(c, everyone, seconds(20));
    expect(c, event_bytes / 20 > 10000 && event_bytes / 20 < 25000, "about 20,000 bytes a second, not %u", (unsigned)(event_bytes / 20));
}

static void with_a_key_and_large_events(struct story *c, struct hearsay_options *o, unsigned)
{
    o->cipher = cipher_toy(&story_world(c)->nonces);
    o->keys[o->key_count++] = (struct hearsay_key){.size = 16, .bytes = "sixteen bytes ok"};
    o->event_bytes_max = HEARSAY_EVENT_HARD_MAX;
    o->event_bytes_per_second = 10000000;
    o->compression = 0;
}

/* Events that are sent together share a Lamport time, so the ring of 512 times holds 27 MB. */
STORY(a_member_joins_after_more_events_than_a_state_holds)
{
    static unsigned payload[9000 / sizeof(unsigned)];
    start_counting(c, 6, with_a_key_and_large_events);

    for (unsigned round = 0; round < 512; round++) {
        for (unsigned i = 1; i <= 6; i++) {
            struct host *host = host_of(c, n(i));
            payload[0]++;
            expect(c, hearsay_send_event(host->node, host_now(host), "bulk", payload, sizeof payload, false) == HEARSAY_OK, "it is sent");
            host_drain(host);
        }
        advance(c, ms(200));
    }

    start_apart_with(c, 1, with_a_key_and_large_events);
    join(c, n7, n1);
    expect_joined_within(c, seconds(5), n7);
    expect_converged_within(c, seconds(5));
}

static void n1_after_serf(struct story *, struct hearsay_options *o, unsigned number)
{
    o->event_clock = number == 1 ? 50 : 0;
}

static void run_a_job(struct story *c)
{
    restart(c, n4);
    join(c, n4, n1);
    advance(c, seconds(3));
    send_event(c, n4, "bulk", "done");
    advance(c, seconds(1));

    leave(c, n4);
    advance(c, seconds(5));
    crash(c, n4);
    advance(c, seconds(51));
}

/* Among so many senders, n1 forgets those that were silent for a day. The restarted n2 and n3 tell it of them again. */
STORY(a_node_that_took_over_from_serf_reports_no_delivered_event_as_missed)
{
    count_events(c);
    start_apart_with(c, 4, n1_after_serf);
    struct host *host = host_of(c, n1);
    hearsay_restore_clock(host->node, host_now(host), 50, 0);
    hearsay_restore_downtime(host->node, host_now(host), 1);
    crash(c, n4);
    join(c, n2 | n3, n1);

    for (unsigned minute = 0; minute < 26 * 60; minute++) {
        run_a_job(c);
        if (minute == 12 * 60) {
            crash(c, n2 | n3);
            advance(c, seconds(10));
            restart(c, n2 | n3);
            join(c, n2 | n3, n1);
        }
    }

    cut(c, n1, everyone);
    advance(c, seconds(60));
    mend(c);
    advance(c, seconds(120));
    expect_never_told(c, n1, HEARSAY_EVENTS_MISSED, nobody);
}

/* ---- large messages ---- */

static void send_unless_waiting(struct story *c, nodes who, size_t size)
{
    static const char message[HEARSAY_MESSAGE_MAX];
    struct host *host = host_of(c, who);

    if (sent[host->number] == done[host->number]) {
        sent[host->number]++;
        expect(c, hearsay_send_reliable(host->node, host_now(host), "n1", message, size, NULL) == HEARSAY_OK, "the message is taken");
        host_drain(host);
    }
}

STORY(nine_senders_of_large_messages_take_turns)
{
    start_counting(c, 10, NULL);
    latency(c, ms(20), 0);

    for (unsigned most = 0; most < 4; advance(c, ms(10))) {
        for (unsigned i = 1; i < 10; i++) {
            send_unless_waiting(c, n(i + 1), HEARSAY_MESSAGE_MAX);
            most = done[i] > most ? done[i] : most;
        }
        expect(c, time_of(c) < seconds(300), "somebody delivers four messages");
    }

    for (unsigned i = 1; i < 10; i++) {
        expect(c, done[i] >= 2, "n%u has delivered two, not %u", i + 1, done[i]);
    }
}

STORY(a_message_for_which_there_is_room_overtakes_slow_senders)
{
    static const struct link thin = {.latency_us = 10000, .bytes_per_second = 250000};
    start_counting(c, 7, NULL);

    for (unsigned i = 2; i <= 6; i++) {
        host_of(c, n(i))->link = &thin;
        host_of(c, n(i))->link_way = WAY_OUT;
        send_unless_waiting(c, n(i), 15 << 20);
        advance(c, ms(500));
    }

    send_unless_waiting(c, n7, 1 << 20);
    advance(c, seconds(2));
    expect(c, done[6] == 1, "the message of n7 has arrived");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
