/* SPDX-License-Identifier: MIT
 *
 * A store that has served is ready again as soon as it has what it missed. It fetches deletion markers while it serves.
 */
#include "lib/store_story.h"

constexpr unsigned OLD_KEYS = 20000;

/* The deletes of keys that are older than a departure leave markers that stay. */
static void collect_markers(struct story *c)
{
    put_keys(c, n1, 0, OLD_KEYS, 8, ms(0.5));
    advance(c, seconds(20));
    leave(c, n3);
    advance(c, seconds(5));
    switch_off(c, n3);

    for (unsigned key = 0; key < OLD_KEYS; key++, advance(c, ms(0.5))) {
        delete_key(c, n1, key);
    }
    advance(c, seconds(60));
}

static void write_and_delete(struct story *c, unsigned *key, span time)
{
    for (span end = time_of(c) + time; time_of(c) < end; advance(c, ms(100)), ++*key) {
        put_keys(c, n1, *key, 1, 8, 0);
        delete_key(c, n1, *key - 100);
    }
}

STORY(a_restart_does_not_wait_for_old_markers)
{
    unsigned key = 2 * OLD_KEYS;
    start_with(c, 3, with_disk);
    host_of(c, n1)->is_disk_sound = host_of(c, n2)->is_disk_sound = true;
    collect_markers(c);
    latency(c, ms(100), 0);
    write_and_delete(c, &key, seconds(30));

    crash(c, n2);
    write_and_delete(c, &key, seconds(5));
    restart(c, n2);
    join(c, n2, n1);
    advance(c, seconds(3)); /* without writes, since one that is on its way would make the stores differ for a while */

    for (unsigned i = 0; i < 100; i++) {
        expect(c, is_ready(c, n2), "n2 is ready after 3 s, and stays so");
        write_and_delete(c, &key, ms(100));
    }
}

static void with_memberlist(struct story *c, struct hearsay_options *options, unsigned number)
{
    with_store(c, options, number);
    options->personality = HEARSAY_MEMBERLIST;
}

/* With memberlist's protocol, a leave is over before the visitor could hand over the marker of its delete. */
STORY(a_starting_node_stays_ready_if_its_only_peer_deletes_and_leaves)
{
    start_apart_with(c, 2, with_memberlist);
    put_keys(c, n1, 0, 100, 8, 0);
    advance(c, seconds(20));
    join(c, n2, n1);
    advance(c, seconds(5));
    expect(c, is_ready(c, n1) && is_ready(c, n2), "both are ready");

    delete_key(c, n2, 0);
    leave(c, n2);
    for (unsigned i = 0; i < 100; i++) {
        advance(c, ms(100));
        expect(c, is_ready(c, n1), "n1 stays ready");
    }
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
