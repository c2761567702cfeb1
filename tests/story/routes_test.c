/* SPDX-License-Identifier: MIT
 *
 * What the rules of src/core/spread/route.c buy. Each story fails without its rule. Most count how often a message is late.
 */
#include "lib/story.h"

#include "core/base/bytes.h"

#include <inttypes.h>
#include <stdio.h>

#define MEMBERS 40
#define TRIALS 40

/* How one member tells the others a text, and whether another has got it. */
struct messenger {
    void (*tell)(struct story *c, nodes who, const char *text);
    bool (*has)(struct story *c, nodes who, nodes from, const char *text);
};

static void tell_tag(struct story *c, nodes who, const char *text)
{
    set_tag(c, who, "text", text);
}

static bool has_tag(struct story *c, nodes who, nodes from, const char *text)
{
    struct hearsay_member member;
    struct hearsay_bytes value;
    return hearsay_find_member(host_of(c, who)->node, host_of(c, from)->name, &member) && hearsay_find_tag(&member, "text", &value) &&
           bytes_equal(value, bytes_of_string(text));
}

static void tell_key(struct story *c, nodes who, const char *text)
{
    struct host *host = host_of(c, who);
    hearsay_err err = hearsay_put(host->node, host_now(host), bytes_of_string(text), bytes_of_string("value"), 0, 1, NULL);
    expect(c, err == HEARSAY_OK, "the write is taken: %s", hearsay_err_text(err));
    host_drain(host);
}

static bool has_key(struct story *c, nodes who, nodes, const char *text)
{
    struct hearsay_entry entry;
    return hearsay_get(host_of(c, who)->node, bytes_of_string(text), &entry);
}

static const struct messenger claims = {tell_tag, has_tag}, writes = {tell_key, has_key};

/* The first `count` members take turns to tell. Does one of them still lack the message after `time`? */
static bool is_late(struct story *c, struct messenger messenger, unsigned trial, unsigned count, span time)
{
    char text[32];
    nodes teller = n(1 + trial % count);
    (void)snprintf(text, sizeof text, "trial %u", trial);
    messenger.tell(c, teller, text);
    advance(c, time);

    for (unsigned i = 1; i <= count; i++) {
        if (!messenger.has(c, n(i), teller, text)) {
            return true;
        }
    }
    return false;
}

static unsigned count_late(struct story *c, struct messenger messenger, unsigned count, span time)
{
    unsigned late = 0;
    for (unsigned trial = 0; trial < TRIALS; trial++) {
        late += is_late(c, messenger, trial, count, time);
        advance(c, ms(500));
    }
    return late;
}

static void expect_few_late(struct story *c, unsigned late, unsigned most)
{
    expect(c, late <= most, "at most %u come late, not %u", most, late);
}

static void with_store(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c, (void)number;
    options->store = 1;
}

static void start_settled(struct story *c, unsigned count, amend_options *amend)
{
    start_with(c, count, amend);
    advance(c, seconds(20));
}

/* ---- random copies beside the rings ---- */

static void start_lossy(struct story *c, amend_options *amend)
{
    start_settled(c, MEMBERS, amend);
    lose(c, 0.25);
    advance(c, seconds(10));
}

STORY(under_loss_news_still_reaches_everybody_within_a_tick)
{
    start_lossy(c, NULL);
    expect_few_late(c, count_late(c, claims, MEMBERS, ms(300)), 6);
}

STORY(under_loss_writes_still_reach_everybody_at_once)
{
    start_lossy(c, with_store);
    expect_few_late(c, count_late(c, writes, MEMBERS, ms(50)), 14);
}

/* Without a site tag, the rings lead back and forth between the halves. */
static void start_with_a_far_half(struct story *c, amend_options *amend)
{
    static const struct link far = {.latency_us = 400000};
    start_with(c, MEMBERS, amend);
    for (unsigned i = MEMBERS / 2 + 1; i <= MEMBERS; i++) {
        host_of(c, n(i))->link = &far;
    }
    advance(c, seconds(60));
}

STORY(news_reaches_near_members_without_a_detour_over_far_ones)
{
    start_with_a_far_half(c, NULL);
    expect_few_late(c, count_late(c, claims, MEMBERS / 2, ms(500)), 10);
}

STORY(writes_reach_near_members_without_a_detour_over_far_ones)
{
    start_with_a_far_half(c, with_store);
    expect_few_late(c, count_late(c, writes, MEMBERS / 2, ms(50)), 28);
}

static void with_older_members(struct story *c, struct hearsay_options *options, unsigned number)
{
    with_store(c, options, number);
    options->rings = number <= MEMBERS - 4;
}

