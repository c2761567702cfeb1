/* SPDX-License-Identifier: MIT
 *
 * A hub is no open proxy, and it bounds what it keeps. The test plays the members.
 */
#include "../lib/hub_lines.h"

#include "core/base/virtual_address.h"
#include "core/turn/hub_view.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct hub_lines hub;
static struct hub_line *const one = &hub.lines[0], *const two = &hub.lines[1], *const third = &hub.lines[2];
static const uint8_t content[1000];

static struct hearsay_address device(unsigned number)
{
    struct hearsay_address real = neighbour_address(number);
    return address_virtual("device", &real);
}

static void attach(struct hub_line *line, struct hearsay_address address)
{
    hub_lines_dial(&hub, line, address);
    hub_lines_say(&hub, line, (struct hub_message){HUB_ATTACH, .token = line->token});
}

static void send_cell(const struct hub_line *line, enum hub_kind kind, struct hearsay_address to)
{
    hub_lines_say(&hub, line, (struct hub_message){kind, to, line->address, .body = bytes_of(content, sizeof content)});
}

static int start(void **)
{
    hub_lines_init(&hub);
    neighbours_start(&hub.world);
    attach(one, device(2));
    attach(two, device(3));
    return 0;
}

static int tear_down(void **)
{
    return !neighbours_stop(&hub.world);
}

static void cells_reach_only_members_that_have_dialled_in(void **)
{
    const struct hearsay_address places[] = {device(4), neighbour_address(4), {.bytes = {0x20, 1, 0xd, 0xb8, 4}, .size = 16, .port = 7946}};
    for (unsigned i = 0; i < 3; i++) {
        for (enum hub_kind kind = HUB_DATAGRAM; kind < HUB_KINDS; kind++) {
            send_cell(one, kind, places[i]);
        }
        assert_int_equal(hearsay_counters(hub.world.node)->hub_forwarded, i);

        attach(third, places[i]);
        send_cell(one, HUB_DATAGRAM, places[i]);
        assert_int_equal(third->cells, 1);
    }
    assert_int_equal(hub.dialled + one->cells + two->cells, 0);
}

static void a_line_without_the_token_takes_no_route(void **)
{
    hub_lines_dial(&hub, third, two->address);
    hub_lines_say(&hub, third, (struct hub_message){HUB_ATTACH, .token = two->token});
    send_cell(one, HUB_DATAGRAM, two->address);

    assert_int_equal(third->stream, 0);
    assert_int_equal(two->cells, 1);
}

static void a_member_speaks_only_for_itself(void **)
{
    hub_lines_say(&hub, one, (struct hub_message){HUB_BEHIND, .from = device(9)});
    send_cell(two, HUB_DATAGRAM, device(9));
    hub_lines_say(&hub, one, (struct hub_message){HUB_DATAGRAM, two->address, .from = device(9)});

    assert_int_equal(one->stream, 0);
    assert_int_equal(one->cells + two->cells, 0);
}

static void a_hub_needs_its_tag_and_enforced_encryption(void **state)
{
    for (unsigned lack = 0; lack < 4; lack++) {
        assert_int_equal(tear_down(state), 0);
        hub_lines_init(&hub);
        hub.world.options.tag_count = lack != 0;
        hub.world.options.key_count = lack != 1;
        hub.world.options.verify_incoming = lack != 2;
        hub.world.options.verify_outgoing = lack != 3;
        neighbours_start(&hub.world);

        hub_lines_dial(&hub, one, device(2));
        assert_int_equal(one->stream + one->bytes, 0);
    }
}

static void flood(enum hub_kind kind)
{
    for (unsigned i = 0; i < 1000; i++) {
        send_cell(one, kind, two->address);
        hearsay_stream_unsent(hub.world.node, hub.world.now, two->stream, two->bytes);
    }
}

