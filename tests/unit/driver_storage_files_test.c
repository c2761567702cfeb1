/* SPDX-License-Identifier: MIT
 *
 * The file of the store over time: it remembers what was deleted, gives room back, undoes a commit whose sync failed, and opens what the
 * first release wrote.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include <sqlite3.h>

#include "agent/base/text.h"
#include "driver/storage/sqlite.h"
#include "core/base/bytes.h"
#include "driver/storage/storage.h"
#include <hearsay/hearsay.h>
#include <hearsay/services.h>

#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static char folder[64], error[512];

static int make_folder(void **)
{
    strcpy(folder, "/tmp/agent-files-XXXXXX");
    assert_non_null(mkdtemp(folder));
    return 0;
}

static int remove_folder(void **)
{
    char command[128];
    snprintf(command, sizeof command, "rm -r '%s'", folder);
    return system(command);
}

static struct storage *open_it(const char *where)
{
    struct storage *s = storage_open(where, error, sizeof error);
    if (s == NULL) {
        fail_msg("%s", error);
    }
    return s;
}

static void put(struct storage *s, const char *key, size_t value_size, uint64_t hlc, uint64_t expires, bool is_tombstone)
{
    static const uint8_t value[4096];
    storage_put(s, &(struct hearsay_entry){.key = {(const uint8_t *)key, strlen(key)},
                                           .value = {value, value_size},
                                           .version.hlc = hlc,
                                           .expires_hlc = expires,
                                           .is_tombstone = is_tombstone});
}

static void commit(struct storage *s, uint64_t mark, uint64_t purge)
{
    if (!storage_commit(s, mark, purge, error, sizeof error)) {
        fail_msg("%s", error);
    }
}

static void describe(void *context, const struct hearsay_entry *e)
{
    text_printf(context, "%.*s:%zu%s ", (int)e->key.size, (const char *)e->key.data, e->value.size, e->is_tombstone ? "x" : "");
}

/* Exactly these, in any order. */
static void expect(struct storage *s, const char *expected)
{
    struct text t = {0};
    text_puts(&t, "");
    assert_true(storage_load(s, describe, &t, error, sizeof error));
    assert_int_equal(t.size, strlen(expected));
    for (const char *at = expected; *at != '\0'; at = strchr(at, ' ') + 1) {
        char word[64];
        snprintf(word, sizeof word, "%.*s ", (int)strcspn(at, " "), at);
        assert_non_null(strstr(t.data, word));
    }
    text_deinit(&t);
}

static void what_was_deleted_is_remembered_for_a_while(void **)
{
    struct storage *s = open_it(folder);
    storage_remember(s, 1);
    storage_begin(s);
    put(s, "lives", 10, 5, 0, false);
    put(s, "expires", 2000, 5, 10, false);
    put(s, "deleted", 0, 10, 0, true);
    put(s, "later", 0, 20, 0, true);
    commit(s, 20, 0);
    storage_begin(s);
    commit(s, 0, 10);
    expect(s, "lives:10 later:0x expires:0x deleted:0x ");
    storage_begin(s);
    put(s, "expires", 30, 11, 0, false); /* written again: it lives */
    commit(s, 0, 0);
    storage_close(s);
    s = open_it(folder);
    storage_remember(s, 1);
    storage_begin(s);
    commit(s, 0, 9 + 65536);
    expect(s, "lives:10 expires:30 deleted:0x later:0x ");
    storage_begin(s);
    commit(s, 0, 10 + 65536);
    expect(s, "lives:10 expires:30 later:0x ");
    storage_begin(s);
    commit(s, 0, 20 + 65536);
    expect(s, "lives:10 expires:30 ");
    storage_close(s);
}

static off_t file_size(void)
{
    char path[96];
    struct stat facts;
    snprintf(path, sizeof path, "%s/store.db", folder);
    assert_int_equal(stat(path, &facts), 0);
    return facts.st_size;
}

/* Answers how often there was something to do. */
static unsigned tidy(struct storage *s)
{
    unsigned steps = 0;
    for (; storage_is_untidy(s); steps++) {
        storage_tidy(s);
    }
    return steps;
}

