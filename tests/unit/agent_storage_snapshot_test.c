/* SPDX-License-Identifier: MIT
 *
 * The agent's snapshot and address book: Serf's lines, clocks, leaving, compaction, and files cut off or damaged at every byte.
 */
#include <stdarg.h>
#include <stddef.h>
#include <setjmp.h>
#include <stdint.h>
#include <cmocka.h>

#include "agent/base/disk.h"
#include "agent/storage/book.h"
#include "agent/storage/persist.h"
#include "agent/storage/snapshot.h"

#include <hearsay/hearsay_uv.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

static char error[512];
static char folder[] = "/tmp/agent-snapshot-XXXXXX";
static char path[64];

static const char sample[] = "alive: n1 10.0.0.1:7946\n"
                             "alive: a name with spaces [fd00::1]:7000\n"
                             "clock: 12\n"
                             "event-clock: 34\n"
                             "alive: n2 10.0.0.2:7946\n"
                             "not-alive: n2\n"
                             "# a comment\n"
                             "coordinate: {\"Vec\":[0]}\n"
                             "query-clock: 56\n";

/* Answers the number of damaged lines. */
static uint64_t replay(const char *data, size_t size, bool rejoins, struct places *places, struct snapshot_clocks *clocks)
{
    struct lines_skipped skipped;
    (void)snapshot_replay(data, size, rejoins, places, clocks, &skipped);
    return skipped.count;
}

static struct hearsay_address place(uint8_t last, uint16_t port)
{
    return (struct hearsay_address){.bytes = {10, 0, 0, last}, .port = port, .size = 4};
}

static void lines_are_replayed(void **state)
{
    struct places places = {0};
    struct snapshot_clocks clocks = {0};
    char text[56];
    (void)state;
    assert_int_equal(replay(sample, sizeof sample - 1, false, &places, &clocks), 0);
    assert_int_equal(places.alive, 2);
    assert_true(places_find(&places, "n1")->is_alive);
    assert_false(places_find(&places, "n2")->is_alive);
    hearsay_address_text(&places_find(&places, "a name with spaces")->address, text, sizeof text);
    assert_string_equal(text, "[fd00::1]:7000");
    assert_int_equal(clocks.member, 12);
    assert_int_equal(clocks.event, 34);
    assert_int_equal(clocks.query, 56);
    places_deinit(&places);
}

/* As editors save it: with other line ends, blanks, in another encoding. */
static void an_edited_file_is_read_and_written_anew(void **state)
{
    static const char utf16[] = "\xff\xfe" "a\0l\0i\0v\0e\0:\0 \0n\0""1\0 \0""1\0.\0""2\0.\0""3\0.\0""4\0:\0""5\0\r\0\n\0"
                                "c\0l\0o\0c\0k\0:\0 \0""1\0""2\0\r\0\n";
    static const struct {
        const char *text;
        size_t size;
    } files[] = {
#define FILE_OF(text) {text, sizeof(text) - 1}
        FILE_OF("alive: n1 1.2.3.4:5\r\nclock: 12\r\n\r\n"), FILE_OF("alive: n1 1.2.3.4:5\rclock: 12\r"),
        FILE_OF("\xef\xbb\xbf" "alive: n1 1.2.3.4:5  \r\n \t\nclock: 12\t\n"), {utf16, sizeof utf16}};
    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        struct places places = {0};
        struct snapshot s;
        size_t length;
        assert_true(disk_replace(path, files[i].text, files[i].size, 0644, error, sizeof error));
        assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
        assert_int_equal(s.skipped.count, 0);
        assert_int_equal(places_find(&places, "n1")->address.port, 5);
        assert_int_equal(s.clocks.member, 12);
        snapshot_close(&s);
        places_deinit(&places);
        char *content = file_read(path, 4096, &length, error, sizeof error);
        assert_string_equal(content, "alive: n1 1.2.3.4:5\nclock: 12\nevent-clock: 0\nquery-clock: 0\n");
        free(content);
    }
    assert_int_equal(unlink(path), 0);
}

static void blanks_behind_a_name_are_an_editor_s_unless_it_has_them(void **state)
{
    static const char lines[] = "alive: n1 10.0.0.1:1\nalive: n2  10.0.0.2:1\nalive: n2 10.0.0.2:1\nnot-alive: n1 \nnot-alive: n2 \n";
    struct places places = {0};
    struct snapshot_clocks clocks = {0};
    (void)state;
    assert_int_equal(replay(lines, sizeof lines - 1, false, &places, &clocks), 0);
    assert_false(places_find(&places, "n1")->is_alive);
    assert_false(places_find(&places, "n2 ")->is_alive);
    assert_true(places_find(&places, "n2")->is_alive);
    places_deinit(&places);
}

