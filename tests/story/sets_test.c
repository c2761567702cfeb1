/* SPDX-License-Identifier: MIT
 *
 * Replicated sets: programs with tables of their own crash, write and delete under different clocks, and answer late. The tables become
 * equal, no write is lost, and no deleted row comes back.
 */
#include "../lib/story.h"

#include "core/compare/sums.h"
#include "tests/repair/model.h"
#include <hearsay/problems.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define PROGRAMS 6
#define OLD 2 /* a version from long ago */

static struct program {
    struct story *story;
    nodes node;
    struct model table; /* it survives crashes */
    struct hearsay_set_options options;
    uint32_t set; /* 0 = not open */
    struct hearsay_set_request request;
    bool is_asked, is_failed, fails_merges, fails_all;
    enum hearsay_set_request_type bad_type; /* such requests fail if they touch one of `bad_count` keys, `bad_step` apart */
    size_t bad_first, bad_step, bad_count;
    span always_slow;
    size_t answer;
    span answers_at, slowness;
} programs[PROGRAMS];
static unsigned program_count;
static struct model truth; /* the newest version of each key */
static struct rng chance;
static struct hearsay_problems *problems[PROGRAMS + 1]; /* by node */
static void (*story_on_event)(void *context, struct host *host, const struct hearsay_event *event);

#define AT(p) host_of((p)->story, (p)->node)->node, host_now(host_of((p)->story, (p)->node))
#define GIVES(c, call, err) expect(c, (call) == (err), "%s gives %s", #call, #err)

static void report(void *user, uint64_t position, uint64_t before, uint64_t after, uint64_t moment)
{
    struct program *p = user;
    GIVES(p->story, hearsay_set_change(AT(p), p->set, position, before, after, moment), HEARSAY_OK);
}

static void on_event(void *context, struct host *host, const struct hearsay_event *event)
{
    story_on_event(context, host, event);
    if (host->number < PROGRAMS) {
        hearsay_problems_on_event(problems[host->number + 1], host_now(host), event);
    }
}

static void keep_problems(struct story *c)
{
    struct world_options *options = &story_world(c)->options;
    story_on_event = options->on_event == on_event ? story_on_event : options->on_event;
    options->on_event = on_event;
    for (unsigned i = 0; i <= PROGRAMS; i++) {
        hearsay_problems_destroy(problems[i]);
        problems[i] = hearsay_problems_create(NULL, NULL, NULL);
    }
}

static void prepare(struct story *c, unsigned count, size_t keys, uint64_t mask)
{
    for (struct program *p = programs; p < programs + program_count; p++) {
        model_deinit(&p->table);
    }
    keep_problems(c);
    model_deinit(&truth);
    model_init(&truth, keys, story_seed(c), mask);
    rng_init(&chance, story_seed(c) + 1);
    program_count = count;
    for (struct program *p = programs; p < programs + program_count; p++) {
        *p = (struct program){c, n((unsigned)(p - programs) + 1), .options = {"orders", MODEL_EVERYWHERE, .expected_rows = keys}};
        p->options.replicas = count;
        model_init(&p->table, keys, story_seed(c), mask);
        p->table.on_change = report;
        p->table.user = p;
    }
}

static void fill(struct program *p)
{
    for (size_t key = 0; key < truth.keys; key++) {
        truth.versions[key] = OLD * (key + 1);
        p->table.versions[key] = range_has(p->options.range, truth.positions[key]) ? truth.versions[key] : 0;
    }
}

static void open_set(struct program *p)
{
    p->is_asked = false;
    p->table.settled = 0;
    GIVES(p->story, hearsay_set_open(AT(p), &p->options, &p->set), HEARSAY_OK);
    host_drain(host_of(p->story, p->node));
}

static void kill_program(struct program *p)
{
    crash(p->story, p->node);
    p->set = 0;
}

static void revive(struct program *p)
{
    restart(p->story, p->node);
    join(p->story, p->node, from_to(1, program_count) & except(p->node));
    open_set(p);
}

