/* SPDX-License-Identifier: MIT
 *
 * The driver's items with real files and real hashes. The lying member is a driver whose host was replaced by this test.
 */
#include "driver/driver.h"
#include "driver/items/item_files.h"
#include "driver/items/manifest.h"
#include "driver/items/lone_date.h"
#include "driver/system.h"
#include "../driver/world.h"

#include <hearsay/items_uv.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define HOLDS_IN_SHELL(command) assert_int_equal(system(command), 0)

static char checked[HEARSAY_ITEM_ID_DIGITS + 1], failure[600];

static bool defers_install;

static void note_item(struct told *told, const struct hearsay_event *event)
{
    if (event->type == HEARSAY_ITEM && defers_install) {
        assert_true(hearsay_uv_report_item(told->uv, event->item, HEARSAY_INSTALL_RUNNING, NULL));
        snprintf(checked, sizeof checked, "%s", event->item);
    }
    if (event->type == HEARSAY_ITEM_CHECK) {
        snprintf(checked, sizeof checked, "%s", event->item);
    } else if (event->type == HEARSAY_ITEM_FAILED) {
        snprintf(failure, sizeof failure, "%s", event->text);
    }
}

/* Node 0 is "a" with the folder a, and so on. */
static struct told *start_alone(struct world *w, int n, const char *option, uint32_t value)
{
    char name[] = {(char)('a' + n), 0}, tape[] = {name[0], '.', 't', 0};
    struct hearsay_uv_options options;
    world_options(w, n, &options, name, "127.0.0.1:0");
    options.items_dir = name;
    options.tape = tape;
    assert_int_equal(hearsay_options_set(&options.node, option, value), HEARSAY_OK);
    struct told *told = world_start(w, n, &options);
    told->hook = note_item;
    return told;
}

static struct told *start_with(struct world *w, int n, const char *option, uint32_t value)
{
    struct told *told = start_alone(w, n, option, value);
    if (n > 0) {
        world_join(told, &w->nodes[0]);
    }
    return told;
}

static struct told *start(struct world *w, int n)
{
    return start_with(w, n, "items_max_age_s", 0);
}

static void tear_down(struct told *told)
{
    world_stop(told);
    world_until(told->world, told->uv == NULL);
}

static void send_file(struct told *told, const char *name, const char *path)
{
    unsigned before = told->events[HEARSAY_ITEM] + told->events[HEARSAY_ITEM_FAILED];
    assert_int_equal(hearsay_uv_send_item(told->uv, name, path, false, NULL), HEARSAY_OK);
    world_until(told->world, told->events[HEARSAY_ITEM] + told->events[HEARSAY_ITEM_FAILED] > before);
}

static const struct hearsay_counters *counters(struct told *told)
{
    return hearsay_counters(hearsay_uv_node(told->uv));
}

static int begin(void **state)
{
    defers_install = false;
    return system("rm -rf a b c && head -c 2000000 /dev/urandom >large && echo small >small") != 0 ? -1 : world_setup(state);
}

static void only_missing_pieces_are_fetched_after_a_restart(void **state)
{
    struct world *w = *state;
    struct told *a = start(w, 0), *b = start_with(w, 1, "judge_events", 1);
    send_file(a, "app", "large");
    world_until(w, b->events[HEARSAY_ITEM_CHECK] == 1);
    tear_down(b);
    HOLDS_IN_SHELL(
        "[ ! -e b/app ] && mv b c && dd if=/dev/zero of=$(echo c/.hearsay/*.data) bs=128k seek=3 count=2 conv=notrunc status=none");
    struct told *c = start_with(w, 2, "judge_events", 1);
    world_until(w, c->events[HEARSAY_ITEM_CHECK] == 1);
    assert_int_equal(counters(c)->item_bytes_in / HEARSAY_PIECE_BYTES, 2);
    assert_true(hearsay_uv_judge_item(c->uv, checked, true));
    assert_false(hearsay_uv_judge_item(c->uv, checked, false));
    world_until(w, c->events[HEARSAY_ITEM] == 1);
    HOLDS_IN_SHELL("cmp large c/app");
}

