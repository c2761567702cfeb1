/* SPDX-License-Identifier: MIT
 *
 * A link between two TUN devices, with a rate and a delay: delay-line FD FD BYTES_PER_SECOND DELAY_S. It does what netem would, which
 * many kernels lack. Like a router, it drops what would wait too long for its turn. It runs until it is killed.
 */
#include <math.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define MTU 1500
#define SLOTS 16384U
#define QUEUE_S 0.1
#define QUEUE_PACKETS 16 /* may wait even on a slow link */

struct slot {
    double due_at;
    size_t size;
    char data[MTU];
};

struct direction {
    int from, to;
    double busy_until;
    unsigned taken, given;
    struct slot slots[SLOTS];
};

static double bytes_per_second, delay_s;

static double now_s(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

static void take_packets(struct direction *d)
{
    double longest_wait_s = fmax(QUEUE_S, QUEUE_PACKETS * MTU / bytes_per_second);
    for (;;) {
        struct slot *slot = &d->slots[d->taken % SLOTS];
        ssize_t size = read(d->from, slot->data, MTU);
        if (size <= 0) {
            return;
        }

        double now = now_s();
        if (d->busy_until - now < longest_wait_s && d->taken - d->given < SLOTS - 1) {
            d->busy_until = fmax(d->busy_until, now) + (double)size / bytes_per_second;
            slot->due_at = d->busy_until + delay_s;
            slot->size = (size_t)size;
            d->taken++;
        }
    }
}

/* Returns the time until the next packet is due. */
static double give_packets(struct direction *d)
{
    for (; d->given != d->taken; d->given++) {
        const struct slot *slot = &d->slots[d->given % SLOTS];
        double wait_s = slot->due_at - now_s();
        if (wait_s > 0) {
            return wait_s;
        }
        (void)!write(d->to, slot->data, slot->size);
    }
    return INFINITY;
}

int main(int argc, char **argv)
{
    static struct direction out, back;
    if (argc != 5) {
        fputs("usage: delay-line FD FD BYTES_PER_SECOND DELAY_S\n", stderr);
        return 2;
    }
    out.from = back.to = (int)strtol(argv[1], NULL, 10);
    out.to = back.from = (int)strtol(argv[2], NULL, 10);
    bytes_per_second = strtod(argv[3], NULL);
    delay_s = strtod(argv[4], NULL);

    struct pollfd devices[] = {{.fd = out.from, .events = POLLIN}, {.fd = back.from, .events = POLLIN}};
    for (;;) {
        take_packets(&out);
        take_packets(&back);
        double wait_s = fmin(0.5, fmin(give_packets(&out), give_packets(&back)));
        ppoll(devices, 2, &(struct timespec){.tv_nsec = (long)(wait_s * 1e9)}, NULL);
    }
}
