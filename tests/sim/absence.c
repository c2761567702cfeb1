/* SPDX-License-Identifier: MIT
 *
 * A member is away for days, while some keys are deleted and many others come and go. The deleted keys must not return with it.
 *     absence [SEED]
 * The scale is reduced: a day takes 100 s, and a node has 4,096 ordinary lasting markers instead of 100,000.
 */
#include "core/base/bytes.h"
#include "core/base/check.h"
#include "sim/cluster.h"

#include <stdio.h>
#include <stdlib.h>

#define SECOND_US UINT64_C(1000000)
#define DAY_S 100
#define CHURN_DAYS 8
#define QUIET_DAYS 8 /* afterwards, so that only lasting markers are left */
#define MARKERS 4096
#define GROUP_KEYS 20
#define SHORT_TTL_MS 5000
#define LONG_TTL_MS (UINT64_C(1000) * DAY_S * 1000)
#define SERVICES "_service/n1"

enum { N1, N2, ABSENT, NODES };

static const struct absence {
    const char *title;
    unsigned expiries, withdrawals, deletes; /* the churn */
    bool is_in_memory;                       /* the absent member is then cut off instead of stopped */
    bool others_restart, others_get_new_disks;
    bool deletes_unheard; /* the absent member deletes keys before it stops, and crashes as it returns */
} absences[] = {
    {"expiring keys displace no delete", .expiries = 2 * MARKERS},
    {"withdrawn services displace no delete of a key", .withdrawals = 2 * MARKERS},
    {"markers last without disks", .deletes = MARKERS / 4, .is_in_memory = true},
    {"markers outlive a restart of all members", .deletes = MARKERS / 4, .others_restart = true},
    {"markers are handed over to new disks", .deletes = MARKERS / 4, .others_get_new_disks = true, .others_restart = true},
    {"a delete that nobody has heard of outlives a crash at the return", .deletes_unheard = true},
    {"a queue displaces no delete of an old key", .deletes = 3 * MARKERS, .others_restart = true},
    {"nor does it on new disks", .deletes = 3 * MARKERS, .others_get_new_disks = true},
};

static struct cluster *cluster;
static unsigned reports; /* of returned keys, by the members that stayed */

static void pass(unsigned seconds)
{
    world_run(cluster->world, cluster->world->now + seconds * SECOND_US);
}

static struct hearsay_bytes key_of(const char *prefix, unsigned number)
{
    static char text[64];
    (void)snprintf(text, sizeof text, "%s/%u", prefix, number);
    return bytes_of_string(text);
}

static void put_keys(const char *prefix, unsigned first, unsigned count, uint64_t ttl_ms)
{
    struct host *host = cluster->seats[N1]->host;
    for (unsigned i = first; i < first + count; i++) {
        CHECK(hearsay_put(host->node, host_now(host), key_of(prefix, i), bytes_of_string("value"), ttl_ms, 1, NULL) == HEARSAY_OK);
    }
    host_drain(host);
}

static void delete_keys(unsigned node, const char *prefix, unsigned first, unsigned count)
{
    struct host *host = cluster->seats[node]->host;
    for (unsigned i = first; i < first + count; i++) {
        CHECK(hearsay_delete(host->node, host_now(host), key_of(prefix, i), 1, NULL) == HEARSAY_OK);
    }
    host_drain(host);
}

static void join(unsigned node, unsigned seed)
{
    struct host *host = cluster->seats[node]->host;
    struct hearsay_target target = {.address = world_address(cluster->seats[seed]->host->place)};
    CHECK(hearsay_join(host->node, host_now(host), &target, 1, false, NULL) == HEARSAY_OK);
    host_drain(host);
    pass(60);
}

/* A program's own storage may drop a tombstone as soon as it is purged. */
static void on_boot(void *, struct seat *seat, bool)
{
    seat->host->is_disk_sound = true;
    seat->host->disk.keep_hlc = 0;
}

static void on_event(void *, struct seat *seat, const struct hearsay_event *event)
{
    reports += event->type == HEARSAY_ENTRY_RETURNED && seat->number != ABSENT;
}

static void start_with_old_keys(const struct absence *absence, uint64_t seed)
{
    struct cluster_options options = {.world = world_options_quiet(seed), .on_boot = on_boot, .on_event = on_event};
    options.world.link.latency_us = options.world.link.jitter_us = 1000;
    hearsay_options_lan(&options.node);
    options.node.store = 1;
    options.node.store_durable = !absence->is_in_memory;
    options.node.compression = 0;
    options.node.tombstone_grace_ms = 5000;
    options.node.forget_after_ms = 3 * DAY_S * 1000;
    options.node.store_entries_max = 400000;

    reports = 0;
    cluster = cluster_create(&options);
    cluster_grow(cluster, NODES, 20000);
    CHECK(cluster_meet(cluster, 60 * SECOND_US));

    put_keys("kept", 0, GROUP_KEYS, 0);
    put_keys("deleted", 0, GROUP_KEYS, 0);
    put_keys("given-a-ttl", 0, GROUP_KEYS, 0);
    put_keys("ttl-shortened", 0, GROUP_KEYS, LONG_TTL_MS);
    put_keys(SERVICES, 0, GROUP_KEYS, 0);
    pass(6 * DAY_S);
}