/* Once the values are gone, and again when the tombstones are. */
static void a_file_shrinks_step_by_step(void **)
{
    struct storage *s = open_it(folder);
    char key[16];
    off_t sizes[3];
    for (unsigned is_tombstone = 0; is_tombstone < 2; is_tombstone++) {
        storage_begin(s);
        for (unsigned i = 0; i < 8000; i++) {
            snprintf(key, sizeof key, "k%u", i);
            put(s, key, is_tombstone ? 0 : 3000, 1 + is_tombstone, 0, is_tombstone != 0);
        }
        commit(s, 9, 0);
        unsigned steps = tidy(s);
        assert_in_range(steps, is_tombstone ? 2 : 1, 100);
        sizes[is_tombstone] = file_size();
    }
    storage_begin(s);
    commit(s, 9, 2);
    (void)tidy(s);
    sizes[2] = file_size();
    assert_in_range(sizes[0], 24000000, 100000000);
    assert_in_range(sizes[1], 0, 3000000);
    assert_in_range(sizes[2], 0, 2000000);
    expect(s, "");
    storage_close(s);
}

/* ---- a disk that does not sync ---- */

static sqlite3_vfs *usual, broken;
static sqlite3_io_methods methods, usual_methods;
static bool must_fail;

static int sync_or_not(sqlite3_file *file, int flags)
{
    return must_fail ? SQLITE_IOERR_FSYNC : usual_methods.xSync(file, flags);
}

static int open_broken(sqlite3_vfs *, const char *name, sqlite3_file *file, int flags, int *out)
{
    int code = usual->xOpen(usual, name, file, flags, out);
    if (code == SQLITE_OK && (flags & SQLITE_OPEN_WAL) != 0) {
        usual_methods = methods = *file->pMethods;
        methods.xSync = sync_or_not;
        file->pMethods = &methods;
    }
    return code;
}

static void break_disk(void)
{
    assert_non_null(sqlite_load(error, sizeof error));
    void *library = dlopen("libsqlite3.so.0", RTLD_NOW);
    __typeof__(&sqlite3_vfs_find) find;
    __typeof__(&sqlite3_vfs_register) add;
    *(void **)&find = dlsym(library, "sqlite3_vfs_find");
    *(void **)&add = dlsym(library, "sqlite3_vfs_register");
    usual = find(NULL);
    broken = *usual;
    broken.zName = "broken";
    broken.xOpen = open_broken;
    assert_int_equal(add(&broken, 1), SQLITE_OK);
}

static void a_refused_write_stays_refused_after_a_crash(void **)
{
    char command[512], copy[96];
    break_disk();
    struct storage *s = open_it(folder);
    storage_begin(s);
    put(s, "kept", 1, 1, 0, false);
    commit(s, 1, 0);
    must_fail = true;
    storage_begin(s);
    put(s, "refused", 1, 2, 0, false);
    assert_false(storage_commit(s, 2, 0, error, sizeof error));
    must_fail = false;
    snprintf(copy, sizeof copy, "%s/crashed", folder); /* what a new process would find */
    snprintf(command, sizeof command, "mkdir '%s' && cp '%s'/store.db* '%s'", copy, folder, copy);
    assert_int_equal(system(command), 0);
    struct storage *next = open_it(copy);
    expect(next, "kept:1 ");
    storage_close(next);
    storage_begin(s);
    put(s, "again", 1, 3, 0, false);
    commit(s, 3, 0);
    expect(s, "kept:1 again:1 ");
    storage_close(s);
}

/* ---- the first release ---- */

struct tally {
    unsigned live, dead, mortal;
    size_t bytes;
};

static void count(void *context, const struct hearsay_entry *e)
{
    struct tally *tally = context;
    tally->live += !e->is_tombstone;
    tally->dead += e->is_tombstone;
    tally->mortal += e->expires_hlc != 0;
    tally->bytes += e->value.size;
}

static void count_meeting(void *context, const struct hearsay_meeting *meeting)
{
    *(unsigned *)context += meeting->epoch > 0;
}

static void what_the_first_release_wrote_opens_completely(void **)
{
    char command[256];
    struct tally tally = {0};
    unsigned meetings = 0;
    snprintf(command, sizeof command, "cp '%s/store-2.db' '%s/store.db' && chmod u+w '%s/store.db'", SAMPLES, folder, folder);
    assert_int_equal(system(command), 0);
    struct storage *s = open_it(folder);
    assert_true(storage_load(s, count, &tally, error, sizeof error));
    assert_true(storage_load_meetings(s, count_meeting, &meetings, error, sizeof error));
    assert_int_equal(tally.live, 22);
    assert_int_equal(tally.dead, 3);
    assert_int_equal(tally.mortal, 1);
    assert_int_equal(tally.bytes, 20192);
    assert_int_equal(meetings, 2);
    storage_close(s);
}

static void describe_weights(void *context, const struct hearsay_entry *e)
{
    struct hearsay_service_weights weights = hearsay_service_decode_weights(e->value);
    text_printf(context, "%.*s:%u,%u,%d ", (int)e->key.size, (const char *)e->key.data, weights.passing, weights.warning,
                weights.is_standby);
}

