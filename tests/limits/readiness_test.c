/* SPDX-License-Identifier: MIT
 *
 * A limit of readiness: in its first 10 s in a cluster, a node waits for the deletion markers of its peers.
 */
#include "lib/store_story.h"

#define KEYS 100

static void with_memberlist(struct story *c, struct hearsay_options *options, unsigned number)
{
    with_store(c, options, number);
    options->personality = HEARSAY_MEMBERLIST;
}

/* n2 joins the lone n1, deletes a key after `stay`, and leaves at once. Returns how long n1 is unready after that. */
static span unready_after_visit(struct story *c, span stay)
{
    start_apart_with(c, 2, with_memberlist);
    put_keys(c, n1, 0, KEYS, 8, 0);
    advance(c, seconds(20));
    join(c, n2, n1);
    advance(c, stay);
    expect(c, is_ready(c, n1) && is_ready(c, n2), "both are ready");

    span unready = 0;
    delete_key(c, n2, 0);
    leave(c, n2);
    for (unsigned i = 0; i < 100; i++) {
        advance(c, ms(100));
        unready += is_ready(c, n1) ? 0 : ms(100);
    }
    expect(c, is_ready(c, n1), "n1 is ready in the end");
    return unready;
}

/* The delete of an old key makes a marker at once, so the two nodes have different ones for a moment. n1 asks n2 for its markers, and
 * gives up only after several silent rounds (on_silent_peer in anti_entropy/handover.c). With Serf's protocol, which is the default, a
 * leave takes long enough for n2 to answer. */
STORY(a_starting_node_is_unready_for_seconds_if_its_only_peer_leaves_during_deletes)
{
    expect(c, unready_after_visit(c, seconds(5)) > seconds(3), "n1 is unready for over 3 s");
}

STORY(an_established_node_stays_ready)
{
    expect(c, unready_after_visit(c, seconds(15)) == 0, "n1 stays ready");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
