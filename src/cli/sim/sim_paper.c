/* SPDX-License-Identifier: MIT
 *
 * hearsay sim paper: are the published sentences and tables true of us?
 */
#include "cli/sim/sim.h"
#include "cli/base/value.h"

#include "sim/paper/paper.h"

#include <string.h>
#include <time.h>
#include <unistd.h>

static const char *trials = "1000", *seed = "1", *only = "all";
static bool whole;

static const struct part {
    const char *name;
    void (*run)(struct paper *paper);
    bool is_long;
} parts[] = {{"rounds", paper_rounds, false}, {"demers", paper_demers, false}, {"spread", paper_spread, false},
             {"swim", paper_swim, false},     {"crash", paper_crash, false},   {"lifeguard", paper_lifeguard, false},
             {"rapid", paper_rapid, false},   {"sizes", paper_sizes, true},    {"store", paper_store, true}};
#define PART_COUNT (sizeof parts / sizeof parts[0])

static bool read_only(bool is_wanted[PART_COUNT])
{
    for (size_t i = 0; i < PART_COUNT; i++) {
        is_wanted[i] = strcmp(only, "all") == 0 && (!parts[i].is_long || whole);
    }
    for (const char *at = only; strcmp(only, "all") != 0 && at != NULL; at = strchr(at, ',') == NULL ? NULL : strchr(at, ',') + 1) {
        size_t i = 0, length = strcspn(at, ",");
        while (i < PART_COUNT && (strlen(parts[i].name) != length || strncmp(at, parts[i].name, length) != 0)) {
            i++;
        }
        if (i == PART_COUNT) {
            return command_misused(
                "--only %s: it must be all, rounds, demers, spread, swim, crash, lifeguard, rapid, sizes, store, or some with commas",
                only);
        }
        is_wanted[i] = true;
    }
    return true;
}

static void watch(void *context, const char *what, double share)
{
    time_t *shown_at = context, now = time(NULL);
    int full = (int)(share * 40);
    if (share >= 1) {
        fputs("\r\033[K", stderr);
    } else if (now != *shown_at) {
        *shown_at = now;
        fprintf(stderr, "\r  [%.*s%*s] %3.0f %%  %s", full, "########################################", 40 - full, "", 100 * share, what);
    }
    fflush(stderr);
}

static int run(void)
{
    time_t shown_at = time(NULL);
    struct paper paper = {.out = stdout, .is_whole = whole, .context = &shown_at, .watch = isatty(STDERR_FILENO) != 0 ? watch : NULL};
    uint64_t trial_count;
    bool is_wanted[PART_COUNT];
    if (!value_number("trials", trials, 100, 1000000, &trial_count) || !value_number("seed", seed, 0, UINT64_MAX, &paper.seed) ||
        !read_only(is_wanted)) {
        return EXIT_USAGE;
    }
    paper.trials = (uint32_t)trial_count;
    printf("Published figures, exact ones and ours; %u trials, seed %llu\n", paper.trials, (unsigned long long)paper.seed);
    for (size_t i = 0; i < PART_COUNT; i++) {
        if (is_wanted[i]) {
            parts[i].run(&paper);
        }
        fflush(stdout);
    }
    printf("\n%u agree, %u differ\n", paper.agreed, paper.differed);
    return paper.differed == 0 ? EXIT_DONE : EXIT_FAILED;
}

static const struct flag flags[] = {
    {"trials", FLAG_TEXT, &trials, "N", "runs per row, at least 100; what takes long has fewer (default 1000)"},
    {"seed", FLAG_TEXT, &seed, "S", "the same seed gives the same figures (default 1)"},
    {"only", FLAG_TEXT, &only, "PART,…", "rounds, demers, spread, swim, crash, lifeguard, rapid, sizes, store (default all but the last two)"},
    {"whole", FLAG_SWITCH, &whole, NULL, "also 1,000 to 1,000,000 nodes, crashes among 1,000, all of Lifeguard's grid: most of an hour"},
    {.name = NULL}};

const struct command command_sim_paper = {
    .name = "sim paper",
    .summary = "compare published figures with ours",
    .usage = "sim paper [--trials N] [--seed S] [--only PART,…] [--whole]",
    .text = "  Published figures, exact calculations and ours side by side, with a verdict; exit code 1 when one differs. Means agree "
            "within four\n"
            "  combined standard errors and half a unit of the last printed digit (a published mean counts as one of a hundred trials), "
            "percentiles\n"
            "  when they lie in our 99.9 % interval, rates within the exact binomial interval of 99.9 %, Lifeguard's shares within a "
            "factor of three.\n\n"
            "    hearsay sim paper --trials 20000 --seed 7\n"
            "    hearsay sim paper --whole --only sizes\n",
    .flags = flags,
    .run_bare = run,
};