static void what_a_key_has_sealed_is_kept_over_a_leave_and_in_few_lines(void **state)
{
    struct places places = {0};
    struct snapshot s;
    (void)state;
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    for (uint64_t sealed = 1; sealed < 10000000; sealed += 100) {
        snapshot_clocks(&s, &(struct snapshot_clocks){.sealed = sealed, .key = 0xabc});
    }
    assert_in_range(s.pending.size, 100, 5000);
    snapshot_leave(&s);
    assert_true(snapshot_flush(&s, error, sizeof error));
    snapshot_close(&s);
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    assert_int_equal(s.skipped.count, 0);
    assert_in_range(s.clocks.sealed, 9300000, 10000000);
    assert_int_equal(s.clocks.key, 0xabc);
    snapshot_clocks(&s, &(struct snapshot_clocks){.sealed = 5000, .key = 0xdef}); /* another key */
    assert_string_equal(s.pending.data, "# sealed: 0000000000000def 5000\n");
    snapshot_close(&s);
    assert_int_equal(unlink(path), 0);
}

static void leaving_forgets_unless_rejoining(void **state)
{
    static const char lines[] = "alive: n1 10.0.0.1:7946\nclock: 5\nleave\nclock: 7\n";
    struct places places = {0};
    struct snapshot_clocks clocks = {0};
    (void)state;
    assert_int_equal(replay(lines, sizeof lines - 1, false, &places, &clocks), 0);
    assert_int_equal(places.alive, 0);
    assert_int_equal(clocks.member, 7);
    assert_int_equal(replay(lines, sizeof lines - 1, true, &places, &clocks), 0);
    assert_int_equal(places.alive, 1);
    places_deinit(&places);
}

static void damaged_lines_are_skipped_and_counted(void **state)
{
    static const char lines[] = "alive: \nalive: x\nalive: x 10.0.0.1\nalive: x 10.0.0.1:0\nalive: x 10.0.0.1:70000\n"
                                "alive: x [::1:5\nclock: -1\nclock: 99999999999999999999\nclock: \nwhatever\nnot-alive: \n"
                                "alive: good 10.0.0.3:1\n";
    struct places places = {0};
    struct snapshot_clocks clocks = {0};
    (void)state;
    assert_int_equal(replay(lines, sizeof lines - 1, false, &places, &clocks), 11);
    assert_int_equal(places.count, 1);
    assert_non_null(places_find(&places, "good"));
    assert_int_equal(clocks.member, 0);
    places_deinit(&places);
}

static void a_file_cut_off_anywhere_is_read_up_to_there(void **state)
{
    (void)state;
    for (size_t size = 0; size < sizeof sample; size++) {
        struct places places = {0};
        struct snapshot_clocks clocks = {0};
        struct lines_skipped skipped;
        bool is_cut = size > 0 && sample[size - 1] != '\n';
        assert_int_equal(snapshot_replay(sample, size, false, &places, &clocks, &skipped), !is_cut);
        assert_int_equal(skipped.count, is_cut);
        assert_int_equal(skipped.is_cut, is_cut);
        const struct place *n1 = places_find(&places, "n1");
        assert_int_equal(n1 != NULL, size >= 24);
        assert_true(n1 == NULL || n1->address.port == 7946);
        places_deinit(&places);
    }
}

static void a_file_damaged_anywhere_keeps_its_other_lines(void **state)
{
    char copy[sizeof sample];
    (void)state;
    for (size_t i = 0; i < sizeof sample - 1; i++) {
        for (unsigned bit = 0; bit < 8; bit++) {
            struct places places = {0};
            struct snapshot_clocks clocks = {0};
            memcpy(copy, sample, sizeof sample);
            copy[i] = (char)(copy[i] ^ 1 << bit);
            (void)replay(copy, sizeof sample - 1, false, &places, &clocks);
            assert_true(places.count <= 4);
            assert_true(i < 25 || places_find(&places, "n1") != NULL);
            assert_true(i >= sizeof sample - 18 || clocks.query == 56);
            places_deinit(&places);
        }
    }
}

