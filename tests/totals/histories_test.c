/* SPDX-License-Identifier: MIT
 *
 * Counters and gauges in virtual time. This file is the host of driver/totals/totals.h, as the driver is on real sockets.
 */
#include "../lib/story.h"

#include "driver/totals/totals.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

constexpr unsigned NODES = 6;
constexpr unsigned LIVES_MAX = 64;
constexpr unsigned STEP_MS = 20;
constexpr unsigned RECENT = 1100 / STEP_MS; /* steps whose counts a crash may lose: an interval, and the way of one write */
constexpr unsigned LATE_MS = 1200;          /* a share may outlive its time to live by an interval, and the way to the disk */

/* What a share of the counter or gauge "fickle" must be. Those two are also deleted, and given times to live. */
struct model {
    bool exists;
    int64_t value;
    uint64_t ttl_ms;
    unsigned changed_in; /* a step */
};

/* One run of a process. */
struct life {
    int64_t added, safe; /* `safe` is what must survive */
    int64_t recent[RECENT];
    int64_t load; /* 0 = it has set no gauge */
    struct model fickle[2];
};

static struct process {
    struct host *host;
    struct totals totals;
    struct life *life; /* nullptr while it is down */
    bool is_leaving, has_left;
    unsigned writes;
    uint64_t change; /* of the store */
} processes[NODES];

static struct life lives[LIVES_MAX];
static unsigned life_count, steps;
static struct hearsay_options options;
static struct rng chance;
static void (*tell_story)(void *context, struct host *host, const struct hearsay_event *event);

/* ---- the host ---- */

static hearsay_err write_entry(void *context, const struct totals_write *w, uint32_t *ticket)
{
    struct process *p = context;
    p->writes++;
    return w->value.data == nullptr ? hearsay_delete(p->host->node, host_now(p->host), w->key, w->copies, ticket)
                                    : hearsay_put(p->host->node, host_now(p->host), w->key, w->value, w->ttl_ms, w->copies, ticket);
}

static bool wake(void *)
{
    return true; /* each step looks at the deadline */
}

static struct hearsay_bytes fickle_key(char room[HEARSAY_KEY_MAX], const struct life *life)
{
    snprintf(room, HEARSAY_KEY_MAX, "_counter/fickle/%016x", (unsigned)(life - lives));
    return hearsay_string(room);
}

/* Another member's delete counts from the moment at which it arrives. */
static void hear_deletes(struct process *p)
{
    char room[HEARSAY_KEY_MAX];
    struct hearsay_entry entry;
    while (hearsay_next_change(p->host->node, fickle_key(room, p->life), &p->change, &entry) == HEARSAY_CHANGE_FOUND) {
        if (entry.is_tombstone && entry.expires_hlc == 0 && entry.version.origin != hearsay_store_origin(p->host->node, p->host->name)) {
            p->life->fickle[TOTAL_COUNTER] = (struct model){};
        }
    }
}

static void on_event(void *context, struct host *host, const struct hearsay_event *event)
{
    struct process *p = &processes[host->number];
    p->has_left |= event->type == HEARSAY_LEAVE_DONE;
    if (p->life != nullptr && event->type == HEARSAY_ENTRY_CHANGED) {
        hear_deletes(p);
    }
    if (p->life == nullptr || !totals_on_event(&p->totals, event)) {
        tell_story(context, host, event);
    }
}

static void begin_life(struct story *c, unsigned i)
{
    struct process *p = &processes[i];
    *p = (struct process){.host = host_of(c, n(i + 1)), .life = &lives[life_count]};
    *p->life = (struct life){};
    options.name = p->host->name;
    totals_init(&p->totals, (struct totals_host){p, p->host->node, write_entry, wake}, &options, life_count++);
}

static void end_life(struct story *c, unsigned i)
{
    struct process *p = &processes[i];
    p->life->safe = p->has_left ? p->life->added : p->life->recent[steps % RECENT];
    p->life = nullptr;
    totals_deinit(&p->totals);
    crash(c, n(i + 1));
}

static void begin_leave(struct story *c, unsigned i)
{
    processes[i].is_leaving = true;
    (void)totals_close(&processes[i].totals, host_now(processes[i].host), 1);
    leave(c, n(i + 1));
}

static void come_back(struct story *c, unsigned i)
{
    restart(c, n(i + 1));
    begin_life(c, i);
    join(c, n(i + 1), from_to(1, NODES) & except(n(i + 1)));
}

static void amend(struct story *, struct hearsay_options *o, unsigned)
{
    o->store = 1;
    o->store_durable = options.store_durable;
}

static void start_counting(struct story *c, bool has_disks)
{
    hearsay_options_lan(&options);
    options.store = 1;
    options.store_durable = has_disks;
    life_count = 0;
    start_with(c, NODES, amend);

    tell_story = story_world(c)->options.on_event;
    story_world(c)->options.on_event = on_event;
    for (unsigned i = 0; i < NODES; i++) {
        begin_life(c, i);
        processes[i].host->is_disk_sound = true;
    }
}

