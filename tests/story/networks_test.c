/* SPDX-License-Identifier: MIT
 *
 * Networks that are far, half blocked or bad, and settings that make no sense: detection keeps working, and nodes name the trouble.
 */
#include "core/turn/sightings.h"
#include "lib/story.h"

#include <hearsay/network.h>
#include <stdlib.h>
#include <string.h>

static void bar(struct story *c, unsigned count, nodes from, nodes to, enum barrier barrier)
{
    for (unsigned i = 1; i <= count; i++) {
        for (unsigned k = 1; k <= count; k++) {
            if ((from & n(i)) != 0 && (to & n(k)) != 0) {
                network_bar(host_of(c, n(i)), host_of(c, n(k)), barrier);
            }
        }
    }
}

static uint64_t packets_of(struct story *c, unsigned count)
{
    uint64_t sum = 0;
    for (unsigned i = 1; i <= count; i++) {
        sum += host_of(c, n(i))->traffic.packets_out;
    }
    return sum;
}

struct named {
    nodes by_kind[HEARSAY_TROUBLE_NO_DIRECT_PATH + 1];
};

static void note_trouble(void *context, const struct hearsay_trouble *trouble)
{
    ((struct named *)context)->by_kind[trouble->kind] |= n((unsigned)strtoul(trouble->name + 1, NULL, 10));
}

/* who names exactly these members, and no other kind of trouble. */
static void expect_names_within(struct story *c, span time, nodes who, enum hearsay_trouble_kind kind, nodes whom)
{
    struct named wanted = {0}, named;
    wanted.by_kind[kind] = whom;
    for (span until = time_of(c) + time;; advance(c, ms(500))) {
        named = (struct named){0};
        hearsay_each_trouble(host_of(c, who)->node, note_trouble, &named);
        if (memcmp(&named, &wanted, sizeof named) == 0) {
            return;
        }
        expect(c, time_of(c) < until, "%s names only the nodes %#llx for trouble %d; it names %#llx", host_of(c, who)->name,
               (unsigned long long)whom, kind, (unsigned long long)named.by_kind[kind]);
    }
}

STORY(far_members_cost_few_packets_and_are_not_declared_dead)
{
    static const struct link far = {.latency_us = 1000000};
    start(c, 20);
    host_of(c, n1)->link = host_of(c, n2)->link = &far;
    expect_nobody_buried_for(c, seconds(40), nobody);
    uint64_t before = packets_of(c, 20);
    expect_never_sees_for(c, seconds(50), everyone, everyone, SUSPECT);
    expect(c, packets_of(c, 20) - before < 2500, "fewer than 2.5 packets per node and second");
    expect_names_within(c, 0, n5, HEARSAY_TROUBLE_LOSSY, nobody);
    switch_off(c, n9);
    expect_sees_within(c, seconds(16), except(n9 | n1 | n2), n9, DEAD);
    switch_off(c, n1);
    expect_sees_within(c, seconds(30), except(n9 | n1), n1, DEAD);
}

STORY(a_false_alarm_among_far_members_only_delays_the_detection_of_one)
{
    static const struct link far = {.latency_us = 400000};
    start(c, 8);
    host_of(c, n1)->link = host_of(c, n2)->link = host_of(c, n3)->link = &far;
    advance(c, seconds(60));
    freeze(c, n8);
    expect_sees_within(c, seconds(20), n7, n8, SUSPECT);
    thaw(c, n8);
    advance(c, seconds(2));

    switch_off(c, n1 | n4);
    expect_sees_within(c, seconds(25), from_to(5, 8), n4, DEAD);
    expect_sees_within(c, seconds(40), from_to(5, 8), n1, DEAD);
}

STORY(endless_false_alarms_do_not_hide_the_failure_of_a_far_member)
{
    static const struct link far = {.latency_us = 400000};
    start(c, 8);
    host_of(c, n1)->link = host_of(c, n2)->link = host_of(c, n3)->link = &far;
    advance(c, seconds(60));

    for (unsigned round = 0; round < 16; round++) {
        cut(c, n8, everyone);
        advance(c, seconds(5));
        mend(c);
        advance(c, seconds(5));
        if (round == 2) {
            switch_off(c, n1);
        }
    }
    expect_sees(c, from_to(4, 7), n1, DEAD);
}

