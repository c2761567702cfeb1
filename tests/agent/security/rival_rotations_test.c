/* SPDX-License-Identifier: MIT
 *
 * `keys rotate` on several hosts at once. The command's own code runs against a model of the members, in which a request reaches them one
 * by one, and a member reads only what is encrypted with a key that it has. A seed decides the order of all deliveries.
 * The same model lets a member come or go before each step of a single rotation.
 * Each command has a thread, but only one thread runs at a time. HEARSAY_ORDERS=10 tries ten times as many orders.
 *
 * With --limit it shows the one known limit instead, which HEARSAY_ORDERS=20 also meets.
 */
#include "cli/base/command.h"
#include "cli/keys/keyring.h"
#include "cli/keys/rotation.h"
#include "cli/members/roster.h"
#include "common/text.h"
#include "core/base/rng.h"

#include <hearsay/hearsay.h>

#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#define MEMBERS 3
#define COMMANDS_MAX 20
#define KEYS 26 /* a key is a letter */
#define ALL_MEMBERS ((1u << MEMBERS) - 1)
#define OLD_KEY ('m' - 'a')
#define FIRST_SPLIT 3479 /* a seed. Later ones are tried if a change has shifted the orders */

enum keys { RANDOM, GIVEN, INSTALLED_BEFORE, THE_SAME };

struct host {
    struct client client; /* first */
    pthread_t thread;
    sem_t turn;
    char key[2];
    bool is_random, is_over, has_named_rival, has_missed_answer;
    char error[1000];
    int code;
    unsigned wakes_at, pace;

    const char *request; /* NULL while the command sleeps */
    int subject;
    unsigned reached, answers, failures, holders[KEYS], users[KEYS];
    const char *refusal;
};

static struct world {
    struct member {
        uint32_t ring;
        int primary;
        enum presence { RUNNING, SILENT, FAILED, ABSENT } presence; /* the first two count as members */
    } members[MEMBERS];
    struct host hosts[COMMANDS_MAX], *running;
    unsigned seconds;
    bool has_failed_member;
    unsigned steps;
    struct change { /* of the last member */
        enum presence before;
        struct member after;
        unsigned step, silent_steps; /* it happens before this step; a departure is noticed so much later */
    } change;
    struct rng rng;
    sem_t turn;
} w;

/* ---- the members ---- */

static bool can_read(const struct member *reader, const struct member *writer)
{
    return (reader->ring >> writer->primary & 1) != 0;
}

static bool carry_out(struct member *m, struct host *h)
{
    uint32_t bit = 1u << h->subject;
    if (strcmp(h->request, "install-key") == 0) {
        bool fits = __builtin_popcount(m->ring | bit) <= HEARSAY_KEYS_MAX;
        m->ring |= fits ? bit : 0;
        h->refusal = fits ? h->refusal : "The keyring is full";
        return fits;
    }
    if (strcmp(h->request, "use-key") == 0) {
        m->primary = (m->ring & bit) != 0 ? h->subject : m->primary;
        return m->primary == h->subject;
    }
    if (strcmp(h->request, "remove-key") == 0) {
        m->ring &= m->primary != h->subject ? ~bit : ~0u;
        h->refusal = m->primary != h->subject ? h->refusal : "Removing the primary key is not allowed";
        return m->primary != h->subject;
    }
    return true;
}

/* The command's own agent comes first. */
static void deliver_once(struct host *h)
{
    struct member *own = &w.members[(h - w.hosts) % MEMBERS], *m = own;
    while ((h->reached >> (m - w.members) & 1) != 0) {
        m = &w.members[rng_below(&w.rng, MEMBERS)];
    }
    h->reached |= 1u << (m - w.members);
    if (m->presence != RUNNING || !can_read(m, own)) {
        return;
    }

    bool is_done = carry_out(m, h);
    if (can_read(own, m)) {
        h->answers++;
        h->failures += !is_done;
        h->users[m->primary]++;
        for (int key = 0; key < KEYS; key++) {
            h->holders[key] += m->ring >> key & 1;
        }
    }
}