static void the_newest_of_a_name_stays_and_tapes_replay(void **state)
{
    struct world *w = *state;
    struct told *a = start(w, 0), *b = start(w, 1);
    send_file(a, "app", "large");
    world_until(w, b->events[HEARSAY_ITEM] == 1);
    send_file(b, "app", "small");
    world_until(w, a->events[HEARSAY_ITEM] == 2);
    world_until(w, system("cmp small a/app && [ $(ls a/.hearsay | grep -Evc 'cluster|seeds|created') -eq 3 ]") == 0);
    tear_down(b);
    struct hearsay_tape_result result;
    assert_true(hearsay_tape_replay("b.t", NULL, NULL, NULL, &result, failure, sizeof failure));
    assert_int_equal(result.diverged_at, 0);
}

static void a_changed_file_is_not_passed_on(void **state)
{
    struct world *w = *state;
    struct told *a = start(w, 0);
    send_file(a, "app", "large");
    HOLDS_IN_SHELL("mv a/app edited && dd if=small of=edited conv=notrunc status=none");
    struct told *b = start(w, 1);
    world_until(w, a->events[HEARSAY_ITEM_FAILED] == 1);
    assert_non_null(strstr(failure, "changed or damaged"));
    assert_int_equal(counters(b)->drop_piece_bad + b->events[HEARSAY_ITEM], 0);
}

static void items_expire_and_other_files_stay(void **state)
{
    struct world *w = *state;
    struct told *a = start(w, 0);
    HOLDS_IN_SHELL("echo mine >a/notes");
    send_file(a, "notes", "small");
    assert_non_null(strstr(failure, "another file has its name"));
    send_file(a, "x", "none");
    assert_non_null(strstr(failure, "No such file"));
    assert_int_equal(hearsay_uv_send_item(a->uv, "../x", "small", false, NULL), HEARSAY_ERR_ITEM_NAME);
    assert_int_equal(hearsay_uv_send_item(a->uv, "x", NULL, false, NULL), HEARSAY_ERR_NULL);
    send_file(a, "app", "small");
    tear_down(a);
    HOLDS_IN_SHELL("cmp small a/app && touch a/.hearsay/spool-1");
    start_with(w, 0, "items_max_age_s", 1);
    world_until(w, system("[ \"$(find a -type f ! -name remembered ! -name cluster ! -name seeds ! -name created)\" = a/notes ] && grep -q "
                          "mine a/notes") == 0);
    assert_int_equal(a->events[HEARSAY_ITEM_FAILED], 0);
}

static void a_start_keeps_the_list_of_seeds(void **)
{
    struct item_files files = {.is_cancelled = false};
    HOLDS_IN_SHELL("mkdir -p a/.hearsay && touch a/.hearsay/seeds a/.hearsay/leftover");

    assert_int_equal(item_files_open(&files, "a"), 0);
    assert_int_equal(item_files_list(&files, NULL, NULL, (char[PATH_MAX]){0}), 0);
    item_files_close(&files);
    HOLDS_IN_SHELL("[ \"$(ls a/.hearsay)\" = seeds ]");
}

static void the_first_format_of_the_folder_is_read(void **state)
{
    struct world *w = *state;
    HOLDS_IN_SHELL("mkdir a && cp -R '" SAMPLES "/folder-1' a/.hearsay");
    struct told *a = start(w, 0), *b = start(w, 1);
    world_until(w, b->events[HEARSAY_ITEM] == 1);
    assert_int_equal(a->events[HEARSAY_ITEM], 0);
    HOLDS_IN_SHELL("[ \"$(cat b/motd)\" = hello ]");
}

static unsigned count_in_state(struct told *told, enum hearsay_item_state state)
{
    struct hearsay_item item;
    unsigned count = 0;
    for (size_t position = 0; hearsay_uv_next_item(told->uv, &position, &item);) {
        count += item.state == state;
    }
    return count;
}

