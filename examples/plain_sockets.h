/* SPDX-License-Identifier: MIT
 *
 * For poll.c: the clock, and the addresses and sockets of IPv4.
 */
#include <hearsay/hearsay.h>

#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

static uint64_t now()
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (uint64_t)time.tv_sec * 1'000'000 + (uint64_t)time.tv_nsec / 1000;
}

[[noreturn]] static void die(const char *what, const char *why)
{
    fprintf(stderr, "%s: %s\n", what, why);
    exit(1);
}

/* Members may advertise IPv4 mapped into IPv6. Returns false for any other IPv6 address. */
static bool to_system(const struct hearsay_address *address, struct sockaddr_in *in)
{
    static const uint8_t mapped[12] = {[10] = 0xff, 0xff};
    bool is_mapped = address->size == 16 && memcmp(address->bytes, mapped, sizeof mapped) == 0;

    *in = (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(address->port)};
    memcpy(&in->sin_addr, address->bytes + (is_mapped ? sizeof mapped : 0), 4);
    return is_mapped || address->size == 4;
}

static struct hearsay_address from_system(const struct sockaddr_in *in)
{
    struct hearsay_address address = {.size = 4, .port = ntohs(in->sin_port)};
    memcpy(address.bytes, &in->sin_addr, 4);
    return address;
}

static struct hearsay_address parse_address(const char *text)
{
    struct hearsay_address address;
    struct sockaddr_in in;
    if (!hearsay_address_parse(text, 7946, &address) || !to_system(&address, &in) || in.sin_addr.s_addr == INADDR_ANY) {
        die(text, "this is not the IPv4 address of a host; write IP or IP:PORT");
    }
    return from_system(&in);
}

/* Returns a non-blocking socket at this IP address, or -1. */
static int open_socket(int type, const struct hearsay_address *ip, uint16_t port)
{
    struct sockaddr_in in;
    to_system(ip, &in);
    in.sin_port = htons(port);

    int fd = socket(AF_INET, type, 0);
    int reuse = type == SOCK_STREAM && port != 0; /* a restart need not wait for old connections to expire */
    if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &reuse, sizeof reuse) != 0 || fcntl(fd, F_SETFL, O_NONBLOCK) != 0 ||
                    bind(fd, (struct sockaddr *)&in, sizeof in) != 0)) {
        close(fd);
        return -1;
    }
    return fd;
}
