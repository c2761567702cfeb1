/* SPDX-License-Identifier: MIT
 *
 * The rules of examples/shards on the core: layouts name the holders, sets repair within one layout, and requests need a quorum of the old
 * and of the new owners. Clients write, delete and read all the time. No read is stale, no row is lost or returns, and no tombstone stays.
 *
 * Sets talk over the simulated network. A client's request is a direct call, which fails across a partition and also by chance. Each
 * member learns a layout at a time of its own.
 */
#include "../lib/story.h"

#include "core/base/rng.h"
#include "tests/repair/model.h"

#include <stdio.h>
#include <string.h>

#define MEMBERS 8
#define SHARDS 4
#define KEYS 96 /* in each shard */
#define HOT_KEYS 8
#define REPLICAS 3
#define QUORUM 2
#define SHARD_WIDTH (UINT64_MAX / SHARDS + 1)
#define STEP ms(50)
#define ALL from_to(1, MEMBERS)

struct layout {
    unsigned number;
    nodes old, new, gone;
};

struct shard {
    struct member *member;
    struct model table; /* it survives crashes */
    uint32_t set;       /* 0 = not open */
    uint64_t goal;
};

struct member {
    nodes node;
    struct layout layout;
    span learns_at;
    struct shard shards[SHARDS];
};

/* What the clients know of a key, as versions of model.h. */
struct outcome {
    uint64_t acknowledged, last_delete;
};

static struct {
    struct story *story;
    struct rng chance;
    struct member members[MEMBERS];
    struct layout newest;
    nodes running, far;   /* far: cut off from the operator */
    unsigned handed_over; /* shards, as bits */
    struct outcome outcomes[SHARDS][KEYS];
    nodes owners[SHARDS][1U << MEMBERS]; /* a cache, by the names of a layout */
    uint64_t last_moment;
    unsigned deletes;
    bool has_load;
} store;

#define EACH_MEMBER(m, who)                                                                                                                \
    for (struct member * (m) = store.members; (m) < store.members + MEMBERS; (m)++)                                                        \
        if (((m)->node & (who)) != 0)
#define AT(m) host_of(store.story, (m)->node)->node, host_now(host_of(store.story, (m)->node))
#define SUCCEEDS(call) expect(store.story, (call) == HEARSAY_OK, "%s succeeds", #call)

static uint64_t below(uint64_t limit)
{
    return rng_below(&store.chance, limit);
}

static unsigned count_of(nodes who)
{
    return (unsigned)__builtin_popcountll(who);
}

static nodes one_of(nodes who)
{
    for (uint64_t skipped = below(count_of(who)); skipped > 0; skipped--) {
        who &= who - 1;
    }
    return who & ~(who - 1);
}

/* ---- layouts ---- */

static nodes rank_owners(unsigned shard, nodes among)
{
    static const char *const names[MEMBERS] = {"n1", "n2", "n3", "n4", "n5", "n6", "n7", "n8"};
    const char *candidates[MEMBERS], *chosen[REPLICAS];
    uint64_t key = story_seed(store.story) * SHARDS + shard;
    size_t total = 0;
    EACH_MEMBER (m, among) {
        candidates[total++] = names[m - store.members];
    }

    nodes found = nobody;
    size_t count =
        hearsay_owners_among((struct hearsay_bytes){(const uint8_t *)&key, sizeof key}, candidates, NULL, total, chosen, REPLICAS);
    for (size_t i = 0; i < count; i++) {
        found |= n((unsigned)(chosen[i][1] - '0'));
    }
    return found;
}

static nodes owners(unsigned shard, nodes among)
{
    if (store.owners[shard][among] == nobody) {
        store.owners[shard][among] = rank_owners(shard, among);
    }
    return store.owners[shard][among];
}

static nodes keepers(const struct layout *layout, unsigned shard)
{
    return owners(shard, layout->old) & except(layout->gone);
}

static nodes holders(const struct layout *layout, unsigned shard)
{
    return keepers(layout, shard) | owners(shard, layout->new);
}

static void open_sets(struct member *m)
{
    char name[32];
    snprintf(name, sizeof name, "rows/%u", m->layout.number);
    for (unsigned number = 0; number < SHARDS; number++) {
        struct shard *s = &m->shards[number];
        nodes all = holders(&m->layout, number);
        struct hearsay_range range = {number * SHARD_WIDTH, number * SHARD_WIDTH + SHARD_WIDTH - 1};
        s->set = 0;
        s->goal = s->table.settled = 0;
        if ((all & m->node) != 0) {
            SUCCEEDS(hearsay_set_open(AT(m), &(struct hearsay_set_options){name, range, .expected_rows = KEYS, .replicas = count_of(all)},
                                      &s->set));
        }
    }
    host_drain(host_of(store.story, m->node));
}

