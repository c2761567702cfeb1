/* SPDX-License-Identifier: MIT
 *
 * Stories of nodes with a bad line, and of bad_sources: nobody is declared dead because somebody else cannot hear, or says so.
 */
#include "lib/story.h"
#include "sim/world/host.h"

#include <string.h>

STORY(who_is_cut_off_blames_itself)
{
    start(c, 20);
    cut(c, n4, everyone);
    expect_told_within(c, seconds(10), n4, HEARSAY_ISOLATED, nobody);
    advance(c, seconds(30));
    mend(c);
    expect_told_within(c, seconds(15), n4, HEARSAY_ISOLATION_OVER, nobody);
    advance(c, seconds(60));
    expect(c, times_declared_dead(c, n4, everyone) == 0, "n4 declared nobody dead");
    expect(c, times_declared_dead(c, everyone, except(n4)) == 0, "nobody else was declared dead");
    expect_converged_within(c, seconds(30));
}

STORY(whom_nobody_hears_misleads_nobody)
{
    start(c, 30);
    for (int times = 0; times < 3; times++) {
        cut_one_way(c, from_to(1, 2), except(from_to(1, 2)));
        advance(c, seconds(20));
        mend(c);
        advance(c, seconds(20));
    }
    expect(c, times_declared_dead(c, everyone, except(from_to(1, 2))) == 0, "nobody but those two was declared dead");
    expect_converged_within(c, seconds(60));
}

STORY(a_line_that_comes_and_goes_costs_others_nothing)
{
    start(c, 20);
    for (int times = 0; times < 10; times++) {
        cut(c, n7, everyone);
        advance(c, seconds(7));
        mend(c);
        advance(c, seconds(4));
    }
    expect(c, times_declared_dead(c, everyone, except(n7)) == 0, "nobody else was declared dead");
    expect_converged_within(c, seconds(60));
}

STORY(the_last_of_two_finds_the_other_dead_as_soon_as_ever)
{
    start(c, 2);
    switch_off(c, n2);
    expect_sees_within(c, seconds(7), n1, n2, DEAD);
    expect_never_told(c, n1, HEARSAY_ISOLATED, nobody);
}

STORY(the_last_of_three_finds_the_others_dead_as_soon_as_memberlist_would)
{
    start(c, 3);
    switch_off(c, n2 | n3);
    expect_sees_within(c, seconds(11), n1, n2 | n3, DEAD);
}

STORY(the_last_of_many_does_not_wait_for_ever)
{
    start(c, 5);
    switch_off(c, except(n1));
    expect_told_within(c, seconds(15), n1, HEARSAY_ISOLATED, nobody);
    expect_sees_within(c, seconds(60), n1, except(n1), DEAD);
    advance(c, seconds(60));
    expect_never_told(c, n1, HEARSAY_ISOLATION_OVER, nobody); /* nobody answers it yet */
}

STORY(who_was_cut_off_for_long_is_isolated_until_others_answer)
{
    start(c, 3);
    cut(c, n1, everyone);
    expect_told_within(c, seconds(15), n1, HEARSAY_ISOLATED, nobody);
    expect_sees_within(c, seconds(90), n1, except(n1), DEAD);
    expect_never_told(c, n1, HEARSAY_ISOLATION_OVER, nobody);
    mend(c);
    expect_told_within(c, seconds(90), n1, HEARSAY_ISOLATION_OVER, nobody);
    expect_converged_within(c, seconds(30));
}

STORY(half_of_a_cluster_finds_the_other_half_dead)
{
    start(c, 20);
    switch_off(c, from_to(11, 20));
    expect_sees_within(c, seconds(60), from_to(1, 10), from_to(11, 20), DEAD);
}

/* {Incarnation, Node, From} in MessagePack, behind memberlist's type of a death (5) or suspicion (3). */
static size_t lie(uint8_t *out, uint8_t type, uint32_t incarnation, const char *node, const char *from)
{
    uint8_t *at = out;
    *at++ = type;
    *at++ = 0x83;
    *at++ = 0xab;
    for (const char *key = "Incarnation"; *key != 0; key++) {
        *at++ = (uint8_t)*key;
    }
    *at++ = 0xce;
    for (int shift = 24; shift >= 0; shift -= 8) {
        *at++ = (uint8_t)(incarnation >> shift);
    }
    const char *texts[] = {"Node", node, "From", from};
    for (int i = 0; i < 4; i++) {
        size_t size = strlen(texts[i]);
        *at++ = (uint8_t)(0xa0 | size);
        at = (uint8_t *)memcpy(at, texts[i], size) + size;
    }
    return (size_t)(at - out);
}

static void tell_everyone(struct story *c, const uint8_t *bytes, size_t size)
{
    struct world *world = story_world(c);
    struct hearsay_address from = world_address(host_of(c, n2)->place);
    for (uint32_t i = 0; i < world->host_count; i++) {
        hearsay_receive_packet(world->hosts[i]->node, host_now(world->hosts[i]), &from, bytes, size);
        host_drain(world->hosts[i]);
    }
}

static void gossip_slowly(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c, (void)number;
    options->eager = 0;
}

STORY(a_forged_leave_is_refuted_in_time_although_gossip_is_slow)
{
    uint8_t bytes[128];
    start_with(c, 20, gossip_slowly);
    tell_everyone(c, bytes, lie(bytes, 5, 1, "n5", "n5"));
    expect_sees_within(c, ms(1), n1, n5, SUSPECT);
    advance(c, seconds(5));
    expect_never_told(c, everyone, HEARSAY_MEMBER_LEAVE, n5);
}

STORY(a_liar_gets_nobody_declared_dead_whatever_incarnation_it_names)
{
    static const uint32_t incarnations[] = {1, 2, 5, 1000, 2000000, UINT32_MAX - 1, UINT32_MAX};
    static const char *const accusers[] = {"n2", "n3", "n5", "n7"};
    start(c, 20);
    for (size_t i = 0; i < sizeof incarnations / sizeof incarnations[0]; i++) {
        uint8_t bytes[128];
        for (size_t k = 0; k < sizeof accusers / sizeof accusers[0]; k++) {
            tell_everyone(c, bytes, lie(bytes, 3, incarnations[i], "n5", accusers[k]));
            tell_everyone(c, bytes, lie(bytes, 5, incarnations[i], "n5", accusers[k]));
        }
        advance(c, seconds(15));
    }
    expect(c, times_declared_dead(c, everyone, everyone) == 0, "nobody was declared dead");
    expect_never_told(c, everyone, HEARSAY_MEMBER_LEAVE, n5);
    set_tag(c, n5, "colour", "green");
    expect_tag_within(c, seconds(5), everyone, n5, "colour", "green");
    expect_converged_within(c, seconds(5));
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
