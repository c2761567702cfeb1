/* SPDX-License-Identifier: MIT
 *
 * A new store waits for seeds that have not admitted it, because the cluster's entries may be there. A store that has served never waits,
 * and neither does a cluster whose seeds all run.
 */
#include "../lib/store_story.h"

#include <hearsay/cluster.h>
#include <hearsay/lifecycle.h>

#define FIVE_SEEDS from_to(1, 5)
#define OLD_HOSTS (n1 | n2 | n3)

static void n4_and_n5_have_another_key(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_disk(c, o, number);
    o->cipher = cipher_toy(&story_world(c)->nonces);
    o->key_count = 1;
    o->keys[0] = (struct hearsay_key){.size = 16, .bytes = {number > 3}};
}

static struct hearsay_address address_of(struct story *c, nodes who)
{
    return world_address(host_of(c, who)->place);
}

/* The node does not recognise itself among its seeds if `own` is not NULL. It finds that address there instead. Only the first round is
 * answered. */
static void give_list(struct story *c, nodes who, enum hearsay_seed_kind kind, nodes seeds, const struct hearsay_address *own)
{
    struct hearsay_target target;
    struct hearsay_resolved_seed seed = {.targets = &target};
    hearsay_set_join_interval(host_of(c, who)->node, 600000);
    expect(c, hearsay_add_seeds(AT(who), kind, (uint32_t)__builtin_popcountll(seeds), false, false, &seed.ticket) == HEARSAY_OK,
           "it takes the seeds");

    for (nodes next = n1; next <= seeds; next <<= 1) {
        if ((seeds & next) != 0) {
            target = (struct hearsay_target){.address = next == who && own != NULL ? *own : address_of(c, next)};
            seed.has_own = next == who && own == NULL;
            seed.target_count = !seed.has_own;
            hearsay_seed_resolved(AT(who), &seed);
            seed.number++;
        }
    }
    host_drain(host_of(c, who));
}

static void give_seeds(struct story *c, nodes who, nodes seeds)
{
    for (nodes next = n1; next <= who; next <<= 1) {
        if ((who & next) != 0) {
            give_list(c, next, HEARSAY_SEEDS_REPEATED, seeds, NULL);
        }
    }
}

static nodes ready_among(struct story *c, nodes who)
{
    nodes ready = nobody;
    for (nodes next = n1; next <= who; next <<= 1) {
        ready |= (who & next) != 0 && hearsay_why_unready(host_of(c, next)->node) == NULL ? next : nobody;
    }
    return ready;
}

static void expect_wait(struct story *c, nodes who)
{
    for (span end = time_of(c) + seconds(40); time_of(c) < end; advance(c, ms(10))) {
        expect(c, ready_among(c, who) == nobody, "the new stores wait");
    }
}

static void expect_ready_within(struct story *c, span time, nodes who)
{
    for (span end = time_of(c) + time; ready_among(c, who) != who; advance(c, ms(10))) {
        expect(c, time_of(c) < end, "they become ready within %.1f s", (double)time / 1e6);
    }
}

static void put(struct story *c, nodes who, const char *key)
{
    host_of(c, who)->is_disk_sound = true; /* the stories need this key, and nobody repeats a write that fails */
    expect(c, hearsay_put(AT(who), bytes_of_string(key), bytes_of_string("value"), 0, 1, NULL) == HEARSAY_OK, "it writes");
    host_drain(host_of(c, who));
}

static bool has(struct story *c, nodes who, const char *key)
{
    return hearsay_get(host_of(c, who)->node, bytes_of_string(key), &(struct hearsay_entry){0});
}

/* The old hosts have a key, and are out of reach. The others have just started. */
static void begin_cut_off(struct story *c, unsigned new_hosts)
{
    start_with(c, 3, with_disk);
    put(c, n1, "old");
    advance(c, seconds(15));
    start_apart_with(c, new_hosts, with_disk);
    partition(c, OLD_HOSTS, except(OLD_HOSTS));
}

static void restart_with_seeds(struct story *c, nodes who, nodes seeds)
{
    crash(c, who);
    advance(c, seconds(20));
    restart(c, who);
    give_seeds(c, who, seeds);
}

STORY(new_hosts_wait_for_silent_seeds_also_after_a_restart)
{
    begin_cut_off(c, 2);
    give_seeds(c, n4 | n5, FIVE_SEEDS);
    expect_wait(c, n4 | n5);
    expect(c, shows_problem_after(c, seconds(10), n4, "store-waiting", "3 of 5 have never answered"), "n4 says for whom it waits");

    put(c, n4, "new");
    advance(c, seconds(10));
    restart_with_seeds(c, n4 | n5, FIVE_SEEDS);
    expect_wait(c, n4 | n5);

    crash(c, n5);
    expect_wait(c, n4);

    mend(c);
    join(c, n4, n1);
    expect_ready_within(c, seconds(30), n4);
    expect(c, has(c, n4, "old"), "n4 has the cluster's key");
}