static void take(struct member *m, struct layout layout)
{
    if (layout.number <= m->layout.number) {
        return;
    }
    for (unsigned number = 0; number < SHARDS; number++) {
        struct shard *s = &m->shards[number];
        if (s->set != 0) {
            SUCCEEDS(hearsay_set_close(AT(m), s->set));
        }
        if ((keepers(&layout, number) & m->node) == 0) {
            memset(s->table.versions, 0, KEYS * sizeof *s->table.versions);
        }
    }
    m->layout = layout;
    open_sets(m);
}

static void publish(nodes old, nodes new, nodes gone)
{
    store.newest = (struct layout){store.newest.number + 1, old, new, gone};
    store.handed_over = 0;
    EACH_MEMBER (m, ALL) {
        m->learns_at = time_of(store.story) + below(seconds(5));
    }
}

static bool is_moving(void)
{
    return store.newest.old != store.newest.new;
}

static void finish_move(void)
{
    bool is_done = is_moving();
    for (unsigned number = 0; number < SHARDS && is_moving(); number++) {
        EACH_MEMBER (m, store.running & except(store.far)) {
            const struct shard *s = &m->shards[number];
            if (m->layout.number == store.newest.number && s->goal != 0 && s->table.settled >= s->goal) {
                store.handed_over |= 1U << number;
            }
        }
        is_done &= (store.handed_over >> number & 1U) != 0 || owners(number, store.newest.old) == owners(number, store.newest.new);
    }
    if (is_done) {
        publish(store.newest.new, store.newest.new, nobody);
    }
}

/* ---- repair ---- */

static void report(void *user, uint64_t position, uint64_t before, uint64_t after, uint64_t moment)
{
    struct shard *s = user;
    SUCCEEDS(hearsay_set_change(AT(s->member), s->set, position, before, after, moment));
}

static void serve(struct member *m)
{
    struct host *host = host_of(store.story, m->node);
    struct hearsay_set_request request;
    while (hearsay_set_next_request(host->node, &request)) {
        struct shard *s = m->shards;
        while (s->set != request.set) {
            s++;
        }
        if (request.type == HEARSAY_SET_SETTLED && s->goal == 0) {
            s->goal = hearsay_set_moment(AT(m));
        }
        size_t count = model_answer(&s->table, &request);
        SUCCEEDS(hearsay_set_answer(AT(m), s->set, s->table.rows, count, true));
        host_drain(host);
    }
}

/* ---- clients ---- */

static bool is_row(uint64_t version)
{
    return version != 0 && version % 2 == 0;
}

static void expect_current(unsigned shard, size_t key, uint64_t version, const char *where)
{
    const struct outcome *o = &store.outcomes[shard][key];
    bool may_be_deleted = !is_row(o->acknowledged) || o->last_delete > o->acknowledged;
    const char *fault = !is_row(o->acknowledged) ? "is back" : is_row(version) ? "is stale" : "is lost";
    expect(store.story, is_row(version) ? version >= o->acknowledged : may_be_deleted, "%s is right, but key %zu of shard %u %s", where,
           key, shard, fault);
}

/* Returns those of `asked` that serve a request under this layout. Whoever is behind takes the other's, half of the time. */
static nodes reach(struct member *coordinator, struct layout layout, nodes asked)
{
    nodes side = (coordinator->node & store.far) != 0 ? store.far : except(store.far), served = nobody;
    EACH_MEMBER (m, asked & side & store.running) {
        if (below(10) == 0) {
            continue;
        }
        if (below(2) == 0) {
            take(m, layout);
            take(coordinator, m->layout);
        }
        served |= m->layout.number == layout.number ? m->node : nobody;
    }
    return served;
}

static bool is_quorum(const struct layout *layout, unsigned shard, nodes served)
{
    return count_of(served & owners(shard, layout->old)) >= QUORUM && count_of(served & owners(shard, layout->new)) >= QUORUM;
}

static struct member *any_coordinator(void)
{
    return &store.members[__builtin_ctzll(one_of(store.running))];
}

static nodes write_at(struct member *coordinator, struct layout layout, nodes asked, unsigned shard, size_t key, uint64_t version)
{
    nodes served = nobody;
    EACH_MEMBER (m, asked) {
        if (reach(coordinator, layout, m->node) != nobody) {
            model_write(&m->shards[shard].table, key, version);
            served |= m->node;
        }
    }
    return served;
}

