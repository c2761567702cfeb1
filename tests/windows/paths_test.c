/* SPDX-License-Identifier: MIT
 *
 * What the driver does differently on Windows: its paths, and what it refuses.
 */
#include "../driver/world.h"

#include "common/fs.h"

#include <string.h>

static char folder[WORLD_PATH_MAX];

static int set_up(void **state)
{
    world_make_folder(folder);
    return uv_chdir(folder) || world_setup(state);
}

static int tear_down(void **state)
{
    int err = world_teardown(state) || uv_chdir("..");
    world_remove(folder);
    return err;
}

static void assert_refused(struct world *w, const struct hearsay_uv_options *options, const char *words)
{
    char error[256] = "";
    assert_null(hearsay_uv_start(&w->loop, options, error, sizeof error));
    assert_non_null(strstr(error, words));

    uv_fs_t list;
    assert_int_equal(uv_fs_scandir(nullptr, &list, folder, 0, nullptr), 0); /* nothing was created */
    uv_fs_req_cleanup(&list);
}

static void items_dir_is_refused(void **state)
{
    struct hearsay_uv_options options;
    world_options(*state, 0, &options, "a", "127.0.0.1:0");
    options.data_dir = "data";
    options.items_dir = "items";
    assert_refused(*state, &options, "items_dir is not supported on Windows");
}

static void paths_that_are_not_utf8_are_refused(void **state)
{
    static const char *const paths[] = {"caf\xe9", "\xc0\xaf", "\xed\xa0\x80", "cut\xe2\x82"};
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        struct hearsay_uv_options options;
        world_options(*state, 0, &options, "a", "127.0.0.1:0");
        options.tape = paths[i];
        assert_refused(*state, &options, "the tape is not valid UTF-8");
        options.events_dir = paths[i];
        assert_refused(*state, &options, "events_dir is not valid UTF-8");
        options.data_dir = paths[i];
        assert_refused(*state, &options, "data_dir is not valid UTF-8");

        char error[256];
        assert_false(hearsay_tape_replay(paths[i], nullptr, nullptr, nullptr, &(struct hearsay_tape_result){}, error, sizeof error));
        assert_non_null(strstr(error, "not valid UTF-8"));
    }
}

static void a_folder_in_any_script_keeps_the_store_though_the_program_moves(void **state)
{
    struct world *w = *state;
    struct hearsay_uv_options options;
    world_options(w, 0, &options, "a", "127.0.0.1:0");
    options.data_dir = ".\\données 日本";
    struct told *a = world_start(w, 0, &options);
    assert_int_equal(uv_chdir(".."), 0);

    assert_int_equal(hearsay_uv_send_event(a->uv, "deploy", "", 0, false), HEARSAY_OK);
    assert_int_equal(hearsay_uv_put(a->uv, hearsay_string("key"), hearsay_string("1"), 0, 1, &(uint32_t){}), HEARSAY_OK);
    world_until(w, a->events[HEARSAY_PUT_DONE] == 1 && a->events[HEARSAY_USER_EVENT] == 1);
    world_stop(a);
    world_until(w, a->uv == nullptr);

    assert_int_equal(uv_chdir(folder), 0);
    assert_int_equal(_waccess(L"données 日本\\events.journal", 0), 0);
    assert_int_equal(_waccess(L"données 日本\\cluster", 0), 0);
    a = world_start(w, 0, &options);
    assert_true(hearsay_get(hearsay_uv_node(a->uv), hearsay_string("key"), &(struct hearsay_entry){}));
}

static void a_second_node_cannot_use_the_folder(void **state)
{
    struct world *w = *state;
    struct hearsay_uv_options options;
    world_options(w, 0, &options, "a", "127.0.0.1:0");
    options.data_dir = "data";
    world_start(w, 0, &options);

    char error[256];
    assert_null(hearsay_uv_start(&w->loop, &options, error, sizeof error));
    assert_non_null(strstr(error, "another"));
}

static int create(const char *path, const char *text)
{
    int fd = fs_open(path, UV_FS_O_WRONLY | UV_FS_O_CREAT, 0600);
    assert_int_equal(fs_write(fd, text, strlen(text)), strlen(text));
    return fd;
}

/* The journal does this, and a backup may be reading it. */
static void an_open_file_is_replaced_unless_another_reads_it(void **)
{
    int old = create("old", "1"), next = create("next", "next");
    int reader = fs_open("old", UV_FS_O_RDONLY, 0);
    assert_int_equal(fs_replace_at(AT_FDCWD, "next", "old", &old), -1);
    assert_int_equal(fs_write(old, "2", 1), 1);

    char text[8] = "";
    assert_int_equal(fs_read(reader, text, sizeof text), 2);
    assert_string_equal(text, "12");
    fs_close(reader);

    struct fs_facts facts;
    assert_int_equal(fs_replace_at(AT_FDCWD, "next", "old", &old), 0);
    assert_int_equal(fs_stat("old", &facts), 0);
    assert_int_equal(facts.size, strlen("next"));
    fs_close(next);
}

static void srv_seeds_are_refused(void **state)
{
    struct told *a = world_node(*state, 0, "a", "127.0.0.1:0");
    world_join_text(a, "srv:_hearsay._tcp.invalid");
    world_until(a->world, a->joins == 1);
    assert_non_null(strstr(a->join_error, "SRV records are not supported on Windows"));
}

int main()
{
#define PATHS_TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        PATHS_TEST(items_dir_is_refused),
        PATHS_TEST(paths_that_are_not_utf8_are_refused),
        PATHS_TEST(a_folder_in_any_script_keeps_the_store_though_the_program_moves),
        PATHS_TEST(a_second_node_cannot_use_the_folder),
        PATHS_TEST(an_open_file_is_replaced_unless_another_reads_it),
        PATHS_TEST(srv_seeds_are_refused),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
