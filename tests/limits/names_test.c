/* SPDX-License-Identifier: MIT
 *
 * Two members can keep one name for good. A member answers a vote only at the address that it lists for the name, so each twin hears only
 * its supporters, and wins. If silence counted against the asker, the rightful holder would exit during an outage.
 */
#include "lib/story.h"

#include <hearsay/problems.h>

#include <string.h>

#define ORIGINAL n(31)
#define REPLACEMENT n(32)

static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);
static struct hearsay_problems *problems[2]; /* of the twins */

static void follow_twins(void *context, struct host *host, const struct hearsay_event *event)
{
    if (host->number >= 30) {
        hearsay_problems_on_event(problems[host->number - 30], host_now(host), event);
        expect(context, event->type != HEARSAY_CONFLICT_RESOLVED || event->is_ok, "no twin loses a vote");
    }
    tell_story(context, host, event);
}

static bool shows_conflict(struct story *c, nodes who)
{
    struct host *host = host_of(c, who);
    struct hearsay_problems *list = problems[host->number - 30];
    hearsay_problems_check(list, host_now(host), host->node, NULL);

    const struct hearsay_problem *p = hearsay_problems_next(list, NULL);
    while (p != NULL && strcmp(p->kind->id, "name-conflict") != 0) {
        p = hearsay_problems_next(list, p);
    }
    return p != NULL;
}

static uint64_t bytes_sent(struct story *c)
{
    uint64_t sum = 0;
    for (unsigned i = 1; i <= 30; i++) {
        sum += host_of(c, n(i))->traffic.wire_bytes_out;
    }
    return sum;
}

static void replace_during_a_partition(struct story *c)
{
    start_apart(c, 1);
    crash(c, REPLACEMENT);
    partition(c, from_to(1, 20) | REPLACEMENT, from_to(21, 31));
    advance(c, seconds(120));

    restart_as(c, REPLACEMENT, ORIGINAL);
    join(c, REPLACEMENT, n1);
    advance(c, seconds(60));
    mend(c);

    for (unsigned i = 0; !shows_conflict(c, ORIGINAL) && !shows_conflict(c, REPLACEMENT); i++) {
        expect(c, i < 300, "a twin learns of the other");
        advance(c, seconds(1));
    }
    advance(c, seconds(90));
}

STORY(a_replacement_that_starts_during_a_partition_can_stay_beside_the_original)
{
    problems[0] = hearsay_problems_create(NULL, NULL, NULL);
    problems[1] = hearsay_problems_create(NULL, NULL, NULL);
    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = follow_twins;
    start(c, 31);
    advance(c, seconds(60));

    uint64_t before = bytes_sent(c);
    advance(c, seconds(300));
    uint64_t idle = bytes_sent(c) - before;
    replace_during_a_partition(c);

    before = bytes_sent(c);
    for (unsigned i = 0; i < 3600; i++) {
        advance(c, seconds(1));
        expect(c, shows_conflict(c, ORIGINAL) && shows_conflict(c, REPLACEMENT), "both report the conflict after %u s", i);
    }
    double times = (double)(bytes_sent(c) - before) / 12 / (double)idle;
    expect(c, times < 3, "less than three times the idle traffic, not %.1f times", times);

    crash(c, ORIGINAL);
    expect_converged_within(c, seconds(120));
    advance(c, seconds(180));
    expect(c, !shows_conflict(c, REPLACEMENT), "the report ends with the conflict");

    hearsay_problems_destroy(problems[0]);
    hearsay_problems_destroy(problems[1]);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