static void write_key(unsigned shard, size_t key, bool deletes)
{
    struct member *coordinator = any_coordinator();
    struct layout layout = coordinator->layout;
    uint64_t moment = hearsay_set_moment(AT(coordinator));
    store.last_moment = moment > store.last_moment ? moment : store.last_moment + 1;
    uint64_t version = 2 * store.last_moment + deletes;

    nodes first = keepers(&layout, shard), served = write_at(coordinator, layout, first, shard, key, version);
    if (served != nobody) {
        served |= write_at(coordinator, layout, holders(&layout, shard) & except(first), shard, key, version);
    }

    struct outcome *o = &store.outcomes[shard][key];
    if (deletes && served != nobody) {
        o->last_delete = version;
    }
    if (is_quorum(&layout, shard, served)) {
        o->acknowledged = version;
        store.deletes += deletes;
    }
}

/* It judges the worst quorum among the holders that answer: each that is behind counts before the others. */
static void read_key(unsigned shard, size_t key)
{
    struct member *coordinator = any_coordinator();
    struct layout layout = coordinator->layout;
    nodes served = nobody, chosen = nobody;
    uint64_t versions[MEMBERS], newest = 0;
    EACH_MEMBER (m, holders(&layout, shard)) {
        served |= reach(coordinator, layout, m->node);
        versions[m - store.members] = m->shards[shard].table.versions[key];
    }

    while (chosen != served && !is_quorum(&layout, shard, chosen)) {
        nodes oldest = nobody;
        EACH_MEMBER (m, served & except(chosen)) {
            if (oldest == nobody || versions[m - store.members] < newest) {
                oldest = m->node;
                newest = versions[m - store.members];
            }
        }
        chosen |= oldest;
    }
    if (is_quorum(&layout, shard, chosen)) {
        expect_current(shard, key, newest, "each quorum read");
    }
}

/* Most writes go to a few keys. So the others stay deleted for long enough that an old copy could bring them back. */
static void use_store(void)
{
    unsigned shard = (unsigned)below(SHARDS);
    size_t key = below(below(4) == 0 ? KEYS : HOT_KEYS);
    write_key(shard, key, below(2) == 0);
    read_key(shard, key);
    for (unsigned other = 0; other < SHARDS; other++) {
        read_key(other, below(KEYS));
    }
}

/* ---- the course of things ---- */

static void live(span time)
{
    for (span end = time_of(store.story) + time; time_of(store.story) < end; advance(store.story, STEP)) {
        EACH_MEMBER (m, store.running) {
            if ((m->node & store.far) == 0 && time_of(store.story) >= m->learns_at) {
                take(m, store.newest);
            }
            serve(m);
        }
        finish_move();
        if (store.has_load) {
            use_store();
        }
    }
}

static void begin(struct story *c, nodes first)
{
    EACH_MEMBER (m, ALL) {
        for (struct shard *s = m->shards; s < m->shards + SHARDS; s++) {
            model_deinit(&s->table);
        }
    }
    memset(&store, 0, sizeof store);
    store.story = c;
    store.running = ALL;
    rng_init(&store.chance, story_seed(c));
    start(c, MEMBERS);

    for (unsigned i = 0; i < MEMBERS * SHARDS; i++) {
        struct member *m = &store.members[i / SHARDS];
        struct shard *s = &m->shards[i % SHARDS];
        m->node = n(i / SHARDS + 1);
        s->member = m;
        model_init(&s->table, KEYS, story_seed(c), SHARD_WIDTH - 1);
        s->table.on_change = report;
        s->table.user = s;
        for (size_t key = 0; key < KEYS; key++) {
            s->table.positions[key] += i % SHARDS * SHARD_WIDTH;
        }
    }
    publish(first, first, nobody);
    live(seconds(6));

    for (unsigned i = 0; i < SHARDS * KEYS; i++) {
        write_key(i / KEYS, i % KEYS, false);
    }
    store.has_load = true;
    live(seconds(5));
}

enum ending { LEAVES, CRASHES, LOSES_POWER, ENDINGS };

static void stop(nodes who, enum ending how)
{
    if (how == LEAVES) {
        leave(store.story, who);
        live(seconds(3));
    }
    (how == LOSES_POWER ? switch_off : crash)(store.story, who);
    store.running &= except(who);
}

static void revive(nodes who)
{
    restart(store.story, who);
    join(store.story, who, store.running);
    store.running |= who;
    EACH_MEMBER (m, who) {
        open_sets(m);
    }
}

static void cut_off(nodes who)
{
    store.far = who;
    partition(store.story, who, ALL & except(who));
}

