/* SPDX-License-Identifier: MIT
 *
 * Runs tasks in their order on one thread of libuv's pool, and finishes each on the loop. A disk that hangs therefore holds one thread.
 */
#ifndef HEARSAY_DRIVER_WORKER_H
#define HEARSAY_DRIVER_WORKER_H

#include "driver/door.h"

/* The start of a block from malloc, which the worker frees. After the driver was stopped, neither function is called any more. */
struct worker_task {
    struct worker_task *next;
    void (*run)(void *task);
    void (*finish)(void *task); /* may be NULL */
};

struct worker {
    struct door *door;
    bool takes_all; /* its tasks are short, so all that wait go to the thread together */
    uv_work_t work;
    struct worker_task *running, *first, *last;
};

void worker_put(struct worker *w, struct worker_task *task);

#endif
