/* SPDX-License-Identifier: MIT
 *
 * Four threads for the disk work of all nodes in the process. libuv's pool could do the same work, but the program may keep that pool busy,
 * and a forked child crashes when libuv joins the pool's threads at its exit. The threads start with the first job and then stay, because
 * a host that is short of processes could not start them later.
 */
#ifndef HEARSAY_DRIVER_DISK_THREADS_H
#define HEARSAY_DRIVER_DISK_THREADS_H

#include <uv.h>

/* Calls `run` on one of the threads, and then `finish` on the loop, as uv_queue_work does. If there is no such thread, because the
 * system grants none or the process is ending, it calls `run` at once. */
void disk_threads_queue(uv_loop_t *loop, uv_work_t *request, uv_work_cb run, uv_after_work_cb finish);

struct disk_stop {
    struct disk_stop *next;
    const uv_loop_t *loop;
};

/* Between these two calls, the jobs of the loop have no handle that the program could close. The loop still waits for them. */
void disk_threads_begin_stop(struct disk_stop *stop, uv_loop_t *loop);
/* Does nothing for a stop that has not begun. */
void disk_threads_end_stop(const struct disk_stop *stop);

#endif
