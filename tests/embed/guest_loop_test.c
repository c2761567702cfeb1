/* SPDX-License-Identifier: MIT
 *
 * The glue of examples/guest_loop.h makes its descriptor readable whenever libuv has work, and at no other time.
 */
#include "../../examples/guest_loop.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define PATIENCE_MS 60000
#define IDLE_WAKES 20

static bool is_readable(int fd, int patience_ms)
{
    return poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, patience_ms) == 1;
}

static void run_when_woken(struct guest_loop *loop)
{
    assert_true(is_readable(loop->fd, PATIENCE_MS));
    (void)guest_loop_run(loop);
}

static void count_input(uv_poll_t *watcher, int, int)
{
    ++*(unsigned *)watcher->data;
    uv_close((uv_handle_t *)watcher, NULL);
}

/* No timer runs here that could hide a missing wake-up. */
static void a_new_descriptor_is_watched_and_an_empty_loop_is_silent(void **)
{
    struct guest_loop loop;
    int ends[2];
    assert_true(guest_loop_open(&loop));
    assert_int_equal(pipe(ends), 0);

    unsigned inputs = 0;
    uv_poll_t watcher = {.data = &inputs};
    assert_int_equal(uv_poll_init(&loop.uv, &watcher, ends[0]), 0);
    assert_int_equal(uv_poll_start(&watcher, UV_READABLE, count_input), 0);
    guest_loop_update(&loop);
    run_when_woken(&loop);
    assert_false(is_readable(loop.fd, 20));

    assert_int_equal(write(ends[1], "x", 1), 1);
    run_when_woken(&loop);
    assert_int_equal(inputs, 1);
    assert_false(guest_loop_run(&loop));
    assert_false(is_readable(loop.fd, 20));

    guest_loop_close(&loop);
    close(ends[0]);
    close(ends[1]);
}

/* libuv's clock may be coarse, and lag behind that of the timer by a millisecond. */
static bool would_wake_by_itself(uv_loop_t *loop)
{
    uv_update_time(loop);
    int timeout_ms = uv_backend_timeout(loop);
    return timeout_ms == 0 || timeout_ms == 1 || is_readable(uv_backend_fd(loop), 0);
}

static void an_idle_node_wakes_only_when_its_own_loop_would(void **)
{
    struct guest_loop loop;
    struct hearsay_uv_options options;
    hearsay_uv_options(&options);
    hearsay_options_local(&options.node);
    options.node.name = "a";
    options.bind = "127.0.0.1:0";
    options.node.probe_interval_ms = 100;
    options.node.probe_timeout_ms = 50;

    assert_true(guest_loop_open(&loop));
    struct hearsay_uv *node = hearsay_uv_start(&loop.uv, &options, NULL, 0);
    assert_non_null(node);
    guest_loop_update(&loop);

    for (int wakes = 0; wakes < IDLE_WAKES; wakes++) {
        assert_true(is_readable(loop.fd, PATIENCE_MS));
        assert_true(would_wake_by_itself(&loop.uv));
        assert_true(guest_loop_run(&loop));
    }

    hearsay_uv_stop(node, NULL, NULL);
    guest_loop_close(&loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_descriptor_is_watched_and_an_empty_loop_is_silent),
        cmocka_unit_test(an_idle_node_wakes_only_when_its_own_loop_would),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
