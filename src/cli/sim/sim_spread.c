/* SPDX-License-Identifier: MIT
 *
 * hearsay sim spread: how a rumour spreads with these settings, measured on the abstract model and beside the theory.
 */
#include "agent/base/disk.h"
#include "cli/sim/sim.h"
#include "cli/base/value.h"
#include "common/input/blanks.h"

#include "sim/model/spread_report.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define LIST_MAX 16
#define RUNS_MAX 256
#define LOAD_NODES_MAX 100000 /* beyond, the busiest node is measured only beside a coordinator or for a plot */

static const char *modes = "push-pull", *fanouts = "1", *nodes = "1000", *trials, *seed = "1", *loss = "0", *timing = "rounds",
                  *limit = "0", *stop = "never", *rounds_max = "10000", *threads = "0", *format = "table", *plot;

/* Cuts "a,b,c"; false after saying why. The parts live in copy. */
static bool cut(const char *flag, const char *text, char copy[512], const char *parts[LIST_MAX], size_t *count)
{
    *count = 0;
    if (strlen(text) >= 512) {
        return command_misused("--%s: this list is too long", flag);
    }
    strcpy(copy, text);
    for (char *rest = copy, *part; (part = strsep(&rest, ",")) != NULL;) {
        if (*count == LIST_MAX) {
            return command_misused("--%s %s: more than %d values", flag, text, LIST_MAX);
        }
        parts[(*count)++] = blanks_cut(part);
    }
    return true;
}

static bool numbers(const char *flag, const char *text, uint64_t least, uint64_t most, uint64_t values[LIST_MAX], size_t *count)
{
    char copy[512];
    const char *parts[LIST_MAX];
    if (!cut(flag, text, copy, parts, count)) {
        return false;
    }
    for (size_t i = 0; i < *count; i++) {
        if (!value_number(flag, parts[i], least, most, &values[i])) {
            return false;
        }
    }
    return true;
}

static bool read_modes(enum spread_mode values[LIST_MAX], size_t *count)
{
    char copy[512];
    const char *parts[LIST_MAX];
    if (!cut("mode", modes, copy, parts, count)) {
        return false;
    }
    for (size_t i = 0; i < *count; i++) {
        enum spread_mode mode = SPREAD_PUSH;
        while (strcmp(parts[i], spread_report_mode(mode)) != 0) {
            if (mode++ == SPREAD_ALL_TO_ALL) {
                return command_misused("--mode %s: it must be push, pull, push-pull, central, broadcast or all-to-all", parts[i]);
            }
        }
        values[i] = mode;
    }
    return true;
}

static bool read_stop(struct spread_setting *setting, bool *is_memberlist)
{
    static const struct {
        const char *name;
        enum spread_stop stop;
    } rules[] = {{"age", SPREAD_STOP_AGE},
                 {"feedback-counter", SPREAD_STOP_FEEDBACK_COUNTER},
                 {"feedback-coin", SPREAD_STOP_FEEDBACK_COIN},
                 {"blind-counter", SPREAD_STOP_BLIND_COUNTER},
                 {"blind-coin", SPREAD_STOP_BLIND_COIN},
                 {"transmits", SPREAD_STOP_TRANSMITS}};
    size_t length = strcspn(stop, ":");
    uint64_t after = 0;
    *is_memberlist = strcmp(stop, "transmits") == 0;
    if (strcmp(stop, "never") == 0) {
        return true;
    }
    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        if (strlen(rules[i].name) == length && memcmp(rules[i].name, stop, length) == 0) {
            setting->stop = rules[i].stop;
            if (!*is_memberlist && (stop[length] == 0 || !value_number("stop", stop + length + 1, 1, SPREAD_STOP_MAX, &after))) {
                return command_misused("--stop %s: say after how many, as in %s:2", stop, rules[i].name);
            }
            setting->stop_after = (uint32_t)after;
            return true;
        }
    }
    return command_misused("--stop %s: it must be never, age:K, feedback-counter:K, feedback-coin:K, blind-counter:K, blind-coin:K, "
                           "transmits[:K]",
                           stop);
}

