/* SPDX-License-Identifier: MIT
 *
 * See limits.h. Only the faults and options that the page offers are allowed, because others can multiply the work of a run.
 */
#include "sim/film/limits.h"

#include <stdio.h>
#include <string.h>

#define ELSEWHERE "; `hearsay sim cluster` has no such limit"

static bool allows_size(const struct scenario *scenario, char *error, size_t size)
{
    if (scenario->nodes == 0 || scenario->duration_ms == 0 || !scenario->is_warm) {
        (void)snprintf(error, size, "a film needs \"nodes\", \"duration\" and \"warm\": true; the page saves a run with these");
        return false;
    }
    if (scenario->nodes > FILM_NODES_MAX) {
        (void)snprintf(error, size, "a film has at most %d nodes, and this one has %u" ELSEWHERE, FILM_NODES_MAX, scenario->nodes);
        return false;
    }

    uint64_t seconds = FILM_NODE_SECONDS_MAX / scenario->nodes;
    if (seconds > FILM_SECONDS_MAX) {
        seconds = FILM_SECONDS_MAX;
    }
    if (scenario->duration_ms > seconds * 1000) {
        (void)snprintf(error, size, "a film of %u nodes ends after %u s" ELSEWHERE, scenario->nodes, (unsigned)seconds);
        return false;
    }
    return true;
}

static bool is_offered(const char *option)
{
    static const char *const offered[] = {"store",       "store_mode", "store_fanout", "store_interval_ms",
                                          "store_eager", "eager",      "rings",        "surveys"};
    for (size_t i = 0; i < sizeof offered / sizeof offered[0]; i++) {
        if (strcmp(offered[i], option) == 0) {
            return true;
        }
    }
    return false;
}

static bool allows_options(const struct scenario *scenario, char *error, size_t size)
{
    for (size_t i = 0; i < scenario->option_count; i++) {
        if (!is_offered(scenario->options[i].name)) {
            (void)snprintf(error, size, "a film cannot set the option %s" ELSEWHERE, scenario->options[i].name);
            return false;
        }
        if (strcmp(scenario->options[i].name, "store_interval_ms") == 0 && scenario->options[i].value < FILM_INTERVAL_MS_LEAST) {
            (void)snprintf(error, size, "store_interval_ms is at least %d in a film" ELSEWHERE, FILM_INTERVAL_MS_LEAST);
            return false;
        }
    }
    return true;
}

static double count_keys(const struct scenario *scenario, const struct fault *write)
{
    if (write->rate == 0) {
        return write->who.count > 0 ? write->who.count : scenario->nodes;
    }

    uint64_t span_us = write->for_us > 0 ? write->for_us : scenario->duration_ms * 1000;
    return 1 + write->rate * (double)span_us / 1e6;
}

static bool allows_faults(const struct scenario *scenario, char *error, size_t size)
{
    const unsigned shown = 1u << FAULT_SWITCH_OFF | 1u << FAULT_FREEZE | 1u << FAULT_CUT | 1u << FAULT_PARTITION | 1u << FAULT_WRITE;
    double keys = 0;
    for (const struct fault *fault = scenario->faults; fault < scenario->faults + scenario->fault_count; fault++) {
        if ((shown >> fault->kind & 1) == 0 || fault->every_us > 0) {
            (void)snprintf(error, size, "a film shows only switch_off, freeze, cut, partition and write, without \"every\"" ELSEWHERE);
            return false;
        }
        if (fault->kind == FAULT_WRITE && fault->bytes > FILM_VALUE_BYTES_MAX) {
            (void)snprintf(error, size, "a value in a film has at most %d bytes" ELSEWHERE, FILM_VALUE_BYTES_MAX);
            return false;
        }
        if (fault->kind == FAULT_WRITE) {
            keys += count_keys(scenario, fault);
        }
    }

    unsigned most = FILM_KEY_COPIES_MAX / scenario->nodes;
    if (keys > most) {
        (void)snprintf(error, size, "a film of %u nodes writes at most %u keys" ELSEWHERE, scenario->nodes, most);
        return false;
    }
    return true;
}

bool film_limits_allow(const struct scenario *scenario, char *error, size_t size)
{
    return allows_size(scenario, error, size) && allows_options(scenario, error, size) && allows_faults(scenario, error, size);
}