static void stop_counting(struct story *c)
{
    for (unsigned i = 0; i < NODES; i++) {
        if (processes[i].life != nullptr) {
            end_life(c, i);
        }
    }
}

static hearsay_err change(unsigned i, enum total_kind kind, const char *name, int64_t number, uint64_t ttl_ms)
{
    return shares_change(&processes[i].totals.shares, &(struct total_change){kind, hearsay_string(name), number, ttl_ms, false});
}

static hearsay_err add(unsigned i, const char *name, int64_t amount, uint64_t ttl_ms)
{
    return change(i, TOTAL_COUNTER, name, amount, ttl_ms);
}

static hearsay_err set_load(unsigned i, int64_t value)
{
    return change(i, TOTAL_GAUGE, "load", value, 0);
}

static hearsay_err delete_gauge(unsigned i, const char *name)
{
    return shares_change(&processes[i].totals.shares, &(struct total_change){TOTAL_GAUGE, hearsay_string(name), .is_delete = true});
}

static hearsay_err put_key(unsigned i, struct hearsay_bytes key, const char *value, uint64_t ttl_ms)
{
    return hearsay_put(processes[i].host->node, host_now(processes[i].host), key, hearsay_string(value), ttl_ms, 1, nullptr);
}

static hearsay_err delete_key(unsigned i, struct hearsay_bytes key)
{
    struct process *p = &processes[i];
    hearsay_err err = hearsay_delete(p->host->node, host_now(p->host), key, 1, nullptr);
    if (err == HEARSAY_OK) {
        totals_on_delete(&p->totals, key);
    }
    return err;
}

static struct hearsay_total total_at(struct story *c, unsigned i, enum total_kind kind, const char *name)
{
    struct hearsay_total total;
    expect(c, totals_read(&processes[i].totals, kind, hearsay_string(name), &total) == HEARSAY_OK, "n%u reads %s", i + 1, name);
    return total;
}

/* ---- the model ---- */

static void take_value(struct hearsay_total *sum, int64_t value)
{
    sum->total += value;
    sum->least = sum->shares == 0 || value < sum->least ? value : sum->least;
    sum->most = sum->shares == 0 || value > sum->most ? value : sum->most;
    sum->shares++;
}

/* Sums up the others' entries of "fickle" one by one. */
static struct hearsay_total walk_entries(unsigned i, enum total_kind kind)
{
    const struct process *p = &processes[i];
    char room[HEARSAY_KEY_MAX], owner[32];
    struct hearsay_bytes prefix = totals_key(room, kind, hearsay_string("fickle"), ""), after = {};
    struct hearsay_total sum = {};

    for (struct hearsay_entry entry; hearsay_next_entry(p->host->node, prefix, &after, &entry);) {
        snprintf(owner, sizeof owner, "%.*s", (int)(entry.key.size - prefix.size), entry.key.data + prefix.size);
        enum hearsay_status status = totals_status_of(p->host->node, hearsay_string(owner));
        bool is_gone = status == HEARSAY_NONE || status == HEARSAY_FAILED || status == HEARSAY_LEFT;

        int64_t value;
        if (!totals_parse(entry.value, &value)) {
            sum.damaged_key = sum.damaged++ == 0 ? entry.key : sum.damaged_key;
        } else if (strcmp(owner, p->totals.owners[kind]) != 0 && (kind == TOTAL_COUNTER || !is_gone)) {
            take_value(&sum, value);
        }
    }
    return sum;
}

static void expect_total(struct story *c, unsigned i, enum total_kind kind, struct hearsay_total want)
{
    struct hearsay_total has = total_at(c, i, kind, "fickle");
    expect(c, has.total == want.total && has.shares == want.shares, "n%u has %" PRId64 " in %u shares of %s, and not %" PRId64 " in %u",
           i + 1, want.total, want.shares, totals_prefix(kind), has.total, has.shares);
    expect(c, has.least == want.least && has.most == want.most, "n%u has the least and the most", i + 1);
    expect(c, has.damaged == want.damaged && has.damaged_key.data == want.damaged_key.data, "n%u names the damaged shares", i + 1);
}

/* Returns false while the share may or may not have expired. */
static bool is_certain(struct model *m)
{
    uint64_t age_ms = (uint64_t)(steps - m->changed_in) * STEP_MS;
    if (m->ttl_ms != 0 && age_ms > m->ttl_ms + LATE_MS) {
        *m = (struct model){};
    }
    return m->ttl_ms == 0 || age_ms + STEP_MS < m->ttl_ms;
}

