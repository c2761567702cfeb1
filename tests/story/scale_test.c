/* SPDX-License-Identifier: MIT
 *
 * Clusters that are large enough for the rings: mass failures, the cost of news, sites, and neighbours that run other programs.
 */
#include "lib/story.h"
#include "sim/world/world.h"

#include <string.h>

#define MEMBERS 60

static void start_calm(struct story *c, amend_options *amend)
{
    start_with(c, MEMBERS, amend);
    advance(c, seconds(70));
}

static uint64_t packets_of(struct story *c, unsigned members)
{
    uint64_t sum = 0;
    for (unsigned i = 1; i <= members; i++) {
        sum += counters_of(c, n(i))->packets_out;
    }
    return sum;
}

static uint64_t crossing_of_all(struct story *c)
{
    uint64_t sum = 0;
    for (unsigned i = 1; i <= MEMBERS; i++) {
        sum += counters_of(c, n(i))->bytes_to_other_sites;
    }
    return sum;
}

STORY(half_of_the_machines_fall_silent_and_all_know_as_soon_as_of_one)
{
    start_calm(c, NULL);
    lose(c, 0.02);
    switch_off(c, from_to(31, 60));
    expect_agree_within(c, seconds(11), from_to(1, 30));
    expect_never_told(c, from_to(1, 30), HEARSAY_MEMBER_FAILED, from_to(1, 30));
}

STORY(in_a_small_cluster_the_first_suspicion_of_a_mass_failure_starts_the_sweep)
{
    start(c, 9);
    advance(c, seconds(20));
    switch_off(c, from_to(6, 9));
    uint64_t before = 0;
    while (times_told(c, everyone, HEARSAY_MEMBER_SUSPECT, nobody) == 0) {
        before = packets_of(c, 5);
        advance(c, ms(0.5));
    }
    uint64_t sent = packets_of(c, 5) - before;
    expect(c, sent >= UINT64_C(3) * 8, "the accuser pings all others on each ring, but it has sent %llu packets", (unsigned long long)sent);
    expect_sees_within(c, ms(2100), from_to(1, 5), from_to(6, 9), SUSPECT);
}

STORY(among_few_members_only_a_lasting_suspicion_starts_the_sweep)
{
    start(c, 8);
    advance(c, seconds(20));
    switch_off(c, from_to(5, 8));
    uint64_t before = 0;
    while (times_told(c, everyone, HEARSAY_MEMBER_SUSPECT, nobody) == 0) {
        before = packets_of(c, 4);
        advance(c, ms(0.5));
    }

    uint64_t sent = packets_of(c, 4) - before, accusers = times_told(c, everyone, HEARSAY_MEMBER_SUSPECT, nobody);
    expect(c, sent < accusers * 3 * 7, "no accuser pings all others on each ring, but %llu packets have left", (unsigned long long)sent);
    expect_sees_within(c, seconds(17), from_to(1, 4), from_to(5, 8), DEAD);
}

STORY(halves_look_for_each_other_as_soon_as_they_have_parted)
{
    start_calm(c, NULL);
    partition(c, from_to(1, 30), from_to(31, 60));
    expect_agree_within(c, seconds(11), from_to(1, 30));
    expect_agree_within(c, seconds(2), from_to(31, 60));
    mend(c);
    expect_converged_within(c, seconds(7));
    expect_never_told(c, from_to(1, 30), HEARSAY_MEMBER_FAILED, from_to(1, 30));
}

STORY(a_partition_that_ends_amid_the_verdicts_harms_no_member_of_the_same_side)
{
    start_calm(c, NULL);
    lose(c, 0.05);
    partition(c, from_to(1, 30), from_to(31, 60));
    while (times_told(c, everyone, HEARSAY_MEMBER_FAILED, nobody) == 0) {
        advance(c, ms(10));
    }
    mend(c);
    advance(c, ms(1300)); /* the final probes of the partition count for so long */
    unsigned verdicts = times_told(c, everyone, HEARSAY_MEMBER_FAILED, nobody);
    advance(c, seconds(10));
    expect(c, times_told(c, everyone, HEARSAY_MEMBER_FAILED, nobody) == verdicts, "no verdict follows");
    expect_converged_within(c, ms(1));
    expect_never_told(c, from_to(1, 30), HEARSAY_MEMBER_FAILED, from_to(1, 30));
    expect_never_told(c, from_to(31, 60), HEARSAY_MEMBER_FAILED, from_to(31, 60));
}

