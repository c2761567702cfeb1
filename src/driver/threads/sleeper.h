/* SPDX-License-Identifier: MIT
 *
 * Runs a loop so that other threads can use its data while it has nothing to do.
 *
 * libuv has no hook between its waking and its first callback. So we run one iteration at a time, and sleep in between on uv_backend_fd,
 * like a program that embeds the loop in another. That costs one more system call for each waking, so we do it only while other threads
 * keep asking.
 */
#ifndef HEARSAY_DRIVER_SLEEPER_H
#define HEARSAY_DRIVER_SLEEPER_H

#include <pthread.h>
#include <stdint.h>
#include <uv.h>

struct sleeper {
    uv_loop_t *loop;
    uv_prepare_t before_poll;

    pthread_mutex_t mutex;    /* guards what follows; the loop cannot wake without it */
    uint64_t asleep_until_ms; /* when the next timer is due; 0 = the loop is awake, or sleeps inside libuv */
    uint64_t wanted_until_ms;
};

void sleeper_init(struct sleeper *s, uv_loop_t *loop);
void sleeper_deinit(struct sleeper *s);

/* Runs the loop until it has no active handles and requests left. */
void sleeper_run(struct sleeper *s);
/* On the loop's thread: lets sleeper_hold succeed, until sleeper_refuse or until nobody has tried it for 10 s.
 * It does nothing on a system that cannot poll a loop. */
void sleeper_allow(struct sleeper *s);
void sleeper_refuse(struct sleeper *s);

/* From any thread: keeps the loop asleep until sleeper_release. Fails if the loop is awake, or if input, a call from another thread or a
 * timer waits for it. After a failure, have the loop call sleeper_allow. */
bool sleeper_hold(struct sleeper *s);
void sleeper_release(struct sleeper *s);

#endif