static struct hearsay_set_stats stats(struct program *p)
{
    struct hearsay_set_stats s;
    GIVES(p->story, hearsay_set_stats(host_of(p->story, p->node)->node, p->set, &s), HEARSAY_OK);
    return s;
}

/* What `settled` promises: no replica has a row that is older than a tombstone up to that moment. */
static void check_settled(const struct program *p, uint64_t moment)
{
    for (size_t key = 0; key < truth.keys; key++) {
        uint64_t own = p->table.versions[key];
        for (unsigned i = 0; own % 2 == 1 && own / 2 <= moment && i < program_count; i++) {
            uint64_t other = programs[i].table.versions[key];
            expect(p->story, other == 0 || other % 2 == 1 || other > own, "program %u has the settled delete of key %zu", i + 1, key);
        }
    }
}

static bool touches(const struct hearsay_set_request *request, uint64_t position)
{
    for (size_t i = 0; request->type != HEARSAY_SET_LIST && i < request->count; i++) {
        if (position == (request->type == HEARSAY_SET_READ ? request->positions[i] : request->rows[i].position)) {
            return true;
        }
    }
    return request->type == HEARSAY_SET_LIST && range_has(request->range, position);
}

static bool fails(const struct program *p)
{
    for (size_t i = 0; i < p->bad_count && p->request.type == p->bad_type; i++) {
        if (touches(&p->request, truth.positions[p->bad_first + i * p->bad_step])) {
            return true;
        }
    }
    return p->fails_all || (p->fails_merges && p->request.type == HEARSAY_SET_MERGE);
}

/* A slow program looks at its table at once and answers later, so its listings miss the changes in between. */
static bool serve(struct program *asking)
{
    struct story *c = asking->story;
    struct hearsay_set_request request;
    while (hearsay_set_next_request(host_of(c, asking->node)->node, &request)) {
        struct program *p = programs;
        while (p < programs + program_count && (p->node != asking->node || p->set != request.set)) {
            p++;
        }
        if (p == programs + program_count) {
            continue; /* a set without a program */
        }
        if (request.type == HEARSAY_SET_SETTLED) {
            check_settled(p, request.moment);
        }
        p->request = request;
        p->is_asked = true;
        p->is_failed = fails(p);
        p->answer = p->is_failed ? 0 : model_answer(&p->table, &request);
        p->answers_at = time_of(c) + p->always_slow + (rng_below(&chance, 4) == 0 ? p->slowness : 0);
    }
    if (!asking->is_asked || time_of(c) < asking->answers_at) {
        return false;
    }
    asking->is_asked = false;
    GIVES(c, hearsay_set_answer(AT(asking), asking->set, asking->table.rows, asking->answer, !asking->is_failed), HEARSAY_OK);
    host_drain(host_of(c, asking->node));
    return true;
}

static void live(struct story *c, span time)
{
    for (span end = time_of(c) + time; time_of(c) < end; advance(c, ms(10))) {
        for (struct program *p = programs; p < programs + program_count; p++) {
            while (p->set != 0 && serve(p)) {
            }
        }
    }
}

/* A write that would lose against an earlier one, because of a slow clock, is left out. */
static bool write_row(struct program *p, size_t key, bool deletes)
{
    uint64_t version = p->set == 0 ? 0 : 2 * hearsay_set_moment(AT(p)) + deletes;
    if (version <= truth.versions[key] || !range_has(p->options.range, truth.positions[key])) {
        return false;
    }
    truth.versions[key] = version;
    model_write(&p->table, key, version);
    return true;
}

/* Rows that are missing, outdated, or tombstones that are not forgotten yet. */
static size_t wrong_rows(void)
{
    size_t count = 0;
    for (struct program *p = programs; p < programs + program_count; p++) {
        for (size_t key = 0; key < truth.keys; key++) {
            bool is_there = range_has(p->options.range, truth.positions[key]) && truth.versions[key] % 2 == 0;
            count += p->table.versions[key] != (is_there ? truth.versions[key] : 0);
        }
    }
    return count;
}