/* The sides then suspect their own members on the word of the other side, and some of the many final probes are lost. */
STORY(a_lost_final_probe_after_a_partition_is_no_verdict)
{
    nodes one = from_to(1, 50);
    latency(c, ms(40), 0);
    start(c, 100);
    advance(c, seconds(30));
    lose(c, 0.05);

    for (unsigned i = 0; i < 4; i++) {
        partition(c, one, except(one));
        advance(c, seconds(10));
        mend(c);
        advance(c, seconds(30));
    }
    expect_never_told(c, one, HEARSAY_MEMBER_FAILED, one);
    expect_never_told(c, except(one), HEARSAY_MEMBER_FAILED, except(one));
}

STORY(a_node_drops_its_suspicions_when_its_cut_ends)
{
    start_calm(c, NULL);
    cut(c, n1, everyone);
    expect_told_within(c, seconds(5), n1, HEARSAY_MEMBER_SUSPECT, nobody);
    advance(c, seconds(1));
    mend(c);
    expect_sees_within(c, seconds(3), n1, everyone, ALIVE);
}

static void without_controls(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c, (void)number;
    options->isolation_percent = 0;
}

STORY(a_node_without_controls_drops_its_suspicions_too)
{
    start_calm(c, without_controls);
    cut(c, n1, everyone);
    expect_told_within(c, seconds(5), n1, HEARSAY_MEMBER_SUSPECT, nobody);
    advance(c, seconds(1));
    mend(c);
    expect_sees_within(c, seconds(4), n1, everyone, ALIVE);
}

static uint64_t suspicions_in_a_minute(struct story *c)
{
    uint64_t before = counters_of(c, n1)->suspicions;
    advance(c, seconds(60));
    return counters_of(c, n1)->suspicions - before;
}

STORY(a_sweep_does_not_feed_itself_under_heavy_loss)
{
    start_calm(c, NULL);
    lose(c, 0.2);
    uint64_t usual = suspicions_in_a_minute(c);
    switch_off(c, from_to(56, 60));
    expect_sees_within(c, seconds(30), n1, from_to(56, 60), DEAD);
    uint64_t later = suspicions_in_a_minute(c);
    expect(c, later < 2 * usual + 20, "n1 has about %llu suspicions a minute again, not %llu", (unsigned long long)usual,
           (unsigned long long)later);
}

STORY(a_change_costs_each_member_three_copies)
{
    start_calm(c, NULL);
    uint64_t before = packets_of(c, MEMBERS);
    advance(c, seconds(2));
    uint64_t idle = packets_of(c, MEMBERS) - before;
    before = packets_of(c, MEMBERS);
    set_tag(c, n7, "role", "db");
    span took = expect_tag_within(c, ms(50), everyone, n7, "role", "db");
    advance(c, seconds(2) - took);
    uint64_t cost = packets_of(c, MEMBERS) - before - idle;
    expect(c, cost <= 3 * MEMBERS + 40, "three packets for each, and the gossip of n7, but they are %llu", (unsigned long long)cost);
}

/* Before its verdict, each member checks its own link. It asks three others, where a member in doubt asks ten. */
STORY(a_verdict_costs_each_member_few_packets)
{
    start(c, MEMBERS);
    advance(c, seconds(15));
    switch_off(c, n(MEMBERS));
    expect_sees_within(c, seconds(20), n1, n(MEMBERS), SUSPECT);

    uint64_t before = packets_of(c, MEMBERS - 1);
    expect_sees_within(c, seconds(20), except(n(MEMBERS)), n(MEMBERS), DEAD);
    uint64_t each = (packets_of(c, MEMBERS - 1) - before) / (MEMBERS - 1);
    expect(c, each < 50, "each sends fewer than 50 packets, not %llu", (unsigned long long)each);
}