/* ---- what the command calls ---- */

static void await_turn(struct host *h)
{
    sem_post(&w.turn);
    sem_wait(&h->turn);
}

/* Makes the change that is due, and returns the last member. */
static const struct member *begin_step(void)
{
    struct member *last = &w.members[MEMBERS - 1];
    const struct change *c = &w.change;
    w.steps++;

    if (w.steps == c->step && c->after.presence == RUNNING) {
        *last = c->after;
    } else if (c->after.presence != RUNNING && w.steps >= c->step) {
        last->presence = w.steps - c->step < c->silent_steps ? SILENT : c->after.presence;
    }
    return last;
}

static struct keyring_pair *pairs_of(const unsigned counts[KEYS], size_t *count)
{
    struct keyring_pair *pairs = must(calloc(KEYS, sizeof *pairs));
    for (int key = 0; key < KEYS; key++) {
        if (counts[key] > 0) {
            pairs[(*count)++] = (struct keyring_pair){.name = must(strdup((char[]){(char)('a' + key), 0})), .count = counts[key]};
        }
    }
    return pairs;
}

bool __wrap_keyring_ask(struct client *client, const char *command, const char *key, struct keyring *k);
bool __wrap_keyring_ask(struct client *client, const char *command, const char *key, struct keyring *k)
{
    struct host *h = (struct host *)client;
    unsigned members = begin_step()->presence >= FAILED ? MEMBERS - 1 : MEMBERS;
    h->request = command;
    h->subject = key == NULL ? 0 : key[0] - 'a';
    h->reached = h->answers = h->failures = 0;
    h->refusal = NULL;
    memset(h->holders, 0, sizeof h->holders);
    memset(h->users, 0, sizeof h->users);
    await_turn(h);

    h->has_missed_answer |= h->answers < members;
    *k = (struct keyring){.members = members, .answers = h->answers, .failures = h->failures};
    if (key == NULL) {
        k->keys = pairs_of(h->holders, &k->key_count);
        k->primaries = pairs_of(h->users, &k->primary_count);
    }
    if (h->refusal != NULL) {
        k->messages = must(calloc(1, sizeof *k->messages));
        k->messages[k->message_count++] = (struct keyring_pair){.name = must(strdup("n")), .text = must(strdup(h->refusal))};
    }
    return true;
}

bool __wrap_roster_ask(struct roster *roster, struct client *client, const char *command, struct hearsay_bytes body);
bool __wrap_roster_ask(struct roster *roster, struct client *client, const char *command, struct hearsay_bytes body)
{
    (void)client, (void)command, (void)body;
    *roster = (struct roster){.at = must(calloc(1, sizeof *roster->at)), .count = 1};
    roster->at[0].name = must(strdup("n"));
    roster->at[0].status = must(strdup(begin_step()->presence == FAILED || w.has_failed_member ? "failed" : "alive"));
    return true;
}

int __wrap_command_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
int __wrap_command_fail(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(w.running->error, sizeof w.running->error, format, arguments);
    va_end(arguments);

    w.running->has_named_rival |= strstr(format, "another rotation") != NULL;
    return EXIT_FAILED;
}

unsigned __wrap_sleep(unsigned seconds);
unsigned __wrap_sleep(unsigned seconds)
{
    struct host *h = w.running;
    h->request = NULL;
    h->wakes_at = w.seconds + seconds;
    await_turn(h);
    return 0;
}

static void *run_command(void *host)
{
    struct host *h = host;
    h->code = rotation_run(&h->client, &(struct rotation){.key = h->key, .is_random = h->is_random});
    h->is_over = true;
    sem_post(&w.turn);
    return NULL;
}

/* ---- the order ---- */