static uint64_t comparisons(void)
{
    uint64_t count = 0;
    for (struct program *p = programs; p < programs + program_count; p++) {
        count += stats(p).comparisons + stats(p).comparisons_broken;
    }
    return count;
}

static void expect_equal_within(struct story *c, span time)
{
    for (span end = time_of(c) + time; wrong_rows() > 0; live(c, ms(500))) {
        expect(c, time_of(c) < end, "all tables are right, but %zu rows are not", wrong_rows());
    }
    live(c, seconds(10));
    uint64_t before = comparisons();
    live(c, seconds(5));
    expect(c, wrong_rows() == 0 && comparisons() == before, "equal tables stay so, and nobody compares them");
}

static void start_filled(struct story *c, unsigned count)
{
    start(c, count);
    for (struct program *p = programs; p < programs + program_count; p++) {
        fill(p);
        open_set(p);
    }
    live(c, seconds(3));
}

static void expect_copy_within(struct story *c, span time, size_t rows, size_t row_bytes, uint32_t bytes_per_second)
{
    prepare(c, 2, rows, UINT64_MAX);
    start(c, 2);
    latency(c, ms(50), 0);
    story_world(c)->options.link.bytes_per_second = bytes_per_second;
    fill(&programs[0]);
    for (struct program *p = programs; p < programs + program_count; p++) {
        p->table.padding = row_bytes;
        open_set(p);
    }
    expect_equal_within(c, time);
}

STORY(rows_fill_a_distant_link)
{
    expect_copy_within(c, seconds(5), 1000, 20000, 12500000);
}

STORY(scattered_differences_cross_a_distant_link_in_few_turns)
{
    prepare(c, 2, 200000, UINT64_MAX);
    start(c, 2);
    latency(c, ms(50), 0);
    for (struct program *p = programs; p < programs + program_count; p++) {
        fill(p);
        for (size_t key = (size_t)(p - programs); key < truth.keys; key += 40) {
            p->table.versions[key] = 0;
        }
        open_set(p);
    }
    expect_equal_within(c, seconds(10));
}

STORY(a_large_row_crosses_a_slow_link)
{
    expect_copy_within(c, seconds(20), 1, 1000000, 75000);
}

/* Each position has three replicas. The ranges end inside buckets, and the sums have different sizes. */
static void divide_into_shards(void)
{
    for (size_t i = 0; i < PROGRAMS; i += 2) {
        uint64_t border = rng_next(&chance);
        programs[i].options.range.last = border;
        programs[i + 1].options.range.first = border + 1;
        programs[i].options.expected_rows = 100;
        programs[i].options.replicas = programs[i + 1].options.replicas = 3;
    }
}

static void live_through_trouble(struct story *c)
{
    lose(c, 0.02);
    for (unsigned step = 0; step < 1200; step++) {
        struct program *p = &programs[rng_below(&chance, program_count)];
        uint64_t what = rng_below(&chance, 300), key = rng_below(&chance, truth.keys);
        p->slowness = p == programs && step % 400 > 200 ? seconds(3) : ms(20); /* so that syncs overlap */
        programs[1].bad_type = (enum hearsay_set_request_type)(step / 400);
        programs[1].bad_step = 97;
        programs[1].bad_count = step % 400 < 150 ? 20 : 0;
        programs[2].fails_all = step % 300 > 250 && step < 1000;
        if (p->set == 0 && what < 60) {
            host_of(c, p->node)->wall_ahead_ms += rng_below(&chance, 8000);
            revive(p);
        } else if (p->set != 0 && what < 3) {
            kill_program(p);
        } else if (what == 3) {
            cut(c, p->node, except(p->node));
        } else if (what < 12) {
            mend(c);
        } else {
            write_row(p, key, what % 3 == 0);
        }
        live(c, ms(100));
    }
    mend(c);
    lose(c, 0);
    programs[0].slowness = ms(20);
    for (struct program *p = programs; p < programs + program_count; p++) {
        if (p->set == 0) {
            revive(p);
        }
        join(c, p->node, from_to(1, program_count) & except(p->node));
    }
    expect_equal_within(c, seconds(180));
}

