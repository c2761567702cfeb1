/* SPDX-License-Identifier: MIT
 *
 * What the driver queues for a slow reader arrives whole and in order, also if more is queued while a part has left.
 */
#include "plain_socket.h"
#include "world.h"

#include "driver/driver.h"

#define STREAM 1000000 /* no id of the node, so only the test writes to it */
#define PART_BYTES ((size_t)8 << 20)

static uint8_t content[3 * PART_BYTES];
static size_t received;

static int listen_slowly(struct hearsay_address *address)
{
    struct sockaddr_in in = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    plain_unblock(fd);
    assert_int_equal(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, (const void *)&(int){65536}, sizeof(int)), 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&in, sizeof in), 0);
    assert_int_equal(listen(fd, 1), 0);

    assert_int_equal(getsockname(fd, (struct sockaddr *)&in, &(socklen_t){sizeof in}), 0);
    assert_true(hearsay_address_parse("127.0.0.1", ntohs(in.sin_port), address));
    return fd;
}

static void read_some(uv_poll_t *poll, int status, int events)
{
    static uint8_t bytes[65536];
    (void)status, (void)events;

    ssize_t size = recv(*(int *)poll->data, (void *)bytes, sizeof bytes, 0);
    assert_in_range(size, 1, sizeof content - received);
    assert_int_equal(memcmp(bytes, content + received, (size_t)size), 0);
    received += (size_t)size;
}

static void output_joins_a_queue_that_is_partly_sent(void **state)
{
    struct world *w = *state;
    struct connections *connections = &world_node(w, 0, "a", "127.0.0.1:0")->uv->connections;
    for (size_t i = 0; i < sizeof content; i++) {
        content[i] = (uint8_t)(i % 251);
    }

    struct hearsay_address address;
    int listener = listen_slowly(&address), reader = -1;
    connections_open(connections, STREAM, &address);
    world_until(w, (reader = accept(listener, NULL, NULL)) >= 0);

    uv_poll_t poll = {.data = &reader};
    assert_int_equal(uv_poll_init_socket(&w->loop, &poll, reader), 0);
    uv_poll_start(&poll, UV_READABLE, read_some);

    for (size_t sent = 0; sent < sizeof content; sent += PART_BYTES) {
        connections_send(connections, STREAM, (struct hearsay_bytes){content + sent, PART_BYTES});
        size_t queued = connections->queued;
        world_until(w, connections->queued < queued);
    }
    world_until(w, received == sizeof content);
    assert_int_equal(connections->queued, 0);

    uv_close((uv_handle_t *)&poll, NULL);
    uv_run(&w->loop, UV_RUN_NOWAIT);
    plain_close(reader);
    plain_close(listener);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(output_joins_a_queue_that_is_partly_sent, world_setup, world_teardown)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
