/* SPDX-License-Identifier: MIT
 *
 * Stories of bad air: loss, bursts of loss, doubled and overtaken packets, slow and distant links.
 */
#include "lib/story.h"

#include <hearsay/problems.h>
#include <stdio.h>
#include <string.h>

STORY(ten_percent_of_loss_bury_nobody)
{
    start(c, 20);
    lose(c, 0.10);
    expect_nobody_buried_for(c, seconds(120), nobody);
    lose(c, 0);
    expect_converged_within(c, seconds(15));
}

STORY(a_quarter_lost_buries_nobody_for_good)
{
    start(c, 20);
    lose(c, 0.25);
    advance(c, seconds(120));
    lose(c, 0);
    expect_converged_within(c, seconds(30));
}

STORY(short_bursts_of_loss_bury_nobody)
{
    start(c, 20);
    burst(c, ms(150), seconds(4), 1.0);
    expect_nobody_buried_for(c, seconds(120), nobody);
    burst(c, 0, 0, 0);
    expect_converged_within(c, seconds(30));
}

/* Who is deaf for a second or two may miss a denial and then bury somebody, until the next exchange of lists sets it right. */
STORY(long_bursts_of_loss_bury_few_and_nobody_for_good)
{
    start(c, 20);
    burst(c, ms(400), seconds(4), 1.0);
    advance(c, seconds(120));
    unsigned verdicts = times_declared_dead(c, everyone, everyone);
    expect(c, verdicts <= 12, "in 2,400 probes at most a dozen are declared dead (%u)", verdicts);
    burst(c, 0, 0, 0);
    expect_converged_within(c, seconds(90));
}

STORY(events_survive_deaf_windows)
{
    start(c, 50);
    burst(c, ms(100), seconds(1), 1.0);
    advance(c, seconds(3));
    send_event(c, n1, "hello", "");
    advance(c, seconds(2));
    unsigned heard = times_told(c, everyone, HEARSAY_USER_EVENT, nobody);
    expect(c, heard >= 48, "nearly all hear it by gossip (%u of 50)", heard);
    expect_heard_within(c, seconds(150), everyone, "hello"); /* who was deaf all that time: from a list */
    expect_heard_times(c, everyone, "hello", 1);
}

/* On the rings alone, every third event would miss some member three times, and wait for repair. */
STORY(under_heavy_loss_most_events_still_reach_everybody_at_once)
{
    start(c, 40);
    lose(c, 0.2);
    advance(c, seconds(15));

    unsigned late = 0;
    for (unsigned i = 0; i < 150; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "deploy %u", i);
        send_event(c, n(1 + i % 40), name, "");
        advance(c, ms(20));

        if (times_told(c, everyone, HEARSAY_USER_EVENT, nobody) < 40 * (i + 1)) {
            late++;
            advance(c, ms(300));
            expect_heard_within(c, seconds(20), everyone, name);
        }
    }
    expect(c, late <= 30, "few of 150 events take more than 20 ms, not %u", late);
}

STORY(doubled_and_overtaken_packets_change_nothing)
{
    start(c, 15);
    duplicate(c, 0.3);
    reorder(c, 0.3, ms(50));
    latency(c, ms(1), ms(20));
    send_event(c, n1, "hello", "");
    expect_heard_within(c, seconds(2), everyone, "hello");
    expect_never_sees_for(c, seconds(60), everyone, everyone, SUSPECT);
    expect_heard_times(c, everyone, "hello", 1);
    set_tag(c, n2, "colour", "green");
    expect_tag_within(c, seconds(2), everyone, n2, "colour", "green");
}

STORY(joining_works_through_heavy_loss)
{
    start_apart(c, 10);
    lose(c, 0.1);
    join(c, except(n1), n1);
    advance(c, seconds(30));
    unsigned alone = 0;
    for (unsigned i = 2; i <= 10; i++) { /* one connection in a thousand times out; --retry-join would try again */
        if (stats_of(c, n(i)).members == 1) {
            alone++;
            join(c, n(i), n1);
        }
    }
    expect(c, alone <= 1, "nearly every first join succeeds");
    lose(c, 0);
    expect_converged_within(c, seconds(40));
}

static void distant(struct story *c, struct hearsay_options *options, unsigned number)
{
    const char *name = options->name;
    (void)c;
    (void)number;
    hearsay_options_wan(options);
    options->name = name;
}

STORY(the_wan_profile_lives_with_long_distances)
{
    latency(c, ms(150), ms(100));
    start_with(c, 10, distant);
    lose(c, 0.02);
    expect_nobody_buried_for(c, seconds(120), nobody);
    lose(c, 0);
    crash(c, n3);
    expect_sees_within(c, seconds(250), except(n3), n3, DEAD);
}

/* Returns the seconds until n1 reports the problem, or until it stops doing so. */
static unsigned seconds_until_answers_are(struct story *c, struct hearsay_problems *list, bool is_late, unsigned most)
{
    struct host *host = host_of(c, n1);
    for (unsigned second = 1; second < most; second++) {
        advance(c, seconds(1));
        hearsay_problems_check(list, host_now(host), host->node, NULL);
        const struct hearsay_problem *problem = hearsay_problems_next(list, NULL);
        while (problem != NULL && strcmp(problem->kind->id, "answers-late") != 0) {
            problem = hearsay_problems_next(list, problem);
        }
        if ((problem != NULL) == is_late) {
            return second;
        }
    }
    return most;
}

/* An isolated node reports its isolation instead. */
static void never_isolated(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c;
    (void)number;
    options->isolation_percent = 0;
}

STORY(a_node_that_misses_most_answers_for_a_minute_reports_a_problem)
{
    start_with(c, 10, never_isolated);
    struct hearsay_problems *list = hearsay_problems_create(NULL, NULL, NULL);
    lose(c, 0.7);
    unsigned began = seconds_until_answers_are(c, list, true, 900);
    lose(c, 0);
    unsigned ended = seconds_until_answers_are(c, list, false, 120);
    hearsay_problems_destroy(list);
    expect(c, began >= 60 && began < 900 && ended < 120, "the problem began after %u s and ended after %u s", began, ended);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