STORY(new_hosts_wait_for_the_silent_seeds_of_a_single_join)
{
    begin_cut_off(c, 2);
    give_list(c, n4, HEARSAY_SEEDS_REQUIRED, FIVE_SEEDS, NULL);
    give_list(c, n5, HEARSAY_SEEDS_REQUIRED, FIVE_SEEDS, NULL);
    expect_wait(c, n4 | n5);
}

STORY(min_members_lifts_the_wait_for_silent_seeds)
{
    begin_cut_off(c, 2);
    give_seeds(c, n4 | n5, FIVE_SEEDS);
    expect_wait(c, n4 | n5);

    hearsay_set_min_members(host_of(c, n4)->node, 2);
    expect_ready_within(c, seconds(5), n4 | n5);
}

STORY(min_members_does_not_lift_the_wait_for_seeds_with_another_key)
{
    start_apart_with(c, 5, n4_and_n5_have_another_key);
    hearsay_set_min_members(host_of(c, n4)->node, 2);
    hearsay_set_min_members(host_of(c, n5)->node, 2);
    give_seeds(c, n4 | n5, FIVE_SEEDS);
    expect_wait(c, n4 | n5);
    expect(c, shows_problem_after(c, seconds(10), n4, "store-waiting", "another key"), "n4 names the key");
}

STORY(a_host_that_joins_a_waiting_one_waits_with_it)
{
    begin_cut_off(c, 2);
    give_seeds(c, n4, n1);
    give_seeds(c, n5, n4);
    expect_wait(c, n4 | n5);
    expect(c, shows_problem_after(c, seconds(10), n5, "store-waiting", "seeds of n4"), "n5 names the member");

    crash(c, n4);
    expect_wait(c, n5);
    restart(c, n4);
    give_seeds(c, n4, n1);
    expect_wait(c, n4 | n5);

    mend(c);
    join(c, n4, n1);
    expect_ready_within(c, seconds(60), n4 | n5);
    expect(c, has(c, n5, "old"), "n5 has the cluster's key");
}

STORY(a_new_host_needs_only_one_seed_that_serves)
{
    start_with(c, 3, with_disk);
    advance(c, seconds(15));
    switch_off(c, n1 | n2);

    start_apart_with(c, 1, with_disk);
    give_seeds(c, n4, OLD_HOSTS);
    expect_ready_within(c, seconds(12), n4);
}

STORY(one_silent_seed_keeps_new_disks_waiting_until_it_has_answered_once)
{
    start_apart_with(c, 3, with_disk);
    switch_off(c, n1);
    give_seeds(c, n2 | n3, OLD_HOSTS);
    expect_wait(c, n2 | n3);
    expect(c, shows_problem_after(c, seconds(10), n2, "store-waiting", "1 of 3 has never answered (10."), "n2 names the seed");

    restart(c, n1);
    give_seeds(c, n1, OLD_HOSTS);
    expect_ready_within(c, seconds(5), OLD_HOSTS);
}

STORY(hosts_that_list_only_the_others_wait_for_a_silent_one)
{
    start_apart_with(c, 3, with_disk);
    switch_off(c, n1);
    give_seeds(c, n2, n1 | n3);
    give_seeds(c, n3, n1 | n2);
    expect_wait(c, n2 | n3);
}

static void answer_without_address(struct story *c, nodes who, uint32_t ticket, uint32_t number, bool is_absent)
{
    struct hearsay_resolved_seed failure = {ticket, number, .error = "cannot resolve \"other.test\""};
    if (is_absent) {
        hearsay_seed_absent(AT(who), ticket, number, failure.error, false);
    } else {
        hearsay_seed_resolved(AT(who), &failure);
    }
}

/* The node's list has two names. Its own is at this place, and the other has no address. */
static void give_names(struct story *c, nodes who, uint32_t own_place, bool is_absent)
{
    struct hearsay_resolved_seed own = {.number = own_place, .has_own = true};
    expect(c, hearsay_add_seeds(AT(who), HEARSAY_SEEDS_REQUIRED, 2, true, false, &own.ticket) == HEARSAY_OK, "it takes the seeds");
    hearsay_seed_resolved(AT(who), &own);
    answer_without_address(c, who, own.ticket, 1 - own_place, is_absent);
    host_drain(host_of(c, who));
}

STORY(a_name_without_an_address_keeps_every_host_waiting)
{
    start_apart_with(c, 3, with_disk);
    give_names(c, n1, 0, true);
    give_names(c, n2, 1, true);
    give_names(c, n3, 0, false);

    expect_wait(c, n1 | n2 | n3);
    expect(c, shows_problem_after(c, seconds(10), n1, "store-waiting", "other.test"), "n1 names the seed");
    expect(c, shows_problem_after(c, seconds(10), n3, "store-waiting", "other.test"), "n3 does so after a failed lookup");
}