static void remove_keys_and_churn(const struct absence *absence)
{
    put_keys("given-a-ttl", 0, GROUP_KEYS, SHORT_TTL_MS);
    put_keys("ttl-shortened", 0, GROUP_KEYS, SHORT_TTL_MS);
    delete_keys(N1, SERVICES, 0, GROUP_KEYS);

    for (unsigned day = 1; day <= CHURN_DAYS; day++) {
        pass(DAY_S);
        put_keys("lease", day * MARKERS, absence->expiries / CHURN_DAYS, SHORT_TTL_MS);
        delete_keys(N1, SERVICES, day * MARKERS, absence->withdrawals / CHURN_DAYS);
        delete_keys(N1, "job", day * MARKERS, absence->deletes / CHURN_DAYS);
    }
    pass(QUIET_DAYS * DAY_S);
}

static void replace_disk(unsigned node, unsigned seed)
{
    cluster_crash(cluster->seats[node], false);
    cluster_boot(cluster->seats[node], false);
    join(node, seed);
}

/* The disk drops old tombstones as soon as it has the others' purge line. */
static void crash_at_the_new_line(struct seat *seat)
{
    uint64_t line = seat->host->disk.purge_hlc, until = cluster->world->now + 60 * SECOND_US;
    cluster->world->options.link.latency_us = 50000; /* so the disk is faster than repair */
    cluster_boot(seat, true);
    while (seat->host->disk.purge_hlc == line) {
        CHECK(cluster->world->now < until);
        world_run(cluster->world, cluster->world->now + 100);
    }
    cluster_crash(seat, true);
}

static void stay_away(const struct absence *absence)
{
    struct seat *absent = cluster->seats[ABSENT];
    absent->host->group = 1;
    delete_keys(absence->deletes_unheard ? ABSENT : N1, "deleted", 0, GROUP_KEYS);
    pass(1);
    if (!absence->is_in_memory) {
        cluster_crash(absent, true);
    }

    remove_keys_and_churn(absence);
    if (absence->others_get_new_disks) {
        replace_disk(N1, N2);
        replace_disk(N2, N1);
    }
    if (absence->others_restart) {
        cluster_crash(cluster->seats[N1], true);
        cluster_crash(cluster->seats[N2], true);
        cluster_boot(cluster->seats[N1], true);
        cluster_boot(cluster->seats[N2], true);
        join(N1, N2);
    }

    absent->host->group = 0;
    if (absence->deletes_unheard) {
        crash_at_the_new_line(absent);
    }
    cluster_boot(absent, true);
    join(ABSENT, N1);
}

static bool all_show(const char *prefix, unsigned expected)
{
    for (unsigned node = 0; node < NODES; node++) {
        const struct host *host = cluster->seats[node]->host;
        unsigned count = 0;
        for (unsigned i = 0; i < GROUP_KEYS; i++) {
            count += hearsay_get(host->node, key_of(prefix, i), &(struct hearsay_entry){0});
        }

        if (count != expected) {
            printf("%s shows %u keys below %s/ instead of %u\n", host->name, count, prefix, expected);
            return false;
        }
    }
    return true;
}

static bool is_outcome_right(const struct absence *absence)
{
    bool may_services_return = absence->deletes + absence->withdrawals > MARKERS;
    if (reports > 0) {
        printf("the members that stayed report %u returned keys\n", reports);
        return false;
    }

    return all_show("kept", GROUP_KEYS) && all_show("deleted", 0) && all_show("given-a-ttl", 0) && all_show("ttl-shortened", 0) &&
           (may_services_return || all_show(SERVICES, 0));
}

int main(int argc, char **argv)
{
    unsigned long long seed = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    unsigned failures = 0;
    for (size_t i = 0; i < sizeof absences / sizeof absences[0]; i++) {
        start_with_old_keys(&absences[i], seed);
        stay_away(&absences[i]);

        if (!is_outcome_right(&absences[i])) {
            printf("\"%s\" FAILS\n  again: %s %llu\n", absences[i].title, argv[0], seed);
            failures++;
        }
        cluster_destroy(cluster);
    }
    return failures > 0;
}
