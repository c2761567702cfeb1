/* SPDX-License-Identifier: MIT
 *
 * Who belongs: min_members and eviction. The stories about eviction look inside a node for the life that `hearsay evict` would ask for.
 */
#include "../lib/story.h"

#include "core/node/node.h"

static void need_a_majority_of_twenty(struct story *, struct hearsay_options *o, unsigned number)
{
    o->store = number <= 20; /* the others are sidecars */
    o->min_members = 11;
}

static hearsay_err try_write(struct story *c, nodes who)
{
    struct host *host = host_of(c, who);
    hearsay_err err = hearsay_put(host->node, host_now(host), bytes_of_string("k"), bytes_of_string("v"), 0, 1, NULL);
    host_drain(host);
    return err;
}

static void expect_enough(struct story *c, unsigned first, unsigned last, bool is_enough)
{
    for (unsigned i = first; i <= last; i++) {
        bool is_lacking = hearsay_store_completeness(host_of(c, n(i))->node) == HEARSAY_STORE_LACKING;
        hearsay_err err = try_write(c, n(i));
        expect(c, err == (is_enough ? HEARSAY_OK : HEARSAY_ERR_TOO_FEW), "a write of n%u: %s", i, hearsay_err_text(err));
        expect(c, is_enough || is_lacking, "n%u does not call its store complete", i);
    }
}

STORY(the_minority_of_a_split_refuses_writes_until_it_ends)
{
    start_with(c, 24, need_a_majority_of_twenty);
    advance(c, seconds(5));
    expect_enough(c, 1, 20, true);
    partition(c, from_to(1, 11), from_to(12, 24));
    expect_sees_within(c, seconds(120), from_to(12, 20), from_to(1, 11), DEAD);
    /* Until its verdicts, a node may draw too many controls from the other side, and count as isolated for a round. */
    expect_sees_within(c, seconds(10), from_to(1, 11), from_to(12, 24), DEAD);
    expect_enough(c, 1, 11, true);
    expect_enough(c, 12, 20, false); /* 13 members, but 9 with a store */
    mend(c);
    expect_converged_within(c, seconds(120));
    advance(c, seconds(5));
    expect_enough(c, 1, 20, true);
}

STORY(a_restarted_member_soon_counts_enough_again)
{
    start_with(c, 20, need_a_majority_of_twenty);
    crash(c, n2);
    restart(c, n2);
    expect_enough(c, 2, 2, false);
    join(c, n2, n1);
    expect_converged_within(c, seconds(10));
    advance(c, seconds(5));
    expect_enough(c, 1, 20, true);
}

STORY(an_isolated_node_counts_only_itself)
{
    start_with(c, 20, need_a_majority_of_twenty);
    advance(c, seconds(5));
    cut(c, n3, everyone);
    advance(c, seconds(30));
    expect(c, hearsay_missing_members(host_of(c, n3)->node, NULL) == 10, "n3 misses all others that it needs");
    hearsay_set_min_members(host_of(c, n3)->node, 1);
    expect_enough(c, 3, 3, true);
}

static void all_but_n4_are_evictable(struct story *, struct hearsay_options *o, unsigned number)
{
    o->evictable = number != 4;
}

static uint64_t life_of(struct story *c, nodes who)
{
    return host_of(c, who)->node->membership.members.life;
}

static void evict(struct story *c, const char *name, uint64_t life)
{
    uint8_t payload[8];
    bytes_put_u64(payload, life);
    ask_with(c, n1, (struct hearsay_question){.name = HEARSAY_EVICT_QUERY, .payload = {payload, 8}, .nodes = &name, .node_count = 1});
}

STORY(an_evicted_member_runs_on_and_stays_out)
{
    start_with(c, 5, all_but_n4_are_evictable);
    evict(c, "n3", life_of(c, n3));
    expect_sees_within(c, seconds(5), except(n3), n3, LEFT);
    expect_told_within(c, seconds(10), n3, HEARSAY_LEAVE_DONE, nobody);
    join(c, n2, n3);
    expect_join_fails_within(c, seconds(15), n2);
    expect_never_sees_for(c, seconds(120), except(n3), n3, ALIVE);
    expect_agree_within(c, seconds(1), except(n3));
    expect(c, strcmp(hearsay_get_cluster(host_of(c, n3)->node).evicted_by, "n1") == 0, "n3 knows who removed it");
}

STORY(a_repeated_eviction_does_not_hit_the_restarted_member)
{
    start_with(c, 5, all_but_n4_are_evictable);
    uint64_t life = life_of(c, n3);
    evict(c, "n3", life);
    expect_sees_within(c, seconds(5), except(n3), n3, LEFT);
    crash(c, n3);
    restart(c, n3);
    join(c, n3, n2);
    expect_converged_within(c, seconds(20));
    evict(c, "n3", life);
    expect_never_sees_for(c, seconds(30), everyone, n3, LEFT);
}

STORY(a_replacement_takes_the_name_while_the_evicted_member_runs)
{
    start_with(c, 5, all_but_n4_are_evictable);
    uint64_t life = life_of(c, n3);
    evict(c, "n3", life);
    expect_sees_within(c, seconds(5), except(n3), n3, LEFT);
    start_apart_with(c, 1, all_but_n4_are_evictable);
    crash(c, n6);
    restart_as(c, n6, n3);
    join(c, n6, n2);
    expect_sees_within(c, seconds(20), n1 | n2 | n4 | n5, n3, ALIVE);
    evict(c, "n3", life);
    expect_never_sees_for(c, seconds(120), n1 | n2 | n4 | n5, n3, LEFT);
    expect_sees(c, n1 | n2 | n4 | n5, n3, ALIVE);
    expect(c, !stats_of(c, n6).is_leaving && times_declared_dead(c, everyone, everyone) == 0, "the replacement stays");
}

STORY(a_program_without_the_option_is_not_evicted)
{
    start_with(c, 5, all_but_n4_are_evictable);
    evict(c, "n4", life_of(c, n4));
    expect_told_within(c, seconds(5), n4, HEARSAY_QUERY, nobody);
    expect_never_sees_for(c, seconds(30), everyone, n4, LEFT);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