static void change_fickle(struct story *c, unsigned i, enum total_kind kind)
{
    static const uint64_t ttls_ms[] = {0, 0, 0, 300, 2500, 3600000};
    uint64_t ttl_ms = ttls_ms[rng_below(&chance, sizeof ttls_ms / sizeof ttls_ms[0])];
    int64_t number = rng_below(&chance, 2) == 0 ? 1 + (int64_t)rng_below(&chance, 3) : -1; /* so a gauge is often set to its own value */
    expect(c, change(i, kind, "fickle", number, ttl_ms) == HEARSAY_OK, "n%u changes its share", i + 1);

    struct model *m = &processes[i].life->fickle[kind];
    if (kind == TOTAL_COUNTER) {
        number += m->value;
        ttl_ms = ttl_ms == 0 ? m->ttl_ms : ttl_ms;
    }
    *m = (struct model){true, number, ttl_ms, steps};
}

static void delete_fickle(struct story *c, unsigned i, enum total_kind kind)
{
    struct life *own = processes[i].life;
    if (kind == TOTAL_GAUGE) {
        expect(c, delete_gauge(i, "fickle") == HEARSAY_OK, "n%u deletes its gauge", i + 1);
        own->fickle[kind] = (struct model){};
        return;
    }

    char room[HEARSAY_KEY_MAX];
    struct life *whose = rng_below(&chance, 2) == 0 ? own : &lives[rng_below(&chance, life_count)];
    if (delete_key(i, fickle_key(room, whose)) == HEARSAY_OK && whose == own) {
        own->fickle[kind] = (struct model){};
    }
}

/* Mostly it does nothing, so that shares get the time to expire. */
static void work_on_fickle(struct story *c, unsigned i, enum total_kind kind)
{
    struct model *m = &processes[i].life->fickle[kind];
    if (processes[i].is_leaving || !is_certain(m) || rng_below(&chance, 40) != 0) {
        return;
    }

    for (uint64_t left = rng_below(&chance, 3); left > 0; left--) {
        (rng_below(&chance, 4) == 0 ? delete_fickle : change_fickle)(c, i, kind);
    }

    struct hearsay_total sum = walk_entries(i, kind);
    if (m->exists) {
        take_value(&sum, m->value);
    }
    expect_total(c, i, kind, sum);
}

/* In a calm cluster, the entries of running processes are what their models say. Of the others, only a counter's entries stay. */
static void expect_fickle(struct story *c, unsigned reader, enum total_kind kind)
{
    struct hearsay_total sum = {};
    for (struct life *life = lives; life < lives + life_count; life++) {
        bool is_running = false;
        for (unsigned i = 0; i < NODES; i++) {
            is_running |= processes[i].life == life;
        }

        char room[HEARSAY_KEY_MAX];
        struct hearsay_entry entry;
        int64_t value;
        if (is_running && is_certain(&life->fickle[kind]) && life->fickle[kind].exists) {
            take_value(&sum, life->fickle[kind].value);
        } else if (!is_running && kind == TOTAL_COUNTER && hearsay_get(processes[0].host->node, fickle_key(room, life), &entry) &&
                   totals_parse(entry.value, &value)) {
            take_value(&sum, value);
        }
    }
    expect_total(c, reader, kind, sum);
}

/* ---- time ---- */

static void work(struct story *c, unsigned i)
{
    struct process *p = &processes[i];
    int64_t amount = 1 + (int64_t)rng_below(&chance, 9);
    hearsay_err err = add(i, "hits", amount, 0);
    expect(c, err == (p->is_leaving ? HEARSAY_ERR_LEFT : HEARSAY_OK), "n%u counts unless it leaves: %s", i + 1, hearsay_totals_error(err));
    p->life->added += err == HEARSAY_OK ? amount : 0;

    (void)total_at(c, i, steps % 2 == 0 ? TOTAL_COUNTER : TOTAL_GAUGE, steps % 2 == 0 ? "hits" : "load"); /* a tally must not go stale */

    bool has_gauge = (p->life - lives) % 2 == 0; /* so a restart often leaves an old value that nothing overwrites */
    if (has_gauge && set_load(i, amount) == HEARSAY_OK) {
        p->life->load = amount;
    }

    work_on_fickle(c, i, TOTAL_COUNTER);
    work_on_fickle(c, i, TOTAL_GAUGE);
}

static void pass(struct story *c, span time, bool is_working)
{
    for (span end = time_of(c) + time; time_of(c) < end; steps++) {
        advance(c, ms(STEP_MS));
        for (unsigned i = 0; i < NODES; i++) {
            struct process *p = &processes[i];
            if (p->life != nullptr && p->has_left) {
                end_life(c, i);
            }
            if (p->life == nullptr) {
                continue;
            }

            if (is_working) {
                work(c, i);
            }
            p->life->recent[steps % RECENT] = p->life->added;
            totals_tick(&p->totals, host_now(p->host));
            host_drain(p->host);
        }
    }
}

/* ---- random histories ---- */

