/* SPDX-License-Identifier: MIT
 *
 * See cluster_report.h: what was seen, as text, as JSON, and as a page that needs no network.
 */
#include "sim/cluster_report.h"

#include "sim/axis.h"

#include <inttypes.h>

#define NEWS_TOLD_MAX 10 /* more events are told in sum only */
#define PLOT_WIDTH 760
#define PLOT_HEIGHT 190
#define PLOT_LEFT 70
#define PLOT_RIGHT (PLOT_WIDTH - 20)
#define PLOT_TOP 20
#define PLOT_BOTTOM (PLOT_HEIGHT - 24)

static const char *const type_names[REPORT_TYPES] = {"ping", "indirect_ping", "ack", "suspect", "alive", "dead", "push_pull", "compound",
                                                     "user", "compressed", "encrypted", "nack", "crc", "error", "reserved", "other",
                                                     "recipient", "store", "event_offer", "repair"};

static double seconds_of(const struct cluster_report *report)
{
    double seconds = report->samples[report->sample_count - 1].at_s;
    return seconds > 0 ? seconds : 1;
}

static double per_node_second(const struct cluster_report *report, uint64_t count)
{
    return (double)count / report->cluster->count / seconds_of(report);
}

static uint32_t queue_max(const struct cluster_report *report)
{
    uint32_t most = 0;
    for (size_t i = 0; i < report->sample_count; i++) {
        most = report->samples[i].queue_max > most ? report->samples[i].queue_max : most;
    }
    return most;
}

static void text_deaths(const struct cluster_report *report, FILE *out)
{
    for (size_t i = 0; i < report->death_count; i++) {
        const struct report_death *death = &report->deaths[i];
        fprintf(out, "death of n%-6u at %7.2f s   first detected after %6.2f s, by the last of %u of %u after %6.2f s\n", death->number + 1,
                (double)(death->at - report->began_at) / 1e6, (double)(death->first_at - death->at) / 1e6, death->seen, death->observers,
                (double)(death->last_at - death->at) / 1e6);
    }
}

static double reach_s(const struct report_news *news, unsigned share)
{
    return news->reached_at[share] == 0 ? -1 : (double)(news->reached_at[share] - news->at) / 1e6;
}

/* Mean and longest time until so many had heard, over the news that got there; answers how many did. */
static size_t reach_of(const struct report_news_list *list, unsigned share, double *mean_s, double *most_s)
{
    size_t count = 0;
    *mean_s = *most_s = 0;
    for (size_t i = 0; i < list->count; i++) {
        double took_s = reach_s(&list->at[i], share);
        *mean_s += took_s < 0 ? 0 : took_s;
        *most_s = took_s > *most_s ? took_s : *most_s;
        count += took_s >= 0;
    }
    *mean_s /= count == 0 ? 1 : (double)count;
    return count;
}

static double rounds_of(const struct cluster_report *report, double seconds)
{
    return seconds * 1000 / report->cluster->options.node.gossip_interval_ms;
}

static void text_news(const struct cluster_report *report, FILE *out)
{
    for (size_t i = 0; i < report->events.count && report->events.count <= NEWS_TOLD_MAX; i++) {
        const struct report_news *news = &report->events.at[i];
        fprintf(out, "event of n%-6u at %7.2f s   heard by half after %8.3f s, by the last of %u of %u after %.3f s\n", news->number + 1,
                (double)(news->at - report->began_at) / 1e6, reach_s(news, 0), news->seen, news->hearers,
                (double)(news->last_at - news->at) / 1e6);
    }
    for (unsigned i = 0; i < REPORT_SHARES && report->events.count > 0; i++) {
        double mean_s, most_s;
        size_t count = reach_of(&report->events, i, &mean_s, &most_s);
        fprintf(out, "event reach      %3u %% of the nodes after %.4f s, at most %.4f s (%.2f and %.2f gossip rounds): %zu of %zu events\n",
                report_shares[i], mean_s, most_s, rounds_of(report, mean_s), rounds_of(report, most_s), count, report->events.count);
    }
}

