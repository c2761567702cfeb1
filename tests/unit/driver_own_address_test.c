/* SPDX-License-Identifier: MIT
 *
 * The table that chooses a node's own address, row by row. tests/agent/hosts/addresses.py has the same with real agents.
 */
#include "common/own_address.h"

#include <hearsay/hearsay.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define SECOND UINT64_C(1000000)

enum { LOOPBACK, DOCKER, PUBLIC, LAN, OVERLAY, TEMPORARY, STABLE, CARDS };

static struct host_address cards[CARDS];
static struct host_addresses host;
static struct own_address own;

static int reset(void **state)
{
    static const char *const lines[CARDS][2] = {{"lo", "127.0.0.1/8"},     {"docker0", "10.88.0.1/16"}, {"eth0", "203.0.113.2/24"},
                                                {"eth1", "10.1.0.2/24"},   {"wg0", "100.64.0.2/10"},    {"eth0", "2001:db8::abcd/64"},
                                                {"eth0", "2001:db8::2/64"}};
    (void)state;
    for (size_t i = 0; i < CARDS; i++) {
        struct network network;
        assert_true(network_parse(lines[i][1], &network));
        cards[i] = (struct host_address){network.address, network.bits, .is_on_loopback = i == LOOPBACK, .is_passing = i == TEMPORARY};
        snprintf(cards[i].interface, sizeof cards[i].interface, "%s", lines[i][0]);
    }
    host = (struct host_addresses){cards, CARDS};
    own = (struct own_address){.hears_ipv6 = true, .probe_interval_ms = 1000};
    return 0;
}

static bool settles_at(uint64_t seconds, size_t card, enum own_source source)
{
    struct own_choice choice = own_address_choose(&own, &host, seconds * SECOND);
    own_address_adopt(&own, choice, seconds * SECOND);
    return choice.source == source && memcmp(choice.address.bytes, cards[card].address.bytes, choice.address.size) == 0;
}

static void the_default_is_private_and_not_for_guests(void **state)
{
    host.count = PUBLIC;
    assert_true(settles_at(0, LOOPBACK, OWN_DEFAULT));
    host.count = LAN;
    assert_true(settles_at(1, PUBLIC, OWN_DEFAULT));
    host.count = CARDS;
    assert_true(settles_at(2, PUBLIC, OWN_PRESENT));

    reset(state);
    assert_true(settles_at(0, LAN, OWN_DEFAULT));
    reset(state);
    own.prefers_ipv6 = true;
    assert_true(settles_at(0, STABLE, OWN_DEFAULT));
}

static void a_node_moves_only_if_nothing_arrives(void **state)
{
    for (int is_reached = 0; is_reached < 2; is_reached++) {
        reset(state);
        assert_true(settles_at(0, LAN, OWN_DEFAULT));
        own_address_note_meeting(&own, &cards[LOOPBACK].address, 0);
        assert_true(own_address_deadline(&own) == UINT64_MAX);
        own_address_note_meeting(&own, &cards[OVERLAY].address, 10 * SECOND);
        assert_true(settles_at(15, LAN, OWN_PRESENT));
        assert_false(own_address_confirm(&own));
        if (is_reached) {
            own_address_note_reached(&own);
        }
        assert_true(is_reached ? settles_at(16, LAN, OWN_PRESENT) : settles_at(16, OVERLAY, OWN_MET));
        assert_true(own_address_deadline(&own) == UINT64_MAX);
    }
}

static void a_node_moves_three_times_and_never_to_a_passing_address(void **state)
{
    static const size_t met[] = {TEMPORARY, OVERLAY, PUBLIC}, taken[] = {STABLE, OVERLAY, PUBLIC};
    (void)state;
    assert_true(settles_at(0, LAN, OWN_DEFAULT));
    for (uint64_t i = 0; i < 3; i++) {
        own_address_note_meeting(&own, &cards[met[i]].address, 10 * i * SECOND);
        assert_true(settles_at(10 * i + 6, taken[i], OWN_MET));
    }
    own_address_note_meeting(&own, &cards[LAN].address, 30 * SECOND);
    assert_true(settles_at(100, PUBLIC, OWN_PRESENT));
}

