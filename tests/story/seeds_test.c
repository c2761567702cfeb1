/* SPDX-License-Identifier: MIT
 *
 * Members look for their cluster for ever, through seeds and among the members that have failed. That must stay cheap, and still be quick.
 */
#include "../lib/story.h"

#include <hearsay/lifecycle.h>

#include <stdio.h>

#define ROUND_MS 30000

static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);
static struct hearsay_address listed[128]; /* what the seed's name resolves to */
static unsigned listed_count;
static unsigned rounds[8]; /* by the ticket of the list */
static bool has_one_seed_per_list;

static void resolve_seed(void *context, struct host *host, const struct hearsay_event *event)
{
    if (event->type != HEARSAY_RESOLVE_SEED) {
        tell_story(context, host, event);
        return;
    }

    struct hearsay_target targets[128];
    struct hearsay_resolved_seed seed = {.ticket = event->ticket, .number = (uint32_t)event->number, .targets = targets};
    for (unsigned i = 0; i < listed_count; i++) {
        if (world_find(host->world, &listed[i]) == host) {
            seed.has_own = true;
        } else if (!has_one_seed_per_list || i + 1 == event->ticket) {
            targets[seed.target_count++] = (struct hearsay_target){.address = listed[i]};
        }
    }

    rounds[event->ticket % 8]++;
    hearsay_seed_resolved(host->node, host_now(host), &seed);
}

static void begin(struct story *c, unsigned count)
{
    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = resolve_seed;
    listed_count = 0;
    has_one_seed_per_list = false;
    start_apart(c, count);
}

static void list_address(struct story *c, nodes who)
{
    listed[listed_count++] = world_address(host_of(c, who)->place);
}

/* Lists an address that leads to the host, and that it does not advertise. A load balancer looks the same. */
static void list_second_address(struct story *c, nodes who)
{
    list_address(c, who);
    crash(c, who);
    host_swap_addresses(host_of(c, who));
    restart(c, who);
}

static void retry_join(struct story *c, nodes who)
{
    struct host *host = host_of(c, who);
    hearsay_set_join_interval(host->node, ROUND_MS);
    hearsay_err err = hearsay_add_seeds(host->node, host_now(host), HEARSAY_SEEDS_REPEATED, 1, true, false, &(uint32_t){0});
    expect(c, err == HEARSAY_OK, "it takes its seed");
    host_drain(host);
}

static void form_cluster(struct story *c, unsigned count)
{
    for (unsigned i = 1; i <= count; i++) {
        retry_join(c, n(i));
        advance(c, ms(500));
    }
    advance(c, seconds(300));
    expect_converged_within(c, seconds(1));
}

/* Returns the bytes that all members send in eleven minutes, which is longer than the pause between two joins of a balancer. */
static uint64_t traffic(struct story *c)
{
    uint64_t sum = 0;
    for (unsigned i = 1; i <= story_world(c)->host_count; i++) {
        sum -= host_of(c, n(i))->traffic.wire_bytes_out;
    }

    advance(c, seconds(660));
    for (unsigned i = 1; i <= story_world(c)->host_count; i++) {
        sum += host_of(c, n(i))->traffic.wire_bytes_out;
    }
    return sum;
}

STORY(a_failed_member_does_not_double_the_traffic_behind_a_balancer)
{
    begin(c, 60);
    list_second_address(c, n1);
    form_cluster(c, 60);
    uint64_t idle = traffic(c);

    switch_off(c, n(60));
    advance(c, seconds(600));
    uint64_t later = traffic(c);
    expect(c, later < 2 * idle, "less than twice the idle traffic, not %.1f times", (double)later / (double)idle);
}

STORY(an_empty_seed_behind_the_balancer_is_found_in_the_next_rounds)
{
    begin(c, 20);
    list_second_address(c, n1);
    form_cluster(c, 20);
    switch_off(c, n(20));
    advance(c, seconds(3600));

    crash(c, n1);
    advance(c, seconds(60));
    restart_as(c, n1, n(20));
    expect_converged_within(c, 2 * ms(ROUND_MS));
}

STORY(a_seed_that_replaces_a_failed_one_is_found_although_only_one_member_has_the_balancer)
{
    begin(c, 40);
    struct world *world = story_world(c);
    uint32_t balancer = world_add_place(world);
    listed[listed_count++] = world_address(balancer);
    world->places[balancer] = host_of(c, n1)->number;
    join(c, from_to(3, 39), n1);
    retry_join(c, n2);
    advance(c, seconds(60));

    /* The balancer leads to the cluster once more, before it learns of the new seed. */
    switch_off(c, n3);
    advance(c, seconds(120));
    world->places[balancer] = host_of(c, n(40))->number;
    expect_sees_within(c, ms(ROUND_MS) + seconds(5), n2, n(40), ALIVE);
}

STORY(a_name_with_a_second_address_of_each_host_does_not_triple_the_traffic)
{
    begin(c, 60);
    for (unsigned i = 1; i <= 60; i++) {
        list_second_address(c, n(i));
    }
    form_cluster(c, 60);
    uint64_t with_second_addresses = traffic(c);

    listed_count = 0;
    list_address(c, n1);
    uint64_t without = traffic(c);
    expect(c, with_second_addresses < 3 * without, "less than three times the traffic, not %.1f times",
           (double)with_second_addresses / (double)without);
}

/* Each list of n1 has one seed: first n2, then n3, then n4. */
STORY(a_list_that_has_joined_goes_on_until_a_newer_one_has_joined)
{
    begin(c, 4);
    has_one_seed_per_list = true;
    list_address(c, n2);
    list_address(c, n3);

    retry_join(c, n1);
    expect_sees_within(c, seconds(5), n1, n2, ALIVE);
    switch_off(c, n2 | n3);
    advance(c, seconds(120));
    retry_join(c, n1);
    advance(c, seconds(120));

    unsigned before = rounds[1];
    advance(c, seconds(300));
    expect(c, rounds[1] > before, "the first list is still dialled");

    restart(c, n3);
    expect_sees_within(c, seconds(120), n1, n3, ALIVE);
    advance(c, seconds(120));
    before = rounds[1];
    advance(c, seconds(300));
    expect(c, rounds[1] == before, "the first list has ended");
}

STORY(a_partition_heals_in_time_although_thousands_of_members_are_missing)
{
    start(c, 6);
    for (unsigned i = 0; i < 6 * 2400; i++) {
        char name[16];
        struct host *host = host_of(c, n(1 + i % 6));
        struct hearsay_address nowhere = {.size = 4, .bytes = {192, 168, (uint8_t)(i / 6 / 250), (uint8_t)(i / 6 % 250)}, .port = 7946};

        (void)snprintf(name, sizeof name, "job-%u", i / 6);
        expect(c, hearsay_remember(host->node, host_now(host), name, &nowhere) == HEARSAY_OK, "it remembers %s", name);
        host_drain(host);
    }

    for (unsigned round = 0; round < 10; round++) {
        advance(c, seconds(10));
        partition(c, n1 | n2 | n3, n4 | n5 | n6);
        advance(c, seconds(90));
        mend(c);
        expect_sees_within(c, seconds(12), everyone, everyone, ALIVE);
    }
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
