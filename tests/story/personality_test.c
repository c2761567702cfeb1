/* SPDX-License-Identifier: MIT
 *
 * Stories of plain memberlist clusters, and of nodes that keep strictly to memberlist's ways.
 */
#include "lib/story.h"

#include <string.h>

static void plain(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c;
    (void)number;
    options->personality = HEARSAY_MEMBERLIST;
    memset(options->delegate_versions, 0, sizeof options->delegate_versions);
}

static void strict(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c;
    (void)number;
    hearsay_options_memberlist(options);
}

static void half_strict(struct story *c, struct hearsay_options *options, unsigned number)
{
    if (number % 2 == 0) {
        strict(c, options, number);
    } else {
        plain(c, options, number);
    }
}

static void n3_is_plain(struct story *c, struct hearsay_options *options, unsigned number)
{
    if (number == 3) {
        plain(c, options, number);
    }
}

STORY(a_plain_cluster_meets_leaves_and_buries)
{
    start_with(c, 8, plain);
    leave(c, n2);
    expect_told_within(c, seconds(12), n2, HEARSAY_LEAVE_DONE, nobody);
    expect_sees_within(c, seconds(1), except(n2), n2, LEFT);
    crash(c, n2);
    crash(c, n3);
    expect_sees_within(c, seconds(40), except(n2 | n3), n3, DEAD);
}

STORY(a_raw_message_reaches_everybody_else_once)
{
    start_with(c, 10, plain);
    broadcast_message(c, n4, "silence");
    expect_heard_within(c, seconds(2), except(n4), "silence");
    advance(c, seconds(20));
    expect_heard_times(c, except(n4), "silence", 1);
    expect_heard_times(c, n4, "silence", 0);
}

STORY(a_message_to_one_member_reaches_only_that_one_each_time)
{
    start_with(c, 5, half_strict);
    struct host *host = host_of(c, n1);
    struct hearsay_address from = world_address(host_of(c, n2)->place);
    for (int i = 0; i < 2; i++) {
        hearsay_receive_packet(host->node, host_now(host), &from, "\10private", 8);
        host_drain(host);
        advance(c, seconds(5));
    }
    expect_heard_times(c, n1, "private", 2);
    expect_heard_times(c, except(n1), "private", 0);
}

STORY(a_broadcast_of_strict_nodes_is_no_message_to_one_member)
{
    start_with(c, 10, strict);
    broadcast_message(c, n4, "silence");
    advance(c, seconds(20));
    unsigned hearers = 0;
    for (unsigned i = 1; i <= 10; i++) {
        unsigned times = times_told(c, n(i), HEARSAY_MESSAGE, nobody);
        expect(c, times <= 1, "n%u hears it once at most", i);
        hearers += times;
    }
    expect(c, hearers >= 7, "it is passed on, although memberlist's gossip may miss a member");
}

STORY(strict_memberlist_nodes_do_what_memberlist_does)
{
    start_with(c, 10, strict);
    crash(c, n3);
    expect_sees_within(c, seconds(40), except(n3), n3, DEAD);
    unsigned joins = times_told(c, except(n3), HEARSAY_MEMBER_JOIN, n3);
    restart(c, n3);
    join(c, n3, n1);
    advance(c, seconds(5));
    unsigned informed = times_told(c, except(n3), HEARSAY_MEMBER_JOIN, n3) - joins;
    expect(c, informed >= 7, "gossip tells seven of the other nine within 5 s, not %u", informed);
    expect_converged_within(c, seconds(60)); /* as in memberlist, a member that misses the rumour waits for an exchange of lists */
    expect(c, counters_of(c, n1)->pauses == 0, "nothing of our own is on");
}

/* A member that returns can spend all copies of its refutation on acks to relays that hold it for dead. */
STORY(a_strict_relay_believes_the_refutation_behind_an_ack)
{
    start_with(c, 3, strict);
    crash(c, n3);
    expect_sees_within(c, seconds(40), n1 | n2, n3, DEAD);
    advance(c, seconds(5));

    cut(c, n1, n2 | n3);
    restart(c, n3);
    join(c, n3, n2);
    expect_joined_within(c, seconds(1), n3);
    mend(c);

    struct host *relay = host_of(c, n1);
    struct hearsay_address asker = world_address(host_of(c, n2)->place);
    /* An indirect ping for n3 at 10.0.0.3:7946. */
    static const char request[] = "\1\x84\xa5SeqNo\1\xa6Target\xa4\12\0\0\3\xa4Port\xcd\x1f\x0a\xa4Node\xa2n3";
    hearsay_receive_packet(relay->node, host_now(relay), &asker, request, sizeof request - 1);
    host_drain(relay);
    expect_sees_within(c, ms(5), n1, n3, ALIVE);
}

static void without_extensions(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c, (void)number;
    options->extensions = 0;
}

STORY(healing_without_extensions_admits_no_members_of_another_cluster)
{
    start_with(c, 5, without_extensions);
    start_apart_with(c, 2, without_extensions);
    join(c, n7, n6);
    advance(c, seconds(10));
    crash(c, n5);
    advance(c, seconds(300));

    restart(c, n5);
    join(c, n5, n6);
    for (unsigned i = 0; i < 400; i++) { /* so n5 always has rumours to add to its acks */
        set_tag(c, n6 | n7, "role", i % 2 == 0 ? "web" : "db");
        advance(c, ms(250));
    }
    expect_never_told(c, from_to(1, 4), HEARSAY_MEMBER_JOIN, n6 | n7);
}

STORY(a_strict_nodes_partition_stays_parted_as_memberlists_does)
{
    start_with(c, 6, strict);
    partition(c, from_to(1, 3), from_to(4, 6));
    advance(c, seconds(300));
    mend(c);
    advance(c, seconds(120));
    expect_agree_within(c, 0, from_to(1, 3));
    expect_agree_within(c, 0, from_to(4, 6));
}

STORY(strict_nodes_and_ours_live_together)
{
    start_with(c, 10, half_strict);
    broadcast_message(c, n2, "hello");
    advance(c, seconds(3));
    broadcast_message(c, n2, "again");
    advance(c, seconds(3));

    unsigned missed = 0; /* plain gossip misses a member now and then */
    for (unsigned i = 1; i <= 10; i++) {
        unsigned heard = times_told(c, n(i), HEARSAY_MESSAGE, nobody);
        expect(c, heard <= 2, "n%u hears no message twice", i);
        missed += i == 2 ? 0 : 2 - heard;
    }
    expect(c, missed <= 1, "at most one of 18 deliveries is missed, not %u", missed);

    crash(c, n3 | n4);
    expect_sees_within(c, seconds(60), except(n3 | n4), n3 | n4, DEAD);
    expect_nobody_buried_for(c, seconds(30), nobody);
}

STORY(serf_and_plain_nodes_refuse_each_other)
{
    start_apart_with(c, 3, n3_is_plain);
    join(c, n2 | n3, n1);
    expect_join_fails_within(c, seconds(30), n3);
    expect_agree_within(c, seconds(2), n1 | n2);
    expect_agree_within(c, 0, n3);
}

STORY(serfs_events_are_unknown_to_plain_nodes)
{
    start_apart_with(c, 1, plain);
    hearsay_err err = hearsay_send_event(host_of(c, n1)->node, story_world(c)->now, "x", "", 0, false);
    expect(c, err == HEARSAY_ERR_PERSONALITY, "an event is refused");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
