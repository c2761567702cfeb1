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
/* Writes our keyring into its file (NULL = it is kept nowhere), and says in the log how that went. Without a file kept is called at once,
 * and without an error: nobody expects more of such an agent. */
void autosave_keyring(const struct agent *agent, const char *path, agent_kept kept, void *user);

#endif