static void text_writes(const struct cluster_report *report, FILE *out)
{
    for (unsigned i = 0; i < REPORT_SHARES && report->writes.count > 0; i++) {
        double mean_s, most_s;
        size_t count = reach_of(&report->writes, i, &mean_s, &most_s);
        fprintf(out, "write reach      %3u %% of the nodes after %.4f s, at most %.4f s: %zu of %zu writes\n", report_shares[i], mean_s, most_s,
                count, report->writes.count);
    }
}

/* Bytes per second between sites, from the sample before this one. */
static double crossing_at(const struct cluster_report *report, size_t i)
{
    const struct report_sample *now = &report->samples[i], *before = &report->samples[i == 0 ? 0 : i - 1];
    return i == 0 ? 0 : (double)(now->crossing_bytes - before->crossing_bytes) / (now->at_s - before->at_s);
}

static double crossing_mean(const struct cluster_report *report)
{
    return (double)report->samples[report->sample_count - 1].crossing_bytes / seconds_of(report);
}

static double crossing_peak(const struct cluster_report *report)
{
    double most = 0;
    for (size_t i = 0; i < report->sample_count; i++) {
        most = crossing_at(report, i) > most ? crossing_at(report, i) : most;
    }
    return most;
}

static void text_sites(const struct cluster_report *report, FILE *out)
{
    const struct sites *sites = report->cluster->world->options.sites;
    if (sites == NULL) {
        return;
    }
    fprintf(out, "between sites    %.0f bytes per second with headers (%.2f Mbit/s), %.0f in the busiest second\n", crossing_mean(report),
            crossing_mean(report) * 8 / 1e6, crossing_peak(report));
    for (uint32_t from = 0; from < sites->count; from++) {
        for (uint32_t to = 0; to < sites->count; to++) {
            if (from != to) {
                fprintf(out, "  %12.0f   %s to %s\n", (double)report_site_bytes(report, from, to) / seconds_of(report), sites->list[from].name,
                        sites->list[to].name);
            }
        }
    }
}

static double times_real_time(const struct cluster_report *report)
{
    return report->cost.watching_s > 0 ? seconds_of(report) / report->cost.watching_s : 0;
}

static double inputs_per_second(const struct cluster_report *report)
{
    uint64_t inputs = report->cluster->world->inputs - report->inputs_before;
    return report->cost.watching_s > 0 ? (double)inputs / report->cost.watching_s : 0;
}

static void text_cost(const struct cluster_report *report, FILE *out)
{
    const struct report_cost *cost = &report->cost;
    if (cost->watching_s > 0) {
        fprintf(out, "this computer    %.1f s of one core to meet, %.1f s since: %.1f times faster than real time, %.0f inputs a second\n",
                cost->meeting_s, cost->watching_s, times_real_time(report), inputs_per_second(report));
        fprintf(out, "memory           %.2f GiB at most, %.1f KiB for each node\n", (double)cost->peak_bytes / (1 << 30),
                (double)report_node_bytes(report) / 1024);
    }
}

void report_text(const struct cluster_report *report, FILE *out)
{
    const struct report_sample *last = &report->samples[report->sample_count - 1];
    text_news(report, out);
    text_writes(report, out);
    text_deaths(report, out);
    trouble_report_text(&report->troubles, out);
    fprintf(out, "verdicts         %" PRIu64 ", wrong %" PRIu64 ", about healthy nodes %" PRIu64 ", at healthy nodes %" PRIu64 "\n",
            report->verdicts, report->wrong, report->wrong_of_healthy, report->wrong_at_healthy);
    if (report->converged_s >= 0) {
        fprintf(out, "all agree        since %.0f s\n", report->converged_s);
    } else {
        fprintf(out, "all agree        no: %.1f %% of the running nodes know exactly who runs\n", last->coverage * 100);
    }
    if (report->indirect_probes > 0) {
        fprintf(out, "indirect pings   %" PRIu64 " probes were answered only through a relay\n", report->indirect_probes);
    }
    if (report->repairs.count > 0) {
        fprintf(out, "Merkle repairs   %" PRIu64 ", down to depth %" PRIu64 ": %" PRIu64 " entries differed, %" PRIu64 " bytes\n",
                report->repairs.count, report->repairs.depth_max, report->repairs.found, report->repairs.bytes);
    }
    fprintf(out, "longest queue    %u rumours\n", queue_max(report));
    fprintf(out, "per node second  %.2f packets, %.0f bytes in packets, %.0f in streams, %.0f in all with headers\n",
            per_node_second(report, last->packets), per_node_second(report, last->bytes), per_node_second(report, last->stream_bytes),
            per_node_second(report, last->wire_bytes));
    for (unsigned type = 0; type < REPORT_TYPES; type++) {
        if (report->messages[type] > 0) {
            fprintf(out, "  %-14s %8.3f messages %8.1f bytes\n", type_names[type], per_node_second(report, report->messages[type]),
                    per_node_second(report, report->message_bytes[type]));
        }
    }
    text_sites(report, out);
    text_cost(report, out);
    fprintf(out, "digest           %016" PRIx64 "\n", world_digest(report->cluster->world));
}

