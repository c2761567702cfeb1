/* SPDX-License-Identifier: MIT
 *
 * Replicated sets on real sockets: tables become equal under encryption, a tape replays that, a stop waits for the program's answer, and
 * changes from another thread are never lost.
 */
#include "tests/driver/world.h"

#include "model.h"
#include <hearsay/sets_uv.h>
#include <stdlib.h>
#include <unistd.h>

struct program {
    struct model table;
    struct hearsay_uv_set *set;
    const struct hearsay_set_request *held;
    bool holds, is_closed;
    size_t saved;
};

static void report(void *user, uint64_t position, uint64_t before, uint64_t after, uint64_t moment)
{
    assert_int_equal(hearsay_uv_set_change(((struct program *)user)->set, position, before, after, moment), HEARSAY_OK);
}

static void on_request(struct hearsay_uv_set *set, const struct hearsay_set_request *request, void *user)
{
    struct program *p = user;
    if (p->holds) {
        p->held = request;
        return;
    }
    for (size_t i = 0, count = model_answer(&p->table, request); i < count; i++) {
        hearsay_uv_set_add(set, &p->table.rows[i]);
    }
    assert_int_equal(hearsay_uv_set_done(set, true), HEARSAY_OK);
}

static void on_closed(struct hearsay_bytes saved, void *user)
{
    struct program *p = user;
    p->saved = saved.size;
    p->is_closed = true;
    model_deinit(&p->table);
}

static void open_set(struct program *p, struct told *node, size_t keys)
{
    struct hearsay_set_options options = {"orders", MODEL_EVERYWHERE, .expected_rows = keys, .interval_ms = 20, .delay_ms = 20};
    struct hearsay_uv_set_callbacks callbacks = {on_request, on_request, on_request, on_request, on_closed, p};
    struct hearsay_uv_set *second;
    model_init(&p->table, keys, 1, UINT64_MAX);
    p->table.on_change = report;
    p->table.user = p;
    assert_int_equal(hearsay_uv_set_open(node->uv, &options, &callbacks, &p->set), HEARSAY_ERR_CALLBACKS);
    options.replicas = 2;
    assert_int_equal(hearsay_uv_set_open(node->uv, &options, &callbacks, &p->set), HEARSAY_OK);
    assert_int_equal(hearsay_uv_set_open(node->uv, &options, &callbacks, &second), HEARSAY_ERR_RANGE);
}

static struct hearsay_set_stats stats(struct program *p)
{
    struct hearsay_set_stats s;
    assert_int_equal(hearsay_uv_set_stats(p->set, &s), HEARSAY_OK);
    return s;
}

static void tables_become_equal_and_the_tape_replays_it(void **state)
{
    static struct program p[2];
    struct world *w = *state;
    struct hearsay_uv_options options;
    struct hearsay_tape_result result;
    char tape[] = "/tmp/hearsay-sets-XXXXXX", error[200];
    close(mkstemp(tape));
    for (int i = 0; i < 2; i++) {
        world_options(w, i, &options, i == 0 ? "a" : "b", "127.0.0.1:0");
        options.node.keys[options.node.key_count++] = (struct hearsay_key){16, {1}};
        options.node.label = "shop";
        options.tape = i == 0 ? tape : NULL;
        open_set(&p[i], world_start(w, i, &options), 3000);
    }
    for (size_t key = 0; key < 3000; key++) {
        model_write(&p[key % 2].table, key, 2 * hearsay_uv_set_moment(p[key % 2].set) + (key % 3 == 0));
    }
    assert_int_equal(hearsay_uv_set_rescan(p[0].set, MODEL_EVERYWHERE), HEARSAY_OK);
    world_join(&w->nodes[0], &w->nodes[1]);
    world_until(w, stats(&p[0]).rows == 2000 && model_differences(&p[0].table, &p[1].table, MODEL_EVERYWHERE) == 0);
    world_stop(&w->nodes[0]);
    world_until(w, w->nodes[0].uv == NULL);
    assert_true(p[0].is_closed && p[0].saved > 0);
    assert_true(hearsay_tape_replay(tape, &options.node, NULL, NULL, &result, error, sizeof error));
    unlink(tape);
    assert_true(result.inputs > 3000);
    assert_int_equal(result.diverged_at, 0);
}

static void a_stop_waits_for_the_answer(void **state)
{
    static struct program p = {.holds = true};
    struct world *w = *state;
    open_set(&p, world_node(w, 0, "a", "127.0.0.1:0"), 10);
    assert_int_equal(hearsay_uv_set_done(p.set, true), HEARSAY_ERR_NOT_ASKED);
    world_until(w, p.held != NULL);
    world_stop(&w->nodes[0]);
    world_run(w, 20);
    assert_false(p.is_closed);
    assert_int_equal(hearsay_uv_set_add(p.set, &(struct hearsay_row){2, 1, {NULL, 0}}), HEARSAY_OK);
    assert_int_equal(hearsay_uv_set_add(p.set, &(struct hearsay_row){1, 1, {NULL, 0}}), HEARSAY_ERR_ROWS);
    assert_int_equal(hearsay_uv_set_add(p.set, &(struct hearsay_row){3, 1, {NULL, 1}}), HEARSAY_ERR_NULL);
    assert_int_equal(hearsay_uv_set_done(p.set, true), HEARSAY_ERR_ROWS);
    world_until(w, w->nodes[0].uv == NULL);
    assert_true(p.is_closed && p.saved == 0);
}

static void write_all(void *user)
{
    struct program *p = user;
    for (size_t key = 0; key < p->table.keys; key++) {
        model_write(&p->table, key, 2 * hearsay_uv_set_moment(p->set));
    }
}

static void a_burst_from_another_thread_reaches_the_sums(void **state)
{
    static struct program p;
    struct world *w = *state;
    uv_thread_t thread;
    open_set(&p, world_node(w, 0, "a", "127.0.0.1:0"), 70000);
    world_until(w, stats(&p).is_ready);
    assert_int_equal(uv_thread_create(&thread, write_all, &p), 0);
    uv_thread_join(&thread);
    struct hearsay_sums *sums = model_sums(&p.table, MODEL_EVERYWHERE, 1, NULL);
    world_until(w, stats(&p).root == hearsay_sums_root(sums));
    assert_in_range(p.table.listed, 70000 - 65536, 10000);
    hearsay_sums_destroy(sums);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(tables_become_equal_and_the_tape_replays_it, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(a_stop_waits_for_the_answer, world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(a_burst_from_another_thread_reaches_the_sums, world_setup, world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
