/* SPDX-License-Identifier: MIT
 *
 * A turn of a libuv loop for tests that wait for a condition. UV_RUN_ONCE does not suit them: it runs due timers first, and then
 * sleeps until the next event, although a timer may have fulfilled the condition or ended the test's patience.
 */
#ifndef HEARSAY_TESTS_LOOP_H
#define HEARSAY_TESTS_LOOP_H

#include <poll.h>
#include <uv.h>

#define LOOP_SLEEP_MS 5

static inline void loop_turn(uv_loop_t *loop)
{
    int sleep_ms = uv_backend_timeout(loop);
    if (sleep_ms < 0 || sleep_ms > LOOP_SLEEP_MS) {
        sleep_ms = LOOP_SLEEP_MS;
    }

    (void)poll(&(struct pollfd){.fd = uv_backend_fd(loop), .events = POLLIN}, 1, sleep_ms);
    uv_run(loop, UV_RUN_NOWAIT);
}

#endif
