/* SPDX-License-Identifier: MIT
 *
 * Runs the real core through every short history of an operator's steps. In the end all stores must be equal and complete, no write may be
 * lost, and no deleted key may be back. Only a change that all disks have lost is excused. `histories --help` lists the steps.
 *
 * The cluster begins with three nodes and old keys. After each step, every running node writes a new key and deletes an old one, so one
 * history tries all places of a change. No key is written twice, so the oracle needs no versions. fork() saves the state between steps.
 * The enumeration is exhaustive in steps; the order of packets depends on the seed.
 */
#include "core/base/bytes.h"
#include "core/base/check.h"
#include "sim/cluster.h"
#include "sim/world/network.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define SECOND_US UINT64_C(1000000)
#define FORGET_S 300
#define PURGE_S 80     /* the purge line stands only at whole minutes */
#define TIDY_S 260     /* markers expire one bucket at a time */
#define SPREAD_S 12    /* after a step's changes */
#define SETTLE_S 20    /* the final verdict comes no sooner */
#define PATIENCE_S 200 /* and no later */
#define STEPS_MAX 11
#define NODES_MAX 4
#define OLD_KEYS (NODES_MAX * (STEPS_MAX + 1))
#define OLD_SNAPSHOT "xpkxsLb" /* a restored disk lacks writes that are older than its copy, because they reached it late */

enum { N1, N2, N3, N4 };

struct key {
    char name[16];
    bool is_deleted;
    bool is_in_backup;          /* its last change is */
    bool is_on_disk[NODES_MAX]; /* likewise */
};

static struct cluster *cluster;
static struct key keys[2 * OLD_KEYS];
static unsigned key_count, deleted_count;
static struct disk backup;
static char history[STEPS_MAX + 1];
static const char *program;

/* All processes share these. */
static struct totals {
    unsigned long histories, failures, keys, excused_keys;
} *totals;

/* ---- nodes ---- */

static struct host *host_of(unsigned node)
{
    return cluster->seats[node]->host;
}

static void pass(unsigned seconds)
{
    world_run(cluster->world, cluster->world->now + seconds * SECOND_US);
}

static bool shows(const struct host *host, const struct key *key)
{
    return hearsay_get(host->node, bytes_of_string(key->name), &(struct hearsay_entry){0});
}

static bool is_complete(const struct host *host)
{
    return hearsay_store_completeness(host->node) == HEARSAY_STORE_COMPLETE;
}

static bool lists(const struct host *host, const struct host *other)
{
    struct hearsay_member member;
    return hearsay_find_member(host->node, other->name, &member) && member.status == HEARSAY_ALIVE;
}

static bool can_talk(const struct host *a, const struct host *b)
{
    return a != b && host_is_up(a) && host_is_up(b) && a->group == b->group;
}

/* The operator joins the nodes that do not find each other. */
static void meet(void)
{
    pass(6);
    for (unsigned a = 0; a < cluster->count; a++) {
        for (unsigned b = 0; b < cluster->count; b++) {
            struct host *host = host_of(a);
            if (can_talk(host, host_of(b)) && !lists(host, host_of(b))) {
                struct hearsay_target target = {.address = world_address(host_of(b)->place)};
                CHECK(hearsay_join(host->node, host_now(host), &target, 1, false, NULL) == HEARSAY_OK);
                host_drain(host);
                pass(1);
            }
        }
    }
    pass(4);
}

/* ---- changes, and the disks that have them ---- */

static void write_new_key(unsigned node)
{
    struct host *host = host_of(node);
    struct key *key = &keys[key_count];
    (void)snprintf(key->name, sizeof key->name, "k%u", key_count++);
    key->is_on_disk[node] = true;

    struct hearsay_bytes name = bytes_of_string(key->name);
    CHECK(hearsay_put(host->node, host_now(host), name, name, 0, 1, NULL) == HEARSAY_OK);
    host_drain(host);
}

