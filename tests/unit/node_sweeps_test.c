/* SPDX-License-Identifier: MIT
 *
 * Failing allocations in messages, sets, items and hubs. Each task runs twice for every allocation that its nodes make: once with that one
 * failing, and once with all failing for the next second. The task must still end well, no promise may be broken, and nothing may leak.
 * node_memory_test.c does the same for membership and events.
 */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <setjmp.h>
#include <cmocka.h>

#include "../lib/allocator_counting.h"
#include "../repair/model.h"
#include "sim/world/host.h"
#include <hearsay/items.h>

#include <stdio.h>
#include <string.h>

#define NODES 3
#define STEP_US 20000
#define SPELL_US 1000000
#define PATIENCE_US 300000000

/* Lets time pass until the condition holds. */
#define AWAIT(condition)                                                                                                                   \
    for (uint64_t until = trial.world->now + PATIENCE_US; !(condition); step())                                                            \
    EXPECT(trial.world->now < until && #condition)

/* Repeats a call for as long as it lacks memory. */
#define INSIST(call) AWAIT(has_succeeded(call))

#define EXPECT(condition) expect(condition, #condition, __LINE__)
#define AT(host) (host)->node, host_now(host)

struct plan {
    void (*task)(void);
    void (*on_event)(struct host *host, const struct hearsay_event *event);
    enum topology_kind topology;
    enum hearsay_personality protocol;
    uint32_t hubs;
};

static struct trial {
    const struct plan *plan;
    struct world *world;
    struct host *hosts[NODES];
    struct allocator_counting memory; /* of all nodes */
    size_t failing;                   /* counted from the start of the task; 0 = none */
    bool is_spell;
    uint64_t spell_ends_at;
} trial;

static uint8_t content[HEARSAY_PIECE_BYTES];

static void expect(bool is_so, const char *claim, int line)
{
    if (!is_so) {
        fail_msg("line %d, when allocation %zu fails%s: %s", line, trial.failing, trial.is_spell ? " and all for a second" : "", claim);
    }
}

static bool has_succeeded(hearsay_err err)
{
    expect(err == HEARSAY_OK || err == HEARSAY_ERR_NO_MEMORY, hearsay_err_text(err), __LINE__);
    return err == HEARSAY_OK;
}

static void step(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        host_drain(trial.hosts[i]);
    }
    world_run(trial.world, trial.world->now + STEP_US);

    if (trial.memory.failures > 0 && trial.spell_ends_at == 0) {
        trial.spell_ends_at = trial.world->now + SPELL_US;
    } else if (trial.memory.failures > 0 && trial.world->now >= trial.spell_ends_at) {
        trial.memory.fail_from = 0;
    }
}

/* ---- the cluster ---- */

static void on_event(void *, struct host *host, const struct hearsay_event *event)
{
    if (trial.plan->on_event != NULL) {
        trial.plan->on_event(host, event);
    }
}

static void start_nodes(void)
{
    struct world_options world = world_options_quiet(1);
    world.link.latency_us = 1000;
    world.topology = (struct topology){trial.plan->topology, trial.plan->hubs};
    world.on_event = on_event;
    trial.world = world_create(&world);

    struct hearsay_options options;
    hearsay_options_lan(&options);
    hearsay_options_protocol(&options, trial.plan->protocol);
    options.allocator = allocator_counting_of(&trial.memory);
    options.compression = 0;
    options.items = 1;

    for (unsigned i = 0; i < NODES; i++) {
        trial.hosts[i] = host_create(trial.world, (const char[]){'n', (char)('1' + i), '\0'});
        assert_int_equal(host_start(trial.hosts[i], &options), HEARSAY_OK);
    }
}

static bool do_all_know_each_other(void)
{
    for (unsigned i = 0; i < NODES; i++) {
        struct hearsay_stats stats;
        hearsay_get_stats(trial.hosts[i]->node, &stats);
        if (stats.alive != NODES) {
            return false;
        }
    }
    return true;
}

