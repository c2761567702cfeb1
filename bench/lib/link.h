/* SPDX-License-Identifier: MIT
 *
 * Two network namespaces with a link between them whose speed is limited: what a network is, on one machine and without touching its own. They
 * are there as long as this process, or somebody in them.
 */
#ifndef HEARSAY_BENCH_LINK_H
#define HEARSAY_BENCH_LINK_H

#include <stdbool.h>
#include <stddef.h>

struct link {
    int home, sides[2]; /* namespaces */
};

/* The address of a side. */
#define LINK_ADDRESS(side) ((side) == 0 ? "10.99.0.1" : "10.99.0.2")

/* rate: as tc writes it. False, with the reason, when this cannot be done here. */
bool link_make(struct link *link, const char *rate, char *reason, size_t size);
/* Whatever this process opens from now on belongs there; 0 = home. Exits when that fails. */
void link_enter(int space);
void link_close(struct link *link);

#endif
