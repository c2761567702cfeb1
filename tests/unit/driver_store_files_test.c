/* SPDX-License-Identifier: MIT
 *
 * The store's files on a file system that gives a file another inode number at each lookup.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#include <cmocka.h>

static int renumbering_fstatat(int folder, const char *name, struct stat *facts, int flags)
{
    static ino_t last;
    int result = fstatat(folder, name, facts, flags);
    facts->st_ino = --last;
    return result;
}

#define HEARSAY_POSIX 1
#define fstatat renumbering_fstatat
#include "driver/storage/store_files.c" /* NOLINT(bugprone-suspicious-include) */

static void append_to(const char *name)
{
    FILE *file = must(fopen(name, "a"));
    fputs("page", file);
    assert_int_equal(fclose(file), 0);
}

static void only_a_file_that_is_really_gone_is_lost(void **)
{
    char folder[] = "/tmp/hearsay-files.XXXXXX";
    assert_int_equal(chdir(must(mkdtemp(folder))), 0);
    append_to("store.db");
    append_to("store.db-wal");

    struct store_files *files = store_files_open(".");
    assert_null(store_files_find_lost(files));
    append_to("store.db-wal");
    assert_null(store_files_find_lost(files));

    assert_int_equal(unlink("store.db-wal"), 0);
    assert_string_equal(store_files_find_lost(files), "store.db-wal");

    append_to("copy");
    assert_int_equal(rename("copy", "store.db"), 0);
    assert_string_equal(store_files_find_lost(files), "store.db");

    store_files_close(files);
    assert_int_equal(unlink("store.db"), 0);
    assert_int_equal(rmdir(folder), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_file_that_is_really_gone_is_lost)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