static void with_key(struct story *c, struct hearsay_options *options, unsigned)
{
    options->keys[0] = (struct hearsay_key){.size = 16};
    options->key_count = story_seed(c) % 2;
    options->cipher = cipher_toy(&story_world(c)->nonces);
    options->label = "tunnels";
}

STORY(a_cluster_works_without_udp)
{
    start_apart_with(c, 20, with_key);
    bar(c, 20, everyone, everyone, BARRIER_NO_UDP);
    join(c, except(n1), n1);
    expect_converged_within(c, seconds(40));
    expect_names_within(c, seconds(20), n4, HEARSAY_TROUBLE_UDP_BLOCKED, n4);
    expect_nobody_buried_for(c, seconds(40), nobody);
    expect(c, stats_of(c, n4).isolated_ms == 0, "n4 is not isolated");
    send_event(c, n3, "deploy", "");
    expect_heard_within(c, ms(50), everyone, "deploy");
    crash(c, n7);
    expect_sees_within(c, seconds(2), except(n7), n7, DEAD);
    freeze(c, n8); /* its kernel still accepts connections */
    expect_sees_within(c, seconds(20), except(n7 | n8), n8, DEAD);
    advance(c, seconds(60));
    thaw(c, n8);
    expect_converged_within(c, seconds(30));
    advance(c, seconds(15));
    expect_names_within(c, seconds(10), n8, HEARSAY_TROUBLE_UDP_BLOCKED, n8); /* its address works */
    mend(c);
    expect_names_within(c, seconds(5), n4, HEARSAY_TROUBLE_UDP_BLOCKED, nobody);
    advance(c, seconds(45));
    uint64_t copies = counters_of(c, n4)->packets_tunnelled;
    advance(c, seconds(30));
    expect(c, copies > 0 && counters_of(c, n4)->packets_tunnelled == copies, "the tunnels are closed again");
}

STORY(losing_udp_leaves_few_path_tests_running)
{
    start(c, 60);
    advance(c, seconds(10));
    bar(c, 60, everyone, everyone, BARRIER_NO_UDP);
    advance(c, seconds(40));

    uint64_t before = packets_of(c, 60);
    advance(c, seconds(40));
    unsigned rate = (unsigned)((packets_of(c, 60) - before) / 60 / 40);
    expect(c, rate < 16, "a node sends fewer than 16 packets a second, not %u", rate);
}

/* The reason of the newest record that `who` has about this member. */
static enum hearsay_reason last_reason(struct story *c, nodes who, const char *name)
{
    enum hearsay_reason reason = HEARSAY_BECAUSE_UNKNOWN;
    struct hearsay_record record;
    for (size_t position = 0; hearsay_next_record(host_of(c, who)->node, &position, &record);) {
        reason = record.name != NULL && strcmp(record.name, name) == 0 ? record.cause.reason : reason;
    }
    return reason;
}

STORY(a_member_that_only_relays_reach_is_counted_and_recorded)
{
    start(c, 20);
    advance(c, seconds(10));
    expect(c, counters_of(c, n1)->probes_indirect == 0, "all answer directly");
    cut(c, n1, n2);
    for (unsigned i = 0; i < 45 && counters_of(c, n1)->probes_indirect == 0; i++) {
        advance(c, seconds(1));
    }
    advance(c, seconds(7)); /* less than a turn through all members */
    expect(c, last_reason(c, n1, "n2") == HEARSAY_BECAUSE_RELAYED, "n1 records that n2 answers only through relays");
    expect(c, counters_of(c, n3)->probes_indirect == 0 && last_reason(c, n3, "n2") != HEARSAY_BECAUSE_RELAYED, "n3 needs no relay");
    mend(c);
    advance(c, seconds(45));
    expect(c, last_reason(c, n1, "n2") == HEARSAY_BECAUSE_ANSWERED, "n1 records that n2 answers directly again");
}

/* Would `why` learn from `who` that this member answers only through relays? */
static bool is_seen_as_relayed(struct story *c, nodes who, const char *name)
{
    const struct sightings *sightings = views_sightings(host_of(c, who)->node);
    for (uint32_t i = 0; i < sightings->count; i++) {
        const struct dossier *dossier = sightings->places[i].dossier;
        if (strcmp(dossier->name, name) == 0) {
            return dossier->seen[SIGHTING_RELAYED].total > 0;
        }
    }
    return false;
}

