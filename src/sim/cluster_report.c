/* SPDX-License-Identifier: MIT
 *
 * See cluster_report.h: watching. Telling stands in cluster_page.c.
 */
#include "sim/cluster_report.h"

#include "core/base/bytes.h"
#include "core/base/check.h"

#include <stdlib.h>
#include <string.h>

#define TYPE_SUSPECT 3
#define TYPE_COMPOUND 7
#define TYPE_ENCRYPTED 10
#define TYPE_CRC 12
#define TYPE_OTHER 15
#define TYPE_STORE 72
#define TYPE_LABEL 244
#define ROW_RECIPIENT 16
#define ROW_STORE 17
#define ROW_EVENT_OFFER 18
#define ROW_REPAIR 19
#define MARK_GAP_US 100000u /* begins of a fault that are closer get one mark */

struct cluster_report *report_create(struct cluster *cluster)
{
    struct cluster_report *report = calloc(1, sizeof *report);
    CHECK(report != NULL);
    report->cluster = cluster;
    report->converged_s = -1;
    report->began_at = UINT64_MAX;
    return report;
}

void report_destroy(struct cluster_report *report)
{
    if (report != NULL) {
        free(report->samples);
        free(report->deaths);
        for (size_t i = 0; i < report->writes.count; i++) {
            free(report->writes.at[i].holders);
        }
        free(report->writes.at);
        free(report->events.at);
        free(report->marks);
        free(report->troubles.list);
        free(report);
    }
}

/* ---- verdicts ------------------------------------------------------------------------------------------------------------------------- */

static struct report_death *death_of(struct cluster_report *report, const struct seat *subject)
{
    for (size_t i = report->death_count; i-- > 0;) {
        struct report_death *death = &report->deaths[i];
        if (death->number == subject->number && death->at == subject->down_at) {
            return death;
        }
    }
    report->deaths = world_resize(report->deaths, (report->death_count + 1) * sizeof *report->deaths);
    struct report_death *death = &report->deaths[report->death_count++];
    *death = (struct report_death){.number = subject->number, .at = subject->down_at, .observers = cluster_running(report->cluster)};
    return death;
}

static void note_death(struct cluster_report *report, const struct seat *subject)
{
    struct report_death *death = death_of(report, subject);
    death->last_at = report->cluster->world->now;
    death->first_at = death->seen++ == 0 ? death->last_at : death->first_at;
}

const unsigned report_shares[REPORT_SHARES] = {50, 90, 99, 100};

static struct report_news *add_news(const struct cluster_report *report, struct report_news_list *list, const struct seat *seat, uint64_t hash)
{
    list->at = world_resize(list->at, (list->count + 1) * sizeof *list->at);
    list->at[list->count] = (struct report_news){.number = seat->number, .hash = hash, .at = report->cluster->world->now,
                                                 .hearers = cluster_running(report->cluster)};
    return &list->at[list->count++];
}

/* Whoever sends an event or writes a key has it first. */
static struct report_news *news_of(const struct cluster_report *report, struct report_news_list *list, const struct seat *seat, uint64_t hash)
{
    for (size_t i = list->count; i-- > 0;) {
        if (list->at[i].hash == hash) {
            return &list->at[i];
        }
    }
    return add_news(report, list, seat, hash);
}

static void note_news(const struct cluster_report *report, struct report_news *news)
{
    news->last_at = report->cluster->world->now;
    news->seen++;
    for (unsigned i = 0; i < REPORT_SHARES; i++) {
        if (news->reached_at[i] == 0 && (uint64_t)news->seen * 100 >= (uint64_t)report_shares[i] * news->hearers) {
            news->reached_at[i] = news->last_at;
        }
    }
}

/* A node that lost its store receives a write again, but counts once. Nodes that joined after the write do not count. */
static void note_write(struct cluster_report *report, const struct seat *seat, struct hearsay_bytes key)
{
    struct report_news *write = news_of(report, &report->writes, seat, bytes_hash(key, 0));
    if (write->seen == 0) {
        write->holders_max = report->cluster->count;
        write->holders = calloc(write->holders_max / 8 + 1, 1);
        CHECK(write->holders != NULL);
    }
    if (seat->number < write->holders_max && (write->holders[seat->number / 8] >> seat->number % 8 & 1) == 0) {
        write->holders[seat->number / 8] |= (uint8_t)(1u << seat->number % 8);
        note_news(report, write);
    }
}

