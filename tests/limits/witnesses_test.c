/* SPDX-License-Identifier: MIT
 *
 * A limit of the deletion markers: with a short tombstone_grace_ms, only some peers may keep the deletes that a full disk misses.
 */
#include "lib/store_story.h"

#define TOKENS 20
#define FIRST_JOB 1000
#define JOBS 12000
#define SHORT_GRACE_MS 5000

static void with_few_markers(struct story *c, struct hearsay_options *options, unsigned number)
{
    with_disk(c, options, number);
    options->store_entries_max = 100000;
    options->forget_after_ms = 120000;
}

static void with_short_grace(struct story *c, struct hearsay_options *options, unsigned number)
{
    with_few_markers(c, options, number);
    options->tombstone_grace_ms = SHORT_GRACE_MS;
}

static void delete_keys(struct story *c, nodes who, unsigned first, unsigned count)
{
    for (unsigned key = first; key < first + count; key++) {
        delete_key(c, who, key);
    }
    advance(c, seconds(1));
}

/* n3's full disk misses the deletes of some tokens. Then n1 is lost for good, and n3 is off until a queue has used up the ordinary
 * markers. Returns how many tokens n3 brings back. */
static unsigned count_returned(struct story *c)
{
    for (unsigned i = 1; i <= story_world(c)->host_count; i++) {
        host_of(c, n(i))->is_disk_sound = true;
    }
    advance(c, seconds(5));
    put_keys(c, n1, 0, TOKENS, 8, 0);
    advance(c, seconds(15));

    host_of(c, n3)->is_disk_full = true;
    delete_keys(c, n1, 0, TOKENS);
    advance(c, seconds(90));
    crash(c, n1);
    advance(c, seconds(30));
    crash(c, n3);
    host_of(c, n3)->is_disk_full = false;
    advance(c, seconds(10));

    for (unsigned job = FIRST_JOB; job < FIRST_JOB + JOBS; job += 1000) {
        put_keys(c, n2, job, 1000, 8, 0);
        delete_keys(c, n2, job, 1000);
    }
    advance(c, seconds(600));

    restart(c, n3);
    join(c, n3, n2);
    advance(c, seconds(30));
    return (unsigned)store_of(c, n2).entries;
}

/* A node with a stuck disk tells one peer in each round, and moves on by three peers (standing_on_round). Among three peers, it therefore
 * always tells the same. The others fetch that peer's markers only while they lack ordinary ones for these keys, because the digest of the
 * markers leaves out their kind. */
STORY(with_a_short_grace_keys_return_if_the_only_witness_of_a_full_disk_is_lost)
{
    start_with(c, 4, with_short_grace);
    expect(c, count_returned(c) == TOKENS, "the tokens have returned");
}

STORY(the_default_grace_leaves_all_peers_time_to_fetch_the_markers)
{
    start_with(c, 4, with_few_markers);
    expect(c, count_returned(c) == 0, "no token has returned");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