STORY(a_suspect_hears_of_it_from_its_predecessors)
{
    start_calm(c, NULL);
    freeze(c, n9);
    expect_sees_within(c, seconds(10), n1, n9, SUSPECT);
    advance(c, ms(50));
    thaw(c, n9);
    expect_sees_within(c, ms(50), everyone, n9, ALIVE);
}

STORY(events_reach_a_member_at_once_after_it_has_restarted)
{
    start_calm(c, NULL);
    crash(c, n7);
    expect_sees_within(c, seconds(3), except(n7), n7, DEAD);
    send_event(c, n1, "meanwhile", "");
    restart(c, n7);
    join(c, n7, n2);
    expect_converged_within(c, seconds(5));
    advance(c, seconds(2));
    send_event(c, n1, "afterwards", "");
    expect_heard_within(c, ms(50), everyone, "afterwards");
}

/* While a crowd joins, claims take the slow path. So each that returns greets the members that pass events to it. */
STORY(events_reach_members_at_once_after_half_of_them_have_restarted)
{
    start(c, MEMBERS);
    advance(c, seconds(15));
    crash(c, from_to(31, 60));
    expect_agree_within(c, seconds(40), from_to(1, 30));
    advance(c, seconds(5));

    restart(c, from_to(31, 60));
    join(c, from_to(31, 60), n1);
    expect_joined_within(c, seconds(5), from_to(31, 60));
    advance(c, ms(5));

    send_event(c, n2, "afterwards", "");
    expect_heard_within(c, ms(50), everyone, "afterwards");
}

static void make_one_go(struct hearsay_options *options)
{
    options->eager = options->extensions = options->announce_abilities = options->watch_connections = options->final_probe = 0;
}

static void one_is_of_serf(struct story *, struct hearsay_options *options, unsigned number)
{
    if (number == 5) {
        make_one_go(options);
    }
}

static void most_are_of_serf(struct story *, struct hearsay_options *options, unsigned number)
{
    if (number > 6) {
        make_one_go(options);
    }
}

STORY(a_lone_member_of_serf_hears_news_at_once)
{
    start_calm(c, one_is_of_serf);
    set_tag(c, n2, "role", "db");
    expect_tag_within(c, ms(50), everyone, n2, "role", "db");
}

static uint32_t incarnation_of_n2(struct story *c, nodes at)
{
    struct hearsay_member member;
    return hearsay_find_member(host_of(c, at)->node, "n2", &member) ? member.incarnation : 0;
}

/* Random gossip misses one member of Serf in a few thousand, as it does among Serf alone. That one waits for an exchange of lists. */
STORY(news_reaches_a_cluster_that_is_mostly_serf)
{
    unsigned missed = 0;
    start_calm(c, most_are_of_serf);
    set_tag(c, n2, "role", "db");
    advance(c, ms(1500) - expect_tag_within(c, ms(1500), from_to(1, 6), n2, "role", "db"));
    for (unsigned i = 7; i <= MEMBERS; i++) {
        missed += incarnation_of_n2(c, n(i)) != incarnation_of_n2(c, n2);
    }
    expect(c, missed <= 2, "gossip has missed %u members of Serf", missed);
    expect_tag_within(c, seconds(300), everyone, n2, "role", "db");
}

static uint32_t least_suspicion_ms_among_240(struct story *c, amend_options *amend)
{
    start_with(c, 240, amend);
    advance(c, seconds(10));
    switch_off(c, n9);
    expect_sees_within(c, seconds(30), n2, n9, SUSPECT);
    return last_cause(c, n2, HEARSAY_MEMBER_SUSPECT, n9).timer_min_ms;
}

STORY(the_suspicion_stops_growing_at_200_members)
{
    expect(c, least_suspicion_ms_among_240(c, NULL) / 100 == 92, "it lasts 9.2 s");
    expect_sees_within(c, seconds(10), except(n9), n9, DEAD);
}

