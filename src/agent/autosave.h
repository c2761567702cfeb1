/* SPDX-License-Identifier: MIT
 *
 * Decides when snapshot, address book and keyring are written. storage/persist.h writes them.
 */
#ifndef HEARSAY_AGENT_AUTOSAVE_H
#define HEARSAY_AGENT_AUTOSAVE_H

#include "agent/agent.h"
#include "agent/storage/persist.h"

struct autosave {
    struct agent *agent;
    struct persist persist;
};

bool autosave_open(struct autosave *autosave, struct agent *agent, char *error, size_t size);

#endif
