/* SPDX-License-Identifier: MIT
 *
 * Two sites with one hub each, n1 and n4. Hubs leave, and then return with seeds in their own sites.
 */
#include "../lib/story.h"

#define EAST from_to(1, 3)
#define WEST from_to(4, 6)

static void gather_sites(struct story *c, const struct sites *sites, unsigned count)
{
    story_world(c)->options.topology = (struct topology){TOPOLOGY_SITES, 1};
    story_world(c)->options.sites = sites;

    start_apart(c, count);
    join(c, n2 | n3 | n4, n1);
    advance(c, seconds(1));
    join(c, from_to(5, count), n4);
    advance(c, seconds(60));
}

static void gather(struct story *c)
{
    static const struct sites sites = {.count = 2, .list = {{"east", 0, 3}, {"west", 3, 3}}};
    gather_sites(c, &sites, 6);
}

static void stay_away(struct story *c, nodes who, span time)
{
    leave(c, who);
    advance(c, seconds(5));
    crash(c, who);
    advance(c, time);
    restart(c, who);
}

STORY(sites_reunite_after_both_hubs_have_left)
{
    gather(c);
    for (span away = seconds(5); away <= seconds(45); away *= 3) {
        stay_away(c, n1 | n4, away);
        join(c, n1, n2);
        join(c, n4, n5);
        expect_converged_within(c, seconds(30));
        advance(c, seconds(30));
    }
}

STORY(hubs_that_left_long_ago_need_each_other_as_seeds)
{
    gather(c);
    stay_away(c, n1 | n4, seconds(500));
    join(c, n1, n2);
    join(c, n4, n5);
    expect_never_sees_for(c, seconds(120), EAST, WEST, ALIVE);

    join(c, n4, n1);
    expect_converged_within(c, seconds(30));
}

STORY(a_site_that_has_left_as_a_whole_stays_on_its_own)
{
    gather(c);
    stay_away(c, n5 | n6, seconds(5));
    stay_away(c, n4, seconds(5));
    join(c, n5 | n6, n4);

    stay_away(c, n1, seconds(5));
    join(c, n1, n2);
    expect_never_sees_for(c, seconds(120), EAST, WEST, ALIVE);
}

STORY(a_retired_site_stays_on_its_own_although_its_hub_left_first)
{
    gather(c);
    leave(c, n4);
    advance(c, seconds(5));
    crash(c, WEST);
    advance(c, seconds(600));

    restart(c, WEST);
    join(c, n5 | n6, n4);
    expect_never_sees_for(c, seconds(120), EAST, WEST, ALIVE);
}

/* The west's hub leaves first, so the east lists the members behind it as failed. */
static void retire_the_west(struct story *c)
{
    leave(c, n4);
    advance(c, seconds(5));
    crash(c, WEST);
    advance(c, seconds(60));
}

static void restart_both_sites_apart(struct story *c)
{
    restart(c, WEST);
    join(c, n5 | n6, n4);
    expect_never_sees_for(c, seconds(60), EAST, WEST, ALIVE);

    stay_away(c, n1, seconds(5));
    join(c, n1, n2);
}

STORY(a_hub_that_restarts_finds_a_site_that_has_just_been_retired)
{
    gather(c);
    retire_the_west(c);
    restart_both_sites_apart(c);
    expect_converged_within(c, seconds(30));
}

STORY(a_force_leave_keeps_a_retired_site_on_its_own)
{
    gather(c);
    retire_the_west(c);
    force_leave(c, n1, n5 | n6);
    restart_both_sites_apart(c);
    expect_never_sees_for(c, seconds(120), EAST, WEST, ALIVE);
}

STORY(the_hub_of_a_large_site_finds_the_hub_that_its_members_have_given_up)
{
    static const struct sites sites = {.count = 2, .list = {{"east", 0, 3}, {"west", 3, 37}}};
    gather_sites(c, &sites, 40);
    stay_away(c, n4, seconds(90));
    join(c, n4, n5);
    expect_sees_within(c, seconds(10), n4, n1, ALIVE);
    expect_converged_within(c, seconds(60));
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