static void delete_old_key(unsigned node)
{
    struct host *host = host_of(node);
    struct key *key = &keys[deleted_count];
    if (!shows(host, key)) {
        return;
    }

    deleted_count++;
    key->is_deleted = true;
    key->is_in_backup = false;
    memset(key->is_on_disk, 0, sizeof key->is_on_disk);
    key->is_on_disk[node] = true;

    CHECK(hearsay_delete(host->node, host_now(host), bytes_of_string(key->name), 1, NULL) == HEARSAY_OK);
    host_drain(host);
}

/* A node that calls its store complete must also have its peer's deletes, even of keys that it never had. */
static void note_copies(unsigned from, unsigned to)
{
    const struct host *host = host_of(to);
    if (!can_talk(host, host_of(from)) || !lists(host, host_of(from)) || !is_complete(host)) {
        return;
    }

    for (struct key *key = keys; key < keys + key_count; key++) {
        key->is_on_disk[to] |= key->is_on_disk[from] && shows(host, key) != key->is_deleted;
    }
}

static void change_keys_everywhere(void)
{
    for (unsigned node = 0; node < cluster->count; node++) {
        if (host_is_up(host_of(node))) {
            write_new_key(node);
            delete_old_key(node);
        }
    }
    pass(SPREAD_S);

    for (unsigned from = 0; from < cluster->count; from++) {
        for (unsigned to = 0; to < cluster->count; to++) {
            note_copies(from, to);
        }
    }
}

/* ---- steps ---- */

static void stop_or_start(struct seat *seat)
{
    if (host_is_up(seat->host)) {
        cluster_crash(seat, true);
    } else {
        cluster_boot(seat, true);
    }
}

static void cut_or_mend(struct seat *seat)
{
    seat->host->group = seat->host->group == 0 ? seat->number : 0;
}

static void cut_or_mend_youngest(struct seat *seat)
{
    cut_or_mend(cluster->count > N4 && seat->host->group == 0 ? cluster->seats[N4] : seat);
}

static void wipe(struct seat *seat)
{
    disk_wipe(&seat->host->disk);
    seat->remembered_count = 0;
    for (struct key *key = keys; key < keys + key_count; key++) {
        key->is_on_disk[seat->number] = false;
    }
}

static void switch_name(struct seat *seat)
{
    seat->host->name[0] = seat->host->name[0] == 'n' ? 'x' : 'n';
}

static void reinstall(struct seat *seat)
{
    wipe(seat);
    switch_name(seat);
}

static void back_up(struct seat *seat)
{
    disk_copy(&backup, &seat->host->disk);
    for (struct key *key = keys; key < keys + key_count; key++) {
        key->is_in_backup = key->is_on_disk[seat->number];
    }
}

static void restore(struct seat *seat)
{
    disk_copy(&seat->host->disk, &backup);
    for (struct key *key = keys; key < keys + key_count; key++) {
        key->is_on_disk[seat->number] = key->is_in_backup;
    }
}

static void add_node(struct seat *seat)
{
    struct seat *added = cluster_add_seat(seat->cluster);
    added->host->is_disk_sound = true;
    cluster_boot(added, false);
}

static void restart_first(struct seat *seat)
{
    cluster_crash(seat->cluster->seats[N1], false);
    cluster_boot(seat->cluster->seats[N1], true);
}

