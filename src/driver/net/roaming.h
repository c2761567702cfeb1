/* SPDX-License-Identifier: MIT
 *
 * The advertised address follows the machine's, unless somebody chose it: a node may start before its network does, and a lease may end.
 * The kernel tells of changes; where it does not, the addresses are looked at every few seconds.
 */
#ifndef HEARSAY_DRIVER_ROAMING_H
#define HEARSAY_DRIVER_ROAMING_H

#include "driver/door.h"
#include "driver/net/receiver.h"

#include <net/if.h>

struct roaming {
    struct door *door;
    const struct hearsay_address *bound;
    int family; /* of the sockets */
    struct hearsay_address *advertised;
    bool is_chosen;              /* advertised stays as it is */
    char interface[IF_NAMESIZE]; /* the sockets follow its address; "" = they listen where somebody said */
    bool (*rebind)(void *owner, const struct hearsay_address *address); /* lets the owner listen there; false: not yet possible */
    struct receiver receiver;
    int fd;            /* of the kernel's news, or -1 */
    bool is_between;   /* said goodbye, and not come back yet */
    uint64_t deadline; /* UINT64_MAX = none */
};

/* r: with all fields up to rebind. Both addresses are the owner's; advertised is changed here. */
void roaming_start(struct roaming *r);
void roaming_stop(struct roaming *r);
/* Call at the deadline. */
void roaming_expire(struct roaming *r, uint64_t now);

#endif
