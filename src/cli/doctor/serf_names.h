/* SPDX-License-Identifier: MIT
 *
 * The members that only Serf remembers. memberlist drops a dead member from its list after half a minute. Serf, Consul and Nomad keep it
 * for a day or more, and each state sync carries its name in StatusLTimes, though not its address.
 */
#ifndef HEARSAY_CLI_SERF_NAMES_H
#define HEARSAY_CLI_SERF_NAMES_H

#include <hearsay/inspect.h>

#define SERF_NAMES_MAX 50000 /* of one view; later ones are left out */

/* Calls `take` for each name in Serf's state that the view does not list. The status is HEARSAY_FAILED or HEARSAY_LEFT. */
void serf_names_each(const struct hearsay_inspection *view, void (*take)(void *context, const char *name, enum hearsay_status status),
                     void *context);

#endif