static void what_is_written_is_read_again(void **state)
{
    struct places places = {0};
    struct snapshot s;
    struct hearsay_address one = place(1, 7946), two = place(2, 7946);
    (void)state;
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    places_set(&places, "n1", &one, true, 0);
    snapshot_alive(&s, "n1", &one);
    snapshot_alive(&s, "n2", &two);
    snapshot_gone(&s, "n2");
    snapshot_alive(&s, "bad\nname", &two);
    snapshot_clocks(&s, &(struct snapshot_clocks){.member = 3, .query = 9});
    snapshot_clocks(&s, &(struct snapshot_clocks){.member = 3, .query = 9});
    assert_true(snapshot_flush(&s, error, sizeof error));
    snapshot_close(&s);
    places_deinit(&places);

    size_t length;
    char *content = file_read(path, 4096, &length, error, sizeof error);
    assert_string_equal(content, "alive: n1 10.0.0.1:7946\nalive: n2 10.0.0.2:7946\nnot-alive: n2\nclock: 3\nquery-clock: 9\n");
    free(content);
    assert_int_equal(truncate(path, (off_t)length - 5), 0); /* half of the last line */
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    assert_int_equal(places.alive, 1);
    assert_int_equal(s.clocks.member, 3);
    assert_int_equal(s.clocks.query, 0);
    assert_true(s.skipped.is_cut && s.skipped.count == 1 && s.skipped.first == 5);
    snapshot_alive(&s, "n3", &one);
    assert_true(snapshot_flush(&s, error, sizeof error));
    snapshot_close(&s);
    places_deinit(&places);
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    assert_int_equal(s.skipped.count, 0);
    assert_non_null(places_find(&places, "n3"));
    snapshot_leave(&s);
    snapshot_alive(&s, "n4", &one);
    assert_true(snapshot_flush(&s, error, sizeof error));
    snapshot_close(&s);
    places_deinit(&places);
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    assert_int_equal(places.count, 0);
    snapshot_close(&s);
    assert_int_equal(unlink(path), 0);
}

static void a_grown_file_is_compacted(void **state)
{
    struct places places = {0};
    struct snapshot s;
    struct hearsay_address one = place(1, 7946);
    (void)state;
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    places_set(&places, "survivor", &one, true, 0);
    for (int i = 0; i < 6000; i++) {
        snapshot_alive(&s, "survivor", &one);
        snapshot_clocks(&s, &(struct snapshot_clocks){.member = (uint64_t)i, .event = 2, .query = 3});
        if (i % 100 == 0) {
            assert_true(snapshot_flush(&s, error, sizeof error));
        }
    }
    assert_true(snapshot_flush(&s, error, sizeof error));
    assert_true(s.written < (128 << 10));
    size_t length;
    char *content = file_read(path, 1 << 20, &length, error, sizeof error);
    assert_int_equal(length, s.written);
    assert_ptr_equal(strstr(content, "alive: survivor 10.0.0.1:7946\nclock: "), content);
    free(content);
    snapshot_close(&s);
    places_deinit(&places);
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    assert_int_equal(s.clocks.member, 5999);
    assert_int_equal(places.alive, 1);
    struct snapshot second;
    struct places others = {0};
    assert_false(snapshot_open(&second, path, false, &others, error, sizeof error));
    assert_non_null(strstr(error, "in use by another agent"));
    snapshot_close(&s);
    places_deinit(&places);
    assert_int_equal(unlink(path), 0);
}