static void heal(void)
{
    store.far = nobody;
    mend(store.story);
}

static void expect_moved_within(span time)
{
    for (span end = time_of(store.story) + time; is_moving(); live(STEP)) {
        expect(store.story, time_of(store.story) < end, "the move ends, but shards %x have", store.handed_over);
    }
}

static void move(nodes new, nodes gone)
{
    publish(store.newest.old, new, gone);
    expect_moved_within(seconds(60));
}

/* Copies that differ from the first owner's, tombstones, and rows at former owners. */
static unsigned count_leftovers(void)
{
    unsigned count = 0;
    for (unsigned shard = 0; shard < SHARDS; shard++) {
        nodes all = owners(shard, store.newest.new);
        const uint64_t *first = store.members[__builtin_ctzll(all)].shards[shard].table.versions;
        EACH_MEMBER (m, ALL) {
            for (size_t key = 0; key < KEYS; key++) {
                count += m->shards[shard].table.versions[key] != ((m->node & all) != 0 && is_row(first[key]) ? first[key] : 0);
            }
        }
    }
    return count;
}

static void expect_rest(void)
{
    expect_moved_within(seconds(120));
    live(seconds(10));
    store.has_load = false;
    for (span end = time_of(store.story) + seconds(120); count_leftovers() > 0; live(seconds(1))) {
        expect(store.story, time_of(store.story) < end, "the store comes to rest, but %u copies do not", count_leftovers());
    }

    for (unsigned i = 0; i < SHARDS * KEYS; i++) {
        EACH_MEMBER (m, owners(i / KEYS, store.newest.new)) {
            expect_current(i / KEYS, i % KEYS, m->shards[i / KEYS].table.versions[i % KEYS], "each owner");
        }
    }
    expect(store.story, store.deletes >= 50, "the clients have deleted rows, but only %u", store.deletes);
}

/* ---- stories ---- */

STORY(an_owner_that_was_away_brings_no_deleted_row_back)
{
    begin(c, from_to(1, 5));
    nodes away = one_of(owners(0, store.newest.new));
    stop(away, (enum ending)below(ENDINGS));
    live(seconds(20));
    nodes other = one_of(owners(0, store.newest.new) & except(away)); /* it forgets who held the shard */
    stop(other, CRASHES);
    revive(other);
    live(seconds(20));
    revive(away);
    expect_rest();
}

STORY(a_node_is_added_another_is_removed_and_then_all_are_new)
{
    begin(c, from_to(1, 4));
    move(from_to(1, 5), nobody);
    move(from_to(2, 5), nobody);
    move(n1 | from_to(6, 8), nobody);
    expect_rest();
}

STORY(a_replaced_node_was_only_cut_off_and_becomes_an_owner_again)
{
    begin(c, from_to(1, 4));
    nodes lost = one_of(owners(0, store.newest.new));
    cut_off(lost);
    live(seconds(15));
    move(from_to(1, 5) & except(lost), lost);
    live(seconds(15));
    publish(store.newest.old, from_to(1, 4), nobody);
    heal();
    expect_rest();
}

STORY(a_move_waits_for_a_holder_that_is_down_until_it_is_declared_lost)
{
    begin(c, from_to(1, 3));
    stop(n1, (enum ending)below(ENDINGS));
    publish(store.newest.old, from_to(2, 4), nobody);
    live(seconds(40));
    expect(c, is_moving() && store.handed_over == 0, "no shard is handed over without n1");
    move(from_to(2, 4), n1);
    revive(n1);
    expect_rest();
}

static void change_layout_at_random(void)
{
    nodes gone = store.newest.gone, new = nobody;
    if (gone == nobody && below(3) == 0) {
        gone = one_of(store.newest.old);
    }
    while (count_of(new) < REPLICAS) {
        new = below(ALL + 1) & except(gone);
    }
    publish(store.newest.old, new, gone);
}

STORY(moves_and_faults_at_random_lose_nothing)
{
    begin(c, from_to(1, 5));
    lose(c, 0.02);
    for (int round = 0; round < 6; round++) {
        if (!is_moving() || below(3) == 0) {
            change_layout_at_random();
            live(below(seconds(12)));
        }
        nodes victim = one_of(ALL);
        if (below(3) == 0) {
            cut_off(victim | (below(ALL) & except(one_of(ALL & except(victim)))));
            live(below(seconds(25)));
            heal();
        } else {
            stop(victim, (enum ending)below(ENDINGS));
            live(below(seconds(20)));
            revive(victim);
        }
        live(seconds(1) + below(seconds(20)));
    }
    expect_rest();
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
