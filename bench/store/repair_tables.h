/* SPDX-License-Identifier: MIT
 *
 * Two nodes on one loop, each with a table in an SQLite file, meet over loopback and repair 100 differences. Beside it stands the time that
 * reading all keys of both tables takes, which is the least that an exchange of all keys needs.
 */
#ifndef HEARSAY_BENCH_REPAIR_TABLES_H
#define HEARSAY_BENCH_REPAIR_TABLES_H

#include <stddef.h>

void repair_tables_measure(size_t rows);
/* The CPU time of this thread. */
double repair_cpu_ms(void);

#endif