STORY(a_link_that_returns_after_a_failed_probe_is_not_said_to_need_relays)
{
    start(c, 3);
    cut(c, n1, n2);
    advance(c, seconds(20));
    expect(c, is_seen_as_relayed(c, n1, "n2"), "n1 reaches n2 only through n3");

    cut(c, n3, n2);
    for (unsigned i = 0; i < 1000 && counters_of(c, n1)->probes_failed == 0; i++) {
        advance(c, ms(10));
    }
    mend(c);
    advance(c, seconds(30));
    expect(c, !is_seen_as_relayed(c, n1, "n2"), "n1 reaches n2 directly again");
}

STORY(two_members_that_cannot_reach_each_other_name_each_other)
{
    start(c, 5);
    (story_seed(c) % 2 == 0 ? cut : cut_one_way)(c, n1, n2);
    expect_names_within(c, seconds(25), n1, HEARSAY_TROUBLE_NO_DIRECT_PATH, n2);
    expect_names_within(c, seconds(25), n2, HEARSAY_TROUBLE_NO_DIRECT_PATH, n1);
    for (unsigned i = 0; i < 60; i++) {
        advance(c, seconds(1));
        expect_names_within(c, 0, n1, HEARSAY_TROUBLE_NO_DIRECT_PATH, n2);
        expect_names_within(c, 0, n3, HEARSAY_TROUBLE_NO_DIRECT_PATH, nobody);
    }
    ask(c, n1, "answer", "ab");
    advance(c, seconds(1));
    expect_answer(c, n1, n2, "ba");
    mend(c);
    expect_names_within(c, seconds(12), n1, HEARSAY_TROUBLE_NO_DIRECT_PATH, nobody);
}

STORY(a_member_that_stops_after_a_lost_ping_is_not_said_to_answer_through_relays)
{
    start(c, 20);
    cut(c, n1, n2);
    for (unsigned i = 0; i < 450 && counters_of(c, n1)->probes_indirect == 0; i++) {
        advance(c, ms(100));
    }
    freeze(c, n2);
    for (unsigned i = 0; i < 20; i++) {
        advance(c, ms(500));
        expect(c, last_reason(c, n1, "n2") != HEARSAY_BECAUSE_RELAYED, "no relay has answered since");
        expect_names_within(c, 0, n1, HEARSAY_TROUBLE_NO_DIRECT_PATH, nobody);
    }
}

STORY(a_member_whose_address_stops_working_is_not_said_to_lack_udp)
{
    unsigned count = 3 + (unsigned)(story_seed(c) % 4);
    start(c, count);
    advance(c, seconds(10));
    bar(c, count, everyone, n3, BARRIER_NO_UDP);
    bar(c, count, everyone, n3, BARRIER_IGNORING);
    expect_names_within(c, seconds(40), n3, HEARSAY_TROUBLE_ADDRESS, n3);
    advance(c, seconds(30));
    expect_names_within(c, 0, n3, HEARSAY_TROUBLE_ADDRESS, n3);
    expect_names_within(c, 0, n1, HEARSAY_TROUBLE_ADDRESS, n3);
    mend(c);
    expect_names_within(c, seconds(15), n3, HEARSAY_TROUBLE_ADDRESS, nobody);
    expect_names_within(c, seconds(15), n1, HEARSAY_TROUBLE_ADDRESS, nobody);
}

STORY(a_newcomer_that_opens_all_tunnels_itself_does_not_blame_its_address)
{
    start_apart(c, 4);
    bar(c, 4, everyone, everyone, BARRIER_NO_UDP);
    join(c, n2 | n3, n1);
    advance(c, seconds((double)(story_seed(c) % 3)));
    join(c, n4, n1);
    for (unsigned i = 0; i < 4 * 40; i++) {
        struct named named = {0};
        advance(c, ms(250));
        hearsay_each_trouble(host_of(c, n(1 + i % 4))->node, note_trouble, &named);
        expect(c, named.by_kind[HEARSAY_TROUBLE_ADDRESS] == nobody, "all addresses work");
    }
}