static void note_writes(struct cluster_report *report, struct seat *seat)
{
    const struct hearsay_node *node = seat->host->node;
    struct hearsay_bytes all = {NULL, 0}, after = all;
    struct hearsay_entry entry;
    for (enum hearsay_change change; (change = hearsay_next_change(node, all, &seat->change, &entry)) != HEARSAY_CHANGE_NONE;) {
        if (change == HEARSAY_CHANGE_FOUND) {
            note_write(report, seat, entry.key);
        }
        while (change == HEARSAY_CHANGE_TOO_OLD && hearsay_next_entry(node, all, &after, &entry)) {
            note_write(report, seat, entry.key);
        }
    }
}

void report_on_fault(void *context, const struct fault *fault, bool begins)
{
    struct cluster_report *report = context;
    uint64_t now = report->cluster->world->now;
    struct report_mark *mark = NULL;
    for (size_t i = report->mark_count; i-- > 0 && mark == NULL;) {
        mark = report->marks[i].fault == fault ? &report->marks[i] : NULL;
    }
    if (mark == NULL || (mark->open == 0 && now > mark->until + MARK_GAP_US)) {
        report->marks = world_resize(report->marks, (report->mark_count + 1) * sizeof *report->marks);
        mark = &report->marks[report->mark_count++];
        *mark = (struct report_mark){.fault = fault, .at = now};
    }
    mark->until = now;
    mark->open = begins ? mark->open + (fault->for_us > 0) : mark->open - 1;
}

void report_on_event(struct cluster_report *report, struct seat *seat, const struct hearsay_event *event)
{
    if (event->type == HEARSAY_USER_EVENT && report->cluster->world->now >= report->began_at) { /* events of one time differ in what they say */
        uint64_t hash = bytes_hash(event->payload, bytes_hash(bytes_of_string(event->name), event->ltime));
        note_news(report, news_of(report, &report->events, seat, hash));
    }
    if (event->type == HEARSAY_REPAIRED) {
        report->repairs.count++;
        report->repairs.found += event->found;
        report->repairs.bytes += event->bytes;
        report->repairs.depth_max = event->depth > report->repairs.depth_max ? event->depth : report->repairs.depth_max;
    }
    if (event->type == HEARSAY_ENTRY_CHANGED) {
        note_writes(report, seat);
    }
    if (event->type != HEARSAY_MEMBER_FAILED || report->cluster->world->now < report->began_at) {
        return;
    }
    const struct seat *subject = cluster_find(report->cluster, event->member.name);
    report->verdicts++;
    if (subject == NULL) {
        return;
    }
    if (subject->host->node == NULL) {
        note_death(report, subject);
        return;
    }
    report->wrong++;
    report->wrong_of_healthy += !subject->is_harmed;
    report->wrong_at_healthy += !subject->is_harmed && !seat->is_harmed;
}

/* ---- messages ------------------------------------------------------------------------------------------------------------------------- */

static void count_row(struct cluster_report *report, unsigned row, size_t size)
{
    report->messages[row]++;
    report->message_bytes[row] += size;
}

/* Some of hearsay's own messages have the type of a suspicion and a single field, so that memberlist ignores them. */
static unsigned row_of(struct hearsay_bytes message)
{
    if (message.size > 5 && message.data[0] == TYPE_SUSPECT && message.data[1] == 0x81) {
        uint8_t initial = message.data[3]; /* of the field: To, Events, Repair */
        return initial == 'T' ? ROW_RECIPIENT : initial == 'E' ? ROW_EVENT_OFFER : initial == 'R' ? ROW_REPAIR : TYPE_OTHER;
    }
    return message.data[0] == TYPE_STORE ? ROW_STORE : message.data[0] < TYPE_OTHER ? message.data[0] : TYPE_OTHER;
}

/* What can be seen from outside: parts of a compound, what follows a checksum; what is compressed or encrypted counts as that. */
void report_on_packet(struct cluster_report *report, struct hearsay_bytes bytes)
{
    if (report->cluster->world->now < report->began_at || bytes.size == 0) {
        return;
    }
    if (report->cluster->options.node.key_count > 0) { /* such packets begin with a version, not with a type */
        count_row(report, TYPE_ENCRYPTED, bytes.size);
        return;
    }
    if (bytes.data[0] == TYPE_LABEL && bytes.size > 2 && bytes.size > 2u + bytes.data[1]) {
        bytes = bytes_of(bytes.data + 2 + bytes.data[1], bytes.size - 2 - bytes.data[1]);
    }
    if (bytes.data[0] == TYPE_CRC && bytes.size > 5) {
        bytes = (struct hearsay_bytes){bytes.data + 5, bytes.size - 5};
    }
    if (bytes.data[0] != TYPE_COMPOUND || bytes.size < 2) {
        count_row(report, row_of(bytes), bytes.size);
        return;
    }
    size_t parts = bytes.data[1], at = 2 + 2 * parts;
    for (size_t i = 0; i < parts && at < bytes.size; i++) {
        size_t size = (size_t)bytes.data[2 + 2 * i] << 8 | bytes.data[3 + 2 * i];
        count_row(report, row_of(bytes_of(bytes.data + at, bytes.size - at)), size + 2);
        at += size;
    }
}

