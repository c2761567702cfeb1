/* SPDX-License-Identifier: MIT
 *
 * Parcels: the inputs that are under way, and the queues in which they wait.
 */
#ifndef HEARSAY_SIM_PARCEL_H
#define HEARSAY_SIM_PARCEL_H

#include <hearsay/hearsay.h>

enum parcel_type { PARCEL_PACKET, PARCEL_ACCEPT, PARCEL_CONNECTED, PARCEL_BYTES, PARCEL_CLOSED, PARCEL_WRITABLE };

/* One input on its way to a host. */
struct parcel {
    struct parcel *next;
    enum parcel_type type;
    enum hearsay_close how;      /* CLOSED */
    struct hearsay_address from; /* PACKET, ACCEPT */
    struct pipe *pipe;           /* held; all but PACKET */
    uint8_t side;                /* which end of the pipe is meant */
    uint32_t size;
    uint64_t ready_at;           /* in a pipe: when it has travelled */
    uint8_t data[];
};

/* A zeroed one is empty. */
struct parcel_queue {
    struct parcel *first, *last;
};

/* data may be NULL when size is 0. Free it with network_free if it holds a pipe, and else with free. */
struct parcel *parcel_make(enum parcel_type type, const void *data, size_t size);
void parcel_push(struct parcel_queue *queue, struct parcel *parcel);
/* The queue must not be empty. */
struct parcel *parcel_pop(struct parcel_queue *queue);

#endif
