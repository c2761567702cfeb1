/* SPDX-License-Identifier: MIT
 *
 * See spread_report.h.
 */
#include "sim/model/spread_report.h"

#include <string.h>

static const char *const stops[] = {"never", "age", "feedback-counter", "feedback-coin", "blind-counter", "blind-coin", "transmits"};

const char *spread_report_mode(enum spread_mode mode)
{
    static const char *const modes[] = {"push", "pull", "push-pull", "central", "broadcast", "all-to-all"};
    return modes[mode];
}

static bool is_gossip(const struct spread_setting *setting)
{
    return setting->mode <= SPREAD_PUSH_PULL;
}

static bool has_load(const struct spread_setting *setting)
{
    return setting->has_load || !is_gossip(setting);
}

static void print_head(FILE *out, const struct spread_setting *s)
{
    fprintf(out, "%u trial%s, ", s->trials, s->trials == 1 ? "" : "s");
    fprintf(out, s->has_timers ? "independent timers (1 round = 1 period)" : "synchronous rounds");
    fprintf(out, ", loss %g,", s->loss);
    fputs(s->incoming_limit > 0 || s->stop != SPREAD_STOP_NEVER ? "\n" : " ", out);
    if (s->incoming_limit > 0) {
        fprintf(out, "at most %u incoming per round, ", s->incoming_limit);
    }
    if (s->stop != SPREAD_STOP_NEVER) {
        fprintf(out, "stop %s:%u, ", stops[s->stop], s->stop_after);
    }
    fprintf(out, "seed %llu\n", (unsigned long long)s->seed);
}

static void print_setting(FILE *out, const struct spread_setting *s)
{
    char fanout[16] = "-";
    if (is_gossip(s)) {
        snprintf(fanout, sizeof fanout, "%u", s->fanout);
    }
    fprintf(out, "%9u  %-10s %6s ", s->nodes, spread_report_mode(s->mode), fanout);
}

/* A large number loses its decimals, so that the table keeps its width. */
static void print_cell(FILE *out, int width, int decimals, bool is_known, double value)
{
    if (!is_known) {
        fprintf(out, " %*s", width, "-");
    } else {
        fprintf(out, " %*.*f", width, snprintf(NULL, 0, "%.*f", decimals, value) > width ? 0 : decimals, value);
    }
}

static void print_times(FILE *out, const struct spread_run *runs, size_t count)
{
    fprintf(out, "\n%28s %31s %23s %7s\n", "", "rounds until the last one knows", "rounds to reach", "theory");
    fprintf(out, "%9s  %-10s %6s  %7s %7s %7s %7s %7s %7s %7s %7s\n", "nodes", "mode", "fanout", "mean", "p50", "p99", "max", "50%", "90%", "99%",
            "rounds");
    for (const struct spread_run *run = runs; run < runs + count; run++) {
        const struct spread_result *r = &run->result;
        int decimals = run->setting.has_timers ? 2 : 0;
        print_setting(out, &run->setting);
        print_cell(out, 7, 2, true, r->rounds.mean);
        print_cell(out, 7, decimals, true, r->rounds.p50);
        print_cell(out, 7, decimals, true, r->rounds.p99);
        print_cell(out, 7, decimals, true, r->rounds.max);
        for (int share = 0; share < 3; share++) {
            print_cell(out, 7, 2, r->coverage_share[share] > 0, r->coverage[share]);
        }
        print_cell(out, 7, 2, run->has_theory, run->theory.rounds);
        fputc('\n', out);
    }
}

static void print_costs(FILE *out, const struct spread_run *runs, size_t count)
{
    fprintf(out, "\n%28s %19s %15s %19s\n", "", "per node", "in all", "busiest node");
    fprintf(out, "%9s  %-10s %6s  %9s %9s %15s %9s %9s\n", "nodes", "mode", "fanout", "messages", "payloads", "messages", "messages", "partners");
    for (const struct spread_run *run = runs; run < runs + count; run++) {
        const struct spread_result *r = &run->result;
        print_setting(out, &run->setting);
        print_cell(out, 9, 2, true, r->messages.mean);
        print_cell(out, 9, 2, true, r->payloads.mean);
        print_cell(out, 15, 0, true, r->messages.mean * run->setting.nodes);
        print_cell(out, 9, 0, has_load(&run->setting), r->busiest.mean);
        print_cell(out, 9, 0, has_load(&run->setting), r->connections.mean);
        fputc('\n', out);
    }
}

static void print_residues(FILE *out, const struct spread_run *runs, size_t count)
{
    fprintf(out, "\n%9s  %-10s %6s  %11s %15s\n", "nodes", "mode", "fanout", "never hears", "everybody hears");
    for (const struct spread_run *run = runs; run < runs + count; run++) {
        print_setting(out, &run->setting);
        fprintf(out, " %11.3g %14.1f%%\n", run->result.residue.mean, 100 * run->result.complete);
    }
}

/* Names each formula once for each mode. */
static void print_formulas(FILE *out, const struct spread_run *runs, size_t count)
{
    const char *before = "\n";
    for (const struct spread_run *run = runs; run < runs + count; run++) {
        bool is_new = run->has_theory;
        for (const struct spread_run *earlier = runs; is_new && earlier < run; earlier++) {
            is_new = !earlier->has_theory || earlier->setting.mode != run->setting.mode || strcmp(earlier->theory.formula, run->theory.formula) != 0;
        }
        if (is_new) {
            fprintf(out, "%stheory of %s: %s\n", before, spread_report_mode(run->setting.mode), run->theory.formula);
            before = "";
        }
    }
}

