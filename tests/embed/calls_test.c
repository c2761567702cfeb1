/* SPDX-License-Identifier: MIT
 *
 * Who may call what, and when: events never come inside a call, other threads post functions, and a debug build ends programs that use the
 * node in another way.
 */
#include <hearsay/bindings.h>

#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

struct seen {
    bool is_calling;
    unsigned events, posts;
    const char *kept; /* longer than allowed */
    struct hearsay_uv *uv;
};

static struct hearsay_uv *start(uv_loop_t *loop, struct seen *seen,
                                void (*on_event)(struct hearsay_uv *uv, const struct hearsay_event *event, void *user))
{
    struct hearsay_uv_options options;
    char error[256] = "";
    assert_int_equal(uv_loop_init(loop), 0);
    hearsay_uv_options(&options);
    options.node.name = "a";
    options.bind = "127.0.0.1:0";
    options.on_event = on_event;
    options.user = seen;
    seen->uv = hearsay_uv_start(loop, &options, error, sizeof error);
    assert_string_equal(error, "");
    return seen->uv;
}

static void finish(uv_loop_t *loop)
{
    uv_run(loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(loop), 0);
}

/* ---- events ---- */

static void count_in_order(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    struct seen *seen = user;
    assert_false(seen->is_calling);
    if (event->type == HEARSAY_USER_EVENT) {
        assert_int_equal(*event->payload.data, seen->events);
        if (++seen->events == 3) {
            hearsay_uv_stop(uv, NULL, NULL);
        }
    }
}

static void send_three(uv_timer_t *timer)
{
    struct seen *seen = timer->data;
    seen->is_calling = true;
    for (uint8_t i = 0; i < 3; i++) {
        assert_int_equal(hearsay_uv_send_event(seen->uv, "n", &i, 1, false), HEARSAY_OK);
    }
    hearsay_uv_flush(seen->uv);
    seen->is_calling = false;
    uv_close((uv_handle_t *)timer, NULL);
}

static void events_wait_until_a_call_has_returned(void **)
{
    uv_loop_t loop;
    uv_timer_t timer;
    struct seen seen = {0};
    start(&loop, &seen, count_in_order);
    uv_timer_init(&loop, &timer);
    timer.data = &seen;
    uv_timer_start(&timer, send_three, 10, 0);
    finish(&loop);
    assert_int_equal(seen.events, 3);
}

/* ---- posts ---- */

#define POSTS 1000

static void count_post(struct hearsay_uv *uv, void *data)
{
    struct seen *seen = data;
    if (++seen->posts == 2 * POSTS) {
        hearsay_uv_stop(uv, NULL, NULL);
    }
}

static void post_many(void *data)
{
    struct seen *seen = data;
    for (int i = 0; i < POSTS; i++) {
        assert_true(hearsay_uv_post(seen->uv, count_post, seen));
    }
}

static void other_threads_post(void **)
{
    uv_loop_t loop;
    uv_thread_t threads[2];
    struct seen seen = {0};
    start(&loop, &seen, NULL);
    uv_thread_create(&threads[0], post_many, &seen);
    uv_thread_create(&threads[1], post_many, &seen);
    finish(&loop);
    uv_thread_join(&threads[0]);
    uv_thread_join(&threads[1]);
    assert_int_equal(seen.posts, 2 * POSTS);
}

static void what_is_posted_before_the_end_runs(void **)
{
    uv_loop_t loop;
    struct seen seen = {0};
    start(&loop, &seen, NULL);
    assert_true(hearsay_uv_post(seen.uv, count_post, &seen));
    hearsay_uv_stop(seen.uv, NULL, NULL);
    finish(&loop);
    assert_int_equal(seen.posts, 1);
}

/* ---- debug builds; this test's driver is one ---- */

static void call_from_here(void *data)
{
    struct seen *seen = data;
    (void)!hearsay_uv_leave(seen->uv);
}

static void call_from_a_thread(struct hearsay_uv *, const struct hearsay_event *, void *user)
{
    uv_thread_t thread;
    uv_thread_create(&thread, call_from_here, user);
    uv_thread_join(&thread);
}