/* Like an agent, each node tries again until it has met the others. */
static void meet(void)
{
    struct hearsay_target first = {.address = world_address(trial.hosts[0]->place)};

    for (unsigned round = 0; !do_all_know_each_other(); round++) {
        EXPECT(round < 20);
        for (unsigned i = 1; i < NODES; i++) {
            INSIST(hearsay_join(AT(trial.hosts[i]), &first, 1, false, NULL));
        }

        uint64_t retry_at = trial.world->now + 5000000;
        AWAIT(do_all_know_each_other() || trial.world->now > retry_at);
    }
}

/* Returns the number of allocations of the task. With hubs, the joins are part of it. */
static size_t run_trial(const struct plan *plan, size_t failing, bool is_spell)
{
    trial = (struct trial){.plan = plan, .failing = failing, .is_spell = is_spell, .memory.fail_once = !is_spell};
    start_nodes();
    if (plan->topology == TOPOLOGY_MESH) {
        meet();
    }

    size_t before = trial.memory.calls;
    trial.memory.fail_from = failing == 0 ? 0 : before + failing;
    meet();
    plan->task();

    size_t calls = trial.memory.calls - before;
    world_destroy(trial.world);
    EXPECT(trial.memory.blocks == 0);
    EXPECT((trial.memory.failures > 0) == (failing > 0));
    return calls;
}

static void sweep(const struct plan *plan)
{
    size_t calls = run_trial(plan, 0, false);
    assert_true(calls > 10);

    for (size_t failing = 1; failing <= calls; failing++) {
        (void)run_trial(plan, failing, false);
        (void)run_trial(plan, failing, true);
    }
}

/* ---- messages: each arrives whole, in order and at most once, and is confirmed only if it has arrived ---- */

#define LETTERS_MAX 64

static struct post {
    struct letter {
        uint32_t ticket, outcomes;
        size_t size;
        bool has_arrived, is_confirmed;
    } letters[LETTERS_MAX]; /* by their first byte */
    unsigned sent, open, lost, next_at[NODES];
} post;

static void on_letter(struct host *host, const struct hearsay_event *event)
{
    if ((event->type == HEARSAY_DIRECT_MESSAGE || event->type == HEARSAY_MESSAGE) && event->payload.size > 0) {
        unsigned number = event->payload.data[0];
        EXPECT(number < post.sent && number >= post.next_at[host->number]);
        EXPECT(event->payload.size == post.letters[number].size);
        EXPECT(memcmp(event->payload.data + 1, content + 1, event->payload.size - 1) == 0);
        post.letters[number].has_arrived = true;
        post.next_at[host->number] = number + 1;
    }

    for (unsigned i = 0; event->type == HEARSAY_MESSAGE_DONE && i < post.sent; i++) {
        struct letter *letter = &post.letters[i];
        if (letter->ticket == event->ticket) {
            EXPECT(++letter->outcomes == 1);
            letter->is_confirmed = event->is_ok;
            post.open--;
        }
    }
}

static const struct letter *send_letter(const char *to, size_t size)
{
    struct letter *letter = &post.letters[post.sent];
    EXPECT(post.sent < LETTERS_MAX);
    content[0] = (uint8_t)post.sent;
    letter->size = size;
    INSIST(hearsay_send_reliable(AT(trial.hosts[1]), to, content, size, &letter->ticket));

    post.sent++;
    post.open++;
    return letter;
}

/* An outcome is lost, and counted, if there is no memory for it. tests/limits/events_test.c pins that. */
static void await_outcomes(void)
{
    uint64_t given_up_at = trial.world->now + 60000000;
    AWAIT(post.open == post.lost || trial.world->now > given_up_at);

    EXPECT(post.open <= hearsay_counters(trial.hosts[1]->node)->drop_no_memory);
    post.lost = post.open;
}

