/* SPDX-License-Identifier: MIT
 *
 * What the agent knows about the disk of the shared store. The driver does the reading and writing.
 */
#ifndef HEARSAY_AGENT_STORE_H
#define HEARSAY_AGENT_STORE_H

struct store {
    char fault[400]; /* why the last batch could not be written; empty if it was */
};

/* The driver's on_disk_fault. */
void store_on_fault(struct store *store, const char *error);

#endif
