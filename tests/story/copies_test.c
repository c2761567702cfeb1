/* SPDX-License-Identifier: MIT
 *
 * Writes that wait for copies, while others write the same key.
 */
#include "../lib/store_story.h"

#include "core/turn/store_confirm.h"

static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);
static unsigned confirmed, replaced, timed_out;
static uint32_t asked_ticket;
static bool is_answered;
static char lagging[HEARSAY_NAME_MAX + 1];

static void count_outcome(void *context, struct host *host, const struct hearsay_event *event)
{
    if (event->type == HEARSAY_PUT_DONE && event->ticket == asked_ticket) {
        is_answered = true;
        strcpy(lagging, event->is_ok ? "" : event->member.name);
    } else if (event->type == HEARSAY_PUT_DONE && event->is_ok) {
        confirmed++;
    } else if (event->type == HEARSAY_PUT_DONE) {
        *(strstr(event->text, "a newer write came") == event->text ? &replaced : &timed_out) += 1;
    }
    tell_story(context, host, event);
}

static void start_stores(struct story *c, unsigned count)
{
    confirmed = replaced = timed_out = asked_ticket = 0;
    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = count_outcome;

    start_with(c, count, with_disk);
    for (unsigned i = 1; i <= count; i++) {
        host_of(c, n(i))->is_disk_sound = true;
    }
    advance(c, seconds(20));
}

STORY(the_same_write_from_five_nodes_gets_its_copies_everywhere)
{
    start_stores(c, 5);
    host_of(c, n1)->disk_delay_us = 300000; /* a newer write overtakes its own on the way to the disk */
    for (unsigned i = 1; i <= 5; i++) {
        expect(c, try_put(c, n(i), 0, 10, 5) == HEARSAY_OK, "it writes");
    }

    advance(c, seconds(3));
    expect(c, confirmed == 5, "all five are confirmed, not %u", confirmed);
}

STORY(a_replaced_write_without_its_copies_fails_with_its_own_error)
{
    start_stores(c, 3);
    switch_off(c, n3);
    expect(c, try_put(c, n1, 0, 10, 3) == HEARSAY_OK, "it writes");
    advance(c, ms(100));
    expect(c, try_put(c, n2, 0, 20, 3) == HEARSAY_OK, "another node replaces the value");

    advance(c, seconds(30));
    expect(c, confirmed == 0 && replaced == 1 && timed_out == 1, "only the newer write counts as timed out");
}

STORY(each_of_many_waiting_writes_gets_one_outcome)
{
    enum { WRITES = 20000 };
    start_stores(c, 2);
    cut(c, n1, n2);
    for (unsigned key = 0; key < WRITES; key++) {
        expect(c, try_put(c, n1, key, 10, 2) == HEARSAY_OK, "it writes");
    }

    advance(c, ms(500));
    mend(c);
    advance(c, seconds(30));
    expect(c, confirmed > 0 && confirmed + timed_out == WRITES, "%u are confirmed and %u have timed out", confirmed, timed_out);
}

/* ---- the confirmations that an event waits for ---- */

/* n1 writes, and asks all others. Returns how long they took. */
static span write_and_ask(struct story *c, const char *name, size_t size, uint32_t patience_ms)
{
    static const uint8_t value[20000];
    struct hearsay_bytes key = bytes_of_string(name);
    struct hearsay_entry entry;
    expect(c, hearsay_put(AT(n1), key, bytes_of(value, size), 0, 1, NULL) == HEARSAY_OK, "it writes");
    host_drain(host_of(c, n1));
    while (!hearsay_get(host_of(c, n1)->node, key, &entry)) {
        advance(c, ms(1));
    }

    span began = time_of(c);
    is_answered = false;
    expect(c, hearsay_inside_confirm(AT(n1), key, entry.version.hlc, patience_ms, &asked_ticket) == HEARSAY_OK, "it asks");
    host_drain(host_of(c, n1));
    while (!is_answered) {
        expect(c, time_of(c) - began <= ms(STORE_CONFIRM_MS), "the wait is bounded");
        advance(c, ms(1));
    }
    return time_of(c) - began;
}

static void expect_everywhere(struct story *c, unsigned count, const char *key)
{
    for (unsigned i = 1; i <= count; i++) {
        expect(c, hearsay_get(host_of(c, n(i))->node, bytes_of_string(key), &(struct hearsay_entry){}), "n%u has %s", i, key);
    }
}

STORY(a_healthy_cluster_confirms_small_and_large_writes_long_before_the_head_start_ends)
{
    start_stores(c, 20);
    expect(c, write_and_ask(c, "small", 10, 1000) < ms(300), "all confirm the small one soon");
    expect_everywhere(c, 20, "small");
    expect(c, write_and_ask(c, "large", 20000, 1000) < ms(900), "all confirm the large one soon");
    expect_everywhere(c, 20, "large");
}

STORY(a_slow_disk_is_awaited_without_any_patience)
{
    start_stores(c, 3);
    host_of(c, n3)->disk_delay_us = 2000000;
    (void)write_and_ask(c, "key", 10, 0);
    expect_everywhere(c, 3, "key");
}

STORY(a_silent_member_is_awaited_until_it_is_suspected)
{
    start_stores(c, 3);
    switch_off(c, n3);
    (void)write_and_ask(c, "first", 10, 0);
    expect(c, times_told(c, n1, HEARSAY_MEMBER_SUSPECT, n3) > 0 || lagging[0] != '\0', "it was awaited");

    span took = write_and_ask(c, "second", 10, 500);
    expect(c, took <= ms(501) && lagging[0] == '\0', "a suspect gets only the patience");
}

STORY(a_member_that_lets_the_time_run_out_costs_that_once_and_is_forgiven)
{
    start_stores(c, 3);
    host_of(c, n3)->disk_delay_us = 20000000;
    (void)write_and_ask(c, "first", 10, 1000);
    expect(c, strcmp(lagging, "n3") == 0, "the report names n3, not '%s'", lagging);

    span took = write_and_ask(c, "second", 10, 1000);
    expect(c, took >= ms(1000) && took <= ms(1001), "it now gets the patience, and no more");
    expect(c, write_and_ask(c, "third", 10, 0) < ms(300), "without patience, only the others count");

    host_of(c, n3)->disk_delay_us = 1000;
    advance(c, seconds(70));
    (void)write_and_ask(c, "fourth", 10, 1000);
    host_of(c, n3)->disk_delay_us = 1000000;
    (void)write_and_ask(c, "fifth", 10, 0);
    expect_everywhere(c, 3, "fifth");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
