/* SPDX-License-Identifier: MIT
 *
 * What Serf's share of a push/pull says about who came and went (serf MergeRemoteState), and which word wins when a goodbye and the
 * greeting after it have the same time: a merge tells a goodbye one later than it was.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "parts.h"
#include "core/serf/user_state.h"
#include "core/wire/msgpack.h"
#include "core/wire/serf_message.h"
#include "core/wire/tunnel_message.h"

/* The other side says of m1: this time, and perhaps that it left. Answers what we show of it then. */
static unsigned hear(struct parts *p, unsigned status, uint64_t status_ltime, bool has_left, uint64_t ltime)
{
    uint8_t bytes[200];
    struct serf serf = {.presence.clock.time = 1};
    struct writer w = writer_of(bytes, sizeof bytes);
    parts_alive(p, "m1", 1);
    uint32_t slot = members_find(&p->membership.members, bytes_of_string("m1"));
    members_at(&p->membership.members, slot)->status = status & 7;
    members_at(&p->membership.members, slot)->status_ltime = status_ltime;
    struct msgpack_map state = serf_state_put_begin(&w, 1, 0);
    serf_state_put_left(state, ltime, has_left);
    if (has_left) {
        msgpack_put_raw(&w, bytes_of_string("m1"));
    }
    serf_state_put_status(state, 1, 1);
    msgpack_put_raw(&w, bytes_of_string("m1"));
    msgpack_put_uint(&w, ltime);
    events_init(&serf.events, &p->turn, &serf.histories[HISTORY_EVENTS]);
    assert_true(user_state_merge(&serf, &p->membership, &p->turn, writer_bytes(&w), NULL, false));
    events_deinit(&serf.events, &p->memory);
    return members_at(&p->membership.members, slot)->status;
}

static void a_later_greeting_ends_a_leaving(void **state)
{
    assert_int_equal(hear(*state, MEMBERS_STATUS_LEAVING, 9, false, 10), MEMBERS_STATUS_ALIVE);
}

static void a_greeting_of_the_same_time_ends_a_leaving_too(void **state)
{
    assert_int_equal(hear(*state, MEMBERS_STATUS_LEAVING, 9, false, 9), MEMBERS_STATUS_ALIVE);
}

static void an_earlier_greeting_does_not(void **state)
{
    assert_int_equal(hear(*state, MEMBERS_STATUS_LEAVING, 9, false, 8), MEMBERS_STATUS_LEAVING);
}

static void a_goodbye_counts_one_later_than_it_was_and_yields_to_a_greeting_of_that_time(void **state)
{
    assert_int_equal(hear(*state, MEMBERS_STATUS_ALIVE, 9, true, 9), MEMBERS_STATUS_LEAVING);
    assert_int_equal(hear(*state, MEMBERS_STATUS_ALIVE, 9, true, 8), MEMBERS_STATUS_ALIVE);
}

static void so_it_does_when_both_words_came_before_the_member(void **state)
{
    struct parts *p = *state;
    struct presence presence = {.clock.time = 1};
    struct serf_intent intent = {.ltime = 9, .node = bytes_of_string("m1")};
    struct hearsay_cause cause = {0};
    assert_true(presence_on_intent(&presence, &p->membership, &p->turn, true, &intent));
    assert_true(presence_on_intent(&presence, &p->membership, &p->turn, false, &intent));
    assert_false(presence_on_intent(&presence, &p->membership, &p->turn, true, &intent));
    parts_alive(p, "m1", 1);
    uint32_t slot = members_find(&p->membership.members, bytes_of_string("m1"));
    presence_on_change(&presence, &p->membership, &p->turn, slot, MEMBERS_JOINED, &cause, NULL);
    assert_int_equal(members_at(&p->membership.members, slot)->status, MEMBERS_STATUS_ALIVE);
    assert_int_equal(members_at(&p->membership.members, slot)->status_ltime, 9);
    presence_deinit(&presence, &p->memory);
}

