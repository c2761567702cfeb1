/* SPDX-License-Identifier: MIT
 *
 * See scenario_cost.h. The estimates count only what a fault itself does, at the least that each step was seen to take. A refused run
 * would therefore take longer than its estimate, and often many times as long.
 */
#include "sim/scenarios/scenario_cost.h"

#include <math.h>
#include <stdio.h>

#define BEARABLE_S 600

/* Seconds of CPU time. */
#define SLICE_S 40e-9    /* a process or a line stops and goes on */
#define BURST_S 100e-9   /* a burst begins and ends */
#define PACKET_S 500e-9  /* a node reads a packet, an event, or news of a member */
#define TURN_S 100e-9    /* a fault begins for one node */
#define BYTE_S 1e-9      /* a byte of a value is drawn */
#define PAIR_S 2e-9      /* a barrier is set between two nodes */
#define EVENTS_MOST 10e3 /* a second: the nodes refuse many more */

struct run {
    double nodes, seconds;
};

struct cost {
    double seconds;
    const char *remedy;
};

static double size_of(const struct crowd *crowd, const struct run *run)
{
    return crowd->count > 0 ? crowd->count : crowd->share > 0 ? crowd->share * run->nodes : run->nodes;
}

/* Each further node makes the world's agenda slower. */
static double slices_cost(const struct fault *fault, double nodes, double seconds)
{
    return nodes * seconds * 1e6 / fault->slice_us * SLICE_S * (1 + log2(fmax(nodes, 1)) / 2);
}

static double bursts_cost(const struct link *link, double node_seconds)
{
    return link->burst_every_us == 0 ? 0 : node_seconds * 1e6 / ((double)link->burst_us + link->burst_every_us + 2) * BURST_S;
}

/* What it costs to keep a fault going, for so many seconds of each of its nodes. */
static struct cost lasting_cost(const struct fault *fault, double nodes, double seconds)
{
    double calls = fault->rate == 0 ? 0 : seconds / (1e-6 + 1 / fault->rate);
    switch (fault->kind) {
    case FAULT_SLOW:
    case FAULT_FLAP:
        return (struct cost){slices_cost(fault, nodes, seconds), "raise its \"slice\""};
    case FAULT_LINK:
        return (struct cost){bursts_cost(&fault->link, nodes * seconds), "raise its \"burst_every\""};
    case FAULT_GARBAGE:
        return (struct cost){calls * PACKET_S, "lower its \"rate\""};
    case FAULT_WRITE:
        return (struct cost){calls * (TURN_S + fault->bytes * BYTE_S), "lower its \"rate\" or \"bytes\""};
    default:
        return (struct cost){0, NULL};
    }
}

/* What it costs to begin a fault so many times, for so many nodes each time. */
static struct cost beginning_cost(const struct fault *fault, double nodes, double times, const struct run *run)
{
    double turns = nodes * times, seconds = turns * TURN_S;
    if (fault_is_about_pairs(fault->kind)) {
        seconds = turns * size_of(&fault->whom, run) * PAIR_S;
    } else if (fault->kind == FAULT_JOIN) {
        seconds = turns * turns * PACKET_S;
    } else if (fault->kind == FAULT_EVENT) {
        seconds += fmin(turns, EVENTS_MOST * run->seconds) * run->nodes * PACKET_S;
    } else if (fault->kind == FAULT_WRITE && fault->rate == 0) {
        seconds += turns * fault->bytes * BYTE_S;
    }
    return (struct cost){seconds, times > 1 ? "raise its \"every\"" : "give it fewer \"nodes\""};
}

static bool includes(const struct crowd *whole, const struct crowd *part, const struct run *run)
{
    bool are_ranges = whole->first > 0 && part->first > 0;
    return size_of(whole, run) >= run->nodes ||
           (are_ranges && whole->first <= part->first && whole->first + size_of(whole, run) >= part->first + size_of(part, run));
}

/* A process that has stopped gets no slices and writes nothing. A link, slow or flap fault replaces an earlier one of its kind, unless that
 * one comes again. */
static bool replaces(const struct fault *other, const struct fault *fault)
{
    if (other->kind == FAULT_CRASH || other->kind == FAULT_SWITCH_OFF || other->kind == FAULT_LEAVE) {
        return fault->kind == FAULT_SLOW || fault->kind == FAULT_WRITE;
    }

    bool can_be_replaced = fault->kind == FAULT_LINK || fault->kind == FAULT_SLOW || fault->kind == FAULT_FLAP;
    return can_be_replaced && other->kind == fault->kind && other->at_us > fault->at_us && fault->every_us == 0;
}

/* The second at which the run ends, or at which another fault takes all nodes of this one for good. In doubt it answers too early, since a
 * slow run does less harm than a needless refusal. */
static double end_of(const struct fault *fault, const struct scenario *scenario, const struct run *run)
{
    double end_s = run->seconds;
    for (const struct fault *other = scenario->faults; other < scenario->faults + scenario->fault_count; other++) {
        if (other->for_us == 0 && replaces(other, fault) && includes(&other->who, &fault->who, run)) {
            end_s = fmin(end_s, (double)other->at_us / 1e6);
        }
    }
    return end_s;
}

static struct cost cost_of(const struct fault *fault, double end_s, const struct run *run)
{
    double at_s = (double)fault->at_us / 1e6, left_s = end_s - at_s;
    if (left_s <= 0) {
        return (struct cost){0, NULL};
    }

    double nodes = size_of(&fault->who, run), times = 1;
    if (fault->spacing_us > 0) { /* they begin one by one, so on average half of them take part */
        nodes = fmin(nodes, ceil(left_s * 1e6 / (double)fault->spacing_us)) / 2;
    }
    if (fault->every_us > 0) {
        times = fmax(ceil(fmin(left_s * 1e6, (double)(fault->until_us - fault->at_us)) / (double)fault->every_us), 1);
    }
    double lasts_s = fault->for_us > 0 ? fmin(times * (double)fault->for_us / 1e6, left_s) : left_s;

    struct cost lasting = lasting_cost(fault, nodes, lasts_s), beginning = beginning_cost(fault, nodes, times, run);
    return lasting.seconds > beginning.seconds ? lasting : beginning;
}

static bool refuse(const char *subject, struct cost cost, char *error, size_t size)
{
    bool is_hours = cost.seconds >= 7200;
    (void)snprintf(error, size, "%s would take at least %.0f %s to simulate; %s, or shorten the run", subject,
                   floor(cost.seconds / (is_hours ? 3600 : 60)), is_hours ? "hours" : "minutes", cost.remedy);
    return false;
}

bool scenario_cost_is_bearable(const struct scenario *scenario, uint32_t nodes, uint64_t duration_us, char *error, size_t size)
{
    struct run run = {nodes, (double)duration_us / 1e6};
    struct cost bursts = {bursts_cost(&scenario->link, run.nodes * run.seconds), "raise \"burst_every\""};
    if (bursts.seconds > BEARABLE_S) {
        return refuse("the bursts", bursts, error, size);
    }

    for (size_t i = 0; i < scenario->fault_count; i++) {
        const struct fault *fault = &scenario->faults[i];
        struct cost cost = cost_of(fault, end_of(fault, scenario, &run), &run);
        if (cost.seconds > BEARABLE_S) {
            char subject[48];
            (void)snprintf(subject, sizeof subject, "fault %zu (%s)", i + 1, fault_names[fault->kind]);
            return refuse(subject, cost, error, size);
        }
    }
    return true;
}
