/* SPDX-License-Identifier: MIT
 *
 * What a benchmark found: rows of ours beside theirs with the ratio and what was required of it; a table for people, or JSON lines.
 */
#ifndef HEARSAY_BENCH_REPORT_H
#define HEARSAY_BENCH_REPORT_H

#include <stdbool.h>

/* Reads the flags common to all benchmarks: --quick, --untimed, --format table|json. Exits with 2 on others.
 * With --untimed, rows in a unit of time, in percent or per second have no goal, unless " sim" in the unit marks virtual time. */
struct report_flags {
    bool is_quick, is_untimed, is_json;
};
struct report_flags report_begin(const char *benchmark, int argc, char **argv);

/* One row: ours must be at most `most` times theirs; NAN = the ratio is only told. */
void report_ratio(const char *what, const char *unit, double ours, const char *peer, double theirs, double most);
/* One row: ours must be at least `least` times theirs. */
void report_multiple(const char *what, const char *unit, double ours, const char *peer, double theirs, double least);
/* One row: ours must be at most `most`. */
void report_limit(const char *what, const char *unit, double ours, double most);
/* One row: the two must not differ by more than `share` of the peer's. */
void report_agreement(const char *what, const char *unit, double ours, const char *peer, double theirs, double share);
/* One row for work that has no floor of its own. It may take `most` times as long as one hash if its unit is ns, as 1,000 hashes if it is
 * us, and so on for ms and s. */
void report_work(const char *what, const char *unit, double ours, double most);
/* One row that demands nothing. */
void report_value(const char *what, const char *unit, double value);
/* Keeps this process and its new children on one core, or frees it again. Waking a process on another core can cost ten times as much,
 * and the scheduler's choice changes from run to run. */
void report_use_one_core(bool is_wanted);
/* Says why the benchmark cannot go on, and exits with 1. */
_Noreturn void report_failure(const char *why);
/* Progress, on a terminal only. */
void report_progress(const char *text);
/* Prints; the exit code: 0 when all that was required holds, else 1. */
int report_end(void);

#endif