/* ---- looks ----------------------------------------------------------------------------------------------------------------------------- */

static struct host_traffic traffic_of(const struct cluster *cluster)
{
    struct host_traffic sum = {0};
    for (uint32_t i = 0; i < cluster->count; i++) {
        const struct host_traffic *one = &cluster->seats[i]->host->traffic;
        sum.packets_out += one->packets_out;
        sum.packet_bytes_out += one->packet_bytes_out;
        sum.stream_bytes_out += one->stream_bytes_out;
        sum.streams_out += one->streams_out;
        sum.lost += one->lost;
    }
    return sum;
}

uint64_t report_site_bytes(const struct cluster_report *report, uint32_t from, uint32_t to)
{
    return report->cluster->world->wire_bytes[from][to] - report->wire_before[from][to];
}

static void look(struct cluster_report *report)
{
    struct cluster *cluster = report->cluster;
    struct host_traffic traffic = traffic_of(cluster);
    uint32_t running = cluster_running(cluster), right = 0;
    struct report_sample sample = {.at_s = (double)(cluster->world->now - report->began_at) / 1e6, .failed = report->verdicts,
                                   .wrong = report->wrong, .packets = traffic.packets_out - report->before.packets_out,
                                   .bytes = traffic.packet_bytes_out - report->before.packet_bytes_out,
                                   .stream_bytes = traffic.stream_bytes_out - report->before.stream_bytes_out, .running = running};
    for (uint32_t i = 0; i < cluster->count; i++) {
        struct seat *seat = cluster->seats[i];
        if (seat->host->node == NULL || seat->has_left) {
            continue;
        }
        right += cluster_is_right_at(seat, running);
        uint32_t queue = hearsay_rumors_waiting(seat->host->node);
        sample.queue_max = queue > sample.queue_max ? queue : sample.queue_max;
    }
    for (uint32_t from = 0; from < SITES_MAX; from++) {
        for (uint32_t to = 0; to < SITES_MAX; to++) {
            sample.wire_bytes += report_site_bytes(report, from, to);
            sample.crossing_bytes += from == to ? 0 : report_site_bytes(report, from, to);
        }
    }
    trouble_report_look(&report->troubles, cluster, sample.at_s);
    sample.coverage = running == 0 ? 1 : (double)right / running;
    if (right < running) {
        report->converged_s = -1;
    } else if (report->converged_s < 0) {
        report->converged_s = sample.at_s;
    }
    report->samples = world_resize(report->samples, (report->sample_count + 1) * sizeof *report->samples);
    report->samples[report->sample_count++] = sample;
}

uint64_t report_node_bytes(const struct cluster_report *report)
{
    uint64_t bytes = 0, count = 0;
    for (uint32_t i = 0; i < report->cluster->count; i++) {
        const struct seat *seat = report->cluster->seats[i];
        bytes += seat->host->node == NULL ? 0 : seat->bytes;
        count += seat->host->node != NULL;
    }
    return count == 0 ? 0 : bytes / count;
}

static uint64_t count_indirect_probes(const struct cluster *cluster)
{
    uint64_t sum = 0;
    for (uint32_t i = 0; i < cluster->count; i++) {
        const struct hearsay_node *node = cluster->seats[i]->host->node;
        sum += node == NULL ? 0 : hearsay_counters(node)->probes_indirect;
    }
    return sum;
}

void report_run(struct cluster_report *report, uint64_t duration_us)
{
    struct world *world = report->cluster->world;
    report->began_at = world->now;
    report->inputs_before = world->inputs;
    report->before = traffic_of(report->cluster);
    memcpy(report->wire_before, world->wire_bytes, sizeof report->wire_before);
    look(report);
    for (uint64_t end = world->now + duration_us; world->now < end;) {
        uint64_t next = world->now + 1000000;
        world_run(world, next < end ? next : end);
        look(report);
    }
    report->indirect_probes = count_indirect_probes(report->cluster);
}