static void json_news(const struct cluster_report *report, FILE *out)
{
    fprintf(out, ",\"event_reach\":{\"events\":%zu", report->events.count);
    for (unsigned i = 0; i < REPORT_SHARES; i++) {
        double mean_s, most_s;
        size_t count = reach_of(&report->events, i, &mean_s, &most_s);
        fprintf(out, ",\"%u\":{\"events\":%zu,\"mean_s\":%.6f,\"max_s\":%.6f,\"mean_rounds\":%.4f,\"max_rounds\":%.4f}", report_shares[i],
                count, mean_s, most_s, rounds_of(report, mean_s), rounds_of(report, most_s));
    }
    fprintf(out, "},\"events\":[");
    for (size_t i = 0; i < report->events.count; i++) {
        const struct report_news *news = &report->events.at[i];
        fprintf(out, "%s{\"node\":\"n%u\",\"at_s\":%.3f,\"half_s\":%.6f,\"p90_s\":%.6f,\"p99_s\":%.6f,\"all_s\":%.6f,\"last_s\":%.6f,\"seen\":%u"
                     ",\"hearers\":%u}", i == 0 ? "" : ",", news->number + 1, (double)(news->at - report->began_at) / 1e6, reach_s(news, 0),
                reach_s(news, 1), reach_s(news, 2), reach_s(news, 3), (double)(news->last_at - news->at) / 1e6, news->seen, news->hearers);
    }
    fprintf(out, "]");
}

static void json_writes(const struct cluster_report *report, FILE *out)
{
    fprintf(out, ",\"write_reach\":{\"writes\":%zu", report->writes.count);
    for (unsigned i = 0; i < REPORT_SHARES; i++) {
        double mean_s, most_s;
        size_t count = reach_of(&report->writes, i, &mean_s, &most_s);
        fprintf(out, ",\"%u\":{\"writes\":%zu,\"mean_s\":%.6f,\"max_s\":%.6f}", report_shares[i], count, mean_s, most_s);
    }
    fprintf(out, "}");
}

/* Names of sites need no escaping. */
static void json_sites(const struct cluster_report *report, FILE *out)
{
    const struct sites *sites = report->cluster->world->options.sites;
    fprintf(out, ",\"wire_bytes_per_node_second\":%.2f,\"between_sites\":{\"bytes_per_s\":%.1f,\"peak_bytes_per_s\":%.1f},\"sites\":[",
            per_node_second(report, report->samples[report->sample_count - 1].wire_bytes), crossing_mean(report), crossing_peak(report));
    for (uint32_t from = 0; sites != NULL && from < sites->count; from++) {
        fprintf(out, "%s{\"name\":\"%s\",\"nodes\":%u,\"bytes_per_s_to\":{", from == 0 ? "" : ",", sites->list[from].name, sites->list[from].count);
        for (uint32_t to = 0; to < sites->count; to++) {
            fprintf(out, "%s\"%s\":%.1f", to == 0 ? "" : ",", sites->list[to].name, (double)report_site_bytes(report, from, to) / seconds_of(report));
        }
        fprintf(out, "}}");
    }
    fprintf(out, "]");
}

