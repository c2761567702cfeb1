/* SPDX-License-Identifier: MIT
 *
 * Hosts lose power together, and return with their names at new addresses. The cluster ignores them until their old entries have failed.
 * Meanwhile they must not take each other for the whole cluster, and deny its keys.
 */
#include "../lib/story.h"

#include <hearsay/lifecycle.h>
#include <hearsay/store.h>

#define HOSTS 5

static void with_store(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    o->store = 1;
}

static void start_with_a_key(struct story *c, amend_options *amend)
{
    start_with(c, HOSTS, amend);
    latency(c, ms(0.2), ms(2));

    struct host *host = host_of(c, n5);
    expect(c, hearsay_put(host->node, host_now(host), hearsay_string("key"), hearsay_string("1"), 0, 1, NULL) == HEARSAY_OK, "it writes");
    host_drain(host);
    advance(c, seconds(20));
}

static void move(struct story *c, nodes who, span downtime, nodes seeds)
{
    switch_off(c, who);
    advance(c, downtime);
    restart_at_new_address(c, who);

    for (unsigned i = 1; i <= HOSTS; i++) {
        if ((who & n(i)) != 0) {
            join(c, n(i), seeds & except(n(i)));
        }
    }
}

static void expect_readiness_with_the_key_within(struct story *c, span time, nodes who)
{
    span until = time_of(c) + time;
    for (nodes unready = who; unready != nobody; advance(c, ms(10))) {
        expect(c, time_of(c) < until, "all get ready within %.0f s", (double)time / 1e6);

        for (unsigned i = 1; i <= HOSTS; i++) {
            const struct hearsay_node *node = host_of(c, n(i))->node;
            if ((unready & n(i)) != 0 && hearsay_why_unready(node) == NULL) {
                expect(c, hearsay_get(node, hearsay_string("key"), &(struct hearsay_entry){0}), "n%u is ready only with the key", i);
                unready &= except(n(i));
            }
        }
    }
}

static void move_together(struct story *c, nodes who, span downtime)
{
    start_with_a_key(c, with_store);
    move(c, who, downtime, everyone);
    expect_readiness_with_the_key_within(c, seconds(30), who);
}

STORY(two_hosts_move_at_once)
{
    move_together(c, n1 | n2, 0);
}

STORY(two_hosts_move_after_three_seconds)
{
    move_together(c, n1 | n2, seconds(3));
}

STORY(two_hosts_move_after_six_seconds)
{
    move_together(c, n1 | n2, seconds(6));
}

STORY(three_hosts_move_at_once)
{
    move_together(c, n1 | n2 | n3, 0);
}

STORY(three_hosts_move_after_six_seconds)
{
    move_together(c, n1 | n2 | n3, seconds(6));
}

STORY(two_hosts_move_one_after_the_other)
{
    start_with_a_key(c, with_store);
    switch_off(c, n2);
    move(c, n1, seconds(1), everyone);
    move(c, n2, seconds(2), everyone);
    expect_readiness_with_the_key_within(c, seconds(30), n1 | n2);
}

STORY(a_moved_host_does_not_wait_for_a_seed_that_has_objected_and_died)
{
    start_with_a_key(c, with_store);
    move(c, n1, 0, n2);
    advance(c, ms(200));
    switch_off(c, n2);
    expect_readiness_with_the_key_within(c, seconds(30), n1);
}

static void last_keeps_failed_names(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    if (number == HOSTS) {
        o->dead_reclaim_ms = 0;
    }
}

STORY(a_moved_host_does_not_wait_for_one_member_that_keeps_failed_names)
{
    start_with_a_key(c, last_keeps_failed_names);
    move(c, n1, 0, everyone);
    expect_readiness_with_the_key_within(c, seconds(16), n1);
}

/* n6 takes the name of n1. n5 meets it before the cluster, and so objects to n1 for good. */
STORY(one_member_that_knows_a_twin_does_not_outvote_the_original)
{
    start(c, 4);
    start_apart(c, 2);
    crash(c, n6);
    restart_as(c, n6, n1);
    join(c, n5, n6);
    advance(c, seconds(1));
    join(c, n5, n2);
    advance(c, seconds(1));
    join(c, n1, n5);

    for (; time_of(c) < seconds(90); advance(c, ms(100))) {
        struct hearsay_event vote = last_end(c, n1);
        expect(c, vote.type != HEARSAY_CONFLICT_RESOLVED || vote.is_ok, "n1 keeps its name, but has %u of %u votes", vote.acks,
               vote.answers);
    }
    expect(c, times_told(c, n1, HEARSAY_CONFLICT_RESOLVED, nobody) > 0, "there was a vote");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