/* Without disks, a count lives only as long as somebody has it. So n1 and n2 never end, each side of a partition has one of them, and a
 * process ends only when the network has been calm for a while. With disks, anything may happen at any time. */
static void take_random_step(struct story *c, bool has_disks)
{
    unsigned i = has_disks ? (unsigned)rng_below(&chance, NODES) : 2 + (unsigned)rng_below(&chance, NODES - 2);
    uint64_t choice = rng_below(&chance, 6);
    nodes side = n1 | (rng_below(&chance, 1U << NODES) & ~n2);

    if (choice == 0) {
        partition(c, side, from_to(1, NODES) & ~side);
    } else if (choice == 1) {
        mend(c);
    } else if (processes[i].life == nullptr) {
        come_back(c, i);
    } else if (processes[i].is_leaving) {
        return;
    } else if (choice < 4) {
        pass(c, has_disks ? 0 : seconds(2), true);
        begin_leave(c, i);
        pass(c, has_disks ? 0 : seconds(8), true);
    } else {
        pass(c, has_disks ? 0 : seconds(20), true);
        end_life(c, i);
    }
}

static void expect_shares(struct story *c, unsigned i)
{
    int64_t sum = 0;
    for (unsigned l = 0; l < life_count; l++) {
        char key[40];
        struct hearsay_entry entry;
        int64_t share = 0;
        snprintf(key, sizeof key, "_counter/hits/%016x", l);
        bool is_number = !hearsay_get(processes[i].host->node, hearsay_string(key), &entry) || totals_parse(entry.value, &share);
        expect(c, is_number && share >= lives[l].safe && share <= lives[l].added,
               "n%u has %" PRId64 " of life %u, in %" PRId64 "..%" PRId64, i + 1, share, l, lives[l].safe, lives[l].added);
        sum += share;
    }

    struct hearsay_total hits = total_at(c, i, TOTAL_COUNTER, "hits");
    expect(c, hits.total == sum && hits.total == total_at(c, 0, TOTAL_COUNTER, "hits").total, "n%u has the total %" PRId64, i + 1, sum);
    expect(c, hits.completeness == HEARSAY_STORE_COMPLETE, "n%u says that its total is complete", i + 1);
}

static void expect_gauge(struct story *c, unsigned reader)
{
    int64_t sum = 0;
    uint32_t shares = 0;
    for (unsigned i = 0; i < NODES; i++) {
        int64_t load = processes[i].life == nullptr ? 0 : processes[i].life->load;
        sum += load;
        shares += load != 0;
    }

    struct hearsay_total load = total_at(c, reader, TOTAL_GAUGE, "load");
    expect(c, load.total == sum && load.shares == shares, "n%u has the load %" PRId64 " in %u shares, and not %" PRId64 " in %u",
           reader + 1, sum, shares, load.total, load.shares);
}

STORY(a_random_history_ends_with_the_promised_totals)
{
    bool has_disks = story_seed(c) % 2 == 0;
    rng_init(&chance, story_seed(c));
    start_counting(c, has_disks);

    for (unsigned faults = 0; faults < 16; faults++) {
        pass(c, ms((double)rng_below(&chance, 6000)), true);
        take_random_step(c, has_disks);
    }

    mend(c);
    pass(c, seconds(15), true);
    for (unsigned i = 0; i < NODES; i++) {
        if (processes[i].life == nullptr && has_disks) { /* its disk may have the only copy of a share */
            come_back(c, i);
        }
    }
    pass(c, seconds(90), false);

    for (unsigned i = 0; i < NODES; i++) {
        if (processes[i].life != nullptr) {
            processes[i].life->safe = processes[i].life->added;
        }
    }
    for (unsigned i = 0; i < NODES; i++) {
        if (processes[i].life != nullptr) {
            expect_shares(c, i);
            expect_gauge(c, i);
            expect_fickle(c, i, TOTAL_COUNTER);
            expect_fickle(c, i, TOTAL_GAUGE);
        }
    }
    stop_counting(c);
}

/* ---- single rules ---- */

STORY(writes_do_not_depend_on_how_often_a_program_counts)
{
    start_counting(c, false);
    for (unsigned tenth = 0; tenth < 100; tenth++) {
        for (unsigned times = 0; times < 1000; times++) {
            expect(c, add(0, "hits", 1, 0) == HEARSAY_OK && set_load(1, 7) == HEARSAY_OK, "both count");
        }
        pass(c, ms(100), false);
    }
    pass(c, seconds(2), false);
    unsigned writes = processes[0].writes;
    expect(c, writes <= 11 && processes[1].writes == 1, "one write a second, and not %u", writes);

    pass(c, seconds(600), false);
    expect(c, processes[0].writes == writes && processes[1].writes == 1, "names that do not change cost nothing");
    expect(c, totals_deadline(&processes[0].totals) == UINT64_MAX, "they need no timer");
    expect(c, total_at(c, 2, TOTAL_COUNTER, "hits").total == 100000 && total_at(c, 2, TOTAL_GAUGE, "load").total == 7, "both stay");
    stop_counting(c);
}

