/* SPDX-License-Identifier: MIT
 *
 * The option data_dir: loads the shared store from that folder at the start, and writes the node's batches there on a worker thread.
 */
#ifndef HEARSAY_DRIVER_DURABLE_H
#define HEARSAY_DRIVER_DURABLE_H

#include "driver/door.h"

struct durable {
    struct door *door;
    struct storage *storage; /* NULL without data_dir; then all calls do nothing */
    struct commits *commits;
    void (*on_fault)(struct hearsay_uv *uv, const char *fault, void *user);
    bool is_failing;
    uv_work_t closing;
};

/* Opens the storage and amends the options of the node. Returns false with a line in error. */
bool durable_open(struct durable *d, const char *folder, struct hearsay_options *node, char *error, size_t size);
/* Gives the new node what is on disk. */
bool durable_load(struct durable *d, char *error, size_t size);
void durable_start(struct durable *d);
void durable_persist(struct durable *d, const struct hearsay_persist *persist);
/* Holds the door until the rest is written and the storage is closed. */
void durable_stop(struct durable *d);
/* Closes the storage at once, after a start that failed. */
void durable_close(struct durable *d);

#endif