STORY(a_member_without_udp_in_one_direction_is_named_and_served)
{
    bool is_inbound = story_seed(c) % 2 == 0;
    start(c, 8);
    bar(c, 8, is_inbound ? everyone : n3, is_inbound ? n3 : everyone, BARRIER_NO_UDP);
    expect_nobody_buried_for(c, seconds(40), nobody);
    expect_names_within(c, 0, n1, HEARSAY_TROUBLE_UDP_BLOCKED, n3);
    expect_names_within(c, 0, n3, HEARSAY_TROUBLE_UDP_BLOCKED, n3);
    send_event(c, n1, "in", "");
    send_event(c, n3, "out", "");
    expect_heard_within(c, ms(50), everyone, "in");
    expect_heard_within(c, ms(50), everyone, "out");
}

static void only_n1_has_abilities(struct story *, struct hearsay_options *options, unsigned number)
{
    options->announce_abilities = number == 1;
}

STORY(members_without_the_ability_get_no_tunnel)
{
    start_with(c, 5, only_n1_has_abilities);
    bar(c, 5, everyone, everyone, BARRIER_NO_UDP);
    expect_nobody_buried_for(c, seconds(60), nobody);
    expect(c, stats_of(c, n1).isolated_ms == 0, "answers over TCP end the isolation");
    expect(c, counters_of(c, n2)->drop_unknown_type + counters_of(c, n2)->drop_stream_bad == 0, "n2 understands all that it gets");
}

STORY(blocked_tcp_is_named_within_a_minute)
{
    start(c, 5);
    advance(c, seconds((double)(story_seed(c) * 11 % 50)));
    bar(c, 5, everyone, n3, story_seed(c) % 2 == 0 ? BARRIER_IGNORING : BARRIER_REFUSAL);
    expect_names_within(c, seconds(60), n1, HEARSAY_TROUBLE_TCP_BLOCKED, n3);
    expect_names_within(c, seconds(20), n3, HEARSAY_TROUBLE_TCP_BLOCKED, n3);
    mend(c);
    expect_names_within(c, seconds(15), n1, HEARSAY_TROUBLE_TCP_BLOCKED, nobody);
    expect_names_within(c, seconds(30), n3, HEARSAY_TROUBLE_TCP_BLOCKED, nobody);
}

STORY(lossy_members_are_named)
{
    static const struct link lossy = {.latency_us = 1000, .loss = 0.7};
    start(c, 30);
    host_of(c, n1)->link = host_of(c, n2)->link = host_of(c, n3)->link = &lossy;
    expect_names_within(c, seconds(30), n9, HEARSAY_TROUBLE_LOSSY, n1 | n2 | n3);
    host_of(c, n1)->link = host_of(c, n2)->link = host_of(c, n3)->link = NULL;
    expect_names_within(c, seconds(30), n9, HEARSAY_TROUBLE_LOSSY, nobody);
}

STORY(pauses_and_a_little_loss_are_no_trouble)
{
    start(c, 10);
    lose(c, 0.02);
    for (unsigned i = 0; i < 30; i++) {
        freeze(c, n2);
        advance(c, seconds(2.5));
        thaw(c, n2);
        advance(c, seconds(2));
        expect_names_within(c, 0, n1, HEARSAY_TROUBLE_LOSSY, nobody);
        expect_names_within(c, 0, n2, HEARSAY_TROUBLE_LOSSY, nobody);
    }
}

STORY(a_member_that_fails_again_and_again_is_unstable)
{
    start(c, 5);
    for (unsigned i = 1; i <= 4; i++) {
        switch_off(c, n3);
        expect_sees_within(c, seconds(20), n1, n3, DEAD);
        restart(c, n3);
        join(c, n3, n2);
        advance(c, seconds(26));
        expect_names_within(c, 0, n1, HEARSAY_TROUBLE_UNSTABLE, i < 3 ? nobody : n3);
    }
    expect(c, times_told(c, n1, HEARSAY_MEMBER_FAILED, n3) == 4, "each failure is an event");
    expect_names_within(c, seconds(300), n1, HEARSAY_TROUBLE_UNSTABLE, nobody);
}

STORY(a_member_that_hears_nobody_holds_its_verdicts_back)
{
    start(c, 30);
    cut_one_way(c, except(n1), n1);
    advance(c, seconds(45)); /* among 30, it holds its verdicts back for 54 s */
    mend(c);
    expect_converged_within(c, seconds(60));
    expect_never_told(c, everyone, HEARSAY_MEMBER_FAILED, except(n1));
}

STORY(a_crash_right_after_the_join_is_known_after_the_grace)
{
    start_apart(c, 5);
    join(c, except(n1), n1);
    advance(c, ms(100));
    crash(c, n3);
    expect_sees_within(c, ms(1100 + 200), except(n3), n3, DEAD); /* a member that is no witness may hear it with the next tick */
}