/* doc/counting.md has the rule. Each member gets 100 requests a second. */
STORY(a_limit_is_overshot_by_at_most_what_the_others_get_in_an_interval)
{
    start_counting(c, false);
    int64_t admitted = 0;
    for (unsigned step = 0; step < 10000 / STEP_MS; step++) {
        for (unsigned request = 0; request < NODES * STEP_MS / 10; request++) {
            if (total_at(c, request % NODES, TOTAL_COUNTER, "window").total < 1000) {
                admitted += add(request % NODES, "window", 1, 20000) == HEARSAY_OK;
            }
        }
        pass(c, ms(STEP_MS), false);
    }
    expect(c, admitted >= 1000 && admitted <= 1000 + (NODES - 1) * 100, "a limit of 1000 admits %" PRId64, admitted);
    stop_counting(c);
}

STORY(a_window_goes_away_and_begins_anew)
{
    start_counting(c, true);
    expect(c, add(0, "window", 5, 3000) == HEARSAY_OK && add(1, "window", 2, 3000) == HEARSAY_OK, "both add");
    pass(c, seconds(2), false);
    expect(c, total_at(c, 0, TOTAL_COUNTER, "window").total == 7, "both count");

    pass(c, seconds(2), false);
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(processes[2].host->node, &stats);
    expect(c, stats.entries == 0 && processes[0].totals.shares.tree == nullptr, "entries and shares are gone");

    expect(c, add(0, "window", 1, 3000) == HEARSAY_OK, "it adds again");
    pass(c, seconds(1), false);
    expect(c, total_at(c, 1, TOTAL_COUNTER, "window").total == 1, "the expired counts do not return");
    stop_counting(c);
}

STORY(a_share_that_keeps_changing_outlives_its_entry)
{
    start_counting(c, false);
    for (int64_t count = 1; count <= 50; count++) {
        expect(c, add(0, "busy", 1, 700) == HEARSAY_OK, "it adds");
        pass(c, ms(200), false);
        expect(c, total_at(c, 0, TOTAL_COUNTER, "busy").total == count, "all %" PRId64 " counts are there", count);
    }

    pass(c, seconds(3), false);
    expect(c, total_at(c, 0, TOTAL_COUNTER, "busy").shares == 0 && total_at(c, 1, TOTAL_COUNTER, "busy").shares == 0, "then it expires");
    stop_counting(c);
}

STORY(an_add_without_a_time_to_live_keeps_that_of_its_share)
{
    start_counting(c, false);
    expect(c, add(0, "window", 5, 3000) == HEARSAY_OK, "the first add has one");
    pass(c, ms(100), false);
    expect(c, put_key(2, hearsay_string("_counter/window/0000000000000001"), "7", 3000) == HEARSAY_OK, "so has a restored share");
    pass(c, seconds(2), false);

    expect(c, add(0, "window", -1, 0) == HEARSAY_OK && add(1, "window", 1, 0) == HEARSAY_OK, "later adds have none");
    pass(c, seconds(2), false);
    expect(c, total_at(c, 2, TOTAL_COUNTER, "window").total == 12, "it counts from the last change");
    pass(c, seconds(2), false);
    expect(c, total_at(c, 2, TOTAL_COUNTER, "window").shares == 0, "both expire");
    stop_counting(c);
}

static hearsay_err change_numbered(enum total_kind kind, unsigned number, uint64_t ttl_ms)
{
    char name[16];
    snprintf(name, sizeof name, "%u", number);
    return change(0, kind, name, 1, ttl_ms);
}

STORY(windows_that_have_ended_use_up_no_names)
{
    constexpr uint64_t DAY_MS = 86400000;
    start_counting(c, true);
    for (unsigned number = 0; number < 2 * HEARSAY_TOTALS_MAX; number++) {
        expect(c, change_numbered(TOTAL_COUNTER, number, DAY_MS) == HEARSAY_OK, "window %u begins", number);
        pass(c, number % 256 == 255 ? seconds(2) : 0, false);
    }
    expect(c, total_at(c, 0, TOTAL_COUNTER, "0").total == 1, "the first still counts");

    for (unsigned number = 0; number < HEARSAY_TOTALS_MAX; number++) {
        expect(c, change_numbered(TOTAL_COUNTER, number, 0) == HEARSAY_OK, "window %u gets a late add", number);
    }
    expect(c, add(0, "new", 1, DAY_MS) == HEARSAY_ERR_TOO_LARGE, "no new name may join so many changes");
    expect(c, change_numbered(TOTAL_COUNTER, HEARSAY_TOTALS_MAX, 0) == HEARSAY_OK, "a window that exists goes on counting");
    pass(c, seconds(5), false);
    expect(c, total_at(c, 1, TOTAL_COUNTER, "0").total == 2, "a late add goes on from the old count");
    stop_counting(c);
}