static const struct step {
    char letter;
    const char *text;
    void (*act)(struct seat *seat);
    unsigned node;
    bool is_offline; /* the node is down meanwhile */
    bool is_once;    /* in a history */
    unsigned wait_s;
} steps[] = {
    {'s', "stop or start n3", stop_or_start, .node = N3},
    {'c', "cut n3 off, or mend its link", cut_or_mend, .node = N3},
    {'w', "wipe n3", wipe, N3, .is_offline = true},
    {'r', "rename n3, or give it its name back", switch_name, N3, .is_offline = true},
    {'i', "wipe and rename n3", reinstall, N3, .is_offline = true},
    {'k', "back up the disk of n3", back_up, .node = N3},
    {'b', "restore the last backup of n3", restore, N3, .is_offline = true},
    {'N', "add n4", add_node, .is_once = true},
    {'W', "wipe n2", wipe, N2, .is_offline = true},
    {'R', "restart n1 and n2", restart_first, N2, .is_offline = true},
    {'x', "cut the younger of n2 and n4 off, or mend its link", cut_or_mend_youngest, .node = N2},
    {'p', "wait for a purge", .wait_s = PURGE_S},
    {'L', "wait beyond forget_after_ms", .is_once = true, .wait_s = PURGE_S + FORGET_S + TIDY_S},
    {0},
};

static const struct step *find_step(char letter)
{
    const struct step *step = steps;
    while (step->letter != 0 && step->letter != letter) {
        step++;
    }
    return step->letter != 0 ? step : NULL;
}

static void act(const struct step *step)
{
    struct seat *seat = cluster->seats[step->node];
    bool restarts = step->is_offline && host_is_up(seat->host);
    if (restarts) {
        cluster_crash(seat, false);
    }
    if (step->act != NULL) {
        step->act(seat);
    }
    if (restarts) {
        cluster_boot(seat, true);
    }
    pass(step->wait_s);
}

static void take_step(const struct step *step)
{
    act(step);
    meet();
    change_keys_everywhere();
}

/* ---- the verdict ---- */

struct verdict {
    unsigned lost, revived, unequal, excused; /* keys */
    unsigned incomplete;                      /* nodes */
};

static struct verdict look(void)
{
    struct verdict verdict = {0};
    for (unsigned node = 0; node < cluster->count; node++) {
        verdict.incomplete += !is_complete(host_of(node));
    }

    for (const struct key *key = keys; key < keys + key_count; key++) {
        unsigned showing = 0;
        bool is_on_a_disk = false;
        for (unsigned node = 0; node < cluster->count; node++) {
            showing += shows(host_of(node), key);
            is_on_a_disk |= key->is_on_disk[node];
        }

        verdict.unequal += showing > 0 && showing < cluster->count;
        verdict.excused += !is_on_a_disk;
        verdict.lost += is_on_a_disk && !key->is_deleted && showing == 0;
        verdict.revived += is_on_a_disk && key->is_deleted && showing > 0;
    }
    return verdict;
}

static void report_failure(const char *what)
{
    totals->failures++;
    printf("history \"%s\" FAILS: %s\n", history, what);
    for (const char *letter = history; *letter != '\0'; letter++) {
        printf("    %s\n", find_step(*letter)->text);
    }
    printf("  again: %s --seed %llu --from '%s' --depth 0\n", program, (unsigned long long)cluster->options.world.seed, history);
    (void)fflush(stdout);
}

/* All links are mended, and n3 runs under its first name. */
static void heal_and_judge(void)
{
    network_mend_all(cluster->world);
    if (host_of(N3)->name[0] != 'n') {
        act(find_step('r'));
    }
    cluster_boot(cluster->seats[N3], true);

    struct verdict verdict;
    uint64_t began = cluster->world->now;
    do {
        meet();
        verdict = look();
    } while (cluster->world->now - began < (verdict.unequal + verdict.incomplete > 0 ? PATIENCE_S : SETTLE_S) * SECOND_US);

    totals->keys += key_count;
    totals->excused_keys += verdict.excused;
    if (verdict.lost + verdict.revived + verdict.unequal + verdict.incomplete > 0) {
        char text[160];
        (void)snprintf(text, sizeof text, "%u writes are lost, %u deleted keys are back, %u keys differ, and %u stores are incomplete",
                       verdict.lost, verdict.revived, verdict.unequal, verdict.incomplete);
        report_failure(text);
    }
}

/* ---- the enumeration ---- */