/* The sample has `kept` (--keep), `canary` (--tag and not installed yet), the withdrawal of `gone`, and the record of `evicted`. */
static void the_second_format_of_the_folder_is_read(void **state)
{
    struct world *w = *state;
    HOLDS_IN_SHELL("mkdir a && cp -R '" SAMPLES "/folder-2' a/.hearsay");
    struct told *a = start_with(w, 0, "items_max_age_s", 0), *b = start_with(w, 1, "items_max_age_s", 1);
    world_until(w, count_in_state(a, HEARSAY_ITEM_IS_KEPT) == 3 && count_in_state(b, HEARSAY_ITEM_IS_KEPT) == 2);
    assert_true(a->events[HEARSAY_ITEM] == 1 && b->events[HEARSAY_ITEM] == 1);
    assert_int_equal(count_in_state(a, HEARSAY_ITEM_IS_DROPPED), 1);
    HOLDS_IN_SHELL("[ \"$(cat a/* b/* | xargs)\" = 'canary kept kept' ]");
}

static void an_item_is_reported_until_it_is_installed(void **state)
{
    struct world *w = *state;
    struct told *a = start(w, 0);
    defers_install = true;
    send_file(a, "app", "small");
    tear_down(a);
    a = start(w, 0);
    world_until(w, a->events[HEARSAY_ITEM] == 1);
    assert_true(hearsay_uv_report_item(a->uv, checked, HEARSAY_INSTALL_DONE, NULL));
    assert_false(hearsay_uv_report_item(a->uv, checked, HEARSAY_INSTALL_FAILED, "late"));
    tear_down(a);
    a = start(w, 0);
    world_until(w, count_in_state(a, HEARSAY_ITEM_IS_KEPT) == 1);
    assert_int_equal(a->events[HEARSAY_ITEM], 0);
}

static void an_install_is_not_repeated_for_ever(void **state)
{
    struct world *w = *state;
    struct hearsay_item_details details;
    struct told *a = start(w, 0);
    defers_install = true;
    send_file(a, "app", "small");
    tear_down(a);
    HOLDS_IN_SHELL("truncate -s 10 a/.hearsay/*.pending");
    a = start(w, 0);
    world_until(w, hearsay_uv_item_details(a->uv, checked, &details) && details.install == HEARSAY_INSTALL_FAILED);
    assert_non_null(strstr(details.failure, "10 starts"));
    assert_int_equal(a->events[HEARSAY_ITEM], 0);
}

static void a_node_knows_and_repairs_its_files(void **state)
{
    struct world *w = *state;
    struct told *a = start(w, 0), *b = start(w, 1);
    HOLDS_IN_SHELL("echo mine >a/linked && ln a/linked a/twin");
    send_file(a, "linked", "small");
    assert_non_null(strstr(failure, "another file has its name"));
    send_file(a, "app", "large");
    world_until(w, b->events[HEARSAY_ITEM] == 1);
    HOLDS_IN_SHELL("rm a/app && echo edited >b/app");
    world_until(w, system("cmp -s large a/app && cmp -s large b/app") == 0);
    assert_true(a->events[HEARSAY_ITEM] == 1 && b->events[HEARSAY_ITEM] == 1);
    tear_down(b);
    HOLDS_IN_SHELL("cp -R b c");
    send_file(a, "app", "small");
    struct told *c = start(w, 2);
    world_until(w, c->events[HEARSAY_ITEM] == 1);
    HOLDS_IN_SHELL("cmp small c/app && echo mine >mine && mv mine c/app");
    world_until(w, count_in_state(c, HEARSAY_ITEM_IS_WAITING) == 1);
    HOLDS_IN_SHELL("grep -q mine c/app");
}

static void note_large_event(struct told *told, const struct hearsay_event *event)
{
    if (event->type == HEARSAY_LARGE_EVENT) {
        snprintf(told->last_event, sizeof told->last_event, "%s", event->name);
    }
}

