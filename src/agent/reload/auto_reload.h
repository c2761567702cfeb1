/* SPDX-License-Identifier: MIT
 *
 * --auto-reload: asks for a reload when a file of the configuration, a secret or a certificate has changed. It polls, because Kubernetes
 * replaces mounted files by moving a link above them.
 */
#ifndef HEARSAY_AGENT_AUTO_RELOAD_H
#define HEARSAY_AGENT_AUTO_RELOAD_H

#include "agent/agent.h"
#include "agent/base/disk_queue.h"

struct auto_reload {
    struct disk_job job; /* first */
    struct agent *agent;
    const struct config *flags;
    struct worker *queue;
    struct timespec begun_at;
    bool is_recent;                  /* a file has changed since then */
    struct words paths;              /* the job's */
    uint64_t seen, previous, loaded; /* sums of the files' facts: now, at the look before, at the last reload; 0 = no look yet */
};

/* Before the files are first read, so that no change goes unnoticed. */
void auto_reload_init(struct auto_reload *a);
/* flags: as they were given at the start. */
void auto_reload_start(struct auto_reload *a, struct agent *agent, const struct config *flags, struct worker *queue);

#endif