STORY(tables_become_equal_although_nodes_crash_rows_change_and_clocks_differ)
{
    prepare(c, 4, 2000, UINT64_MAX);
    start_filled(c, 4);
    live_through_trouble(c);
}

STORY(overlapping_shards_become_equal_in_the_same_trouble)
{
    prepare(c, PROGRAMS, 2000, UINT64_MAX);
    divide_into_shards();
    start_filled(c, PROGRAMS);
    live_through_trouble(c);
}

/* Each of two nodes divides the table into three shards of its own, and opens them at some moment. The second node begins empty. */
STORY(shards_with_unequal_borders_become_equal_in_any_order_of_opening)
{
    start(c, 2);
    for (unsigned round = 0; round < 6; round++) {
        prepare(c, PROGRAMS, 300, UINT64_MAX);
        rng_init(&chance, story_seed(c) * 100 + round);
        for (struct program *p = programs; p < programs + PROGRAMS; p += 3) {
            p[0].options.range.last = rng_next(&chance) / 2;
            p[1].options.range = (struct hearsay_range){p[0].options.range.last + 1, UINT64_MAX / 2 + 1 + rng_next(&chance) / 4};
            p[2].options.range.first = p[1].options.range.last + 1;
        }
        for (struct program *p = programs; p < programs + PROGRAMS; p++) {
            p->node = p < programs + 3 ? n1 : n2;
            p->options.replicas = 2;
            if (p->node == n1) {
                fill(p);
            }
        }

        for (unsigned opened = 0; opened < PROGRAMS;) {
            struct program *p = &programs[rng_below(&chance, PROGRAMS)];
            if (p->set == 0) {
                open_set(p);
                opened++;
                live(c, rng_below(&chance, 2) == 0 ? ms(50) : seconds(5));
            }
        }
        expect_equal_within(c, seconds(60));

        crash(c, everyone);
        restart(c, everyone);
        join(c, n2, n1);
        expect_converged_within(c, seconds(10));
    }
}

STORY(writes_that_are_on_their_way_start_no_comparison)
{
    prepare(c, PROGRAMS, 2000, UINT64_MAX);
    divide_into_shards();
    programs[1].node = n1; /* one node with two ranges, and one without a set */
    start_filled(c, PROGRAMS);
    for (size_t key = 0; key < truth.keys; key += 20) {
        expect(c, write_row(&programs[0], key, false) || write_row(&programs[1], key, false), "key %zu is written", key);
        live(c, ms(300));
        for (struct program *p = programs; p < programs + program_count; p++) {
            if (p->node != n1 && range_has(p->options.range, truth.positions[key])) {
                model_write(&p->table, key, truth.versions[key]);
            }
        }
    }
    expect(c, comparisons() == 0, "nobody has compared");
    expect(c, stats(&programs[0]).settled > truth.versions[truth.keys / 2] / 2, "moments settle meanwhile");
    expect(c, counters_of(c, n2)->drop_set_stranger == 0, "a member without sets gets no message about them");
}

STORY(moments_settle_although_the_roots_are_never_equal)
{
    prepare(c, 5, 1000, UINT64_MAX);
    start_filled(c, 5);
    for (size_t key = 0; key < truth.keys; key++) {
        write_row(&programs[key % 5], key, key % 2 == 0);
        live(c, ms(30));
    }
    for (struct program *p = programs; p < programs + program_count; p++) {
        expect(c, stats(p).settled > truth.versions[truth.keys / 2] / 2, "the writes of 15 s ago have settled");
    }
}

STORY(tombstones_wait_for_a_replica_that_nobody_remembers)
{
    prepare(c, 3, 100, UINT64_MAX);
    start_filled(c, 3);
    for (struct program *p = programs; p < programs + program_count; p++) {
        kill_program(p);
    }
    revive(&programs[0]);
    revive(&programs[1]);
    write_row(&programs[0], 7, true);
    live(c, seconds(30));
    expect(c, programs[1].table.versions[7] % 2 == 1, "the tombstone spreads and stays");
    revive(&programs[2]);
    expect_equal_within(c, seconds(30));
}