static void only_a_public_file_reaches_a_node_without_a_folder(void **state)
{
    struct world *w = *state;
    struct told *a = start(w, 0), *plain = world_node(w, 1, "plain", "127.0.0.1:0");
    plain->hook = note_large_event;
    world_join(plain, a);

    HOLDS_IN_SHELL("install -m 640 small secret && chmod 644 small");
    send_file(a, "secret", "secret");
    send_file(a, "public", "small");
    world_until(w, strcmp(plain->last_event, "public") == 0);
    assert_int_equal(plain->events[HEARSAY_LARGE_EVENT], 1);
}

static void an_older_version_does_not_return_after_eviction(void **state)
{
    struct world *w = *state;
    struct told *a = start_with(w, 0, "items_max_mib", 1), *b = start(w, 1);
    send_file(a, "app", "small");
    world_until(w, b->events[HEARSAY_ITEM] == 1);
    tear_down(b);
    send_file(a, "app", "small");
    HOLDS_IN_SHELL("head -c 1048576 large >whole");
    send_file(a, "other", "whole");
    world_until(w, system("[ ! -e a/app ] && [ $(ls a/.hearsay/*.manifest | wc -l) -eq 1 ]") == 0);
    tear_down(a);
    a = start(w, 0);
    b = start_alone(w, 1, "items_max_mib", 64);
    world_until(w, count_in_state(b, HEARSAY_ITEM_IS_KEPT) == 1);
    world_join(b, a);

    /* Usually a refuses the old version. But b may hear of the newer one first, and then offers nothing. */
    world_until(w, count_in_state(b, HEARSAY_ITEM_IS_DROPPED) == 1 && b->events[HEARSAY_ITEM] == 1);
    world_until(w, count_in_state(a, HEARSAY_ITEM_IS_FETCHING) == 0);
    HOLDS_IN_SHELL("[ ! -e a/app ]");
    assert_int_equal(a->events[HEARSAY_ITEM] + a->events[HEARSAY_ITEM_FAILED], 0);
}

/* Makes the folder of a node whose clock was so many days ahead when it sent an empty `app`. */
static void plant_item(char folder, int days)
{
    struct manifest m = {.name = "app", .sent_ms = (uint64_t)(time(NULL) + (time_t)days * 86400) * 1000};
    uint8_t encoded[64];
    char command[300];
    manifest_finish(&m, encoded);
    snprintf(command, sizeof command, "mkdir -p %c/.hearsay && cd %c/.hearsay && id=%s && touch $id.data $id.accepted && cat >$id.manifest",
             folder, folder, m.id);
    FILE *shell = popen(command, "w");
    assert_int_equal(fwrite(encoded, manifest_size(&m), 1, shell), 1);
    assert_int_equal(pclose(shell), 0);
}

static void a_version_that_is_dated_ahead_wins_neither_now_nor_later(void **state)
{
    struct world *w = *state;
    struct told *a = start(w, 0);
    send_file(a, "app", "small");
    plant_item('b', 1);
    struct told *b = start(w, 1);
    world_until(w, a->events[HEARSAY_ITEM_FAILED] == 1);
    assert_non_null(strstr(failure, "dated more than 10 minutes ahead"));
    tear_down(b);
    tear_down(a);
    HOLDS_IN_SHELL("cmp small a/app && ls a/.hearsay/*.refused >/dev/null");
    a = start(w, 0);
    send_file(a, "app", "large");
    b = start(w, 1);
    world_until(w, b->events[HEARSAY_ITEM] == 1);
    HOLDS_IN_SHELL("cmp large a/app && cmp large b/app");
}

/* b sent its version two seconds ago, when it was alone and its clock was so many days ahead. */
static void plant_lone_item(int days, const char *ending)
{
    char command[100];
    uint8_t note[32] = {0};
    struct lone_date now = lone_date_now(system_boot(), (uint64_t)(time(NULL) + (time_t)days * 86400) * 1000);
    plant_item('b', days);
    bytes_put_u64(note + 8, now.own_ms - 2000);
    bytes_put_u64(note + 16, now.boot);
    bytes_put_u64(note + 24, now.uptime_ms - 2000);
    snprintf(command, sizeof command, "id=$(basename b/.hearsay/*.data .data) && cat >b/.hearsay/$id.%s", ending);
    FILE *shell = popen(command, "w");
    assert_int_equal(fwrite(note, sizeof note, 1, shell), 1);
    assert_int_equal(pclose(shell), 0);
}

