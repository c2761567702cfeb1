/* SPDX-License-Identifier: MIT
 *
 * Finds the scripts of earlier agents in /proc. The shell around each has handlers.lock as descriptor 3, and its command line and
 * environment tell whose it is. That also works if the handler's line has changed since, and for scripts that an earlier release started.
 */
#ifndef HEARSAY_AGENT_HANDLERS_LOCK_HOLDERS_H
#define HEARSAY_AGENT_HANDLERS_LOCK_HOLDERS_H

#include <stdint.h>
#include <sys/types.h>

#define LOCK_HOLDER_SELECTORS ": selectors " /* the shell's command begins with this and a hash */

struct lock_holder {
    struct lock_holder *next;
    pid_t pid;
    uint64_t reader, selectors; /* hashes of the handler's line and of its selectors; 0 = unknown */
    char *event, *name;         /* "user" and "deploy"; "" = unknown */
};

/* lock is our own descriptor of the file. */
struct lock_holder *lock_holders_find(int lock);
void lock_holders_drop_ended(struct lock_holder **list, int lock);
void lock_holders_free(struct lock_holder **list);

#endif