static void a_record_gets_more_patience_and_may_come_late(void **state)
{
    (void)state;
    own.recorded = cards[OVERLAY].address;
    own.has_record = true;
    cards[OVERLAY].lacks_carrier = true;
    assert_true(settles_at(0, LAN, OWN_DEFAULT));
    cards[OVERLAY].lacks_carrier = false;
    assert_true(settles_at(1, OVERLAY, OWN_RECORDED));

    own_address_note_meeting(&own, &cards[PUBLIC].address, SECOND);
    assert_true(settles_at(60, OVERLAY, OWN_RECORDED));
    assert_true(settles_at(61, PUBLIC, OWN_MET));
    assert_false(own_address_note_listed(&own, &cards[OVERLAY].address));
    assert_true(settles_at(62, PUBLIC, OWN_PRESENT));
}

static void confirm(void)
{
    own_address_note_reached(&own);
    assert_true(own_address_confirm(&own));
}

static void a_lone_node_returns_to_its_default_and_stays(void **state)
{
    (void)state;
    own.recorded = cards[OVERLAY].address;
    assert_true(settles_at(0, OVERLAY, OWN_RECORDED));
    confirm();

    assert_true(own_address_note_alone(&own));
    own_address_note_meeting(&own, &cards[LAN].address, 10 * SECOND);
    assert_true(settles_at(15, OVERLAY, OWN_RECORDED));
    assert_true(settles_at(16, LAN, OWN_MET));
    confirm();

    assert_false(own_address_note_alone(&own));
    own_address_note_meeting(&own, &cards[OVERLAY].address, 20 * SECOND);
    assert_true(settles_at(200, LAN, OWN_RECORDED));
}

static void the_list_counts_once_and_only_without_a_record(void **state)
{
    assert_true(settles_at(0, LAN, OWN_DEFAULT));
    assert_true(own_address_note_listed(&own, &cards[DOCKER].address) && settles_at(0, LAN, OWN_PRESENT));
    assert_true(own_address_note_listed(&own, &cards[PUBLIC].address) && settles_at(0, PUBLIC, OWN_LISTED));
    assert_false(own_address_note_listed(&own, &cards[LAN].address));

    reset(state);
    own.has_record = true;
    assert_false(own_address_note_listed(&own, &cards[PUBLIC].address));
}

static void a_given_network_beats_all_evidence(void **state)
{
    (void)state;
    own.recorded = cards[OVERLAY].address;
    assert_true(network_parse("10.0.0.0/8", &own.given_scope.network));
    assert_true(settles_at(0, LAN, OWN_GIVEN));
    own_address_note_meeting(&own, &cards[OVERLAY].address, 0);
    assert_true(settles_at(100, LAN, OWN_GIVEN));
    host.count = DOCKER;
    assert_true(settles_at(101, LAN, OWN_GIVEN));
}

static void a_wide_network_does_not_mean_the_guests(void **state)
{
    assert_true(network_parse("10.0.0.0/8", &own.given_scope.network));
    assert_true(settles_at(0, LAN, OWN_GIVEN));
    host.count = LAN;
    assert_null(host_best_in(&host, &own.given_scope));
    assert_true(settles_at(1, LAN, OWN_GIVEN));

    static const char *const deliberate[] = {"10.88.0.0/16", "10.88.0.1/8"};
    for (size_t i = 0; i < 2; i++) {
        reset(state);
        assert_true(network_parse(deliberate[i], &own.given_scope.network));
        assert_true(settles_at(0, DOCKER, OWN_GIVEN));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(the_default_is_private_and_not_for_guests, reset),
        cmocka_unit_test_setup(a_node_moves_only_if_nothing_arrives, reset),
        cmocka_unit_test_setup(a_node_moves_three_times_and_never_to_a_passing_address, reset),
        cmocka_unit_test_setup(a_record_gets_more_patience_and_may_come_late, reset),
        cmocka_unit_test_setup(a_lone_node_returns_to_its_default_and_stays, reset),
        cmocka_unit_test_setup(the_list_counts_once_and_only_without_a_record, reset),
        cmocka_unit_test_setup(a_given_network_beats_all_evidence, reset),
        cmocka_unit_test_setup(a_wide_network_does_not_mean_the_guests, reset),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