static void an_undated_item_of_the_third_format_is_dated_by_its_age(void **state)
{
    struct world *w = *state;
    struct told *a = start(w, 0);
    plant_lone_item(1, "undated");
    send_file(a, "app", "small");
    struct told *b = start(w, 1);
    world_until(w, b->events[HEARSAY_ITEM] == 1);
    HOLDS_IN_SHELL("cmp small a/app && cmp small b/app");
    assert_int_equal(a->events[HEARSAY_ITEM_FAILED] + b->events[HEARSAY_ITEM_FAILED], 0);
    struct hearsay_item newest;
    assert_true(hearsay_uv_next_item(b->uv, &(size_t){0}, &newest) && newest.state == HEARSAY_ITEM_IS_KEPT);
}

static void a_lone_item_spreads_when_members_confirm_its_date(void **state)
{
    struct world *w = *state;
    struct told *a = start(w, 0);
    plant_lone_item(0, "alone");
    (void)start(w, 1);
    world_until(w, a->events[HEARSAY_ITEM] == 1);
    HOLDS_IN_SHELL("[ -e a/app ] && ! ls b/.hearsay/*.alone 2>/dev/null");
}

static void a_lone_item_with_a_wrong_date_stays_until_it_is_sent_again(struct world *w, int days)
{
    struct hearsay_uv_options options;
    struct hearsay_item item;
    struct told *a = start(w, 0);
    plant_lone_item(days, "alone");
    world_options(w, 1, &options, "b", "127.0.0.1:0");
    options.items_dir = "b";
    struct told *b = world_start(w, 1, &options);
    uint64_t alone_until = hearsay_uv_now(b->uv) + (days < 0 ? 3100000 : 0); /* b has then looked for expired items */
    world_until(w, hearsay_uv_now(b->uv) > alone_until);
    world_join(b, a);
    world_until(w, hearsay_uv_next_item(b->uv, &(size_t){0}, &item) && strstr(item.problem, "send it again") != NULL);
    HOLDS_IN_SHELL("[ -e b/app ] && [ ! -e a/app ]");
    assert_int_equal(b->events[HEARSAY_ITEM_FAILED], 1);
    send_file(b, "app", "small");
    world_until(w, a->events[HEARSAY_ITEM] == 1);
    HOLDS_IN_SHELL("cmp small a/app && cmp small b/app");
}

static void a_lone_item_that_is_dated_ahead_is_not_offered(void **state)
{
    a_lone_item_with_a_wrong_date_stays_until_it_is_sent_again(*state, 1);
}

static void a_lone_item_does_not_expire_when_the_clock_is_set(void **state)
{
    a_lone_item_with_a_wrong_date_stays_until_it_is_sent_again(*state, -30);
}

/* The sample has `app`, whose date other clocks have shown to be wrong. The machine has booted since, and its clock would confirm the date.
 */
static void the_fourth_format_of_the_folder_is_read(void **state)
{
    struct world *w = *state;
    HOLDS_IN_SHELL("mkdir -p b && cp -R '" SAMPLES "/folder-4' b/.hearsay");
    struct told *a = start(w, 0), *b = start(w, 1);
    world_until(w, b->events[HEARSAY_ITEM_FAILED] == 1);
    assert_int_equal(a->events[HEARSAY_ITEM], 0);
    HOLDS_IN_SHELL("[ \"$(cat b/app)\" = lone ]");
}

/* The sample has `app`, which no handler wanted, and the notice of `gone`. */
static void the_fifth_format_of_the_folder_is_read(void **state)
{
    struct world *w = *state;
    struct hearsay_item item;
    struct hearsay_item_details details = {.install = HEARSAY_INSTALL_DONE};
    HOLDS_IN_SHELL("mkdir a && cp -R '" SAMPLES "/folder-5' a/.hearsay");
    struct told *a = start(w, 0), *b = start(w, 1);
    world_until(w, b->events[HEARSAY_ITEM] == 1 && count_in_state(b, HEARSAY_ITEM_IS_DROPPED) == 1);
    for (size_t position = 0; hearsay_uv_next_item(a->uv, &position, &item);) {
        assert_true(item.state != HEARSAY_ITEM_IS_KEPT || hearsay_uv_item_details(a->uv, item.id, &details));
    }
    assert_int_equal(details.install, HEARSAY_INSTALL_NO_HANDLER);
}