static bool read_common(struct spread_setting *setting, bool *is_memberlist)
{
    uint64_t count = 0, incoming, rounds;
    char *end;
    setting->loss = strtod(loss, &end);
    if (*end != 0 || loss[0] == 0 || !(setting->loss >= 0 && setting->loss < 1)) {
        return command_misused("--loss %s: give a share from 0 to below 1, as in 0.05", loss);
    }
    if (strcmp(timing, "rounds") != 0 && strcmp(timing, "timers") != 0) {
        return command_misused("--timing %s: it must be rounds or timers", timing);
    }
    if (strcmp(format, "table") != 0 && strcmp(format, "text") != 0 && strcmp(format, "json") != 0 && strcmp(format, "csv") != 0) {
        return command_misused("--format %s: it must be table, json or csv", format);
    }
    if (!value_number("seed", seed, 0, UINT64_MAX, &setting->seed) || !value_number("incoming-limit", limit, 0, UINT32_MAX, &incoming) ||
        !value_number("rounds-max", rounds_max, 1, 1000000, &rounds) ||
        (trials != NULL && !value_number("trials", trials, 1, 10000000, &count))) {
        return false;
    }
    setting->has_timers = strcmp(timing, "timers") == 0;
    setting->incoming_limit = (uint32_t)incoming;
    setting->rounds_max = (uint32_t)rounds;
    setting->trials = (uint32_t)count;
    return read_stop(setting, is_memberlist);
}

/* All combinations, as far as they make a difference: *ways for each size. False after saying why. */
static bool read_settings(struct spread_run *runs, size_t *count, size_t *ways)
{
    struct spread_setting common = {.stop = SPREAD_STOP_NEVER};
    enum spread_mode mode[LIST_MAX];
    uint64_t size[LIST_MAX], fanout[LIST_MAX];
    size_t mode_count, size_count, fanout_count;
    bool is_memberlist = false, is_compared = false;
    if (!read_common(&common, &is_memberlist) || !read_modes(mode, &mode_count) ||
        !numbers("nodes", nodes, 2, SPREAD_NODES_MAX, size, &size_count) ||
        !numbers("fanout", fanouts, 1, SPREAD_FANOUT_MAX, fanout, &fanout_count)) {
        return false;
    }
    for (size_t m = 0; m < mode_count; m++) {
        is_compared |= mode[m] > SPREAD_PUSH_PULL;
    }
    *count = 0;
    for (size_t i = 0; i < size_count * mode_count * fanout_count; i++) {
        struct spread_setting s = common;
        size_t f = i % fanout_count;
        s.nodes = (uint32_t)size[i / fanout_count / mode_count];
        s.mode = mode[i / fanout_count % mode_count];
        s.fanout = (uint32_t)fanout[f];
        s.trials = s.trials > 0 ? s.trials : spread_model_default_trials(s.nodes);
        s.stop_after = is_memberlist ? spread_model_transmits(4, s.nodes) : s.stop_after;
        s.has_load = is_compared || plot != NULL || s.nodes <= LOAD_NODES_MAX;
        if (s.mode > SPREAD_PUSH_PULL && f > 0) {
            continue;
        }
        const char *why = spread_model_refuse(&s);
        if (why != NULL) {
            return command_misused("%s with %u nodes and fan-out %u: %s", spread_report_mode(s.mode), s.nodes, s.fanout, why);
        }
        if (*count == RUNS_MAX) {
            return command_misused("more than %d settings at once", RUNS_MAX);
        }
        runs[(*count)++].setting = s;
        *ways += i < mode_count * fanout_count;
    }
    return true;
}

struct progress {
    size_t run, runs;
    uint32_t trials;
    time_t shown_at;
};

static void show_progress(void *context, uint32_t done)
{
    struct progress *p = context;
    time_t now = time(NULL);
    if (now == p->shown_at) {
        return;
    }
    p->shown_at = now;
    double share = ((double)p->run + (double)done / p->trials) / (double)p->runs;
    int full = (int)(share * 40);
    fprintf(stderr, "\r  [%.*s%*s] %3.0f %%  setting %zu of %zu", full, "########################################", 40 - full, "",
            100 * share, p->run + 1, p->runs);
    fflush(stderr);
}

static bool simulate(struct spread_run *runs, size_t count)
{
    struct progress progress = {.runs = count, .shown_at = time(NULL)};
    bool is_terminal = isatty(STDERR_FILENO) != 0, is_fine = true;
    uint64_t thread_count;
    if (!value_number("threads", threads, 0, 64, &thread_count)) {
        return false;
    }
    for (size_t i = 0; is_fine && i < count; i++) {
        progress.run = i;
        progress.trials = runs[i].setting.trials;
        is_fine =
            spread_model_run(&runs[i].setting, (unsigned)thread_count, is_terminal ? show_progress : NULL, &progress, &runs[i].result);
        runs[i].has_theory = spread_theory_of(&runs[i].setting, &runs[i].theory);
    }
    if (is_terminal) {
        fputs("\r\033[K", stderr);
    }
    return is_fine || COMMAND_FAIL_FALSE("out of memory; fewer nodes, trials or threads need less");
}

/* Writes the picture. False after saying why. */
static bool draw(const struct spread_run *runs, size_t count, size_t ways)
{
    FILE *file = disk_open_output(plot);
    bool is_fine = file != NULL;
    if (is_fine) {
        spread_plot_write(file, runs, count, ways);
        is_fine = ferror(file) == 0;
        is_fine = fclose(file) == 0 && is_fine;
    }
    return is_fine || COMMAND_FAIL_FALSE("cannot write %s: %s", plot, strerror(errno));
}

