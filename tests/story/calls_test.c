/* SPDX-License-Identifier: MIT
 *
 * The public calls of the core do what their header says, also at awkward moments.
 */
#include "../lib/story.h"

#include <hearsay/lifecycle.h>

#include <string.h>

static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);
static uint8_t question[900];
static unsigned echoes;

/* n2 answers with the bytes of the event. That answer is lost, so the asker gets the copy that n2 has kept. */
static void echo(void *context, struct host *host, const struct hearsay_event *event)
{
    if (event->type == HEARSAY_QUERY && host->number == 1) {
        cut_one_way(context, n2, n1);
        hearsay_err err = hearsay_respond(host->node, host_now(host), event->query, event->payload.data, event->payload.size);
        expect(context, err == HEARSAY_OK, "n2 answers");
    } else if (event->type == HEARSAY_QUERY_RESPONSE) {
        expect(context, memcmp(event->payload.data, question, event->payload.size) == 0, "the answer has the bytes of the question");
        echoes++;
    } else {
        tell_story(context, host, event);
    }
}

STORY(a_host_may_pass_the_bytes_of_an_event_to_a_request)
{
    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = echo;
    start(c, 2);
    advance(c, seconds(20));

    echoes = 0;
    for (size_t i = 0; i < sizeof question; i++) {
        question[i] = (uint8_t)(i * i % 251);
    }
    for (size_t size = 100; size <= sizeof question; size += 100) {
        ask_with(c, n1, (struct hearsay_question){.name = "echo", .payload = {question, size}});
        advance(c, ms(20));
        mend(c);
        advance(c, seconds(20));
    }
    expect(c, echoes > 0, "answers were repeated");
}

STORY(a_node_that_remembers_its_own_name_stays_where_it_is)
{
    start(c, 3);
    struct host *host = host_of(c, n1);
    struct hearsay_address former = world_address(world_add_place(story_world(c)));

    expect(c, hearsay_remember(host->node, host_now(host), "n1", &former) == HEARSAY_OK, "the call succeeds");
    host_drain(host);
    expect_never_sees_for(c, seconds(10), everyone, n1, LEFT);
    expect_converged_within(c, 0);
}

STORY(an_address_is_named_after_the_living_member_that_has_it)
{
    start(c, 3);
    struct hearsay_address address = world_address(host_of(c, n2)->place);
    leave(c, n2);
    advance(c, seconds(5));
    crash(c, n2);
    expect(c, strcmp(hearsay_name_at(host_of(c, n1)->node, &address), "n2") == 0, "until somebody else has it, it is that of n2");

    start_apart(c, 1);
    crash(c, n4);
    restart_at_address_of(c, n4, n2);
    join(c, n4, n1);
    expect_sees_within(c, seconds(5), n1, n4, ALIVE);
    expect(c, strcmp(hearsay_name_at(host_of(c, n1)->node, &address), "n4") == 0, "it is that of n4");
}

static void with_large_packets(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    hearsay_options_protocol(o, HEARSAY_MEMBERLIST);
    o->packet_bytes_max = 32000;
}

STORY(the_largest_broadcast_that_the_call_accepts_is_sent)
{
    static const uint8_t message[32000];
    start_with(c, 4, with_large_packets);
    struct host *host = host_of(c, n1);

    size_t size = sizeof message;
    while (hearsay_broadcast(host->node, host_now(host), message, size) == HEARSAY_ERR_TOO_LARGE) {
        size--;
    }
    host_drain(host);

    expect_told_within(c, seconds(30), except(n1), HEARSAY_MESSAGE, nobody);
    advance(c, seconds(30));
    expect(c, hearsay_rumors_waiting(host->node) == 0, "it has left the queue");
}

static void forgetful(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    o->reconnect_timeout_ms = 60000;
}

/* The call is the first input after the pause, so the node forgets its members in the middle of it. */
STORY(a_message_right_after_a_long_pause_is_refused)
{
    start_with(c, 3, forgetful);
    advance(c, seconds(10));
    freeze(c, n1);
    advance(c, seconds(300));

    struct host *host = host_of(c, n1);
    hearsay_err err = hearsay_send_reliable(host->node, host_now(host), "n2", "hi", 2, NULL);
    expect(c, err == HEARSAY_ERR_UNKNOWN_MEMBER, "n2 is unknown until n1 has joined again");
    thaw(c, n1);
    expect_converged_within(c, seconds(30));
}

static void with_a_key(struct story *c, struct hearsay_options *o, unsigned)
{
    o->cipher = cipher_toy(&story_world(c)->nonces);
    o->keys[o->key_count++] = (struct hearsay_key){.size = 16, .bytes = "sixteen bytes ok"};
}

STORY(a_newcomer_does_not_answer_a_key_query_in_place_of_a_silent_member)
{
    static const struct hearsay_key newer = {.size = 16, .bytes = "another 16 bytes"};
    start_with(c, 4, with_a_key);
    start_apart_with(c, 1, with_a_key);
    advance(c, seconds(10));

    freeze(c, n4);
    cut_one_way(c, everyone, n1);
    join(c, n5, n2);
    advance(c, ms(50));
    expect_sees(c, n1, n5, NONE);

    mend(c);
    ask_keys(c, n1, HEARSAY_KEYS_INSTALL, &newer);
    expect_told_within(c, seconds(10), n1, HEARSAY_QUERY_DONE, nobody);

    struct hearsay_event end = last_end(c, n1);
    expect(c, end.answers == 4 && end.members == 5, "4 of 5 members have answered, not %u of %u", end.answers, end.members);
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
