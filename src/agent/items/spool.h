/* SPDX-License-Identifier: MIT
 *
 * Receives a file from a client in chunks, and sends it as an item. Clients give bytes and never a path: the agent may be unable to read
 * their files, and they must not make it send its own.
 */
#ifndef HEARSAY_AGENT_ITEMS_SPOOL_H
#define HEARSAY_AGENT_ITEMS_SPOOL_H

#include "agent/agent.h"

struct spool_chunk {
    const void *client;      /* has one file under way, and waits for the answer to each chunk */
    const char *name, *tags; /* these and the flags count in the first chunk */
    bool keeps, is_private;
    uint64_t size, offset;
    struct hearsay_bytes data;
    /* Called once, perhaps at once. error is "" on success. id is "" until the item is sent. */
    void (*answer)(void *user, const char *error, const char *id);
    void *user;
};

void spool_open(struct agent *agent);
void spool_put(struct agent *agent, const struct spool_chunk *chunk);
/* The client is gone: its unfinished file is removed. */
void spool_forget(struct agent *agent, const void *client);
void spool_deinit(struct agent *agent);

#endif