static void a_debug_build_ends_calls_from_other_threads(void **)
{
    int status = 0;
    pid_t child = fork();
    if (child == 0) {
        uv_loop_t loop;
        struct seen seen = {0};
        signal(SIGABRT, SIG_DFL);
        start(&loop, &seen, call_from_a_thread);
        uv_run(&loop, UV_RUN_DEFAULT);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
}

static void look_at_it(struct hearsay_uv *uv, void *data)
{
    struct seen *seen = data;
    assert_int_equal((uint8_t)seen->kept[0], 0xdd);
    hearsay_uv_stop(uv, NULL, NULL);
}

static void keep_a_pointer(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    struct seen *seen = user;
    seen->kept = event->member.name;
    assert_true(hearsay_uv_post(uv, look_at_it, seen));
}

static void a_debug_build_overwrites_what_was_borrowed(void **)
{
    uv_loop_t loop;
    struct seen seen = {0};
    start(&loop, &seen, keep_a_pointer);
    finish(&loop);
    assert_non_null(seen.kept);
}

/* ---- by name ---- */

static void read_by_name(struct hearsay_uv *uv, const struct hearsay_event *event, void *user)
{
    struct seen *seen = user;
    uint64_t number = 99;
    size_t size = 0;
    assert_true(hearsay_event_number(event, "type", &number));
    assert_int_equal(number, event->type);
    assert_false(hearsay_event_number(event, "nothing", &number));
    assert_null(hearsay_event_bytes(event, "nothing", &size));
    if (event->type == HEARSAY_MEMBER_JOIN) {
        assert_string_equal(hearsay_event_bytes(event, "member.name", &size), "b");
        assert_int_equal(size, 1);
        assert_memory_equal(hearsay_event_bytes(event, "member.address", &size), "127.0.0.1:", 10);
        assert_int_equal(hearsay_uv_send_event(uv, "deploy", "v7", 2, false), HEARSAY_OK);
    } else if (event->type == HEARSAY_USER_EVENT) {
        assert_memory_equal(hearsay_event_bytes(event, "payload", &size), "v7", 2);
        assert_true(hearsay_event_number(event, "ltime", &number) && number > 0);
        seen->events++;
        hearsay_uv_stop(uv, NULL, NULL);
    }
}

static void options_and_events_go_by_name(void **)
{
    uv_loop_t loop;
    struct seen seen = {0};
    char error[256] = "";
    struct hearsay_settings *settings = hearsay_settings_create();
    assert_null(hearsay_settings_set(settings, "profile", "local"));
    assert_null(hearsay_settings_set(settings, "name", "a"));
    assert_null(hearsay_settings_set(settings, "name", "b"));
    assert_null(hearsay_settings_set(settings, "bind", "127.0.0.1:0"));
    assert_null(hearsay_settings_set(settings, "probe_interval_ms", "500"));
    assert_null(hearsay_settings_add_tag(settings, "role", "web"));
    assert_null(hearsay_settings_add_key(settings, "0123456789abcdef", 16));
    assert_non_null(hearsay_settings_add_key(settings, "short", 5));
    assert_string_equal(hearsay_settings_set(settings, "probe_interval_ms", "fast"),
                        "probe_interval_ms is \"fast\"; choose 0 to 3600000 ms");
    assert_string_equal(hearsay_settings_set(settings, "colour", "red"), "there is no option \"colour\"");
    uv_loop_init(&loop);
    assert_non_null(hearsay_settings_start(&loop, settings, read_by_name, &seen, error, sizeof error));
    hearsay_settings_destroy(settings);
    finish(&loop);
    assert_int_equal(seen.events, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(events_wait_until_a_call_has_returned),      cmocka_unit_test(other_threads_post),
        cmocka_unit_test(what_is_posted_before_the_end_runs),         cmocka_unit_test(a_debug_build_ends_calls_from_other_threads),
        cmocka_unit_test(a_debug_build_overwrites_what_was_borrowed), cmocka_unit_test(options_and_events_go_by_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
