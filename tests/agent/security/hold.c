/* SPDX-License-Identifier: MIT
 *
 * hold FROM TO PORT COUNT: a stranger who opens so many connections, says nothing, and opens each anew that is closed. Says "held" once all
 * were open or refused.
 */
#include <arpa/inet.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

static struct sockaddr_in place(const char *address, int port)
{
    struct sockaddr_in place = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    inet_pton(AF_INET, address, &place.sin_addr);
    return place;
}

static int call(const char *from, const char *to, int port)
{
    struct sockaddr_in ours = place(from, 0), theirs = place(to, port);
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&ours, sizeof ours) != 0) {
        perror("hold");
        exit(1);
    }
    (void)connect(fd, (struct sockaddr *)&theirs, sizeof theirs);
    return fd;
}

int main(int argc, char **argv)
{
    unsigned count = argc == 5 ? (unsigned)atoi(argv[4]) : 0;
    struct pollfd *all = calloc(count + 1, sizeof *all);
    struct rlimit files = {count + 64, count + 64};
    if (count == 0 || all == NULL || setrlimit(RLIMIT_NOFILE, &files) != 0) {
        return 2;
    }
    for (unsigned i = 0; i < count; i++) {
        all[i] = (struct pollfd){.fd = call(argv[1], argv[2], atoi(argv[3])), .events = POLLIN};
    }
    puts("held");
    fflush(stdout);
    while (poll(all, count, -1) > 0) {
        for (unsigned i = 0; i < count; i++) {
            if (all[i].revents != 0) {
                close(all[i].fd);
                all[i].fd = call(argv[1], argv[2], atoi(argv[3]));
            }
        }
        usleep(100000);
    }
    return 1;
}
