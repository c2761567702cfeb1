/* SPDX-License-Identifier: MIT
 *
 * fleet-crowd SIZE KEY [store|serf] runs the stand-ins of crowd.h, and advances the shared clock. In each step it does what is due, and
 * then lets the metered processes work until they are idle or have used up their time.
 *
 * Each line of its input is a command: see run_command. It replies with the number of bytes that the stand-ins have sent.
 */
#include "crowd.h"

#include "../shared_clock.h"

#include <hearsay/hearsay_uv.h>

#include <err.h>
#include <errno.h>
#include <inttypes.h>
#include <linux/futex.h>
#include <stdatomic.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>

#define QUIET_STEP_NS NS_PER_MS
#define PACE_SLACK_NS (3 * NS_PER_MS)
#define LOOK_EVERY_NS (20 * NS_PER_MS) /* whether a working process is still there */

struct crowd crowd;
static struct shared_clock *shared;
static int64_t hurry_until_ns; /* 0 = we keep pace with the real clock */

static int64_t earlier(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* ---- commands ---- */

static void reply(void)
{
    printf("%" PRIu64 "\n", crowd.sent_bytes);
    fflush(stdout);
}

static void apply(const char *verb, uint32_t member, uint64_t ms)
{
    static const struct hearsay_problem_kind mark = {"handler-failing", HEARSAY_WARNING, false, "Nothing: this is a rehearsal."};
    struct stand_in *s = &crowd.members[member];

    if (strcmp(verb, "crash") == 0) {
        s->is_down = crowd.has_failures = true;
    } else if (strcmp(verb, "delay") == 0) {
        s->delay_us = ms * 1000;
    } else if (strcmp(verb, "mark") == 0) {
        hearsay_problems_report(s->problems, crowd.now, &mark, "user:deploy", "Its handler fails.", HEARSAY_UNTIL_ENDED);
    } else {
        errx(2, "there is no command '%s'", verb);
    }
}

/* "VERB FIRST END MS" is for the members from FIRST to before END. "hurry" replies when MS have passed, which it lets pass as fast as it
 * can. */
static void run_command(char *line)
{
    const char *verb = strsep(&line, " ");
    if (line == NULL) {
        errx(2, "a command needs three numbers");
    }

    uint64_t first = strtoull(line, &line, 10), end = strtoull(line, &line, 10), ms = strtoull(line, &line, 10);
    if (strcmp(verb, "hurry") == 0) {
        hurry_until_ns = shared->now_ns + (int64_t)ms * NS_PER_MS;
        return;
    }

    for (uint64_t member = first; member < end && member < crowd.size; member++) {
        apply(verb, (uint32_t)member, ms);
    }
    reply();
}

static void serve_input(void)
{
    if (hurry_until_ns != 0) {
        if (shared->now_ns >= hurry_until_ns) {
            hurry_until_ns = 0;
            reply();
        }
        return;
    }

    char line[128] = "";
    ssize_t size = read(STDIN_FILENO, line, sizeof line - 1);
    if (size == 0) {
        exit(0);
    }
    if (size > 0) {
        run_command(line);
    }
}

/* ---- time ---- */

/* A process that has ended has no program, even before its parent has waited for it. */
static bool has_ended(pid_t pid)
{
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/exe", (int)pid);
    return access(path, F_OK) != 0;
}

static void await_stop(struct follower *f)
{
    for (uint32_t stops = shared->stops; f->pid != 0 && (f->is_working || f->calls_seen != f->calls); stops = shared->stops) {
        int64_t pid = f->pid;
        long result = syscall(SYS_futex, &shared->stops, FUTEX_WAIT, stops, &(struct timespec){0, LOOK_EVERY_NS}, NULL, 0);
        if (result != 0 && errno == ETIMEDOUT && has_ended((pid_t)pid)) {
            atomic_compare_exchange_strong(&f->pid, &pid, 0);
        }
    }
}

/* Returns when the first of them is due again. */
static int64_t run_followers(bool has_input)
{
    int64_t next_ns = INT64_MAX;
    for (struct follower *f = shared->agents; f <= shared->agents + shared->agent_count; f++) {
        pid_t pid = (pid_t)f->pid;
        bool is_due = f->due_ns != 0 && f->due_ns <= shared->now_ns;
        if (pid != 0 && (is_due || (has_input && !f->is_ahead))) {
            f->calls++;
            syscall(SYS_tkill, pid, WAKE_SIGNAL);
        }

        await_stop(f);
        if (f->pid != 0 && f->due_ns != 0) {
            next_ns = earlier(next_ns, f->due_ns);
        }
    }
    return next_ns;
}

/* Returns the end of the step. It comes soon after anything is sent to a real process, so that this can read it in time. */
static int64_t run_stand_ins(int64_t followers_due_ns)
{
    int64_t soonest_ns = shared->now_ns + METERED_STEP_NS;
    int64_t until_ns = crowd.has_sent_out ? soonest_ns : earlier(shared->now_ns + QUIET_STEP_NS - METERED_STEP_NS, followers_due_ns);
    until_ns = until_ns < soonest_ns ? soonest_ns : until_ns;

    while (agenda_next_at() <= (uint64_t)until_ns / 1000) {
        agenda_run_next();
        if (crowd.has_sent_out) {
            until_ns = earlier(until_ns, (int64_t)crowd.now * 1000 + METERED_STEP_NS);
        }
    }
    return until_ns;
}

/* Most commands are not metered, so the clock must not outrun the real one while they run. */
static void keep_pace(int64_t step_ns)
{
    static int64_t reached_ns;
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    int64_t real_ns = t.tv_sec * NS_PER_S + t.tv_nsec;

    reached_ns = step_ns + (reached_ns < real_ns - PACE_SLACK_NS ? real_ns - PACE_SLACK_NS : reached_ns);
    if (reached_ns > real_ns + PACE_SLACK_NS) {
        usleep((useconds_t)((reached_ns - real_ns) / 1000));
    }
}

static _Noreturn void run(void)
{
    for (int64_t followers_due_ns = INT64_MAX;;) {
        int64_t began_ns = shared->now_ns;
        shared->now_ns = run_stand_ins(followers_due_ns);
        crowd.now = (uint64_t)shared->now_ns / 1000;

        followers_due_ns = run_followers(crowd.has_sent_out);
        crowd.has_sent_out = false;
        wires_receive();

        if (hurry_until_ns == 0) {
            keep_pace(shared->now_ns - began_ns);
        }
        serve_input();
    }
}

/* ---- the start ---- */

static struct hearsay_options choose_options(const char *key, const char *mode)
{
    struct hearsay_options options;
    hearsay_options_lan(&options);
    options.label = "production";
    options.pool = must(hearsay_pool_create(NULL));
    options.diagnosis = 0; /* stand_in.c answers, as the agent does */
    options.store = strcmp(mode, "store") == 0;
    options.announce_abilities = options.extensions = strcmp(mode, "serf") != 0;

    options.key_count = 1;
    if (!hearsay_uv_parse_key(key, &options.keys[0]) || !hearsay_cipher_nettle(&options.cipher)) {
        errx(2, "the key must be 16, 24 or 32 bytes in base64");
    }
    return options;
}

int main(int count, char **words)
{
    unsigned long size = count < 3 ? 0 : strtoul(words[1], NULL, 10);
    if (size == 0 || size > CROWD_MAX) {
        errx(2, "usage: fleet-crowd SIZE KEY [store|serf], with a SIZE of up to %d", CROWD_MAX);
    }

    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
    fcntl(STDIN_FILENO, F_SETFL, O_NONBLOCK);

    shared = shared_clock_map();
    crowd.size = (uint32_t)size;
    crowd.now = (uint64_t)shared->now_ns / 1000;
    crowd.wall_offset_ms = (uint64_t)(shared->wall_offset_ns / NS_PER_MS);
    rng_init(&crowd.rng, crowd.now);

    struct hearsay_options options = choose_options(words[2], count > 3 ? words[3] : "");
    wires_open();
    stand_ins_create(&options);
    run();
}