static void forget_after_two_minutes(struct story *, struct hearsay_options *options, unsigned)
{
    options->forget_after_ms = 120000;
}

STORY(moments_settle_although_some_holder_is_always_down)
{
    prepare(c, 5, 100, UINT64_MAX);
    start_with(c, 5, forget_after_two_minutes);
    for (struct program *p = programs; p < programs + program_count; p++) {
        p->options.replicas = 3;
        fill(p);
        open_set(p);
    }
    live(c, seconds(15));
    kill_program(&programs[4]);
    write_row(&programs[0], 7, true);
    live(c, seconds(70));
    kill_program(&programs[3]);
    write_row(&programs[0], 8, true);
    live(c, seconds(40));
    expect(c, programs[1].table.versions[7] % 2 == 1, "the first tombstone waits for the first holder");
    memset(programs[4].table.versions, 0, truth.keys * sizeof truth.versions[0]); /* it will come back empty */
    live(c, seconds(45));
    expect(c, programs[1].table.versions[7] == 0, "it goes when that holder is forgotten");
    expect(c, programs[1].table.versions[8] % 2 == 1, "the second tombstone waits for the second holder");
    revive(&programs[3]);
    revive(&programs[4]);
    expect_equal_within(c, seconds(60));
}

STORY(tombstones_wait_for_a_replica_whose_merges_fail)
{
    prepare(c, 2, 100, UINT64_MAX);
    start_filled(c, 2);
    programs[1].fails_merges = true;
    write_row(&programs[0], 7, true);
    live(c, seconds(30));
    expect(c, programs[0].table.versions[7] % 2 == 1 && stats(&programs[1]).requests_failed > 0, "the tombstone stays");
    programs[1].fails_merges = false;
    expect_equal_within(c, seconds(30));
}

STORY(a_slow_program_is_waited_for_and_a_stuck_one_holds_nobody_up)
{
    prepare(c, 3, 20, UINT64_MAX);
    start_filled(c, 3);
    programs[2].slowness = seconds(40);
    for (size_t key = 0; key < 5; key++) {
        write_row(&programs[0], key, false);
        live(c, seconds(30));
    }
    for (unsigned i = 0; i < 10 && stats(&programs[2]).comparisons == 0; i++) { /* chance may make every answer slow */
        live(c, seconds(40));
    }
    expect(c, stats(&programs[2]).comparisons > 0 && counters_of(c, n3)->drop_stream_timeout == 0, "no comparison runs out of time");
    programs[2].slowness = seconds(9999);
    for (size_t key = 5; key < 15; key++) {
        write_row(&programs[0], key, false);
        live(c, seconds(10));
    }
    live(c, seconds(70));
    expect(c, model_differences(&programs[1].table, &truth, MODEL_EVERYWHERE) == 0, "the others go on");
    programs[2].slowness = programs[2].answers_at = 0;
    expect_equal_within(c, seconds(10));
}

static void expect_arrival(struct story *c, const struct program *p, size_t key, span time)
{
    for (span end = time_of(c) + time; p->table.versions[key] != truth.versions[key]; live(c, ms(50))) {
        expect(c, time_of(c) < end, "key %zu reaches program %u in time", key, (unsigned)(p - programs) + 1);
    }
}

/* Is this in the list of problems of one of these nodes? */
static bool has_problem(nodes who, const char *text)
{
    for (unsigned i = 1; i <= PROGRAMS; i++) {
        const struct hearsay_problem *problem = NULL;
        while ((who & n(i)) != 0 && (problem = hearsay_problems_next(problems[i], problem)) != NULL) {
            if (strstr(problem->text, text) != NULL) {
                return true;
            }
        }
    }
    return false;
}

