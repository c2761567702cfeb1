/* SPDX-License-Identifier: MIT
 *
 * The driver shares its process with a program, which may fill libuv's thread pool, or fork.
 */
#include "world.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define POOL_JOBS 8 /* more than the pool has threads */

static char folder[WORLD_PATH_MAX];
static uv_sem_t may_end;
static unsigned jobs_done, writes_done;

static void wait_in_pool(uv_work_t *)
{
    uv_sem_wait(&may_end);
}

static void count_job(uv_work_t *, int)
{
    jobs_done++;
}

static void count_write(struct told *, const struct hearsay_event *event)
{
    writes_done += event->type == HEARSAY_PUT_DONE && event->is_ok;
}

static void a_busy_pool_does_not_stall_the_store(void **state)
{
    struct world *w = *state;
    static uv_work_t jobs[POOL_JOBS];
    assert_int_equal(uv_sem_init(&may_end, 0), 0);
    for (size_t i = 0; i < POOL_JOBS; i++) {
        assert_int_equal(uv_queue_work(&w->loop, &jobs[i], wait_in_pool, count_job), 0);
    }

    struct hearsay_uv_options options;
    world_options(w, 0, &options, "a", "127.0.0.1:0");
    options.data_dir = folder;
    struct told *a = world_start(w, 0, &options);
    a->hook = count_write;

    uint32_t ticket;
    assert_int_equal(hearsay_uv_put(a->uv, hearsay_string("key"), hearsay_string("value"), 0, 1, &ticket), HEARSAY_OK);
    hearsay_uv_flush(a->uv);
    for (world_guard(w, WORLD_PATIENCE_MS); writes_done == 0 && !w->is_late;) {
        uv_run(&w->loop, UV_RUN_ONCE);
    }
    unsigned writes_while_busy = writes_done;

    for (size_t i = 0; i < POOL_JOBS; i++) {
        uv_sem_post(&may_end);
    }
    world_until(w, jobs_done == POOL_JOBS);
    uv_sem_destroy(&may_end);
    assert_int_equal(writes_while_busy, 1);
}

#ifndef _WIN32 /* it has no fork */
#include <sys/wait.h>

static unsigned count_sockets(void)
{
    unsigned count = 0;
    for (int fd = 0; fd < 1024; fd++) {
        struct stat status;
        count += fstat(fd, &status) == 0 && S_ISSOCK(status.st_mode);
    }
    return count;
}

/* Reports how many sockets it has kept, and then lives until the parent closes the pipe `stay`. */
static void live_as_child(struct world *w, const int report[2], const int stay[2])
{
    hearsay_uv_forked(w->nodes[0].uv);
    hearsay_uv_forked(w->nodes[1].uv);

    int reused = dup(report[1]);
    hearsay_uv_forked(w->nodes[0].uv); /* it must not close the numbers again */
    hearsay_uv_forked(w->nodes[1].uv);

    unsigned sockets = count_sockets();
    close(stay[1]);
    bool is_ok = write(reused, &sockets, sizeof sockets) == sizeof sockets && read(stay[0], &sockets, 1) == 0;
    _exit(is_ok ? 0 : 1);
}

static void send_message(struct world *w, struct told *from, const char *to)
{
    uint32_t ticket;
    unsigned before = from->events[HEARSAY_MESSAGE_DONE];
    assert_int_equal(hearsay_uv_send_reliable(from->uv, to, "hello", 5, &ticket), HEARSAY_OK);
    world_until(w, from->events[HEARSAY_MESSAGE_DONE] > before);
}

static void a_child_gives_up_the_sockets_and_the_lock(void **state)
{
    struct world *w = *state;
    unsigned inherited = count_sockets(), kept;

    char items[WORLD_PATH_MAX + 8], address[HEARSAY_ADDRESS_TEXT_MAX];
    snprintf(items, sizeof items, "%s/items", folder);
    struct hearsay_uv_options options;
    world_options(w, 0, &options, "a", "127.0.0.1:0");
    options.items_dir = items;
    struct told *a = world_start(w, 0, &options), *b = world_node(w, 1, "b", "127.0.0.1:0");

    world_join(b, a);
    world_until(w, a->events[HEARSAY_MEMBER_JOIN] == 2 && b->events[HEARSAY_MEMBER_JOIN] == 2);
    send_message(w, b, "a"); /* its connection stays open */

    int report[2], stay[2];
    assert_int_equal(pipe(report), 0);
    assert_int_equal(pipe(stay), 0);
    pid_t child = fork();
    if (child == 0) {
        live_as_child(w, report, stay);
    }
    close(report[1]);
    assert_int_equal(read(report[0], &kept, sizeof kept), sizeof kept);
    assert_int_equal(kept, inherited);

    /* The parent's node still works, and can start again with its port and its folder. */
    send_message(w, b, "a");
    assert_int_equal(a->events[HEARSAY_DIRECT_MESSAGE], 2);

    struct hearsay_address bound;
    hearsay_uv_bound(a->uv, &bound, NULL);
    hearsay_address_text(&bound, address, sizeof address);
    world_stop(a);
    world_until(w, a->uv == NULL);
    options.bind = address;
    world_start(w, 0, &options);

    int status;
    close(stay[1]);
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}
#endif

int main(void)
{
    const struct CMUnitTest tests[] = {
#ifndef _WIN32
        cmocka_unit_test_setup_teardown(a_child_gives_up_the_sockets_and_the_lock, world_setup, world_teardown),
#endif
        cmocka_unit_test_setup_teardown(a_busy_pool_does_not_stall_the_store, world_setup, world_teardown),
    };
    world_make_folder(folder);

    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    world_remove(folder);
    return failed;
}
