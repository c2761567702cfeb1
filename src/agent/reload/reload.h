/* SPDX-License-Identifier: MIT
 *
 * Reads the configuration again and tells the parts. A disk queue of its own reads the files, so a disk that hangs stops no
 * gossip, and writes that hang stop no reload.
 */
#ifndef HEARSAY_AGENT_RELOAD_H
#define HEARSAY_AGENT_RELOAD_H

#include "agent/agent.h"
#include "agent/base/disk_queue.h"
#include "agent/config/config.h"

struct reload {
    struct disk_job job; /* first */
    struct agent *agent;
    const struct config *flags;
    struct worker *queue;
    bool is_reading, is_applying, is_due_again, has_store;
    bool has_unsaved_tags; /* when the reading began: their file is out of date */
    uint64_t begun_ms;
    uint64_t tag_changes; /* the agent's, when the reading began */
    /* What the job has found. */
    struct config fresh;
    struct taglist tags;
    struct text lines;      /* for the log */
    struct words unapplied; /* borrows the services of fresh */
    char error[512], services_error[256];
    bool can_start, can_apply, has_runtime_tags;
};

/* flags: as they were given at the start. From now on, AGENT_RELOAD_WANTED starts a reload. */
void reload_open(struct reload *r, struct agent *agent, const struct config *flags, struct worker *queue);

#endif