STORY(one_member_of_serf_keeps_the_suspicion_long)
{
    expect(c, least_suspicion_ms_among_240(c, one_is_of_serf) / 100 == 95, "it lasts 9.5 s");
}

static void give_site(struct hearsay_options *options, const char *site)
{
    static struct hearsay_tag tag;
    tag = (struct hearsay_tag){"zone", site};
    options->site_tag = "zone";
    options->tags = &tag;
    options->tag_count = site != NULL;
}

/* n1 has a site of its own, and n2 to n5 lack the tag. */
static void have_uneven_sites(struct story *, struct hearsay_options *options, unsigned number)
{
    give_site(options, number == 1 ? "lone" : number <= 5 ? NULL : number <= 40 ? "large" : "small");
}

static void have_two_sites(struct story *, struct hearsay_options *options, unsigned number)
{
    give_site(options, number <= 30 ? "a" : "b");
}

static void half_know_of_sites(struct story *c, struct hearsay_options *options, unsigned number)
{
    have_two_sites(c, options, number);
    options->site_tag = number % 2 == 0 ? options->site_tag : NULL;
}

static void lose_a_site_except(struct story *c, nodes survivors)
{
    nodes failed = from_to(1, 30) & ~survivors;
    switch_off(c, failed);
    expect_agree_within(c, seconds(13), from_to(1, 60) & ~failed);

    for (unsigned i = 1; i <= 30; i++) {
        if ((failed & n(i)) == 0) {
            continue;
        }

        unsigned informed = 0;
        for (unsigned k = 31; k <= 60; k++) {
            informed += last_cause(c, n(k), HEARSAY_MEMBER_FAILED, n(i)).confirmations == 2;
        }
        expect(c, informed > 15, "most of the other site have heard three accusers of n%u, and not just %u", i, informed);
    }
}

/* In a single outage, the other site's own probes often supply the third accuser in time. */
STORY(the_last_two_hosts_of_a_site_are_not_the_only_accusers_of_the_others)
{
    nodes survivors = from_to(13, 14), others = from_to(1, 30) & ~survivors;
    start_calm(c, have_two_sites);

    for (unsigned outage = 0; outage < 8; outage++) {
        lose_a_site_except(c, survivors);
        restart(c, others);
        join(c, others, n(13));
        advance(c, seconds(120));
    }
}

/* All successors of a survivor on the rings may be among the failed. */
STORY(the_last_four_hosts_of_a_site_get_their_accusations_out)
{
    start_calm(c, have_two_sites);
    lose_a_site_except(c, from_to(13, 16));
}

STORY(sites_of_any_size_get_news_and_are_watched)
{
    start_calm(c, have_uneven_sites);
    send_event(c, n1, "deploy", "");
    expect_heard_within(c, ms(50), everyone, "deploy");
    switch_off(c, n1);
    expect_sees_within(c, seconds(14), except(n1), n1, DEAD);
    switch_off(c, from_to(41, 60));
    expect_agree_within(c, seconds(13), from_to(2, 40));
}

static void have_a_small_third_site(struct story *, struct hearsay_options *options, unsigned number)
{
    static const char *const sites[] = {"a", "b", "c"};
    give_site(options, sites[(number - 1) / 14]);
}

/* Three random relays would seldom include one of the two members that reach both sides. */
STORY(two_sites_without_a_link_probe_each_other_through_a_third)
{
    start_with(c, 30, have_a_small_third_site);
    advance(c, seconds(15));

    cut(c, from_to(1, 14), from_to(15, 28));
    expect_never_sees_for(c, seconds(30), everyone, everyone, SUSPECT);
}

static void have_two_sites_without_rings(struct story *c, struct hearsay_options *options, unsigned number)
{
    have_two_sites(c, options, number);
    options->eager = 0;
    options->suspicion_mult = 6;
}

STORY(without_rings_a_sweep_still_brings_all_confirmations)
{
    start_calm(c, have_two_sites_without_rings);
    switch_off(c, from_to(1, 27));
    expect_agree_within(c, seconds(17), from_to(28, 60));
}