/* The only part that another run of the same seed need not repeat. */
static void json_cost(const struct cluster_report *report, FILE *out)
{
    fprintf(out, ",\"cost\":{\"meeting_s\":%.3f,\"watching_s\":%.3f,\"times_real_time\":%.3f,\"inputs_per_second\":%.0f,\"peak_bytes\":%" PRIu64
                 ",\"node_bytes\":%" PRIu64 "}",
            report->cost.meeting_s, report->cost.watching_s, times_real_time(report), inputs_per_second(report), report->cost.peak_bytes,
            report_node_bytes(report));
}

static void json_deaths(const struct cluster_report *report, FILE *out)
{
    fprintf(out, ",\"deaths\":[");
    for (size_t i = 0; i < report->death_count; i++) {
        const struct report_death *death = &report->deaths[i];
        fprintf(out, "%s{\"node\":\"n%u\",\"at_s\":%.3f,\"first_s\":%.3f,\"last_s\":%.3f,\"seen\":%u,\"observers\":%u}", i == 0 ? "" : ",",
                death->number + 1, (double)(death->at - report->began_at) / 1e6, (double)(death->first_at - death->at) / 1e6,
                (double)(death->last_at - death->at) / 1e6, death->seen, death->observers);
    }
    fprintf(out, "]");
}

static void json_messages(const struct cluster_report *report, FILE *out)
{
    const char *comma = "";
    fprintf(out, ",\"per_node_second\":{");
    for (unsigned type = 0; type < REPORT_TYPES; type++) {
        if (report->messages[type] > 0) {
            fprintf(out, "%s\"%s\":{\"messages\":%.4f,\"bytes\":%.2f}", comma, type_names[type],
                    per_node_second(report, report->messages[type]), per_node_second(report, report->message_bytes[type]));
            comma = ",";
        }
    }
    fprintf(out, "}");
}

void report_json(const struct cluster_report *report, const char *scenario, uint64_t seed, bool is_compressed, FILE *out)
{
    const struct report_sample *last = &report->samples[report->sample_count - 1];
    fprintf(out, "{\"nodes\":%u,\"scenario\":\"%s\",\"seed\":%" PRIu64 ",\"duration_s\":%.1f,\"compression\":%s,\"digest\":\"%016" PRIx64 "\"",
            report->cluster->count, scenario, seed, last->at_s, is_compressed ? "true" : "false", world_digest(report->cluster->world));
    json_news(report, out);
    json_writes(report, out);
    json_deaths(report, out);
    trouble_report_json(&report->troubles, out);
    fprintf(out, ",\"verdicts\":%" PRIu64 ",\"false_positives\":%" PRIu64 ",\"false_positives_about_healthy\":%" PRIu64
                 ",\"false_positives_at_healthy\":%" PRIu64,
            report->verdicts, report->wrong, report->wrong_of_healthy, report->wrong_at_healthy);
    fprintf(out, ",\"converged_s\":%.1f,\"coverage\":%.4f,\"queue_max\":%u,\"packets_per_node_second\":%.4f"
                 ",\"packet_bytes_per_node_second\":%.2f,\"stream_bytes_per_node_second\":%.2f,\"inputs\":%" PRIu64,
            report->converged_s, last->coverage, queue_max(report), per_node_second(report, last->packets),
            per_node_second(report, last->bytes), per_node_second(report, last->stream_bytes),
            report->cluster->world->inputs - report->inputs_before);
    fprintf(out, ",\"probes_indirect\":%" PRIu64 ",\"repairs\":{\"count\":%" PRIu64 ",\"depth_max\":%" PRIu64 ",\"found\":%" PRIu64
                 ",\"bytes\":%" PRIu64 "}",
            report->indirect_probes, report->repairs.count, report->repairs.depth_max, report->repairs.found, report->repairs.bytes);
    json_messages(report, out);
    json_sites(report, out);
    fprintf(out, ",\"samples\":[");
    for (size_t i = 0; i < report->sample_count; i++) {
        const struct report_sample *s = &report->samples[i];
        fprintf(out, "%s{\"at_s\":%.0f,\"coverage\":%.4f,\"failed\":%" PRIu64 ",\"wrong\":%" PRIu64 ",\"bytes\":%" PRIu64 ",\"packets\":%" PRIu64
                     ",\"packet_bytes\":%" PRIu64 ",\"queue\":%u,\"wire_bytes\":%" PRIu64 ",\"between_sites_bytes\":%" PRIu64 "}",
                i == 0 ? "" : ",", s->at_s, s->coverage, s->failed, s->wrong, s->bytes + s->stream_bytes, s->packets, s->bytes, s->queue_max,
                s->wire_bytes, s->crossing_bytes);
    }
    fprintf(out, "]");
    json_cost(report, out);
    fprintf(out, "}\n");
}