static void stored_services_keep_their_weights(void **)
{
    char command[512];
    struct text found = {0};
    snprintf(command, sizeof command, "cp '%s/services-6/store.db' '%s/store.db' && chmod u+w '%s/store.db'", SAMPLES, folder, folder);
    assert_int_equal(system(command), 0);

    struct storage *s = open_it(folder);
    assert_true(storage_load(s, describe_weights, &found, error, sizeof error));
    assert_non_null(strstr(found.data, "_service/a/heavy:99,2,0 "));
    assert_non_null(strstr(found.data, "_service/a/spare:1,1,1 "));
    assert_non_null(strstr(found.data, "_service/a/plain:1,1,0 "));
    text_deinit(&found);
    storage_close(s);
}

static void load_into_node(void *node, const struct hearsay_entry *entry)
{
    assert_int_equal(hearsay_store_load(node, entry), HEARSAY_OK);
}

/* 0.3.0 wrote the sample, and then booted in 1970. */
static void versions_in_the_year_10889_are_mended_once(void **)
{
    char command[256];
    struct hearsay_options options;
    struct hearsay_output output;
    struct hearsay_entry entry;
    snprintf(command, sizeof command, "cp '%s/store-2-wrapped.db' '%s/store.db' && chmod u+w '%s/store.db'", SAMPLES, folder, folder);
    assert_int_equal(system(command), 0);
    struct storage *s = open_it(folder);
    hearsay_options_local(&options);
    options.name = "a1";
    options.advertise = (struct hearsay_address){.size = 4, .bytes = {127, 0, 0, 1}, .port = 7946};
    options.store = options.store_durable = 1;
    options.store_hlc_mark = storage_facts(s).mark;
    options.store_purge_hlc = storage_facts(s).purge;
    for (unsigned life = 0; life < 2; life++) {
        size_t written = 0;
        struct hearsay_node *node = hearsay_create(&options, 1, NULL);
        assert_true(node != NULL && storage_load(s, load_into_node, node, error, sizeof error));
        hearsay_set_wall_clock(node, 1, UINT64_C(1798300000000));
        while (hearsay_next_output(node, &output)) {
            for (size_t i = 0; output.type == HEARSAY_PERSIST && i < output.persist.count; i++, written++) {
                storage_begin(s);
                storage_put(s, &output.persist.entries[i]);
                assert_true(storage_commit(s, output.persist.hlc_mark, output.persist.purge_hlc, error, sizeof error));
            }
        }
        assert_true(life == 0 ? written > 0 : written == 0);
        assert_true(hearsay_get(node, bytes_of_string("other"), &entry) && hearsay_get(node, bytes_of_string("lease"), &entry));
        assert_false(hearsay_get(node, bytes_of_string("gone"), &entry));
        assert_true(hearsay_get(node, bytes_of_string("mode"), &entry) && entry.version.hlc >> 16 < 2000);
        hearsay_destroy(node);
    }
    storage_close(s);
}

#define FRAME (24 + 4096) /* of SQLite's log, after a header of 32 bytes */

static void a_power_failure_at_any_moment_of_the_first_start_does_no_harm(void **)
{
    char log[128], cut[128], command[1024];
    struct stat facts;
    struct storage *s = open_it(folder);
    storage_begin(s);
    put(s, "first", 10, 5, 0, false);
    commit(s, 5, 0);
    snprintf(log, sizeof log, "%s/store.db-wal", folder);
    snprintf(cut, sizeof cut, "%s/cut", folder);
    assert_int_equal(stat(log, &facts), 0);
    assert_true(facts.st_size > 32 + 4 * FRAME);
    for (off_t size = 32; size <= facts.st_size; size += FRAME) {
        snprintf(command, sizeof command, "rm -rf '%s' && mkdir '%s' && cp '%s'/store.db* '%s' && truncate -s %lld '%s/store.db-wal'", cut,
                 cut, folder, cut, (long long)size, cut);
        assert_int_equal(system(command), 0);
        struct storage *other = open_it(cut);
        expect(other, size + FRAME <= facts.st_size ? "" : "first:10 ");
        storage_close(other);
    }
    storage_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_was_deleted_is_remembered_for_a_while, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_file_shrinks_step_by_step, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(what_the_first_release_wrote_opens_completely, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(stored_services_keep_their_weights, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(versions_in_the_year_10889_are_mended_once, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_power_failure_at_any_moment_of_the_first_start_does_no_harm, make_folder, remove_folder),
        cmocka_unit_test_setup_teardown(a_refused_write_stays_refused_after_a_crash, make_folder, remove_folder),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
