/* SPDX-License-Identifier: MIT
 *
 * A server may change its working directory, or drop its privileges, after it has started a node with relative paths.
 */
#include "../driver/world.h"

#include <hearsay/items_uv.h>
#include <hearsay/problems.h>

#include <ftw.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define NOBODY 65534

static char top[] = "/tmp/hearsay-folders.XXXXXX";

/* Creates a folder below the top, and enters it. */
static void enter(const char *name)
{
    assert_int_equal(chdir(top), 0);
    (void)mkdir(name, 0755);
    assert_int_equal(chdir(name), 0);
}

static void write_file(const char *path, const char *content)
{
    FILE *file = fopen(path, "w");
    assert_non_null(file);
    fputs(content, file);
    assert_int_equal(fclose(file), 0);
}

static bool exists(const char *path)
{
    return access(path, F_OK) == 0;
}

static struct told *start_with_journal(struct world *w)
{
    struct hearsay_uv_options options;
    world_options(w, 0, &options, "a", "127.0.0.1:0");
    options.events_dir = "events";
    return world_start(w, 0, &options);
}

static void end_node(struct told *told)
{
    world_stop(told);
    world_until(told->world, told->uv == NULL);
}

static void send_event(struct told *from, const char *name)
{
    assert_int_equal(hearsay_uv_send_event(from->uv, name, "", 0, false), HEARSAY_OK);
}

static const struct hearsay_problem *journal_problem(struct told *told)
{
    const struct hearsay_problems *list = hearsay_node_problems(hearsay_uv_node(told->uv));
    const struct hearsay_problem *problem = hearsay_problems_next(list, NULL);
    while (problem != NULL && strcmp(problem->kind->id, "file-not-saved") != 0) {
        problem = hearsay_problems_next(list, problem);
    }
    return problem;
}

static void events_come_once_after_a_change_of_directory(void **state)
{
    struct world *w = *state;
    enter("first");
    struct told *a = start_with_journal(w), *b = world_node(w, 1, "b", "127.0.0.1:0");
    enter("second");
    assert_int_equal(mkdir("events", 0755), 0);

    world_join(a, b);
    world_until(w, a->contacted == 1 && b->events[HEARSAY_MEMBER_JOIN] == 2);
    send_event(b, "handled");
    world_until(w, a->events[HEARSAY_USER_EVENT] == 1);
    end_node(a);
    assert_int_equal(rmdir("events"), 0); /* so it has stayed empty */

    send_event(b, "missed");
    enter("first");
    assert_true(exists("events/events.journal") && exists("events/cluster") && exists("events/seeds"));
    a = start_with_journal(w);
    world_join(a, b);
    world_until(w, strcmp(a->last_event, "missed") == 0);
    assert_int_equal(a->events[HEARSAY_USER_EVENT], 1);
}

static void an_item_is_taken_from_the_directory_of_the_call(void **state)
{
    struct world *w = *state;
    struct hearsay_uv_options options;
    world_options(w, 0, &options, "a", "127.0.0.1:0");
    options.items_dir = "items";
    enter("start");
    struct told *a = world_start(w, 0, &options);

    enter("call");
    write_file("file", "meant");
    assert_int_equal(hearsay_uv_send_item(a->uv, "item", "file", true, NULL), HEARSAY_OK);
    enter("later");
    write_file("file", "another file");

    world_until(w, a->events[HEARSAY_ITEM] + a->events[HEARSAY_ITEM_FAILED] > 0);
    assert_true(exists("file") && !exists("../call/file") && exists("../start/items/item"));
    world_until(w, exists("../start/items/.hearsay/cluster"));
}

static struct told *start_without_room(struct world *w, struct hearsay_uv_options *options)
{
    world_options(w, 0, options, "a", "127.0.0.1:0");
    options->data_dir = "data";

    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
    signal(SIGXFSZ, SIG_IGN);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){0, limit.rlim_max}), 0);
    struct told *a = world_start(w, 0, options);
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
    return a;
}

static void a_store_that_began_without_room_follows_its_renamed_directory(void **state)
{
    struct world *w = *state;
    struct hearsay_uv_options options;
    enter("before");
    struct told *a = start_without_room(w, &options);
    assert_int_equal(rename("../before", "../after"), 0);

    assert_int_equal(hearsay_uv_put(a->uv, hearsay_string("key"), hearsay_string("value"), 0, 1, NULL), HEARSAY_OK);
    hearsay_uv_flush(a->uv);
    world_until(w, a->events[HEARSAY_PUT_DONE] == 1);
    assert_true(hearsay_get(hearsay_uv_node(a->uv), hearsay_string("key"), &(struct hearsay_entry){0}));
}

static void a_store_that_began_without_room_is_opened_in_its_place(void **state)
{
    struct world *w = *state;
    struct hearsay_uv_options options;
    enter("full");
    struct told *a = start_without_room(w, &options);
    enter("roomy");

    assert_int_equal(hearsay_uv_put(a->uv, hearsay_string("key"), hearsay_string("value"), 0, 1, NULL), HEARSAY_OK);
    hearsay_uv_flush(a->uv);
    world_until(w, a->events[HEARSAY_PUT_DONE] == 1);
    end_node(a);
    assert_false(exists("data"));

    enter("full");
    a = world_start(w, 0, &options);
    assert_true(hearsay_get(hearsay_uv_node(a->uv), hearsay_string("key"), &(struct hearsay_entry){0}));
}

/* Root may write everywhere, so it becomes another user, who may not search the top folder. Without capabilities it can do neither. */
static void drop_privileges(void)
{
    if (getuid() == 0 && chown("events", NOBODY, NOBODY) == 0) {
        assert_int_equal(seteuid(NOBODY), 0);
    }
}

static int regain_privileges(void **state)
{
    return seteuid(getuid()) | world_teardown(state);
}

static void a_journal_that_cannot_be_written_is_a_problem_until_it_can(void **state)
{
    struct world *w = *state;
    enter("server");
    struct told *a = start_with_journal(w);
    world_until(w, exists("events/cluster"));
    drop_privileges();
    assert_int_equal(chmod("events", 0500), 0);

    send_event(a, "deploy");
    world_until(w, journal_problem(a) != NULL);
    assert_non_null(strstr(journal_problem(a)->text, "cannot write events/events.journal: Permission denied"));

    assert_int_equal(chmod("events", 0700), 0);
    world_until(w, journal_problem(a) == NULL);
    assert_true(exists("events/events.journal"));
}

static int remove_entry(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(events_come_once_after_a_change_of_directory, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(an_item_is_taken_from_the_directory_of_the_call, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(a_store_that_began_without_room_follows_its_renamed_directory, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(a_store_that_began_without_room_is_opened_in_its_place, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(a_journal_that_cannot_be_written_is_a_problem_until_it_can, world_setup, regain_privileges),
    };
    if (mkdtemp(top) == NULL) {
        return 1;
    }

    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    nftw(top, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
    return failed;
}