/* The rings alone would miss each member whose three predecessors sleep. */
static unsigned count_late_while_half_sleep(struct story *c, struct messenger messenger)
{
    unsigned late = 0;
    start_settled(c, MEMBERS, with_older_members);
    advance(c, seconds(20));
    for (unsigned trial = 0; trial < TRIALS; trial++) {
        freeze(c, from_to(MEMBERS / 2 + 1, MEMBERS));
        late += is_late(c, messenger, trial, MEMBERS / 2, ms(50));
        thaw(c, from_to(MEMBERS / 2 + 1, MEMBERS));
        advance(c, ms(500));
    }
    return late;
}

STORY(beside_older_members_news_does_not_depend_on_the_rings)
{
    expect_few_late(c, count_late_while_half_sleep(c, claims), 18);
}

STORY(beside_older_members_writes_do_not_depend_on_the_rings)
{
    expect_few_late(c, count_late_while_half_sleep(c, writes), 24);
}

/* The others may be silent, or pass a write on only to those whom they feed. */
STORY(among_four_members_each_writer_tells_all_others_itself)
{
    start_settled(c, 4, with_store);
    for (unsigned writer = 1; writer <= 4; writer++) {
        const char *key = host_of(c, n(writer))->name;
        cut(c, except(n(writer)), except(n(writer)));
        tell_key(c, n(writer), key);
        advance(c, ms(30));

        for (unsigned i = 1; i <= 4; i++) {
            expect(c, has_key(c, n(i), n(writer), key), "n%u has the write of n%u", i, writer);
        }
        mend(c);
        advance(c, seconds(5));
    }
}

static void with_feeds_only_on_n1(struct story *c, struct hearsay_options *options, unsigned number)
{
    with_store(c, options, number);
    options->rings = number == 1;
}

/* Such a member may pass on only a part of what it is fed. Here it passes on nothing. */
STORY(a_burst_also_goes_to_random_members_if_some_cannot_feed_it_on)
{
    unsigned reached = 0;
    start_settled(c, 8, with_feeds_only_on_n1);
    for (unsigned trial = 0; trial < 10; trial++) {
        char key[32];
        cut(c, except(n1), except(n1));
        for (unsigned i = 2000; i > 0; i--) {
            (void)snprintf(key, sizeof key, "trial %u, key %u", trial, i);
            tell_key(c, n1, key);
        }
        advance(c, ms(20));

        (void)snprintf(key, sizeof key, "trial %u, key 2000", trial);
        for (unsigned i = 2; i <= 8; i++) {
            reached += trial > 0 && has_key(c, n(i), n1, key);
        }
        mend(c);
        advance(c, ms(900));
    }
    expect_few_late(c, 9 * 7 - reached, 41);
}

/* ---- events and queries ---- */

/* The victim misses one event. Does it still lack an event just after the next one? To ask for the first would take more than 20 ms. */
static bool stays_behind(struct story *c, nodes victim)
{
    char name[32];
    unsigned heard = times_told(c, victim, HEARSAY_USER_EVENT, nobody);
    cut(c, victim, everyone);
    (void)snprintf(name, sizeof name, "deploy %u", heard + 1);
    send_event(c, n1, name, "");
    advance(c, ms(8));
    mend(c);

    (void)snprintf(name, sizeof name, "deploy %u", heard + 2);
    send_event(c, n1, name, "");
    advance(c, ms(14));
    return times_told(c, victim, HEARSAY_USER_EVENT, nobody) < heard + 2;
}

STORY(once_members_have_missed_events_each_event_brings_the_last_one)
{
    start_settled(c, MEMBERS, NULL);
    unsigned late = 0;
    for (unsigned trial = 0; trial < 3 * TRIALS; trial++) {
        bool is_behind = stays_behind(c, n(2 + trial % (MEMBERS - 1)));
        late += is_behind && trial >= 2 * TRIALS; /* by then, most members have been asked for an event */
        advance(c, ms(500));
    }
    expect_few_late(c, late, 20);
}

/* The trials lie so far apart that no member remembers a missed event. */
static unsigned count_victims_behind(struct story *c, double loss)
{
    unsigned late = 0;
    for (unsigned victim = 2; victim <= 9; victim++) {
        advance(c, seconds(50));
        lose(c, loss);
        advance(c, seconds(12));
        lose(c, 0);
        late += stays_behind(c, n(victim));
    }
    return late;
}

STORY(under_loss_each_event_brings_the_last_one)
{
    start(c, MEMBERS);
    expect_few_late(c, count_victims_behind(c, 0.15), 4);
}

STORY(beside_older_members_each_event_brings_the_last_one)
{
    start_with(c, MEMBERS, with_older_members);
    expect_few_late(c, count_victims_behind(c, 0), 2);
}

static void without_eager_copies(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c, (void)number;
    options->eager = 0;
}

STORY(without_eager_copies_a_query_still_spreads_within_four_ticks)
{
    unsigned asked = 0;
    start_settled(c, MEMBERS, without_eager_copies);
    for (unsigned trial = 0; trial < TRIALS; trial++) {
        unsigned before = times_told(c, everyone, HEARSAY_QUERY, nobody);
        ask(c, n(1 + trial % MEMBERS), "load", "");
        advance(c, ms(800));
        asked += times_told(c, everyone, HEARSAY_QUERY, nobody) - before;
        advance(c, seconds(2));
    }
    expect_few_late(c, TRIALS * MEMBERS - asked, 6);
}

