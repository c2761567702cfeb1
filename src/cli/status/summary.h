/* SPDX-License-Identifier: MIT
 *
 * The first line of `hearsay status` when there is no problem. Many people read only that line, so it sums up whatever follows.
 */
#ifndef HEARSAY_CLI_SUMMARY_H
#define HEARSAY_CLI_SUMMARY_H

#include <jansson.h>

/* status is the command's JSON output. names has the counts of every service, and is NULL if no instance is unhealthy. */
void summary_print(const json_t *status, const json_t *names);

#endif