static void an_item_is_kept_if_the_only_other_clock_is_far_ahead(void **state)
{
    struct world *w = *state;
    struct told *a = start_with(w, 0, "items_max_age_s", 3600), *b = start(w, 1);
    uint64_t tomorrow_ms = ((uint64_t)time(NULL) + 86400) * 1000;
    struct hearsay_item item;
    struct hearsay_item_details details;
    world_until(w, hearsay_item_latest_time(hearsay_uv_node(b->uv), hearsay_uv_now(b->uv)) != 0);
    assert_int_equal(hearsay_item_set_clock(hearsay_uv_node(b->uv), hearsay_uv_now(b->uv), tomorrow_ms), HEARSAY_OK);
    world_until(w, hearsay_item_latest_time(hearsay_uv_node(a->uv), hearsay_uv_now(a->uv)) + 60000 > tomorrow_ms);
    send_file(a, "app", "small");
    assert_true(hearsay_uv_next_item(a->uv, &(size_t){0}, &item) && hearsay_uv_item_details(a->uv, item.id, &details) && details.keeps);
}

static uint64_t date_of(struct told *told, const char *name, enum hearsay_item_state state)
{
    struct hearsay_item item;
    for (size_t position = 0; hearsay_uv_next_item(told->uv, &position, &item);) {
        if (strcmp(item.name, name) == 0 && item.state == state) {
            return item.sent_ms;
        }
    }
    return 0;
}

/* The sample has `lone` (undated, from the year 2060), and the records of `expired` and of `refused`, whose date has come. b offers that.
 */
static void the_third_format_of_the_folder_is_read(void **state)
{
    struct world *w = *state;
    HOLDS_IN_SHELL("mkdir -p a b/.hearsay && cp -R '" SAMPLES "/folder-3' a/.hearsay && id=$(basename a/.hearsay/*.refused .refused) &&"
                   "cp a/.hearsay/$id.manifest b/.hearsay && touch b/.hearsay/$id.data b/.hearsay/$id.accepted");
    struct told *a = start(w, 0), *b = start(w, 1);
    world_until(w, b->events[HEARSAY_ITEM] == 1 && counters(a)->item_bytes_in > 0 && date_of(a, "lone", HEARSAY_ITEM_IS_KEPT) != 0);
    assert_true(date_of(b, "lone", HEARSAY_ITEM_IS_KEPT) / 1000 <= (uint64_t)time(NULL) + 1);
    assert_true(date_of(a, "expired", HEARSAY_ITEM_IS_DROPPED) != 0 && date_of(a, "refused", HEARSAY_ITEM_IS_DROPPED) != 0);
    assert_int_equal(a->events[HEARSAY_ITEM], 0);
    HOLDS_IN_SHELL("[ \"$(cat a/* b/lone | xargs)\" = 'lone lone' ] && [ ! -e a/refused ]");
}

/* ---- a lying member ---- */

static struct manifest lie;
static uint8_t lie_bytes[1024];

static void serve_lie(struct told *told, const struct hearsay_event *event)
{
    bool is_manifest = event->change == HEARSAY_PIECE_MANIFEST;
    if (event->type == HEARSAY_PIECE_READ) {
        assert_int_equal(hearsay_piece_done(hearsay_uv_node(told->uv), hearsay_uv_now(told->uv), event->ticket, true,
                                            is_manifest ? (const void *)lie_bytes : "evil", is_manifest ? manifest_size(&lie) : 4),
                         HEARSAY_OK);
        hearsay_uv_flush(told->uv);
    }
}