static void with_n5_like_serf(struct story *, struct hearsay_options *options, unsigned number)
{
    if (number == 5) {
        options->eager = options->extensions = options->announce_abilities = options->watch_connections = options->final_probe = 0;
    }
}

/* Compression must not hide their size. */
static void send_bulky_events(struct story *c, nodes who, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char name[32], payload[400] = "";
        (void)snprintf(name, sizeof name, "deploy %u", i);
        for (unsigned k = 0; k + 1 < sizeof payload; k++) {
            payload[k] = (char)('!' + (k * k * 7 + i * k * 13 + i) % 90);
        }
        send_event(c, who, name, payload);
    }
}

STORY(events_do_not_flood_a_member_that_cannot_ask_for_them_again)
{
    start_settled(c, 10, with_n5_like_serf);
    uint64_t before = host_of(c, n1)->traffic.packets_out;
    send_bulky_events(c, n1, 400);
    advance(c, ms(100));

    uint64_t packets = host_of(c, n1)->traffic.packets_out - before;
    expect(c, packets < 150, "fewer than 150 packets leave at once, not %" PRIu64, packets);
}

static uint64_t bytes_sent(struct story *c)
{
    uint64_t bytes = 0;
    for (unsigned i = 0; i < story_world(c)->host_count; i++) {
        bytes += story_world(c)->hosts[i]->traffic.packet_bytes_out;
    }
    return bytes;
}

/* Few of so many members know yet which others take offers. */
STORY(in_a_large_cluster_an_event_of_serf_is_repeated_by_its_id)
{
    start_settled(c, 150, with_n5_like_serf);
    uint64_t before = bytes_sent(c);
    for (unsigned i = 0; i < 5; i++) {
        send_bulky_events(c, n5, 1);
        advance(c, seconds(1));
    }

    uint64_t each = (bytes_sent(c) - before) / 5 / 150;
    expect(c, each < 3000, "an event costs each member fewer than 3,000 bytes, not %" PRIu64, each);
}

STORY(a_large_event_sets_out_before_the_next_round)
{
    static uint8_t payload[20000];
    unsigned late = 0;
    start_settled(c, 5, NULL);
    for (unsigned trial = 1; trial <= 10; trial++) {
        struct host *host = host_of(c, n1);
        payload[0] = (uint8_t)trial;
        hearsay_err err = hearsay_send_large_event(host->node, host_now(host), "release", payload, sizeof payload);
        expect(c, err == HEARSAY_OK, "the event is taken: %s", hearsay_err_text(err));
        host_drain(host);

        advance(c, ms(30));
        late += 5 * trial - times_told(c, everyone, HEARSAY_LARGE_EVENT, nobody);
        advance(c, seconds(10));
    }
    expect_few_late(c, late, 20);
}

/* ---- an old event from Serf ---- */

static void n3_is_like_serf(struct story *, struct hearsay_options *o, unsigned number)
{
    if (number == 3) {
        hearsay_options_memberlist(o);
        hearsay_options_protocol(o, HEARSAY_SERF);
    }
}

/* n2 misses an event, and then learns its number, but cannot ask for it. n4 joins n2 after the pause, and then reaches only Serf. */
static void join_a_seed_that_has_missed_an_event(struct story *c, span pause)
{
    start_with(c, 3, n3_is_like_serf);
    send_event(c, n3, "first", ""); /* from now on, n1's numbers are below the Lamport clock */
    send_event(c, n3, "second", "");
    advance(c, seconds(10));

    cut(c, n2, everyone);
    send_event(c, n1, "old", "");
    advance(c, seconds(3));

    mend(c);
    cut(c, n2, n3);
    cut_one_way(c, n2, n1);
    hearsay_flush_events(host_of(c, n1)->node, host_now(host_of(c, n1)));
    host_drain(host_of(c, n1));
    advance(c, ms(5));

    mend(c);
    advance(c, pause);
    start_apart(c, 1);
    partition(c, n1 | n3, n2 | n4);
    join(c, n4, n2);
    expect_joined_within(c, seconds(1), n4);

    mend(c);
    cut(c, n4, n1 | n2);
    join(c, n4, n3);
}

STORY(a_newcomer_gets_no_old_event_from_serf)
{
    join_a_seed_that_has_missed_an_event(c, 0);
    advance(c, seconds(310));
    expect_heard_times(c, n4, "old", 0);
}

STORY(a_seed_that_has_caught_up_keeps_old_events_from_a_newcomer)
{
    join_a_seed_that_has_missed_an_event(c, seconds(10));
    advance(c, seconds(310));
    expect_heard_times(c, n4, "old", 0);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