static void exchange_messages(void)
{
    const char *owners[NODES];
    AWAIT(hearsay_owners(trial.hosts[1]->node, hearsay_string("job"), NULL, owners, NODES) == NODES);
    INSIST(hearsay_send_best_effort(AT(trial.hosts[1]), owners[0], NULL, 0));

    post = (struct post){.sent = 0};
    for (size_t size = 4; size <= 40000; size *= 100) {
        (void)send_letter("n1", size);
        (void)send_letter("n3", size);
    }
    (void)send_letter("n2", 10);
    await_outcomes();

    /* The way is open again as soon as there is memory. */
    for (bool has_arrived = false; !has_arrived;) {
        const struct letter *letter = send_letter("n3", 10);
        uint64_t retry_at = trial.world->now + SPELL_US;
        AWAIT(letter->has_arrived || trial.world->now > retry_at);
        await_outcomes();
        has_arrived = letter->has_arrived;
    }

    /* memberlist's protocol has no receipts. */
    for (unsigned i = 0; i < post.sent && trial.plan->protocol == HEARSAY_SERF; i++) {
        EXPECT(post.letters[i].has_arrived || !post.letters[i].is_confirmed);
    }
}

static void messages(void **)
{
    sweep(&(struct plan){exchange_messages, on_letter, TOPOLOGY_MESH, HEARSAY_SERF, 0});
}

static void messages_in_memberlists_protocol(void **)
{
    sweep(&(struct plan){exchange_messages, on_letter, TOPOLOGY_MESH, HEARSAY_MEMBERLIST, 0});
}

static void hubs_behind_nat(void **)
{
    sweep(&(struct plan){exchange_messages, on_letter, TOPOLOGY_NAT, HEARSAY_SERF, 1});
}

static void hubs_for_clients(void **)
{
    sweep(&(struct plan){exchange_messages, on_letter, TOPOLOGY_CLIENTS, HEARSAY_SERF, 1});
}

static void hubs_in_a_pair(void **)
{
    sweep(&(struct plan){exchange_messages, on_letter, TOPOLOGY_NAT, HEARSAY_SERF, 2});
}

/* ---- sets: the tables become equal, and no row is lost ---- */

#define ROWS 90

static struct replica {
    struct host *host;
    struct model table;
    uint32_t set;
} replicas[NODES];

static void report_change(void *user, uint64_t position, uint64_t before, uint64_t after, uint64_t moment)
{
    struct replica *r = user;
    EXPECT(hearsay_set_change(AT(r->host), r->set, position, before, after, moment) == HEARSAY_OK);
}

static uint64_t version_of(size_t key)
{
    return 2 * (key + 1);
}

static bool serve_requests_until_settled(void)
{
    bool is_done = true;
    for (struct replica *r = replicas; r < replicas + NODES; r++) {
        for (struct hearsay_set_request request; hearsay_set_next_request(r->host->node, &request);) {
            size_t count = model_answer(&r->table, &request);
            INSIST(hearsay_set_answer(AT(r->host), request.set, r->table.rows, count, true));
        }

        size_t lacking = 0;
        for (size_t key = 0; key < ROWS; key++) {
            lacking += r->table.versions[key] != version_of(key);
        }
        EXPECT(lacking == 0 || r->table.settled == 0);
        is_done &= lacking == 0 && r->table.settled > 0;
    }
    return is_done;
}

static void replicate_a_set(void)
{
    struct hearsay_set_options options = {"orders", MODEL_EVERYWHERE, .expected_rows = ROWS, .replicas = NODES};
    for (unsigned i = 0; i < NODES; i++) {
        struct replica *r = &replicas[i];
        r->host = trial.hosts[i];
        model_init(&r->table, ROWS, 1, UINT64_MAX);
        r->table.on_change = report_change;
        r->table.user = r;
        for (size_t key = i; key < ROWS; key += NODES) {
            r->table.versions[key] = version_of(key);
        }
        INSIST(hearsay_set_open(AT(r->host), &options, &r->set));
    }

    AWAIT(serve_requests_until_settled());
    for (struct replica *r = replicas; r < replicas + NODES; r++) {
        model_deinit(&r->table);
    }
    EXPECT(hearsay_set_close(AT(replicas[0].host), replicas[0].set) == HEARSAY_OK);
}

static void sets(void **)
{
    sweep(&(struct plan){replicate_a_set, NULL, TOPOLOGY_MESH, HEARSAY_SERF, 0});
}

/* ---- items: each node gets all pieces, and is told so ---- */