STORY(a_bad_row_holds_up_no_other_and_is_named)
{
    static const char *const verbs[] = {"list", "read", "merge"};
    start(c, 3);
    for (enum hearsay_set_request_type type = HEARSAY_SET_LIST; type <= HEARSAY_SET_MERGE; type++) {
        struct program *ill = &programs[type == HEARSAY_SET_MERGE];
        char text[128];
        prepare(c, 3, 300, UINT64_MAX);
        ill->bad_type = type;
        ill->bad_first = 101;
        ill->bad_step = 1;
        ill->bad_count = 2;
        for (struct program *p = programs; p < programs + program_count; p++) {
            fill(p);
            open_set(p);
        }
        live(c, seconds(3));
        for (size_t key = 0; key < 200; key++) {
            write_row(&programs[0], key, key == 0);
        }
        live(c, seconds(8));
        expect(c, model_differences(&programs[1].table, &truth, MODEL_EVERYWHERE) == 2, "all but the bad rows arrive (%s)", verbs[type]);
        uint64_t failed = stats(ill).requests_failed;
        live(c, seconds(60));
        expect(c, stats(ill).requests_failed - failed < 20, "a known bad row is seldom tried");
        expect(c, programs[0].table.versions[0] != 0 && programs[2].table.versions[0] != 0, "nothing settles");
        snprintf(text, sizeof text, "Member n%d cannot %s the row at position %" PRIu64 " of the set orders", ill == programs ? 1 : 2,
                 verbs[type], truth.positions[102]);
        expect(c, has_problem(ill->node, text), "its list of problems says: %s", text);
        expect(c, type == HEARSAY_SET_LIST || has_problem(n3, text) || has_problem((n1 | n2) & except(ill->node), text),
               "so does a peer's");
        ill->bad_count = 0;
        expect_equal_within(c, seconds(40));
        for (struct program *p = programs; p < programs + program_count; p++) {
            GIVES(c, hearsay_set_close(AT(p), p->set), HEARSAY_OK);
        }
    }
}

STORY(more_bad_rows_than_a_set_remembers_hold_up_no_other)
{
    prepare(c, 2, 1000, UINT64_MAX);
    start_filled(c, 2);
    for (size_t i = 0; i < 2; i++) {
        programs[i].bad_type = i == 0 ? HEARSAY_SET_READ : HEARSAY_SET_MERGE;
        programs[i].bad_first = i;
        programs[i].bad_step = 10;
        programs[i].bad_count = 100;
    }
    for (size_t key = 0; key < truth.keys; key++) {
        write_row(&programs[0], key, false);
    }
    live(c, seconds(20));
    expect(c, wrong_rows() == 200, "only the bad rows are missing, not %zu", wrong_rows());
}

STORY(a_storage_that_is_down_is_not_taken_for_empty)
{
    prepare(c, 2, 500, 1023);
    programs[0].options.range.last = programs[1].options.range.last = 1023;
    programs[1].fails_all = true;
    start_filled(c, 2);
    live(c, seconds(10));
    expect(c, !stats(&programs[1]).is_ready && has_problem(n2, "cannot list"), "the set waits, and says why");
    programs[1].fails_all = false;
    expect_equal_within(c, 0);
    expect(c, stats(&programs[1]).rows == truth.keys && stats(&programs[1]).rows_in == 0, "it finds all its rows");
}

STORY(a_slow_replica_delays_no_healthy_one_and_is_named)
{
    static const unsigned answers_ms[] = {100, 700, 15000};
    prepare(c, 3, 5000, UINT64_MAX);
    start_filled(c, 3);
    for (size_t i = 0; i < 3; i++) {
        programs[2].always_slow = ms(answers_ms[i]);
        for (size_t key = 100; key < truth.keys; key += 7) { /* so that the slow one has much to do */
            write_row(&programs[0], key, false);
        }
        for (size_t key = 0; key < 12; key++) {
            write_row(&programs[key % 2], key, false);
            expect_arrival(c, &programs[1 - key % 2], key, seconds(4));
        }
    }
    expect(c, has_problem(n3, "Member n3 takes more than 5 s"), "it names itself");
    expect(c, has_problem(n1, "Member n3 takes more") || has_problem(n2, "Member n3 takes more"), "a peer names it");
    programs[2].always_slow = programs[2].answers_at = 0;
    expect_equal_within(c, seconds(20));
}

