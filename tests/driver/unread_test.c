/* SPDX-License-Identifier: MIT
 *
 * A member asks for a large value many times and does not read. The driver reports what waits, so the node answers only as fast as the
 * member reads.
 */
#include "plain_socket.h"
#include "world.h"

#include "driver/driver.h"
#include "core/store/entry.h"
#include "core/wire/frames.h"

#include <time.h>

enum { VALUE_BYTES = 1 << 20, FETCHES = 40 };

static void send_message(int fd, enum store_message_kind kind, enum store_message_section_type type, struct hearsay_bytes body)
{
    uint8_t bytes[64];
    struct buffer frame = {.memory = &memory_system};
    struct writer w = writer_of(bytes, sizeof bytes);
    store_message_put_head(&w, &(struct store_message_head){.kind = kind, .hlc = (uint64_t)time(NULL) * 1000 << 16});
    size_t begun = store_message_begin(&w, type);
    writer_put(&w, body.data, body.size);
    store_message_end(&w, begun);
    assert_true(frames_seal(&(struct envelope){0}, writer_bytes(&w), &frame));
    assert_int_equal(send(fd, (const void *)frame.data, frame.size, 0), frame.size);
    buffer_deinit(&frame);
}

static int connect_to(struct told *node)
{
    struct hearsay_address bound;
    hearsay_uv_bound(node->uv, &bound, NULL);
    struct sockaddr_in place = {.sin_family = AF_INET};
    memcpy(&place.sin_addr, bound.bytes, 4);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&place, sizeof place), 0);
    place.sin_port = htons(bound.port);
    assert_int_equal(connect(fd, (struct sockaddr *)&place, sizeof place), 0);
    plain_unblock(fd);
    return fd;
}

static size_t read_so_far(int fd)
{
    static char room[65536];
    static size_t all;
    for (ssize_t size; (size = recv(fd, room, sizeof room, 0)) > 0;) {
        all += (size_t)size;
    }
    return all;
}

static void answers_wait_for_the_reader(void **state)
{
    static uint8_t value[VALUE_BYTES];
    struct world *w = *state;
    struct hearsay_uv_options options;
    struct entry_keys keys;
    uint8_t place[8];
    world_options(w, 0, &options, "a", "127.44.9.1:0");
    options.node.store = true;
    options.node.store_secret[0] = 1;
    options.node.probe_interval_ms = 0;
    struct told *a = world_start(w, 0, &options);
    assert_int_equal(hearsay_uv_put(a->uv, bytes_of_string("k"), bytes_of(value, sizeof value), 0, 1, NULL), HEARSAY_OK);
    world_join(world_node(w, 1, "b", "127.44.9.1:0"), a);
    world_until(w, world_status(a, "b") == HEARSAY_ALIVE);

    int fd = connect_to(a);
    entry_keys_init(&keys, options.node.store_secret);
    bytes_put_u64(place, entry_place(&keys, bytes_of_string("k")));
    send_message(fd, STORE_MESSAGE_HELLO, STORE_MESSAGE_NAME, bytes_of_string("b"));
    for (unsigned i = 0; i < FETCHES; i++) {
        send_message(fd, STORE_MESSAGE_FETCH, STORE_MESSAGE_WANTED_KEYS, bytes_of(place, sizeof place));
    }
    world_until(w, a->uv->connections.queued >= VALUE_BYTES);
    world_run(w, 200);
    assert_in_range(a->uv->connections.queued, 1, 3 * VALUE_BYTES);
    world_until(w, read_so_far(fd) >= (size_t)FETCHES * VALUE_BYTES);
    plain_close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test_setup_teardown(answers_wait_for_the_reader, world_setup, world_teardown)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