/* As commit f2284a837de3 writes it: m1 failed an hour ago, and m2 was pruned 100 ms ago. */
static const uint8_t with_failures[] = "\x02\x83\xa5" "LTime\x09\xa6" "Failed\x93\xce\x00\x36\xee\x80\x03\x87\xa4" "Addr\xa4\x7f\x00\x00\x01\xab"
                                       "Incarnation\x01\xa4" "Meta\xc0\xa4" "Name\xa2m1\xa4" "Port\xcd\x1f\x0a\xa5" "State\x02\xa3"
                                       "Vsn\xa6\x01\x05\x02\x02\x05\x05\xa6" "Pruned\x93\x64\x08\xcf" "\xa4\xc3\xaa\x96\x7c\xfc\xa2\x9c";

static void a_stored_state_tells_of_a_failure_before_the_clock_began(void **state)
{
    struct parts *p = *state;
    struct serf serf = {.presence.clock.time = 1};
    struct hearsay_member m1;
    assert_true(user_state_merge(&serf, &p->membership, &p->turn, bytes_of(with_failures, sizeof with_failures - 1), NULL, false));
    assert_true(presence_view(&p->membership, members_find(&p->membership.members, bytes_of_string("m1")), &m1));
    assert_int_equal(m1.status, HEARSAY_FAILED);
    assert_int_equal((p->turn.host_now - m1.status_since_us) / 1000000, 3600);
    assert_non_null(forgotten_find(&serf.presence.forgotten, bytes_of_string("m2")));
    presence_deinit(&serf.presence, &p->memory);
}

static void a_damaged_state_brings_nobody_to_life(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 5000; seed++) {
        struct parts p;
        struct serf serf = {.presence.clock.time = 1};
        uint8_t bytes[sizeof with_failures - 1];
        parts_init(&p);
        rng_init(&p.rng, seed);
        memcpy(bytes, with_failures, sizeof bytes);
        for (uint64_t changes = 1 + seed % 3; changes > 0; changes--) {
            uint64_t at = rng_below(&p.rng, sizeof bytes);
            bytes[at] = (uint8_t)rng_next(&p.rng);
        }
        (void)user_state_merge(&serf, &p.membership, &p.turn, bytes_of(bytes, sizeof bytes), NULL, false);
        presence_deinit(&serf.presence, &p.memory);
        if (p.membership.members.listed != 1 || p.membership.members.used > 2 || !parts_deinit(&p)) {
            fail_msg("seed %u; every run of this program repeats it", (unsigned)seed);
        }
    }
}

static void a_stored_hello_of_a_tunnel_is_read_and_written(void **state)
{
    static const uint8_t stored[] = {75, 0, 2, 'm', '1', 0, 2, 'm', 'e'};
    uint8_t room[TUNNEL_HELLO_BYTES];
    struct tunnel_hello hello;
    (void)state;
    for (size_t size = 0; size <= sizeof stored; size++) {
        assert_int_equal(tunnel_message_read_hello(bytes_of(stored, size), &hello), size == sizeof stored);
    }
    assert_true(bytes_equal(hello.from, bytes_of_string("m1")));
    assert_true(bytes_equal(tunnel_message_write_hello(&hello, room), bytes_of(stored, sizeof stored)));
}

static void the_long_form_of_an_ipv4_address_is_no_conflict(void **state)
{
    struct parts *p = *state;
    parts_alive(p, "m1", 1);
    struct message_alive claim = claims_alive_of(&p->membership, members_find(&p->membership.members, bytes_of_string("m1")));
    claim.node = bytes_of_string("m1");
    claim.versions = bytes_of(NULL, 0);
    claim.address = (struct hearsay_address){.bytes = {[10] = 255, 255, 127, 0, 0, 1}, .port = claim.address.port, .size = 16};
    claim.incarnation = 2;
    claims_alive(&p->membership, &p->turn, &claim, &(struct claim_source){0});
    assert_int_equal(p->counters.conflicts, 0);
    assert_int_equal(parts_member(p, "m1")->incarnation, 2);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, parts_setup, parts_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_later_greeting_ends_a_leaving),
        TEST(a_greeting_of_the_same_time_ends_a_leaving_too),
        TEST(an_earlier_greeting_does_not),
        TEST(a_stored_state_tells_of_a_failure_before_the_clock_began),
        TEST(a_damaged_state_brings_nobody_to_life),
        TEST(a_stored_hello_of_a_tunnel_is_read_and_written),
        TEST(the_long_form_of_an_ipv4_address_is_no_conflict),
        TEST(so_it_does_when_both_words_came_before_the_member),
        TEST(a_goodbye_counts_one_later_than_it_was_and_yields_to_a_greeting_of_that_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
