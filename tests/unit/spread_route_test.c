/* SPDX-License-Identifier: MIT
 *
 * What must hold in the table of route.c, for each kind of traffic under each set of conditions.
 */
#include "cells.h"

#include "core/spread/route.h"

/* WHEN_ALWAYS is the lowest bit, and is in every set. */
#define CONDITION_SETS ((unsigned)WHEN_LAST)
#define TRIPS (TRAFFIC_KINDS * CONDITION_SETS)

struct trip {
    enum traffic traffic;
    unsigned conditions;
    struct route route;
};

static struct trip trip_at(unsigned cell)
{
    struct trip t;
    t.traffic = take_coordinate(&cell, TRAFFIC_KINDS);
    t.conditions = take_coordinate(&cell, CONDITION_SETS) << 1 | WHEN_ALWAYS;
    t.route = route_under(t.traffic, t.conditions);
    NAME_CELL("traffic %u, conditions %#x", t.traffic, t.conditions);
    return t;
}

static bool is_under(struct trip t, unsigned any_of)
{
    return (t.conditions & any_of) != 0;
}

static bool is_as_safe(struct route route, struct route other)
{
    return route.uses_rings >= other.uses_rings && route.adds_random >= other.adds_random && route.resends_recent >= other.resends_recent;
}

static void every_message_has_some_path_under_every_set_of_conditions(void **)
{
    for (unsigned cell = 0; cell < TRIPS; cell++) {
        struct trip t = trip_at(cell);
        MUST(t.route.uses_rings || t.route.adds_random);
    }
}

static void in_a_calm_cluster_a_message_takes_one_path_once_and_at_full_speed(void **)
{
    for (enum traffic traffic = 0; traffic < TRAFFIC_KINDS; traffic++) {
        NAME_CELL("traffic %u", traffic);
        struct route route = route_under(traffic, WHEN_ALWAYS);
        MUST(route.uses_rings);
        MUST(!route.adds_random || traffic == TRAFFIC_LARGE_EVENT); /* in later rounds */
        MUST(!route.resends_recent && !route.is_paced);
    }
}

static void loss_never_takes_a_copy_away(void **)
{
    for (unsigned cell = 0; cell < TRIPS; cell++) {
        struct trip t = trip_at(cell);
        MUST(is_as_safe(route_under(t.traffic, t.conditions | WHEN_LOSSY), t.route));
        MUST(is_as_safe(route_under(t.traffic, t.conditions | WHEN_MISSED), t.route));
    }
}

static void under_loss_no_claim_or_event_relies_on_one_round_of_the_rings(void **)
{
    for (unsigned cell = 0; cell < TRIPS; cell++) {
        struct trip t = trip_at(cell);
        MUST(implies(t.traffic == TRAFFIC_CLAIM && is_under(t, WHEN_LOSSY), t.route.adds_random));
        MUST(implies(t.traffic == TRAFFIC_EVENT && is_under(t, WHEN_LOSSY | WHEN_MISSED), t.route.resends_recent));
    }
}

static void a_claim_is_gossiped_where_the_rings_may_not_bring_it(void **)
{
    for (unsigned cell = 0; cell < TRIPS; cell++) {
        struct trip t = trip_at(cell);
        MUST(implies(t.traffic == TRAFFIC_CLAIM && is_under(t, WHEN_WITHOUT_RINGS | WHEN_FAR), t.route.adds_random));
    }
}

static void claims_stay_off_rings_that_are_switched_off_or_change_too_fast(void **)
{
    for (unsigned cell = 0; cell < TRIPS; cell++) {
        struct trip t = trip_at(cell);
        MUST(implies(t.traffic == TRAFFIC_CLAIM && is_under(t, WHEN_RINGS_OFF | WHEN_CROWD | WHEN_LULL), !t.route.uses_rings));
    }
}

static void a_claim_never_waits_for_a_pace(void **)
{
    for (unsigned cell = 0; cell < TRIPS; cell++) {
        struct trip t = trip_at(cell);
        MUST(implies(t.traffic == TRAFFIC_CLAIM, !t.route.is_paced));
    }
}

/* Random copies would overflow the socket that the pace protects. */
static void events_never_flood_a_member_that_cannot_ask_again_nor_exceed_a_low_rate(void **)
{
    for (unsigned cell = 0; cell < TRIPS; cell++) {
        struct trip t = trip_at(cell);
        MUST(implies(t.traffic == TRAFFIC_EVENT, t.route.is_paced == is_under(t, WHEN_WITHOUT_NUMBERS | WHEN_LOW_RATE)));
        MUST(implies(t.traffic == TRAFFIC_EVENT && t.route.is_paced, !t.route.adds_random));
    }
}

static void another_program_never_gets_only_ids_or_fewer_copies(void **)
{
    for (unsigned cell = 0; cell < TRIPS; cell++) {
        struct trip t = trip_at(cell);
        MUST(implies(is_under(t, WHEN_OTHER_PROGRAM), !t.route.repeats_by_id && !t.route.has_few_copies));
    }
}

/* They share a queue and its packets. */
static void queries_take_the_rings_with_events_and_are_gossiped_where_no_repair_follows(void **)
{
    for (unsigned cell = 0; cell < TRIPS; cell++) {
        struct trip t = trip_at(cell);
        MUST(implies(t.traffic == TRAFFIC_QUERY, t.route.uses_rings == route_under(TRAFFIC_EVENT, t.conditions).uses_rings));
        MUST(implies(t.traffic == TRAFFIC_QUERY && is_under(t, WHEN_WITHOUT_NUMBERS | WHEN_EAGER_OFF), t.route.adds_random));
    }
}

/* Such a member sends a burst only to random members, and counts on others that do the same. */
static void writes_are_gossiped_beside_a_member_that_passes_no_burst_on(void **)
{
    for (unsigned cell = 0; cell < TRIPS; cell++) {
        struct trip t = trip_at(cell);
        MUST(implies(t.traffic == TRAFFIC_BURST && is_under(t, WHEN_WITHOUT_FEEDS), t.route.adds_random));
        MUST(implies(t.traffic == TRAFFIC_WRITE && is_under(t, WHEN_RANDOM_HOLDER), t.route.adds_random));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_message_has_some_path_under_every_set_of_conditions),
        cmocka_unit_test(in_a_calm_cluster_a_message_takes_one_path_once_and_at_full_speed),
        cmocka_unit_test(loss_never_takes_a_copy_away),
        cmocka_unit_test(under_loss_no_claim_or_event_relies_on_one_round_of_the_rings),
        cmocka_unit_test(a_claim_is_gossiped_where_the_rings_may_not_bring_it),
        cmocka_unit_test(claims_stay_off_rings_that_are_switched_off_or_change_too_fast),
        cmocka_unit_test(a_claim_never_waits_for_a_pace),
        cmocka_unit_test(events_never_flood_a_member_that_cannot_ask_again_nor_exceed_a_low_rate),
        cmocka_unit_test(writes_are_gossiped_beside_a_member_that_passes_no_burst_on),
        cmocka_unit_test(another_program_never_gets_only_ids_or_fewer_copies),
        cmocka_unit_test(queries_take_the_rings_with_events_and_are_gossiped_where_no_repair_follows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