STORY(half_of_the_seeds_found_a_cluster_in_memory)
{
    start_apart_with(c, 4, with_store);
    switch_off(c, n3 | n4);
    give_seeds(c, n1 | n2, from_to(1, 4));
    expect_ready_within(c, seconds(2), n1 | n2);
}

STORY(a_host_with_an_outdated_list_does_not_hold_up_the_seeds)
{
    start_apart_with(c, 5, with_disk);
    switch_off(c, n4 | n5);
    give_seeds(c, n3, n1 | n4 | n5);
    give_seeds(c, n1 | n2, n1 | n2);
    expect_ready_within(c, seconds(5), OLD_HOSTS);
}

STORY(an_only_seed_whose_own_name_means_loopback_founds_a_cluster)
{
    start_apart_with(c, 2, with_disk);
    struct hearsay_address own = {.size = 4, .bytes = {127, 0, 1, 1}, .port = address_of(c, n1).port};
    give_list(c, n1, HEARSAY_SEEDS_REPEATED, n1, &own);
    advance(c, seconds(30));

    give_seeds(c, n2, n1);
    expect_ready_within(c, seconds(2), n1 | n2);
}

/* The only seed is a name that stands for these hosts. */
static void give_name(struct story *c, nodes who, nodes hosts)
{
    struct hearsay_target targets[64];
    struct hearsay_resolved_seed seed = {.targets = targets, .has_own = (hosts & who) != 0};
    for (nodes next = n1; next <= hosts; next <<= 1) {
        if ((hosts & ~who & next) != 0) {
            targets[seed.target_count++] = (struct hearsay_target){.address = address_of(c, next)};
        }
    }

    hearsay_set_join_interval(host_of(c, who)->node, 600000);
    expect(c, hearsay_add_seeds(AT(who), HEARSAY_SEEDS_REPEATED, 1, true, false, &seed.ticket) == HEARSAY_OK, "it takes the seed");
    hearsay_seed_resolved(AT(who), &seed);
    host_drain(host_of(c, who));
}

STORY(one_silent_address_of_a_name_keeps_new_disks_waiting)
{
    start_apart_with(c, 3, with_disk);
    switch_off(c, n1);
    give_name(c, n2, OLD_HOSTS);
    give_name(c, n3, OLD_HOSTS);
    expect_wait(c, n2 | n3);
    expect(c, shows_problem_after(c, seconds(10), n2, "store-waiting", "1 of 3 has never answered (10."), "n2 names the address");

    restart(c, n1);
    give_name(c, n1, OLD_HOSTS);
    expect_ready_within(c, seconds(5), OLD_HOSTS);
}

/* The hosts are strangers to each other, so n1 learns of no address that it has not asked, as with forwarded addresses. */
static void begin_with_twenty_addresses(struct story *c, nodes silent)
{
    start_apart_with(c, 1, with_disk);
    start_apart(c, 20);
    switch_off(c, silent);
    give_name(c, n1, from_to(2, 21));
}

STORY(a_new_disk_asks_all_addresses_of_a_name_in_its_first_round)
{
    begin_with_twenty_addresses(c, nobody);
    expect_ready_within(c, seconds(5), n1);
}

STORY(a_silent_address_among_many_is_not_overlooked)
{
    begin_with_twenty_addresses(c, n(2 + (unsigned)(story_seed(c) % 20)));
    expect_wait(c, n1);
}

STORY(a_store_that_has_confirmed_a_write_in_its_cluster_does_not_wait_after_a_crash)
{
    start_apart_with(c, 3, with_disk);
    give_seeds(c, OLD_HOSTS, OLD_HOSTS);
    while (ready_among(c, n1) == nobody) {
        advance(c, ms(1));
    }

    put(c, n1, "first");
    while (!has(c, n1, "first")) {
        advance(c, ms(1));
    }

    switch_off(c, n2 | n3);
    restart_with_seeds(c, n1, OLD_HOSTS);
    start_apart_with(c, 1, with_disk);
    join(c, n1, n4);
    expect_ready_within(c, seconds(15), n1);
}

STORY(stores_that_have_served_do_not_wait_even_if_they_are_empty)
{
    start_apart_with(c, 5, with_disk);
    give_seeds(c, FIVE_SEEDS, FIVE_SEEDS);
    expect_ready_within(c, seconds(2), FIVE_SEEDS);
    advance(c, seconds(3));

    switch_off(c, OLD_HOSTS);
    restart_with_seeds(c, n4 | n5, FIVE_SEEDS);
    expect_ready_within(c, seconds(2), n4 | n5);
}

STORY(a_store_that_has_served_alone_does_not_wait)
{
    begin_cut_off(c, 2);
    advance(c, seconds(12));
    give_seeds(c, n4 | n5, FIVE_SEEDS);
    expect_ready_within(c, seconds(2), n4 | n5);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
