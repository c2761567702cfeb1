/* SPDX-License-Identifier: MIT
 *
 * Starts the agent's child processes, and reaps them. It uses posix_spawn, because uv_spawn forks, and a fork stops the loop for a time
 * that grows with the store. Nothing else in the agent may start a process: this module reaps every child, since process 1 of a container
 * also inherits whatever loses its parent there.
 */
#ifndef HEARSAY_AGENT_HANDLERS_CHILDREN_H
#define HEARSAY_AGENT_HANDLERS_CHILDREN_H

#include <uv.h>

#define CHILD_FILES 7

struct child {
    struct child *next;
    /* The caller sets these two. signal is 0 if the child has ended by itself. */
    void (*on_end)(struct child *child, int exit_code, int signal);
    void *user;

    pid_t pid; /* also of its session and its process group */
    bool is_awaited;
    bool is_reaped;
    int status;
};

struct child_order {
    const char *command; /* for /bin/sh -c */
    char **variables;    /* NULL = ours */
    /* What becomes its descriptor 0, 1 and so on. 0 = nothing, or /dev/null for the first three. Those three are made blocking, also
     * for the caller. */
    int files[CHILD_FILES];
};

/* From now on, children are reaped even while none is awaited. */
void children_open(uv_loop_t *loop);
/* The loop still runs until all awaited children have ended. */
void children_close(void);

/* Returns 0, or an errno if the command has not begun. */
int child_start(struct child *child, uv_loop_t *loop, const struct child_order *order);
/* It runs on by itself, and on_end is not called. */
void child_forget(struct child *child);
/* Does this result of child_start mean that a later start may succeed? */
bool child_is_shortage(int error);

#endif