static void start(struct host *h, int key, bool is_random)
{
    *h = (struct host){.key = {(char)('a' + key)}, .is_random = is_random, .pace = 1};
    sem_init(&h->turn, 0, 0);
    w.running = h;
    assert_int_equal(pthread_create(&h->thread, NULL, run_command, h), 0);
    sem_wait(&w.turn);
}

static void advance(struct host *h)
{
    if (h->request != NULL) {
        deliver_once(h);
    }
    if (h->request == NULL || h->reached == ALL_MEMBERS) {
        w.running = h;
        sem_post(&h->turn);
        sem_wait(&w.turn);
    }
    if (h->is_over) {
        pthread_join(h->thread, NULL);
    }
}

static bool can_advance(const struct host *h)
{
    return !h->is_over && h->wakes_at <= w.seconds;
}

/* Paces differ widely and change, so one command can stall in the middle of a request while another runs from start to end. */
static void run_to_end(size_t count)
{
    for (;;) {
        uint64_t sum = 0;
        bool is_over = true;
        for (struct host *h = w.hosts; h < w.hosts + count; h++) {
            h->pace = rng_below(&w.rng, 12) == 0 ? 1u << 3 * rng_below(&w.rng, 4) : h->pace;
            sum += can_advance(h) ? h->pace : 0;
            is_over &= h->is_over;
        }
        if (is_over) {
            return;
        }

        w.seconds += sum == 0;
        uint64_t lot = sum == 0 ? 0 : rng_below(&w.rng, sum);
        for (struct host *h = w.hosts; h < w.hosts + count && sum > 0; h++) {
            if (can_advance(h) && lot < h->pace) {
                advance(h);
                break;
            }
            lot -= can_advance(h) ? h->pace : 0;
        }
    }
}

/* ---- the tests ---- */

static void set_up(uint64_t seed)
{
    w = (struct world){0};
    rng_init(&w.rng, seed);
    sem_init(&w.turn, 0, 0);
    for (size_t i = 0; i < MEMBERS; i++) {
        w.members[i] = (struct member){.ring = 1u << OLD_KEY, .primary = OLD_KEY};
    }
}

static void start_all(size_t count, enum keys keys)
{
    uint32_t taken = 1u << OLD_KEY | 1u << (KEYS - 1);
    int key = OLD_KEY;
    for (size_t i = 0; i < count; i++) {
        while ((taken >> key & 1) != 0 && (keys != THE_SAME || i == 0)) {
            key = (int)rng_below(&w.rng, KEYS);
        }
        taken |= 1u << key;

        for (size_t m = 0; m < MEMBERS && keys == INSTALLED_BEFORE; m++) {
            w.members[m].ring |= 1u << key;
        }
        start(&w.hosts[i], key, keys == RANDOM);
    }
}

static bool rotates_alone(int key)
{
    start(&w.hosts[0], key, true);
    run_to_end(1);

    bool is_rotated = w.hosts[0].code == EXIT_DONE;
    for (size_t i = 0; i < MEMBERS; i++) {
        is_rotated &= w.members[i].ring == 1u << key;
    }
    return is_rotated;
}

static const char *fault_of_outcome(size_t count, enum keys keys)
{
    size_t successes = 0, unexplained = 0;
    for (size_t i = 0; i < count; i++) {
        successes += w.hosts[i].code == EXIT_DONE;
        unexplained += w.hosts[i].code != EXIT_DONE && !w.hosts[i].has_named_rival && !w.hosts[i].has_missed_answer;
    }

    for (size_t i = 0; i < (size_t)MEMBERS * MEMBERS; i++) {
        if (!can_read(&w.members[i / MEMBERS], &w.members[i % MEMBERS])) {
            return "the cluster is split";
        }
    }
    if (keys == THE_SAME ? successes < count : keys == RANDOM && successes == 0) {
        return "too few rotations have succeeded";
    }
    if (unexplained > 0) {
        return "a rotation has stopped without naming the cause";
    }
    return rotates_alone(KEYS - 1) ? NULL : "a later rotation fails";
}