static int run(void)
{
    size_t run_count = 0, ways = 0;
    struct spread_run *runs = calloc(RUNS_MAX, sizeof *runs);
    if (runs == NULL) {
        return command_fail("out of memory");
    }
    bool is_fine = read_settings(runs, &run_count, &ways);
    if (is_fine && plot != NULL && ways > SPREAD_PLOT_MAX) {
        is_fine = command_misused("--plot: %zu settings are too many for one picture, which shows at most %d", ways, SPREAD_PLOT_MAX);
    }
    int result = is_fine && simulate(runs, run_count) ? EXIT_DONE : EXIT_FAILED;
    if (result == EXIT_DONE) {
        (strcmp(format, "json") == 0  ? spread_report_json
         : strcmp(format, "csv") == 0 ? spread_report_csv
                                      : spread_report_table)(stdout, runs, run_count);
        result = plot == NULL || draw(runs, run_count, ways) ? EXIT_DONE : EXIT_FAILED;
    }
    free(runs);
    return result;
}

static const struct flag flags[] = {
    {"mode", FLAG_TEXT, &modes, "MODE,…", "push, pull, push-pull (default), central, broadcast (one to all), all-to-all"},
    {"fanout", FLAG_TEXT, &fanouts, "K,…", "peers that a node calls per round (default 1)"},
    {"nodes", FLAG_TEXT, &nodes, "N,…", "2 to 10000000 (default 1000)"},
    {"trials", FLAG_TEXT, &trials, "T", "runs per setting (default 1000 for 1000 nodes, fewer for more)"},
    {"seed", FLAG_TEXT, &seed, "S", "the same seed gives the same figures (default 1)"},
    {"loss", FLAG_TEXT, &loss, "P", "share of messages that get lost, 0 to below 1 (default 0)"},
    {"timing", FLAG_TEXT, &timing, "rounds|timers", "synchronous rounds (default), or a timer per node that forwards updates at once"},
    {"incoming-limit", FLAG_TEXT, &limit, "L", "calls that a node accepts per round (default 0: all)"},
    {"stop", FLAG_TEXT, &stop, "RULE", "when nodes stop passing a rumour on, see above (default never)"},
    {"rounds-max", FLAG_TEXT, &rounds_max, "R", "give a trial up after this many rounds (default 10000)"},
    {"threads", FLAG_TEXT, &threads, "COUNT", "0 = one per processor (default); the figures are the same for any number"},
    {"format", FLAG_TEXT, &format, "table|json|csv", "json: one object per setting, each on a line (default table)"},
    {"plot", FLAG_TEXT, &plot, "FILE.svg", "draw who does not know yet, the load, and rounds against nodes (at most 10 lines)"},
    {.name = NULL}};

const struct command command_sim_spread = {
    .name = "sim spread",
    .summary = "show how fast a rumour reaches all nodes, and what it costs",
    .usage = "sim spread [flags]",
    .text = "  One of N nodes has a rumour. Shows after how many rounds, and with how many messages, all nodes know it: measured in many "
            "trials,\n"
            "  beside the theory. The rounds come from a model that runs no protocol code; sim cluster runs the real core. Give lists of\n"
            "  modes, fan-outs and sizes to compare them.\n\n"
            "    hearsay sim spread --nodes 1000,10000 --mode push,pull,push-pull --fanout 1,3\n"
            "    # the reason for gossip: the busiest node\n"
            "    hearsay sim spread --nodes 1000 --mode push-pull,central,all-to-all\n"
            "    # memberlist's broadcast\n"
            "    hearsay sim spread --nodes 128 --mode push --fanout 3 --timing timers --stop transmits\n\n"
            "Counted:\n\n"
            "  messages is everything sent: calls, and answers of pull, push-pull and feedback; payloads are those that carry the rumour.\n"
            "  With push-pull the answer carries it when the call did not. central and broadcast repeat until each node has acknowledged.\n"
            "  With all-to-all each node tells all others once.\n\n"
            "Stopping rules:\n\n"
            "  never                 until everybody knows\n"
            "  age:K                 K rounds after hearing\n"
            "  feedback-counter:K    after K calls in a row to nodes that knew already\n"
            "  feedback-coin:K       after a call to a node that knew already, with probability 1/K\n"
            "  blind-counter:K       after K calls\n"
            "  blind-coin:K          after any call, with probability 1/K\n"
            "  transmits[:K]         after K copies; without K memberlist's limit, 4 * ceil(log10(N + 1))\n",
    .flags = flags,
    .run_bare = run,
};
