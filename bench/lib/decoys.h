/* SPDX-License-Identifier: MIT
 *
 * A cluster that exists on the wire only: members that answer pings and exchanges of lists, and do nothing else. One process is all of
 * them, each at an address of its own on loopback, so that thousands cost nothing.
 */
#ifndef HEARSAY_BENCH_DECOYS_H
#define HEARSAY_BENCH_DECOYS_H

#include <sys/types.h>

struct decoys {
    pid_t pid;
    char seed[32]; /* address and port of the first */
};

/* Exits the benchmark when it cannot listen. */
struct decoys decoys_start(unsigned count);
void decoys_stop(struct decoys *d);

#endif