/* One table for each question, so that all fit 100 columns. */
void spread_report_table(FILE *out, const struct spread_run *runs, size_t count)
{
    bool leaves_nodes_out = false;
    for (size_t i = 0; i < count; i++) {
        leaves_nodes_out |= runs[i].result.complete < 1;
    }

    print_head(out, &runs[0].setting);
    print_times(out, runs, count);
    print_costs(out, runs, count);
    if (leaves_nodes_out) {
        print_residues(out, runs, count);
    }
    print_formulas(out, runs, count);
}

static void json_statistic(FILE *out, const char *name, const struct spread_statistic *s)
{
    fprintf(out, ",\"%s\":{\"mean\":%.6g,\"sd\":%.6g,\"p50\":%.6g,\"p99\":%.6g,\"max\":%.6g}", name, s->mean, s->sd, s->p50, s->p99, s->max);
}

static void json_one(FILE *out, const struct spread_run *run)
{
    static const char *const shares[3] = {"50", "90", "99"};
    const struct spread_setting *s = &run->setting;
    const struct spread_result *r = &run->result;
    fprintf(out, "{\"nodes\":%u,\"mode\":\"%s\",\"fanout\":%u,\"trials\":%u", s->nodes, spread_report_mode(s->mode), s->fanout, s->trials);
    json_statistic(out, "rounds", &r->rounds);
    fputs(",\"coverage\":{", out);
    for (int share = 0; share < 3; share++) {
        fprintf(out, "%s\"%s\":", share > 0 ? "," : "", shares[share]);
        if (r->coverage_share[share] > 0) {
            fprintf(out, "%.6g", r->coverage[share]);
        } else {
            fputs("null", out);
        }
    }
    fprintf(out, "},\"payloads_per_node\":%.6g,\"messages_per_node\":%.6g,\"residue\":%.6g,\"complete\":%.6g", r->payloads.mean, r->messages.mean,
            r->residue.mean, r->complete);
    fprintf(out, ",\"timing\":\"%s\",\"loss\":%g,\"incoming_limit\":%u,\"stop\":\"%s\",\"stop_after\":%u,\"seed\":%llu",
            s->has_timers ? "timers" : "rounds", s->loss, s->incoming_limit, stops[s->stop], s->stop == SPREAD_STOP_NEVER ? 0 : s->stop_after,
            (unsigned long long)s->seed);
    if (has_load(s)) {
        fprintf(out, ",\"busiest_node\":{\"messages\":%.6g,\"connections\":%.6g}", r->busiest.mean, r->connections.mean);
    } else {
        fputs(",\"busiest_node\":null", out);
    }
    if (run->has_theory) {
        fprintf(out, ",\"theory\":{\"rounds\":%.6g,\"formula\":\"%s\"}", run->theory.rounds, run->theory.formula);
    } else {
        fputs(",\"theory\":null", out);
    }
    fprintf(out, ",\"curve\":{\"step\":%g,\"known\":[", 1.0 / (double)r->curve_per_round);
    for (size_t i = 0; i < r->curve_count; i++) {
        fprintf(out, "%s%.6g", i > 0 ? "," : "", r->curve[i]);
    }
    fputs("]}}\n", out);
}

void spread_report_json(FILE *out, const struct spread_run *runs, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        json_one(out, &runs[i]);
    }
}

void spread_report_csv(FILE *out, const struct spread_run *runs, size_t count)
{
    fputs("nodes,mode,fanout,trials,timing,loss,incoming_limit,stop,stop_after,seed,rounds_mean,rounds_sd,rounds_p50,rounds_p99,rounds_max,"
          "coverage_50,coverage_90,coverage_99,payloads_per_node,messages_per_node,residue,complete,busiest_messages,busiest_connections,"
          "theory_rounds\n", out);
    for (size_t i = 0; i < count; i++) {
        const struct spread_setting *s = &runs[i].setting;
        const struct spread_result *r = &runs[i].result;
        fprintf(out, "%u,%s,%u,%u,%s,%g,%u,%s,%u,%llu,%.6g,%.6g,%.6g,%.6g,%.6g", s->nodes, spread_report_mode(s->mode), s->fanout, s->trials,
                s->has_timers ? "timers" : "rounds", s->loss, s->incoming_limit, stops[s->stop], s->stop == SPREAD_STOP_NEVER ? 0 : s->stop_after,
                (unsigned long long)s->seed, r->rounds.mean, r->rounds.sd, r->rounds.p50, r->rounds.p99, r->rounds.max);
        for (int share = 0; share < 3; share++) {
            fprintf(out, r->coverage_share[share] > 0 ? ",%.6g" : ",", r->coverage[share]);
        }
        fprintf(out, ",%.6g,%.6g,%.6g,%.6g", r->payloads.mean, r->messages.mean, r->residue.mean, r->complete);
        fprintf(out, has_load(s) ? ",%.6g,%.6g" : ",,", r->busiest.mean, r->connections.mean);
        fprintf(out, runs[i].has_theory ? ",%.6g\n" : ",\n", runs[i].theory.rounds);
    }
}
