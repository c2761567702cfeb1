/* SPDX-License-Identifier: MIT
 *
 * States what must hold in the core's main structs between two turns. Stories and the search check it, so a struct that goes wrong fails a
 * test before its effect shows. The library does not contain this code.
 */
#ifndef HEARSAY_SIM_INVARIANTS_H
#define HEARSAY_SIM_INVARIANTS_H

#include <stddef.h>

struct hearsay_node;

/* Returns an invariant that the node breaks, or NULL. Its cost grows with the members, timers, streams and wanted values. */
const char *invariants_broken(const struct hearsay_node *node);
/* The bytes of streams through hubs that the other ends have not confirmed. */
size_t invariants_circuit_bytes(const struct hearsay_node *node);
/* Has the node sent this member a final probe in its last turn? */
bool invariants_has_sent_final_probe(const struct hearsay_node *node, const char *name);

#endif