/* Each option that bears on detection is at its default or at an extreme. Longer times only make it slower, and are left out. */
static void with_odd_options(struct story *c, struct hearsay_options *options, unsigned)
{
    static const struct {
        const char *name;
        uint32_t values[2];
    } odd[] = {{"probe_interval_ms", {100, 500}},
               {"probe_timeout_ms", {1, 3600000}},
               {"indirect_checks", {0, 255}},
               {"stream_ping", {0, 0}},
               {"nacks", {0, 0}},
               {"suspicion", {0, 1}},
               {"suspicion_mult", {1, 2}},
               {"suspicion_max_mult", {1, 2}},
               {"lha_probe", {0, 0}},
               {"awareness_max", {1, 255}},
               {"gossip_interval_ms", {0, 3600000}},
               {"gossip_nodes", {0, 255}},
               {"gossip_to_the_dead_ms", {0, 1}},
               {"retransmit_mult", {1, 20}},
               {"stream_timeout_ms", {10, 3600000}},
               {"packet_bytes_max", {256, 65000}},
               {"streams_max", {4, 5}},
               {"eager", {0, 0}},
               {"attended_time", {0, 0}},
               {"healing", {0, 0}},
               {"announce_abilities", {0, 0}},
               {"watch_connections", {0, 8}},
               {"watch_witnesses", {0, 6}},
               {"watch_answer_ms", {0, 10000}},
               {"restart_grace_ms", {0, 3600000}},
               {"final_probe", {0, 0}},
               {"isolation_percent", {0, 100}},
               {"isolation_hold_ms", {0, 600000}},
               {"round_trip_max_ms", {0, 60000}},
               {"surveys", {0, 0}},
               {"reconnect_timeout_ms", {0, 1}}};
    struct rng rng;
    rng_init(&rng, story_seed(c));
    for (size_t i = 0; i < sizeof odd / sizeof odd[0]; i++) {
        uint64_t choice = rng_below(&rng, 5);
        expect(c, choice > 1 || hearsay_options_set(options, odd[i].name, odd[i].values[choice]) == HEARSAY_OK, "%s is set", odd[i].name);
    }
}

STORY(no_mix_of_options_switches_detection_off)
{
    start_apart_with(c, 6, with_odd_options);
    join(c, except(n1), n1);
    advance(c, seconds(5));
    join(c, n1, n3);
    advance(c, seconds(2));
    switch_off(c, n3 | n4);
    expect_told_within(c, seconds(120), n1, HEARSAY_MEMBER_FAILED, n3);
}

static void with_short_interval(struct story *, struct hearsay_options *options, unsigned)
{
    options->probe_interval_ms = 500;
}

STORY(a_timeout_as_long_as_the_interval_is_corrected)
{
    start_with(c, 3, with_short_interval);
    const struct hearsay_correction *made = hearsay_correction_at(host_of(c, n1)->node, 0);
    expect(c, made != NULL && strcmp(made->option, "probe_timeout_ms") == 0 && made->given == 500 && made->used == 250, "it is halved");
    switch_off(c, n3);
    expect_sees_within(c, seconds(6), except(n3), n3, DEAD);
}

static void with_slow_healing(struct story *, struct hearsay_options *options, unsigned)
{
    options->healing_interval_ms = 3600000;
}

STORY(a_join_after_a_partition_brings_the_events_of_the_other_side)
{
    start_with(c, 3, with_slow_healing);
    partition(c, n1, n2 | n3);
    advance(c, seconds(90));
    send_event(c, n1, "here", "");
    send_event(c, n2, "there", "");
    advance(c, seconds(10));
    mend(c);
    join(c, n1, n2);
    expect_heard_within(c, seconds(60), everyone, "here");
    expect_heard_times(c, everyone, "there", 1);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}

STORY(a_near_member_gets_its_verdict_although_all_others_are_far)
{
    static const struct link far = {.latency_us = 200000};
    start(c, 7);
    for (unsigned i = 3; i <= 7; i++) {
        host_of(c, n(i))->link = &far;
    }
    advance(c, seconds(60));
    switch_off(c, n2);
    expect_sees_within(c, seconds(25), n3, n2, DEAD);
    expect_sees_within(c, seconds(3), n1, n2, DEAD);
}