/* ---- the page --------------------------------------------------------------------------------------------------------------------------- */

typedef double measure(const struct cluster_report *report, size_t index);

static double coverage_at(const struct cluster_report *report, size_t i)
{
    return report->samples[i].coverage * 100;
}

static double verdicts_at(const struct cluster_report *report, size_t i)
{
    return (double)report->samples[i].failed;
}

static double wrong_at(const struct cluster_report *report, size_t i)
{
    return (double)report->samples[i].wrong;
}

static double bytes_at(const struct cluster_report *report, size_t i)
{
    const struct report_sample *now = &report->samples[i], *before = &report->samples[i == 0 ? 0 : i - 1];
    uint64_t bytes = now->bytes + now->stream_bytes - before->bytes - before->stream_bytes;
    return now->running == 0 ? 0 : (double)bytes / now->running;
}

static double x_of(const struct cluster_report *report, double seconds)
{
    return PLOT_LEFT + seconds / seconds_of(report) * (PLOT_RIGHT - PLOT_LEFT);
}

static double y_of(double share)
{
    return PLOT_BOTTOM - share * (PLOT_BOTTOM - PLOT_TOP);
}

static void curve(const struct cluster_report *report, measure *value, double most, const char *colour, FILE *out)
{
    fprintf(out, "<polyline fill=\"none\" stroke=\"%s\" stroke-width=\"1.5\" points=\"", colour);
    for (size_t i = 0; i < report->sample_count; i++) {
        fprintf(out, "%.1f,%.1f ", x_of(report, report->samples[i].at_s), y_of(value(report, i) / most));
    }
    fprintf(out, "\"/>\n");
}

/* Returns the value at the top of the axis. */
static double draw_axes(const struct cluster_report *report, double most, FILE *out)
{
    uint64_t step = axis_step(most, 5), top = step, seconds = axis_step(seconds_of(report), 12);
    while ((double)top < most) {
        top += step;
    }
    for (uint64_t tick = 0; tick <= top; tick += step) {
        double y = y_of((double)tick / (double)top);
        fprintf(out, "<path class=\"tick\" d=\"M%d %.1fH%d\"/><text x=\"%d\" y=\"%.1f\" text-anchor=\"end\">%" PRIu64 "</text>\n", PLOT_LEFT - 4, y,
                PLOT_RIGHT, PLOT_LEFT - 7, y + 4, tick);
    }
    for (uint64_t tick = 0; (double)tick <= seconds_of(report); tick += seconds) {
        double x = x_of(report, (double)tick);
        fprintf(out, "<path class=\"tick\" d=\"M%.1f %dV%d\"/><text x=\"%.1f\" y=\"%d\" text-anchor=\"middle\">%" PRIu64 " s</text>\n", x, PLOT_TOP,
                PLOT_BOTTOM + 4, x, PLOT_BOTTOM + 17, tick);
    }
    fprintf(out, "<path d=\"M%d %dV%dH%d\" fill=\"none\" stroke=\"#888\"/>\n", PLOT_LEFT, PLOT_TOP, PLOT_BOTTOM, PLOT_RIGHT);
    return (double)top;
}

static bool is_first_mark(const struct cluster_report *report, size_t index)
{
    for (size_t i = index; i-- > 0;) {
        if (report->marks[i].fault == report->marks[index].fault) {
            return false;
        }
    }
    return true;
}