static void the_queue_for_a_member_that_does_not_read_is_bounded(void **)
{
    flood(HUB_BYTES);
    assert_in_range(two->bytes, 256 << 10, 258 << 10);
    flood(HUB_DATAGRAM);
    assert_in_range(two->bytes, 512 << 10, 514 << 10);
    assert_int_equal(hearsay_counters(hub.world.node)->drop_hub_queue, 2000 - two->cells);

    two->cells = 0;
    hearsay_stream_unsent(hub.world.node, hub.world.now, two->stream, 0);
    send_cell(one, HUB_BYTES, two->address);
    assert_int_equal(two->cells, 1);
}

static void lines_of_unknown_members_are_bounded_and_expire(void **)
{
    unsigned accepted = 2;
    for (unsigned i = 0; i < 1000; i++) {
        attach(third, device(10 + i));
        accepted += third->stream != 0;
    }
    assert_int_equal(accepted, 2 + 256);

    neighbours_wait(&hub.world, 120000000);
    attach(third, device(4));
    assert_int_not_equal(third->stream, 0);
}

static void attachments_are_listed_in_order_and_members_count_once(void **)
{
    const struct hearsay_node *node = hub.world.node;
    struct hearsay_address router = neighbour_address(200);
    hub_lines_dial(&hub, third, device(4));
    assert_int_equal(views_last_attachment(node), 2);

    attach(third, one->address);
    assert_int_equal(views_attached_members(node), 2);
    for (uint64_t number = 1; number <= 3; number++) {
        struct hub_attachment next = views_next_attachment(node, number - 1);
        assert_int_equal(next.number, number);
        assert_true(address_same_place(&next.address, &router));
    }

    hearsay_stream_closed(hub.world.node, hub.world.now, two->stream, HEARSAY_CLOSE_RESET);
    neighbours_take(&hub.world);
    assert_int_equal(views_attached_members(node), 1);
    assert_int_equal(views_next_attachment(node, 1).number, 3);
    assert_int_equal(views_next_attachment(node, 3).number, 0);
}

static void close_line(const struct hub_line *line)
{
    hearsay_stream_closed(hub.world.node, hub.world.now, line->stream, HEARSAY_CLOSE_RESET);
    neighbours_take(&hub.world);
}

static void a_replaced_line_gives_its_route_back(void **)
{
    attach(third, two->address);
    hub_lines_say(&hub, two, (struct hub_message){.kind = HUB_BEAT});
    close_line(two);

    send_cell(one, HUB_DATAGRAM, third->address);
    assert_int_equal(third->cells, 1);
}

/* This shows a limit that internals/hubs.md states. */
static void two_replaced_lines_lose_the_route_until_the_next_frame(void **)
{
    struct hub_line *newest = &hub.lines[3];
    attach(third, two->address);
    attach(newest, two->address);
    hub_lines_say(&hub, two, (struct hub_message){.kind = HUB_BEAT});
    hub_lines_say(&hub, third, (struct hub_message){.kind = HUB_BEAT});
    close_line(two);
    close_line(third);

    send_cell(one, HUB_DATAGRAM, newest->address);
    assert_int_equal(newest->cells, 0);

    hub_lines_say(&hub, newest, (struct hub_message){.kind = HUB_BEAT});
    send_cell(one, HUB_DATAGRAM, newest->address);
    assert_int_equal(newest->cells, 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, start, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(cells_reach_only_members_that_have_dialled_in),
        TEST(a_line_without_the_token_takes_no_route),
        TEST(a_member_speaks_only_for_itself),
        TEST(a_hub_needs_its_tag_and_enforced_encryption),
        TEST(the_queue_for_a_member_that_does_not_read_is_bounded),
        TEST(lines_of_unknown_members_are_bounded_and_expire),
        TEST(attachments_are_listed_in_order_and_members_count_once),
        TEST(a_replaced_line_gives_its_route_back),
        TEST(two_replaced_lines_lose_the_route_until_the_next_frame),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