static void try_orders(size_t count, enum keys keys, uint64_t orders)
{
    const char *more = getenv("HEARSAY_ORDERS");
    for (uint64_t seed = 0; seed < (more == NULL ? orders : orders * strtoull(more, NULL, 10)); seed++) {
        set_up(seed);
        start_all(count, keys);
        run_to_end(count);

        const char *fault = fault_of_outcome(count, keys);
        if (fault != NULL) {
            fail_msg("%zu commands, keys of kind %d, seed %llu: %s", count, keys, (unsigned long long)seed, fault);
        }
    }
}

static void two_rivals(void **)
{
    for (enum keys keys = RANDOM; keys <= THE_SAME; keys++) {
        try_orders(2, keys, 1000);
    }
}

static void several_rivals(void **)
{
    for (enum keys keys = RANDOM; keys <= THE_SAME; keys++) {
        try_orders(3, keys, 300);
        try_orders(5, keys, 200);
    }
}

static void more_rivals_than_a_keyring_holds(void **)
{
    try_orders(COMMANDS_MAX, RANDOM, 50);
    try_orders(COMMANDS_MAX, GIVEN, 50);
}

static void rotations_beside_a_failed_member_leave_room(void **)
{
    set_up(1);
    w.has_failed_member = true;
    for (int key = 0; key < KEYS - 1; key++) {
        assert_false(rotates_alone(key));
    }

    w.has_failed_member = false;
    assert_true(rotates_alone(KEYS - 1));
}

/* ---- a member comes or goes ---- */

#define NEW_KEY ('n' - 'a')
#define STEPS_MAX 12

/* Rotates to NEW_KEY, and returns the error or else the output. */
static const char *rotate_with_change(struct change change)
{
    static char output[2000];
    FILE *file = must(tmpfile());
    int kept = dup(STDOUT_FILENO);
    fflush(stdout);
    dup2(fileno(file), STDOUT_FILENO);

    set_up(change.step);
    w.members[MEMBERS - 1].presence = change.before;
    w.change = change;
    start(&w.hosts[0], NEW_KEY, false);
    run_to_end(1);

    fflush(stdout);
    dup2(kept, STDOUT_FILENO);
    close(kept);
    fseek(file, 0, SEEK_SET);
    output[fread(output, 1, sizeof output - 1, file)] = '\0';
    fclose(file);
    return w.hosts[0].code == EXIT_DONE ? output : w.hosts[0].error;
}

static const char *false_claim(const char *said)
{
    const struct member *own = &w.members[0], *last = &w.members[MEMBERS - 1];
    bool has_old_key = (own->ring >> OLD_KEY & 1) != 0;
    bool has_lost_own_key = w.steps >= w.change.step && (w.change.after.ring & ~last->ring & ~(1u << OLD_KEY)) != 0;
    const char *removed = has_lost_own_key ? ", 2 old keys were removed" : ", 1 old key was removed";
    const struct {
        const char *words;
        bool is_true;
    } claims[] = {
        {"another rotation", strstr(said, "Either a member has just joined") != NULL},
        {"all members can still talk", can_read(last, own)},
        {"all members that have the new key can still talk", has_old_key},
        {"only the old key", last->ring == 1u << OLD_KEY},
        {"still use the old key", own->primary == OLD_KEY},
        {"primary key was not changed", own->primary == OLD_KEY},
        {"nothing was removed", has_old_key},
        {"it was not removed", has_old_key},
        {"old keys are left", has_old_key || (last->ring >> OLD_KEY & 1) != 0},
        {"Rotated", !has_old_key && strstr(said, removed) != NULL},
        {"Rotated: 3", last->presence < FAILED && last->primary == NEW_KEY},
    };

    for (size_t i = 0; i < sizeof claims / sizeof claims[0]; i++) {
        if (strstr(said, claims[i].words) != NULL && !claims[i].is_true) {
            return claims[i].words;
        }
    }
    return NULL;
}