/* A band for each span of a fault. The first band of a fault has its number in the list of faults. */
static void draw_faults(const struct cluster_report *report, FILE *out)
{
    double label_x = 0;
    for (size_t i = 0, number = 0; i < report->mark_count; i++) {
        const struct report_mark *mark = &report->marks[i];
        double left = x_of(report, (double)(mark->at - report->began_at) / 1e6);
        double right = mark->open > 0 ? PLOT_RIGHT : x_of(report, (double)(mark->until - report->began_at) / 1e6);
        char text[200];
        fault_text(mark->fault, text, sizeof text);
        fprintf(out, "<rect class=\"fault\" x=\"%.1f\" y=\"%d\" width=\"%.1f\" height=\"%d\"><title>%s</title></rect>\n", left, PLOT_TOP,
                right - left + 0.5, PLOT_BOTTOM - PLOT_TOP, text);
        if (is_first_mark(report, i)) {
            label_x = left > label_x + 14 ? left : label_x + 14;
            fprintf(out, "<text x=\"%.1f\" y=\"%d\" fill=\"#9a5b00\">%zu</text>\n", label_x, PLOT_TOP - 5, ++number);
        }
    }
}

static void list_faults(const struct cluster_report *report, FILE *out)
{
    fputs(report->mark_count > 0 ? "<h2>Faults, marked in orange</h2>\n<ol>\n" : "", out);
    for (size_t i = 0; i < report->mark_count; i++) {
        char text[200];
        if (is_first_mark(report, i)) {
            fault_text(report->marks[i].fault, text, sizeof text);
            fprintf(out, "<li>%s</li>\n", text);
        }
    }
    fputs(report->mark_count > 0 ? "</ol>\n" : "", out);
}

static void plot(const struct cluster_report *report, const char *title, measure *value, measure *other, double least_most, FILE *out)
{
    double most = least_most;
    for (size_t i = 0; i < report->sample_count; i++) {
        most = value(report, i) > most ? value(report, i) : most;
    }
    fprintf(out, "<h2>%s</h2>\n<svg viewBox=\"0 0 %d %d\" role=\"img\" aria-label=\"%s\">\n", title, PLOT_WIDTH, PLOT_HEIGHT, title);
    most = draw_axes(report, most, out);
    draw_faults(report, out);
    curve(report, value, most, "#2a6fbb", out);
    if (other != NULL) {
        curve(report, other, most, "#c0392b", out);
    }
    fprintf(out, "</svg>\n");
}

static void escaped(const char *text, FILE *out)
{
    for (; *text != 0; text++) {
        switch (*text) {
        case '<': fputs("&lt;", out); break;
        case '&': fputs("&amp;", out); break;
        case '"': fputs("&quot;", out); break;
        default: fputc(*text, out);
        }
    }
}

void report_page(const struct cluster_report *report, const char *title, const char *description, FILE *out)
{
    fprintf(out, "<!doctype html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><title>hearsay sim cluster: ");
    escaped(title, out);
    fprintf(out, "</title>\n<style>body{font:15px system-ui,sans-serif;max-width:820px;margin:2em auto;padding:0 1em}"
                 "svg{width:100%%;font:11px system-ui}pre{background:#f4f4f4;padding:1em;overflow:auto}h2{font-size:1em}"
                 ".tick{stroke:#ddd}.fault{fill:#f39c12;fill-opacity:.15;stroke:#d68910;stroke-width:.7}</style></head><body>\n<h1>");
    escaped(title, out);
    fprintf(out, "</h1>\n<p>");
    escaped(description, out);
    fprintf(out, "</p>\n");
    list_faults(report, out);
    plot(report, "Nodes that know exactly who runs, percent", coverage_at, NULL, 100, out);
    plot(report, "Verdicts so far: failed (blue), of these wrong (red)", verdicts_at, wrong_at, 1, out);
    plot(report, "Bytes sent per running node and second", bytes_at, NULL, 1, out);
    if (report->cluster->world->options.sites != NULL) {
        plot(report, "Bytes per second between sites, with headers", crossing_at, NULL, 1, out);
    }
    fprintf(out, "<pre>\n");
    report_text(report, out);
    fprintf(out, "</pre>\n</body></html>\n");
}