STORY(a_slow_member_with_many_sets_leaves_room_for_others)
{
    prepare(c, 2, 100, UINT64_MAX);
    start_filled(c, 3);
    for (uint32_t i = 0, id; i < 2 * 40; i++) { /* n1 and n3 differ in 40 sets, and then answer no request for them */
        struct host *host = host_of(c, i % 2 == 0 ? n1 : n3);
        struct hearsay_set_options options = {"other", {i / 2, i / 2}, .expected_rows = 1};
        struct hearsay_set_request request;
        GIVES(c, hearsay_set_open(host->node, host_now(host), &options, &id), HEARSAY_OK);
        expect(c, hearsay_set_next_request(host->node, &request), "the set lists its rows");
        GIVES(c, hearsay_set_answer(host->node, host_now(host), id, &(struct hearsay_row){i / 2, .fingerprint = 1 + i % 2}, 1, true),
              HEARSAY_OK);
        host_drain(host);
    }
    live(c, seconds(5));
    for (size_t key = 0; key < 5; key++) {
        write_row(&programs[0], key, false);
        expect_arrival(c, &programs[1], key, seconds(4));
    }
}

STORY(an_empty_node_gets_each_row_once)
{
    static const struct {
        size_t keys, padding;
        uint64_t mask;
    } tables[] = {{20000, 0, UINT64_MAX}, {5000, 100, 1}, {4, HEARSAY_ROW_MAX - 16, 3}};
    start(c, 3);
    for (size_t i = 0; i < 3; i++) {
        prepare(c, 3, tables[i].keys, tables[i].mask);
        fill(&programs[0]);
        fill(&programs[1]);
        for (struct program *p = programs; p < programs + program_count; p++) {
            p->table.padding = tables[i].padding;
            open_set(p);
        }
        expect_equal_within(c, seconds(30));
        expect(c, stats(&programs[2]).rows_in == tables[i].keys, "%zu rows arrive", tables[i].keys);
        for (struct program *p = programs; p < programs + program_count; p++) {
            GIVES(c, hearsay_set_close(AT(p), p->set), HEARSAY_OK);
        }
    }
}

STORY(saved_sums_spare_the_listing_and_the_rescan_finds_damage)
{
    static uint8_t saved[8192];
    struct program *p = &programs[1];
    prepare(c, 2, 3000, UINT64_MAX);
    start_filled(c, 2);
    p->options.saved.data = saved;
    GIVES(c, hearsay_set_save(host_of(c, n2)->node, p->set, saved, sizeof saved, &p->options.saved.size), HEARSAY_OK);
    kill_program(p);
    p->table.listed = p->table.versions[1234] = 0;
    p->options.rescan_ms = 100000;
    revive(p);
    live(c, seconds(5));
    expect(c, p->table.listed == 0 && stats(p).peers_equal == 1, "the saved sums are believed");
    expect_equal_within(c, seconds(105));
    expect(c, stats(p).buckets_corrected == 1 && stats(p).rows_in == 1, "one row is repaired");
}

STORY(sums_recover_from_wrong_reports)
{
    prepare(c, PROGRAMS, 2000, UINT64_MAX);
    divide_into_shards();
    start_filled(c, PROGRAMS);
    for (struct program *p = programs; p < programs + program_count; p++) {
        report(p, p->options.range.first, 0, rng_next(&chance), 0);
        report(p, p->options.range.last, rng_next(&chance), 0, 0);
    }
    expect_equal_within(c, 0);
}

STORY(holders_find_each_other_in_a_large_cluster)
{
    prepare(c, 2, 100, UINT64_MAX);
    programs[1].node = n(50);
    start_filled(c, 50);
    expect(c, stats(&programs[0]).peers_equal == 1, "they know each other");
    GIVES(c, hearsay_set_close(AT(&programs[1]), programs[1].set), HEARSAY_OK);
    programs[1].set = 0;
    live(c, seconds(3));
    expect(c, stats(&programs[0]).peers == 0, "a closed set is no replica");
}

