/* SPDX-License-Identifier: MIT
 *
 * The driver on sockets that behave as those of macOS and FreeBSD do. This program replaces three calls of the C library to get
 * that behaviour on Linux.
 */
#include "world.h"

#include <errno.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define LARGEST_DATAGRAM 65000

static int connect_error, sends_to_refuse, last_udp_socket = -1;

/* The send buffer of UDP starts small, and it limits the size of a datagram. */
int socket(int family, int type, int protocol)
{
    int fd = (int)syscall(SYS_socket, family, type, protocol);
    if (fd >= 0 && (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) == SOCK_DGRAM) {
        setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(int){9216}, sizeof(int));
        last_udp_socket = fd;
    }
    return fd;
}

/* The C library declares the address of connect as a union, so this function gets its name from the assembler. */
int failing_connect(int fd, const struct sockaddr *to, socklen_t size) __asm__("connect");
int failing_connect(int fd, const struct sockaddr *to, socklen_t size)
{
    if (connect_error != 0) {
        errno = connect_error;
        return -1;
    }
    return (int)syscall(SYS_connect, fd, to, size);
}

ssize_t send(int fd, const void *data, size_t size, int flags)
{
    if (sends_to_refuse > 0) {
        sends_to_refuse--;
        errno = ENOBUFS;
        return -1;
    }
    return syscall(SYS_sendto, fd, data, size, flags, NULL, 0);
}

static void the_largest_datagram_fits_the_send_buffer(void **state)
{
    int bytes = 0;
    world_node(*state, 0, "a", "127.0.0.1:0");

    assert_int_equal(getsockopt(last_udp_socket, SOL_SOCKET, SO_SNDBUF, &bytes, &(socklen_t){sizeof bytes}), 0);
    assert_true(bytes >= LARGEST_DATAGRAM);
}

static void a_host_that_is_down_is_called_unreachable(void **state)
{
    struct world *w = *state;
    struct told *a = world_node(w, 0, "a", "127.0.0.1:0"), *b = world_node(w, 1, "b", "127.0.0.1:0");

    connect_error = EHOSTDOWN;
    world_join(b, a);
    world_until(w, b->joins == 1);
    connect_error = 0;

    assert_non_null(strstr(b->join_error, "unreachable"));
}

static void a_stream_outlasts_a_shortage_of_buffers(void **state)
{
    struct world *w = *state;
    struct told *a = world_node(w, 0, "a", "127.0.0.1:0"), *b = world_node(w, 1, "b", "127.0.0.1:0");

    sends_to_refuse = 20;
    world_join(b, a);
    world_until(w, b->joins == 1);

    assert_int_equal(b->contacted, 1);
    assert_int_equal(sends_to_refuse, 0);
}

int main(void)
{
#define BSD_TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        BSD_TEST(the_largest_datagram_fits_the_send_buffer),
        BSD_TEST(a_host_that_is_down_is_called_unreachable),
        BSD_TEST(a_stream_outlasts_a_shortage_of_buffers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