STORY(a_gauge_frees_its_name_when_it_is_deleted_or_expires)
{
    start_counting(c, false);
    for (unsigned number = 0; number < HEARSAY_TOTALS_MAX; number++) {
        expect(c, change_numbered(TOTAL_GAUGE, number, number == 0 ? 0 : 5000) == HEARSAY_OK, "gauge %u is set", number);
    }
    pass(c, seconds(2), false);
    expect(c, add(0, "hits", 1, 0) == HEARSAY_ERR_TOO_LARGE, "all names are taken");
    expect(c, delete_gauge(0, "0") == HEARSAY_OK && add(0, "hits", 1, 0) == HEARSAY_OK, "a delete frees one at once");
    expect(c, change_numbered(TOTAL_GAUGE, 0, 0) == HEARSAY_ERR_TOO_LARGE, "the deleted gauge would need it back");

    pass(c, seconds(5), false);
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(processes[1].host->node, &stats);
    expect(c, stats.entries == 1 && processes[0].totals.shares.places == 1, "only the counter is left");
    stop_counting(c);
}

STORY(a_gauge_that_is_set_in_time_never_expires_elsewhere)
{
    start_counting(c, false);
    for (unsigned round = 0; round < 50; round++) {
        expect(c, change(0, TOTAL_GAUGE, "load", 5, 900) == HEARSAY_OK && add(0, "hits", 1, 0) == HEARSAY_OK, "it is set");
        pass(c, seconds(1) / 10, false);
        expect(c, round < 10 || total_at(c, 1, TOTAL_GAUGE, "load").total == 5, "it counts in round %u", round);
    }
    stop_counting(c);
}

STORY(adding_nothing_renews_a_counter)
{
    start_counting(c, false);
    expect(c, add(0, "quota", 7, 3000) == HEARSAY_OK, "it counts");
    for (unsigned second = 0; second < 6; second++) {
        pass(c, seconds(1), false);
        expect(c, add(0, "quota", 0, 3000) == HEARSAY_OK && total_at(c, 1, TOTAL_COUNTER, "quota").total == 7, "the count stays");
    }
    stop_counting(c);
}

STORY(only_the_program_renews_a_gauge)
{
    start_counting(c, false);
    for (unsigned second = 0; second < 10; second++) {
        expect(c, change(0, TOTAL_GAUGE, "load", 5, 6000) == HEARSAY_OK, "it sets the same value again");
        pass(c, seconds(1), false);
        expect(c, total_at(c, 1, TOTAL_GAUGE, "load").total == 5, "the value stays");
    }

    expect(c, delete_key(1, hearsay_string("_gauge/load/n1")) == HEARSAY_OK, "its entry is deleted");
    pass(c, seconds(2), false);
    expect(c, total_at(c, 1, TOTAL_GAUGE, "load").total == 5, "it is written again");

    expect(c, put_key(1, hearsay_string("_gauge/load/n1"), "5", 0) == HEARSAY_OK, "a restore brings the same value, but for good");
    pass(c, seconds(4), false);
    expect(c, total_at(c, 0, TOTAL_GAUGE, "load").shares + total_at(c, 1, TOTAL_GAUGE, "load").shares == 0, "it ends in time");
    stop_counting(c);
}

STORY(a_deleted_gauge_goes_when_the_disk_has_room_again)
{
    start_counting(c, true);
    expect(c, set_load(0, 5) == HEARSAY_OK, "it sets it");
    pass(c, seconds(2), false);

    processes[0].host->is_disk_full = true;
    expect(c, set_load(0, 6) == HEARSAY_OK, "the first change cannot know");
    pass(c, seconds(3), false);
    expect(c, delete_gauge(0, "load") == HEARSAY_OK, "a delete is accepted all the same");
    pass(c, seconds(3), false);

    processes[0].host->is_disk_full = false;
    pass(c, seconds(10), false);
    expect(c, total_at(c, 1, TOTAL_GAUGE, "load").shares == 0 && processes[0].totals.shares.tree == nullptr, "it is gone");
    stop_counting(c);
}

/* The disk takes 0.6 s, so the deletes meet the share's own writes in every phase. */
STORY(a_delete_drops_the_counts_before_it_and_none_after_it)
{
    start_counting(c, true);
    processes[0].host->disk_delay_us = 600000;
    for (unsigned round = 0; round < 20; round++) {
        char room[HEARSAY_KEY_MAX];
        for (unsigned left = 5 + round / 2; left > 0; left--) {
            expect(c, add(0, "fickle", 10, 0) == HEARSAY_OK, "it adds");
            pass(c, ms(200), false);
        }

        expect(c, delete_key(0, fickle_key(room, &lives[0])) == HEARSAY_OK, "it deletes its share");
        expect(c, round % 2 == 0 || add(0, "fickle", 1, 0) == HEARSAY_OK, "it adds again at once");
        for (unsigned tenth = 0; tenth < 40; tenth++) {
            expect(c, total_at(c, 0, TOTAL_COUNTER, "fickle").total == round % 2, "round %u: only the new count is there", round);
            pass(c, ms(100), false);
        }
        expect(c, total_at(c, 1, TOTAL_COUNTER, "fickle").total == round % 2, "round %u: the others agree", round);
    }
    stop_counting(c);
}

