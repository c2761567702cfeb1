/* SPDX-License-Identifier: MIT
 *
 * Broadcasts at the limits of the filter that recognises their copies. Each story fails without one rule of broadcasts.c.
 */
#include "../lib/story.h"

#include <string.h>

#define MEMBERS 60
#define MESSAGES 6000

static struct {
    bool has_heard[MEMBERS][MESSAGES];
    unsigned deliveries, repeats;
} tally;
static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);

static void count_message(void *context, struct host *host, const struct hearsay_event *event)
{
    if (event->type != HEARSAY_MESSAGE) {
        tell_story(context, host, event);
        return;
    }

    bool *has_heard = &tally.has_heard[host->number][event->payload.data[0] << 8 | event->payload.data[1]];
    tally.deliveries++;
    tally.repeats += *has_heard;
    *has_heard = true;
}

static void plain(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    hearsay_options_memberlist(o);
}

static void begin(struct story *c, unsigned count, amend_options *amend)
{
    memset(&tally, 0, sizeof tally);
    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = count_message;

    start_apart_with(c, count, amend);
    join(c, except(n1), n1);
    expect_converged_within(c, seconds(180));
    advance(c, seconds(10));
}

static void send_numbers(struct story *c, nodes who, unsigned first, unsigned count)
{
    struct host *host = host_of(c, who);
    for (unsigned i = first; i < first + count; i++) {
        uint8_t message[14] = {(uint8_t)(i >> 8), (uint8_t)i};
        expect(c, hearsay_broadcast(host->node, host_now(host), message, sizeof message) == HEARSAY_OK, "it broadcasts");
        tally.has_heard[host->number][i] = true;
    }
    host_drain(host);
}

/* After so many other messages, equal bytes would usually count as a new broadcast. The pause comes at each stage of the burst once. */
STORY(a_large_burst_that_a_suspended_cluster_resumes_arrives_once)
{
    begin(c, 5, plain);
    for (unsigned i = 0; i < 10; i++) {
        send_numbers(c, n1, 600 * i, 600);
        advance(c, ms(200 * (i + 1)));

        freeze(c, everyone);
        advance(c, seconds(600));
        thaw(c, everyone);
        advance(c, seconds(60));
    }

    expect(c, tally.deliveries > 4 * MESSAGES * 9 / 10, "nearly all messages arrive, not only %u", tally.deliveries);
    expect(c, tally.repeats == 0, "no message arrives twice, but %u do", tally.repeats);
}

static void with_short_queue(struct story *c, struct hearsay_options *o, unsigned number)
{
    plain(c, o, number);
    o->queue_max = 16; /* so the filter holds 256 messages */
}

/* More messages are under way than a filter holds. If members relayed each that they had forgotten, the gossip would feed itself. */
STORY(broadcasts_die_out_although_distant_members_forget_them)
{
    begin(c, MEMBERS, with_short_queue);
    latency(c, ms(300), ms(300));
    for (unsigned i = 0; i < 4 * MEMBERS; i++) {
        send_numbers(c, n(1 + i % MEMBERS), 16 * i, 16);
        advance(c, ms(3));
    }
    advance(c, seconds(15));
    expect(c, tally.repeats > 0, "the filters have overflowed");

    unsigned before = tally.deliveries;
    advance(c, seconds(5));
    expect(c, tally.deliveries == before, "the gossip has ended, but %u more messages arrive", tally.deliveries - before);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
