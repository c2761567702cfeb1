/* SPDX-License-Identifier: MIT
 *
 * Who belongs: min_members and eviction. The stories about eviction look inside a node for the life that `hearsay evict` would ask for.
 */
#include "../lib/story.h"

#include "core/node/node.h"

static void need_a_majority_of_twenty(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c;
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

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