static void try_each_step(struct change change)
{
    for (change.step = 1; change.step <= STEPS_MAX; change.step++) {
        const char *said = rotate_with_change(change), *claim = false_claim(said);
        if (claim != NULL) {
            fail_msg("after a change before step %u, \"%s\" is false in: %s", change.step, claim, said);
        }
    }
    assert_true(w.steps < STEPS_MAX); /* so no step was left out */
}

static void messages_are_true_if_a_member_comes(void **)
{
    const uint32_t old = 1u << OLD_KEY, new = 1u << NEW_KEY, lowest = 1, highest = 1u << (KEYS - 1);
    const struct member newcomers[] = {{old, OLD_KEY, RUNNING},           {old | new, OLD_KEY, RUNNING},
                                       {old | new, NEW_KEY, RUNNING},     {old | lowest, OLD_KEY, RUNNING},
                                       {old | highest, OLD_KEY, RUNNING}, {old | new | lowest, 0, RUNNING}};

    for (size_t i = 0; i < sizeof newcomers / sizeof newcomers[0]; i++) {
        try_each_step((struct change){.before = ABSENT, .after = newcomers[i]});
        try_each_step((struct change){.before = FAILED, .after = newcomers[i]});
    }
}

static void messages_are_true_if_a_member_goes(void **)
{
    for (unsigned silent_steps = 0; silent_steps <= STEPS_MAX; silent_steps++) {
        try_each_step((struct change){.after.presence = FAILED, .silent_steps = silent_steps});
        try_each_step((struct change){.after.presence = ABSENT, .silent_steps = silent_steps});
    }
}

static void a_rival_that_was_seen_is_blamed_alone(void **)
{
    set_up(1);
    start(&w.hosts[0], NEW_KEY, false);
    for (size_t i = 0; i < MEMBERS; i++) { /* the first list */
        advance(&w.hosts[0]);
    }
    for (size_t i = 0; i < MEMBERS; i++) {
        w.members[i].ring |= 1;
    }

    run_to_end(1);
    assert_non_null(strstr(w.hosts[0].error, "another rotation is under way, so this one has stopped"));
}

/* Keys that were all installed beforehand do not announce their rotations, so the rivals meet only after their switches. A removal then
 * stalls between two members while both rivals switch. */
static void three_rivals_with_installed_keys_can_split_the_cluster(void **)
{
    const char *fault = NULL;
    for (uint64_t seed = FIRST_SPLIT; seed < FIRST_SPLIT + 20000 && fault == NULL; seed++) {
        set_up(seed);
        start_all(3, INSTALLED_BEFORE);
        run_to_end(3);
        fault = fault_of_outcome(3, INSTALLED_BEFORE);
    }

    assert_non_null(fault);
    assert_string_equal(fault, "the cluster is split");
}

int main(int argc, char **argv)
{
    const struct CMUnitTest limits[] = {cmocka_unit_test(three_rivals_with_installed_keys_can_split_the_cluster)};
    const struct CMUnitTest tests[] = {cmocka_unit_test(two_rivals),
                                       cmocka_unit_test(several_rivals),
                                       cmocka_unit_test(more_rivals_than_a_keyring_holds),
                                       cmocka_unit_test(rotations_beside_a_failed_member_leave_room),
                                       cmocka_unit_test(messages_are_true_if_a_member_comes),
                                       cmocka_unit_test(messages_are_true_if_a_member_goes),
                                       cmocka_unit_test(a_rival_that_was_seen_is_blamed_alone)};
    if (freopen("/dev/null", "w", stdout) == NULL) { /* the commands print their steps */
        return 1;
    }
    if (argc > 1 && strcmp(argv[1], "--limit") == 0) {
        return cmocka_run_group_tests(limits, NULL, NULL);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
