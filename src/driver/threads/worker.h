/* SPDX-License-Identifier: MIT
 *
 * The queue for work that must not keep the loop waiting. It runs tasks in their order on one of the disk threads, and finishes each on
 * the loop. A disk that hangs therefore holds one thread.
 */
#ifndef HEARSAY_DRIVER_WORKER_H
#define HEARSAY_DRIVER_WORKER_H

#include <uv.h>

struct worker_task {
    struct worker_task *next;
    void (*run)(void *task);
    void (*finish)(void *task); /* may be NULL */
};

struct worker {
    uv_loop_t *loop;
    struct door *door; /* held while a task runs; NULL outside the driver */
    bool takes_all;    /* its tasks are short, so all that wait go to the thread together */
    bool owns_tasks;   /* each begins a block from malloc, which it frees; after the driver was stopped, it calls neither function */
    uv_work_t work;
    struct worker_task *running, *first, *last;
};

/* The loop does not end before the task is finished. */
void worker_put(struct worker *w, struct worker_task *task);

#endif