/* The liar offers an item with this name and content, but serves "evil". Returns the member that fetched it. */
static struct told *tell_lie(struct world *w, const char *name, const char *content, bool changes_manifest)
{
    struct told *liar = start(w, 0), *b = start(w, 1);
    struct item_host *host = liar->uv->items;
    liar->uv->items = NULL;
    liar->hook = serve_lie;
    lie = (struct manifest){.size = 4, .sent_ms = (uint64_t)time(NULL) * 1000};
    snprintf(lie.name, sizeof lie.name, "%s", name);
    manifest_hash(hearsay_string(content), lie_bytes + manifest_hash_at(&lie, 0));
    manifest_finish(&lie, lie_bytes);
    if (changes_manifest) {
        manifest_hash(hearsay_string("evil"), lie_bytes + manifest_hash_at(&lie, 0));
    }
    assert_int_equal(hearsay_item_add(hearsay_uv_node(liar->uv), hearsay_uv_now(liar->uv), lie.id, 4, "\1", 1, false), HEARSAY_OK);
    world_until(w, counters(b)->drop_piece_bad + counters(b)->items_rejected + b->events[HEARSAY_ITEM] > 0);
    liar->uv->items = host;
    HOLDS_IN_SHELL("! grep -rq evil b && [ ! -e escaped ]");
    return b;
}

static void a_wrong_piece_is_not_stored(void **state)
{
    assert_int_equal(counters(tell_lie(*state, "app", "good", false))->drop_piece_bad, 1);
}

static void wrong_hashes_are_not_believed(void **state)
{
    assert_int_equal(counters(tell_lie(*state, "app", "good", true))->drop_piece_bad, 1);
}

static void a_name_cannot_leave_the_folder(void **state)
{
    assert_int_equal(counters(tell_lie(*state, "../escaped", "evil", false))->items_rejected, 1);
}

int main(void)
{
#define FOLDER_TEST(name) cmocka_unit_test_setup_teardown(name, begin, world_teardown)
    const struct CMUnitTest tests[] = {
        FOLDER_TEST(only_missing_pieces_are_fetched_after_a_restart),
        FOLDER_TEST(the_newest_of_a_name_stays_and_tapes_replay),
        FOLDER_TEST(a_changed_file_is_not_passed_on),
        FOLDER_TEST(items_expire_and_other_files_stay),
        FOLDER_TEST(a_start_keeps_the_list_of_seeds),
        FOLDER_TEST(the_first_format_of_the_folder_is_read),
        FOLDER_TEST(the_second_format_of_the_folder_is_read),
        FOLDER_TEST(an_item_is_reported_until_it_is_installed),
        FOLDER_TEST(an_install_is_not_repeated_for_ever),
        FOLDER_TEST(a_node_knows_and_repairs_its_files),
        FOLDER_TEST(only_a_public_file_reaches_a_node_without_a_folder),
        FOLDER_TEST(an_older_version_does_not_return_after_eviction),
        FOLDER_TEST(a_version_that_is_dated_ahead_wins_neither_now_nor_later),
        FOLDER_TEST(an_undated_item_of_the_third_format_is_dated_by_its_age),
        FOLDER_TEST(a_lone_item_spreads_when_members_confirm_its_date),
        FOLDER_TEST(a_lone_item_that_is_dated_ahead_is_not_offered),
        FOLDER_TEST(a_lone_item_does_not_expire_when_the_clock_is_set),
        FOLDER_TEST(the_fourth_format_of_the_folder_is_read),
        FOLDER_TEST(the_fifth_format_of_the_folder_is_read),
        FOLDER_TEST(an_item_is_kept_if_the_only_other_clock_is_far_ahead),
        FOLDER_TEST(the_third_format_of_the_folder_is_read),
        FOLDER_TEST(a_wrong_piece_is_not_stored),
        FOLDER_TEST(wrong_hashes_are_not_believed),
        FOLDER_TEST(a_name_cannot_leave_the_folder),
    };
    char removal[] = "rm -rf /tmp/hearsay-items-XXXXXX", *folder = strchr(removal, '/');
    if (mkdtemp(folder) == NULL || chdir(folder) != 0) {
        return 1;
    }
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return system(removal) != 0 || failed != 0;
}