STORY(wrong_use_of_a_set_is_refused)
{
    struct program *p = programs;
    struct hearsay_set_options other = {.name = "other", .saved.size = 1};
    uint32_t id;
    prepare(c, 1, 10, UINT64_MAX);
    p->options.range.first = 1;
    start_filled(c, 1);
    GIVES(c, hearsay_set_open(AT(p), &p->options, &id), HEARSAY_ERR_RANGE);
    GIVES(c, hearsay_set_open(AT(p), &(struct hearsay_set_options){.name = NULL}, &id), HEARSAY_ERR_NAME);
    GIVES(c, hearsay_set_open(AT(p), &other, &id), HEARSAY_ERR_NULL);
    other.saved = bytes_of_string("no sums");
    GIVES(c, hearsay_set_open(AT(p), &other, &id), HEARSAY_ERR_MALFORMED);
    GIVES(c, hearsay_set_change(AT(p), p->set, 0, 0, 1, 0), HEARSAY_ERR_RANGE);
    GIVES(c, hearsay_set_change(AT(p), p->set + HEARSAY_SETS_MAX, 1, 0, 1, 0), HEARSAY_ERR_UNKNOWN_SET);
    GIVES(c, hearsay_set_answer(AT(p), p->set, NULL, 1, true), HEARSAY_ERR_NULL);
    GIVES(c, hearsay_set_save(host_of(c, n1)->node, p->set, NULL, 1, &other.saved.size), HEARSAY_ERR_NULL);
    for (uint64_t i = 1; i <= HEARSAY_SETS_MAX; i++) {
        other = (struct hearsay_set_options){.name = "other", .range = {i, i}};
        GIVES(c, hearsay_set_open(AT(p), &other, &id), i < HEARSAY_SETS_MAX ? HEARSAY_OK : HEARSAY_ERR_TOO_LARGE);
    }
    GIVES(c, hearsay_set_save(host_of(c, n1)->node, id, NULL, 0, &other.saved.size), HEARSAY_ERR_BUSY);
    GIVES(c, hearsay_set_answer(AT(p), id, NULL, 0, true), HEARSAY_OK);
    GIVES(c, hearsay_set_answer(AT(p), id, NULL, 0, true), HEARSAY_ERR_NOT_ASKED);
}

static void grace_of_two_minutes(struct story *c, struct hearsay_options *options, unsigned number)
{
    (void)c, (void)number;
    options->set_grace_ms = 120000;
}

/* Three of four programs hold the set. The third goes, the fourth stands in for it, and a row is deleted. */
static void delete_beside_a_stand_in(struct story *c, amend_options *amend, bool leaves)
{
    prepare(c, 4, 100, UINT64_MAX);
    start_with(c, 4, amend);
    for (struct program *p = programs; p < programs + 4; p++) {
        p->options.replicas = 3;
    }
    for (struct program *p = programs; p < programs + 3; p++) {
        fill(p);
        open_set(p);
    }
    live(c, seconds(15));

    if (leaves) {
        leave(c, n3);
        advance(c, seconds(3));
    }
    kill_program(&programs[2]);
    live(c, seconds(10));
    open_set(&programs[3]);
    live(c, seconds(5));
    write_row(&programs[0], 7, true);
    live(c, seconds(30));
}

STORY(a_stand_in_keeps_the_tombstones_that_the_other_holders_keep)
{
    delete_beside_a_stand_in(c, NULL, false);
    expect(c, programs[3].table.versions[7] % 2 == 1, "the stand-in has the tombstone");
    uint64_t rows = stats(&programs[3]).rows_in;
    live(c, seconds(30));
    expect(c, stats(&programs[3]).rows_in == rows, "repair is at rest");
}

STORY(a_grace_time_protects_deletes_from_an_owner_that_left_and_returns)
{
    delete_beside_a_stand_in(c, grace_of_two_minutes, true);
    revive(&programs[2]);
    live(c, seconds(30));
    for (struct program *p = programs; p < programs + 4; p++) {
        expect(c, p->table.versions[7] % 2 == 1, "all have the tombstone");
    }
    live(c, seconds(90));
    expect(c, wrong_rows() == 0, "it goes after the grace time");
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