STORY(the_delete_of_another_member_drops_the_unwritten_counts_too)
{
    start_counting(c, false);
    expect(c, add(0, "fickle", 1, 0) == HEARSAY_OK, "the first add is written at once");
    pass(c, ms(300), false);

    char room[HEARSAY_KEY_MAX];
    expect(c, add(0, "fickle", 4, 0) == HEARSAY_OK && delete_key(1, fickle_key(room, &lives[0])) == HEARSAY_OK, "the second has to wait");
    pass(c, seconds(3), false);
    expect(c, total_at(c, 0, TOTAL_COUNTER, "fickle").shares + total_at(c, 1, TOTAL_COUNTER, "fickle").shares == 0, "both are gone");
    stop_counting(c);
}

static struct hearsay_bytes old_key(char room[HEARSAY_KEY_MAX], const char *name, uint64_t number)
{
    snprintf(room, HEARSAY_KEY_MAX, "_counter/%s/old-%" PRIu64, name, number);
    return hearsay_string(room);
}

STORY(a_total_follows_any_change_of_old_shares)
{
    static const char *const values[] = {"1", "1", "-7", "0", "40", "many"};
    rng_init(&chance, story_seed(c));
    start_counting(c, false);

    for (unsigned round = 0; round < 500; round++) {
        char room[HEARSAY_KEY_MAX];
        struct hearsay_bytes key = old_key(room, "fickle", rng_below(&chance, round < 250 ? 3 : 40));
        uint64_t choice = rng_below(&chance, 9);
        hearsay_err err = choice < 6 ? put_key(0, key, values[choice], 100 * rng_below(&chance, 3)) : delete_key(0, key);
        expect(c, err == HEARSAY_OK, "a share changes");

        expect_total(c, 0, TOTAL_COUNTER, walk_entries(0, TOTAL_COUNTER)); /* before the event of that change */
        pass(c, ms(STEP_MS), false);
        expect_total(c, 1, TOTAL_COUNTER, walk_entries(1, TOTAL_COUNTER));
    }
    stop_counting(c);
}

STORY(a_total_comes_back_from_an_overflow_and_from_a_flood_of_changes)
{
    char room[HEARSAY_KEY_MAX];
    struct hearsay_total total;
    start_counting(c, false);
    for (unsigned number = 0; number < 4; number++) {
        expect(c, put_key(0, old_key(room, "hits", number), "-9223372036854775808", 0) == HEARSAY_OK, "a share is put");
        hearsay_err err = totals_read(&processes[0].totals, TOTAL_COUNTER, hearsay_string("hits"), &total);
        expect(c, total.total == INT64_MIN && (err == HEARSAY_ERR_RANGE) == (number > 0), "the second overflows");
    }
    for (unsigned number = 0; number < 4; number++) {
        expect(c, put_key(0, old_key(room, "hits", number), "1", 0) == HEARSAY_OK, "it is corrected");
    }
    expect(c, total_at(c, 0, TOTAL_COUNTER, "hits").total == 4, "the total fits again");

    expect(c, delete_key(0, old_key(room, "hits", 0)) == HEARSAY_OK, "a share is deleted");
    for (unsigned times = 0; times < options.store_changes; times++) {
        expect(c, put_key(0, hearsay_string("busy"), "x", 0) == HEARSAY_OK, "the store forgets that change");
    }
    expect(c, total_at(c, 0, TOTAL_COUNTER, "hits").total == 3, "the total has it nevertheless");
    stop_counting(c);
}

/* The least CPU time of several rounds, in which each add and read follows a change of an old share. */
static clock_t cost_with(struct story *c, const char *name, unsigned shares)
{
    char room[HEARSAY_KEY_MAX];
    for (unsigned number = 0; number < shares; number++) {
        expect(c, put_key(0, old_key(room, name, number), "1", 0) == HEARSAY_OK, "a share is put");
    }

    clock_t least = 0;
    for (unsigned round = 0; round < 5; round++) {
        clock_t began = clock();
        for (unsigned number = 0; number < 100; number++) {
            expect(c, put_key(0, old_key(room, name, number), round % 2 == 0 ? "2" : "0", 0) == HEARSAY_OK, "a share changes");
            expect(c, add(0, name, 1, 0) == HEARSAY_OK && total_at(c, 0, TOTAL_COUNTER, name).shares == shares + 1, "all count");
        }
        clock_t cost = clock() - began;
        least = round == 0 || cost < least ? cost : least;
    }
    return least;
}