#define ITEM "1111111111111111111111111111111111111111111111111111111111111111"
#define ITEM_BYTES (2 * HEARSAY_PIECE_BYTES + 100)
#define ALL_PIECES 7
#define JOBS_MAX 64

static struct folder {
    struct job {
        enum hearsay_event_type type;
        uint32_t ticket, piece;
    } jobs[JOBS_MAX];
    unsigned job_count;
    uint8_t stored; /* a bit for each piece */
    bool is_kept;
} folders[NODES];

static size_t size_of_piece(uint32_t piece)
{
    return piece < 2 ? HEARSAY_PIECE_BYTES : 100;
}

static void on_piece(struct host *host, const struct hearsay_event *event)
{
    struct folder *f = &folders[host->number];
    if (event->type == HEARSAY_PIECE_WRITE) {
        EXPECT(event->payload.size == size_of_piece((uint32_t)event->change));
        EXPECT(memcmp(event->payload.data, content, event->payload.size) == 0);
    }
    if (event->type == HEARSAY_PIECE_WRITE || event->type == HEARSAY_PIECE_READ || event->type == HEARSAY_PIECES_WHOLE) {
        EXPECT(f->job_count < JOBS_MAX);
        f->jobs[f->job_count++] = (struct job){event->type, event->ticket, (uint32_t)event->change};
    }
}

static void do_job(struct host *host, struct folder *f, struct job job)
{
    bool is_manifest = job.piece == HEARSAY_PIECE_MANIFEST;
    if (job.type == HEARSAY_PIECES_WHOLE) {
        EXPECT(f->stored == ALL_PIECES && hearsay_item_accept(AT(host), ITEM) == HEARSAY_OK);
        f->is_kept = true;
        return;
    }
    if (job.type == HEARSAY_PIECE_READ) {
        EXPECT(is_manifest || (f->stored >> job.piece & 1) != 0);
        EXPECT(hearsay_piece_done(AT(host), job.ticket, true, content, size_of_piece(job.piece)) == HEARSAY_OK);
        return;
    }

    if (!is_manifest) {
        f->stored |= (uint8_t)(1U << job.piece);
    } else if (!has_succeeded(hearsay_item_add(AT(host), ITEM, ITEM_BYTES, &f->stored, 1, false))) {
        EXPECT(hearsay_item_drop(AT(host), ITEM, HEARSAY_DROP_FOR_NOW) == HEARSAY_OK);
    }
    EXPECT(hearsay_piece_done(AT(host), job.ticket, true, NULL, 0) == HEARSAY_OK);
}

static bool do_jobs_until_all_keep_it(void)
{
    bool is_done = true;
    for (unsigned i = 0; i < NODES; i++) {
        struct folder *f = &folders[i];
        for (unsigned k = 0; k < f->job_count; k++) {
            do_job(trial.hosts[i], f, f->jobs[k]);
        }
        f->job_count = 0;
        is_done &= f->is_kept;
    }
    return is_done;
}

static void send_an_item(void)
{
    memset(folders, 0, sizeof folders);
    folders[0] = (struct folder){.stored = ALL_PIECES, .is_kept = true};
    INSIST(hearsay_item_add(AT(trial.hosts[0]), ITEM, ITEM_BYTES, &folders[0].stored, 1, false));
    AWAIT(do_jobs_until_all_keep_it());
}

static void items(void **)
{
    sweep(&(struct plan){send_an_item, on_piece, TOPOLOGY_MESH, HEARSAY_SERF, 0});
}

/* The argument is a pattern for the names of the tests. */
int main(int count, char **words)
{
    if (count > 1) {
        cmocka_set_test_filter(words[1]);
    }
    for (size_t i = 0; i < sizeof content; i++) {
        content[i] = (uint8_t)(i % 251);
    }

    const struct CMUnitTest tests[] = {
        cmocka_unit_test(messages),        cmocka_unit_test(messages_in_memberlists_protocol),
        cmocka_unit_test(hubs_behind_nat), cmocka_unit_test(hubs_for_clients),
        cmocka_unit_test(hubs_in_a_pair),  cmocka_unit_test(sets),
        cmocka_unit_test(items),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