STORY(an_event_crosses_between_two_sites_a_few_times)
{
    static char payload[401];
    memset(payload, 'x', sizeof payload - 1);
    start_calm(c, have_two_sites);
    uint64_t before = crossing_of_all(c);
    advance(c, seconds(10));
    uint64_t idle = crossing_of_all(c) - before;
    expect(c, idle > 0 && idle < 40000, "about ten probes cross each second, but %llu bytes did", (unsigned long long)idle);
    before = crossing_of_all(c);
    send_event(c, n1, "deploy", payload);
    expect_heard_within(c, ms(50), everyone, "deploy");
    expect(c, crossing_of_all(c) - before < UINT64_C(8) * 500, "six copies cross");
}

/* Members of the other site are seldom probed, so their round trips of that time would count for long. */
STORY(a_slow_spell_does_not_slow_a_later_mass_failure)
{
    start_calm(c, have_two_sites);
    latency(c, ms(1000), 0);
    advance(c, seconds(200));
    latency(c, ms(1), 0);
    advance(c, seconds(130));
    switch_off(c, from_to(31, 60));
    expect_agree_within(c, seconds(12), from_to(1, 30));
}

STORY(news_stays_fast_while_only_some_members_know_of_sites)
{
    start_calm(c, half_know_of_sites);
    for (unsigned i = 1; i <= 4; i++) {
        char name[] = {'e', (char)('0' + i), 0};
        send_event(c, n(i), name, "");
        expect_heard_within(c, ms(50), everyone, name);
    }
}

static void only_the_personality_is_plain(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c, (void)number;
    options->personality = HEARSAY_MEMBERLIST;
    options->delegate_versions[0] = options->delegate_versions[1] = options->delegate_versions[2] = 0;
}

STORY(a_plain_cluster_of_hearsay_nodes_joins_by_lists_and_still_broadcasts)
{
    start_with(c, 20, only_the_personality_is_plain);
    advance(c, seconds(30));
    start_apart_with(c, 230, only_the_personality_is_plain);
    struct host **hosts = story_world(c)->hosts;
    struct hearsay_target seed = {.address = world_address(hosts[0]->place)};
    for (unsigned i = 20; i < 250; i++) {
        expect(c, hearsay_join(hosts[i]->node, host_now(hosts[i]), &seed, 1, false, NULL) == HEARSAY_OK, "it may join");
        host_drain(hosts[i]);
        advance(c, ms(3));
        if (i == 150) {
            broadcast_message(c, n2, "during");
        }
    }
    expect_converged_within(c, seconds(60));

    uint64_t bytes = 0;
    for (unsigned i = 150; i < 250; i++) {
        bytes += hosts[i]->traffic.packet_bytes_out;
    }
    expect(c, bytes / 100 < 3000, "a late newcomer sends little, not %llu bytes", (unsigned long long)bytes / 100);

    expect_heard_within(c, seconds(10), from_to(3, 20), "during");
    broadcast_message(c, n2, "after");
    expect_heard_within(c, seconds(10), except(n2), "after");
}

static void have_long_tags(struct story *c, struct hearsay_options *options, unsigned number)
{
    static char value[200];
    static const struct hearsay_tag tag = {"about", value};
    (void)c, (void)number;
    memset(value, 'x', sizeof value - 1);
    options->tags = &tag;
    options->tag_count = 1;
    options->compression = 0;
}

/* It learns all members from its seed, and queues a rumour about each. */
STORY(a_newcomer_does_not_repeat_at_length_what_all_know)
{
    start_calm(c, have_long_tags);
    start_apart_with(c, 1, have_long_tags);
    join(c, n(MEMBERS + 1), n1);
    advance(c, seconds(15));

    unsigned bytes = (unsigned)host_of(c, n(MEMBERS + 1))->traffic.packet_bytes_out;
    expect(c, bytes < 120000, "it sends less than 120 kB, not %u bytes", bytes);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