/* A walk through the shares would take 200 times as long. */
STORY(old_shares_make_a_counter_no_slower)
{
    start_counting(c, false);
    clock_t young = cost_with(c, "young", 100), old = cost_with(c, "old", 20000);
    expect(c, old < 5 * young, "20,000 shares cost %ld ticks, and 100 cost %ld", (long)old, (long)young);
    stop_counting(c);
}

STORY(a_full_disk_refuses_changes_and_loses_none)
{
    start_counting(c, true);
    processes[0].host->is_disk_full = true;
    expect(c, add(0, "hits", 5, 0) == HEARSAY_OK, "the first change cannot know");
    pass(c, seconds(3), false);
    expect(c, add(0, "hits", 1, 0) == HEARSAY_ERR_STORE_FULL, "the next is refused");
    expect(c, add(0, "other", 1, 0) == HEARSAY_ERR_STORE_FULL, "so is a new name");

    processes[0].host->is_disk_full = false;
    pass(c, seconds(10), false);
    expect(c, add(0, "hits", 1, 0) == HEARSAY_OK, "it counts again");
    pass(c, seconds(2), false);
    expect(c, total_at(c, 1, TOTAL_COUNTER, "hits").total == 6, "each accepted count is there");
    stop_counting(c);
}

STORY(the_gauge_of_a_forgotten_member_goes_unless_it_still_runs)
{
    start_counting(c, false);
    expect(c, set_load(4, 5) == HEARSAY_OK && set_load(5, 6) == HEARSAY_OK, "both set it");
    pass(c, seconds(2), false);
    expect(c, total_at(c, 0, TOTAL_GAUGE, "load").total == 11, "both count");

    end_life(c, 5);
    partition(c, from_to(1, 4), n5);
    pass(c, seconds(60), false);
    expect(c, total_at(c, 0, TOTAL_GAUGE, "load").shares == 0, "failed members do not count");

    struct hearsay_store_stats stats;
    forget_for_good(c, n1, n5 | n6);
    pass(c, seconds(10), false);
    hearsay_get_store_stats(processes[1].host->node, &stats);
    expect(c, stats.entries == 0, "their entries are deleted");

    mend(c);
    join(c, n5, n1);
    pass(c, seconds(60), false);
    expect(c, total_at(c, 0, TOTAL_GAUGE, "load").total == 5, "the living member has written its gauge again");
    stop_counting(c);
}

/* All crash, and only some return. So nobody has seen the others fail, or will ever reap them. */
STORY(the_gauges_of_members_that_nobody_remembers_go)
{
    start_counting(c, true);
    for (unsigned i = 0; i < NODES; i++) {
        expect(c, set_load(i, 5) == HEARSAY_OK, "n%u sets it", i + 1);
    }
    pass(c, seconds(3), false);
    stop_counting(c);

    for (unsigned i = 0; i < 2; i++) {
        restart(c, n(i + 1));
        begin_life(c, i);
    }
    join(c, n2, n1);
    expect(c, set_load(1, 7) == HEARSAY_OK, "n2 sets it again");
    pass(c, seconds(60), false);

    struct hearsay_store_stats stats;
    hearsay_get_store_stats(processes[0].host->node, &stats);
    expect(c, stats.entries == NODES - 1, "the absent members get time to show up");

    pass(c, seconds(550), false);
    hearsay_get_store_stats(processes[0].host->node, &stats);
    expect(c, stats.entries == 1 && total_at(c, 0, TOTAL_GAUGE, "load").total == 7, "only the living member's entry stays");
    expect(c, processes[1].writes < NODES, "nobody has deleted that one");
    stop_counting(c);
}

STORY(each_number_reads_back_and_other_texts_are_refused)
{
    rng_init(&chance, story_seed(c));
    for (unsigned round = 0; round < 10000; round++) {
        char text[40];
        int64_t number = round == 0 ? INT64_MIN : round == 1 ? INT64_MAX : (int64_t)rng_next(&chance) >> round % 64, read = 0;
        int size = snprintf(text, sizeof text, round % 2 == 0 ? "%" PRId64 : " %+" PRId64 "\r\n", number);
        expect(c, totals_parse(hearsay_string(text), &read) && read == number, "'%s' reads back", text);

        text[rng_below(&chance, (uint64_t)size)] = "x.e,_"[round % 5];
        expect(c, !totals_parse(hearsay_string(text), &read), "'%s' is refused", text);
    }

    static const char *const wrong[] = {"", " ", "-", "+-1", "1 2", "9223372036854775808", "-9223372036854775809"};
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        expect(c, !totals_parse(hearsay_string(wrong[i]), &(int64_t){}), "'%s' is refused", wrong[i]);
    }
}

int main(int argc, char **argv)
{
    return story_main(argc, argv);
}
