/* SPDX-License-Identifier: MIT
 *
 * Remedies for a cluster that speaks plain memberlist. Each remedy is written once, for Serf's protocol. Some name a command that the other
 * protocol refuses, and a table replaces those sentences.
 */
#ifndef HEARSAY_EXPLAIN_PLAIN_REMEDY_H
#define HEARSAY_EXPLAIN_PLAIN_REMEDY_H

/* The caller frees the result. */
char *plain_remedy(const char *remedy);

#endif