/* A child process takes these steps. It judges that history, and each that is up to `depth` steps longer. */
static void explore(const char *letters, unsigned depth)
{
    size_t length = strlen(history);
    (void)snprintf(history + length, sizeof history - length, "%s", letters);
    totals->histories++;

    if (fork() == 0) {
        for (; *letters != '\0'; letters++) {
            take_step(find_step(*letters));
        }
        for (const struct step *step = steps; step->letter != 0 && depth > 0; step++) {
            if (!step->is_once || strchr(history, step->letter) == NULL) {
                explore((char[]){step->letter, '\0'}, depth - 1);
            }
        }
        heal_and_judge();
        _exit(0);
    }

    int status;
    CHECK(wait(&status) > 0);
    if (status != 0) {
        report_failure("the process has crashed");
    }
    history[length] = '\0';
}

static void start_with_old_keys(uint64_t seed)
{
    struct cluster_options options = {.world = world_options_quiet(seed)};
    options.world.link.latency_us = options.world.link.jitter_us = 1000;
    hearsay_options_lan(&options.node);
    options.node.store = options.node.store_durable = 1;
    options.node.compression = 0;
    options.node.tombstone_grace_ms = 5000;
    options.node.forget_after_ms = FORGET_S * 1000;

    cluster = cluster_create(&options);
    cluster_grow(cluster, 3, 20000);
    for (unsigned node = 0; node < cluster->count; node++) {
        host_of(node)->is_disk_sound = true;
    }
    CHECK(cluster_meet(cluster, 60 * SECOND_US));

    while (key_count < OLD_KEYS) {
        write_new_key(N1);
    }
    pass(2 * FORGET_S);
    change_keys_everywhere();
    back_up(cluster->seats[N3]);
}

/* ---- the command line ---- */

static int usage(void)
{
    printf("usage: %s [--seed N] [--depth N] [--from STEPS]\n"
           "Tries each history that begins with STEPS and has up to --depth (3) more, at most %d in all.\n"
           "Without --from, it also tries " OLD_SNAPSHOT ". The steps are:\n",
           program, STEPS_MAX);
    for (const struct step *step = steps; step->letter != 0; step++) {
        printf("  %c  %s%s\n", step->letter, step->text, step->is_once ? " (only once)" : "");
    }
    return 2;
}

static bool read_number(const char *text, uint64_t *number)
{
    char *end;
    *number = strtoull(text, &end, 10);
    return end != text && *end == '\0';
}

static bool is_history(const char *letters, uint64_t depth)
{
    for (const char *letter = letters; *letter != '\0'; letter++) {
        const struct step *step = find_step(*letter);
        if (step == NULL || (step->is_once && strchr(letter + 1, *letter) != NULL)) {
            return false;
        }
    }
    return depth <= STEPS_MAX && strlen(letters) <= STEPS_MAX - depth;
}

int main(int argc, char **argv)
{
    uint64_t seed = 1, depth = 3;
    const char *from = "";
    bool is_valid = argc % 2 == 1;
    program = argv[0];
    for (int i = 1; i < argc && is_valid; i += 2) {
        if (strcmp(argv[i], "--from") == 0) {
            from = argv[i + 1];
        } else if (strcmp(argv[i], "--seed") == 0) {
            is_valid = read_number(argv[i + 1], &seed);
        } else {
            is_valid = strcmp(argv[i], "--depth") == 0 && read_number(argv[i + 1], &depth);
        }
    }
    if (!is_valid || !is_history(from, depth)) {
        return usage();
    }

    totals = mmap(NULL, sizeof *totals, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    CHECK(totals != MAP_FAILED);
    start_with_old_keys(seed);
    explore(from, (unsigned)depth);
    if (*from == '\0') {
        explore(OLD_SNAPSHOT, 0);
    }

    printf("%lu histories, %lu failed; all disks had lost %lu of %lu changes\n", totals->histories, totals->failures, totals->excused_keys,
           totals->keys);
    disk_wipe(&backup);
    cluster_destroy(cluster);
    return totals->failures > 0;
}