/* No file of this process may grow beyond that: as on a full disk, a part of what is written may still fit. */
static void limit_files(rlim_t most)
{
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
    limit.rlim_cur = most;
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

static void what_did_not_fit_on_a_full_disk_is_written_when_there_is_room(void **state)
{
    struct places places = {0};
    struct snapshot s;
    struct hearsay_address one = place(1, 7946), two = place(2, 7946);
    (void)state;
    signal(SIGXFSZ, SIG_IGN);
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    places_set(&places, "first", &one, true, 0);
    snapshot_alive(&s, "first", &one);
    assert_true(snapshot_flush(&s, error, sizeof error));
    size_t whole = s.written;
    limit_files(whole + 10);
    places_set(&places, "second", &two, true, 0);
    snapshot_alive(&s, "second", &two);
    snapshot_clocks(&s, &(struct snapshot_clocks){.member = 7, .event = 8, .query = 9});
    assert_false(snapshot_flush(&s, error, sizeof error));
    assert_non_null(strstr(error, path));
    size_t length;
    char *content = file_read(path, 4096, &length, error, sizeof error);
    assert_int_equal(length, whole); /* no half line stays */
    free(content);
    assert_false(snapshot_flush(&s, error, sizeof error)); /* there is no room yet */
    limit_files(RLIM_INFINITY);
    assert_true(snapshot_flush(&s, error, sizeof error)); /* with nothing new to say */
    snapshot_close(&s);
    places_deinit(&places);
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    assert_int_equal(places.alive, 2);
    assert_true(s.clocks.member == 7 && s.clocks.event == 8 && s.clocks.query == 9 && s.skipped.count == 0);

    limit_files(1); /* who leaves while the disk is full is not looked for either */
    snapshot_leave(&s);
    assert_true(snapshot_flush(&s, error, sizeof error));
    limit_files(RLIM_INFINITY);
    snapshot_close(&s);
    places_deinit(&places);
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    assert_int_equal(places.alive, 0);
    snapshot_close(&s);
    places_deinit(&places);
    assert_int_equal(unlink(path), 0);
}

static void a_deleted_file_is_written_anew(void **state)
{
    struct places places = {0};
    struct snapshot s;
    struct hearsay_address one = place(1, 7946);
    (void)state;
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    places_set(&places, "first", &one, true, 0);
    snapshot_alive(&s, "first", &one);
    assert_true(snapshot_flush(&s, error, sizeof error));
    assert_int_equal(unlink(path), 0);
    assert_true(snapshot_flush(&s, error, sizeof error)); /* with nothing new to say */
    snapshot_close(&s);
    places_deinit(&places);
    assert_true(snapshot_open(&s, path, false, &places, error, sizeof error));
    assert_int_equal(places.alive, 1);
    snapshot_close(&s);
    places_deinit(&places);
    assert_int_equal(unlink(path), 0);
}

static void the_book_remembers_those_seen_lately(void **state)
{
    struct places places = {0}, again = {0};
    struct hearsay_address one = place(1, 7946), two = place(2, 7946);
    struct lines_skipped skipped;
    size_t length;
    (void)state;
    places_set(&places, "alive one", &one, true, 100);
    places_set(&places, "gone", &two, false, BOOK_SECONDS + 1000);
    places_set(&places, "forgotten", &two, false, 10);
    places_set(&places, "self", &one, true, 100);
    struct text page = {0};
    book_write(&page, 2 * BOOK_SECONDS, &places, "self");
    assert_true(disk_replace(path, page.data, page.size, 0644, error, sizeof error));
    text_deinit(&page);
    assert_true(book_read(path, 2 * BOOK_SECONDS + 5, &again, &skipped, error, sizeof error));
    assert_int_equal(skipped.count, 0);
    assert_int_equal(again.count, 2);
    assert_int_equal(again.alive, 0);
    assert_int_equal(places_find(&again, "alive one")->seen_s, 2 * BOOK_SECONDS);
    assert_int_equal(places_find(&again, "gone")->seen_s, BOOK_SECONDS + 1000);
    places_deinit(&again);
    char *content = file_read(path, 4096, &length, error, sizeof error);
    for (size_t size = 0; size <= length; size++) { /* cut off anywhere */
        book_replay(content, size, 2 * BOOK_SECONDS, &again, &skipped);
        assert_true(skipped.count <= 1);
        assert_true(again.count <= 2);
        places_deinit(&again);
    }
    for (size_t i = 0; i < length; i++) { /* damaged anywhere */
        char kept = content[i];
        content[i] = (char)0xff;
        book_replay(content, length, 2 * BOOK_SECONDS, &again, &skipped);
        assert_true(again.count >= 1 && again.count <= 2);
        places_deinit(&again);
        content[i] = kept;
    }
    free(content);
    places_deinit(&places);
    assert_int_equal(unlink(path), 0);
}

static int make_folder(void **state)
{
    (void)state;
    snprintf(path, sizeof path, "%s/file", mkdtemp(folder) == NULL ? "?" : folder);
    return 0;
}

static int remove_folder(void **state)
{
    (void)state;
    return rmdir(folder);
}

static void a_leave_reaches_the_book_as_soon_as_the_snapshot(void **state)
{
    static struct agent agent;
    struct persist p = {.agent = &agent, .is_kept = true, .snapshot.fd = -1};
    (void)state;
    places_set(&p.places, "n2", &(struct hearsay_address){.size = 4}, true, 1);
    persist_forget(&p, "n2");

    struct task *first = agent.tasks, *second = first->next;
    assert_int_equal(first->due_ms, second->due_ms);
    free(first);
    free(second);
    places_deinit(&p.places);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_are_replayed), cmocka_unit_test(an_edited_file_is_read_and_written_anew),
        cmocka_unit_test(blanks_behind_a_name_are_an_editor_s_unless_it_has_them),
        cmocka_unit_test(what_a_key_has_sealed_is_kept_over_a_leave_and_in_few_lines),
        cmocka_unit_test(leaving_forgets_unless_rejoining),
        cmocka_unit_test(damaged_lines_are_skipped_and_counted),
        cmocka_unit_test(a_file_cut_off_anywhere_is_read_up_to_there),
        cmocka_unit_test(a_file_damaged_anywhere_keeps_its_other_lines),
        cmocka_unit_test(what_is_written_is_read_again),
        cmocka_unit_test(a_grown_file_is_compacted),
        cmocka_unit_test(what_did_not_fit_on_a_full_disk_is_written_when_there_is_room),
        cmocka_unit_test(a_deleted_file_is_written_anew),
        cmocka_unit_test(the_book_remembers_those_seen_lately),
        cmocka_unit_test(a_leave_reaches_the_book_as_soon_as_the_snapshot),
    };
    return cmocka_run_group_tests(tests, make_folder, remove_folder);
}
