/* SPDX-License-Identifier: MIT
 *
 * See children.h.
 */
#include "agent/handlers/children.h"

#include "agent/base/text.h"
#include "core/base/search.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

extern char **environ;

static struct {
    struct child *awaited;
    uv_signal_t *listener; /* of SIGCHLD; NULL while nobody needs it */
    bool is_open;
} children;

/* ---- their ends ---- */

static void free_handle(uv_handle_t *handle)
{
    free(handle);
}

/* Only an awaited child keeps the loop running. */
static void adjust_listener(void)
{
    uv_handle_t *listener = (uv_handle_t *)children.listener;
    if (children.awaited != NULL) {
        uv_ref(listener);
    } else if (children.is_open) {
        uv_unref(listener);
    } else if (listener != NULL) {
        uv_close(listener, free_handle);
        children.listener = NULL;
    }
}

void child_forget(struct child *child)
{
    if (child->is_awaited) {
        child->is_awaited = false;
        LIST_UNLINK(child, children.awaited, child, next);
        adjust_listener();
    }
}

static void reap_all(void)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        struct child *child = children.awaited;
        while (child != NULL && child->pid != pid) {
            child = child->next;
        }

        if (child != NULL) {
            child->is_reaped = true;
            child->status = status;
        }
    }
}

static struct child *find_reaped(void)
{
    struct child *child = children.awaited;
    while (child != NULL && !child->is_reaped) {
        child = child->next;
    }
    return child;
}

/* A callback may start the next script. If we reaped that one here too, a queue of short scripts could keep the loop from its sockets. */
static void on_signal(uv_signal_t *listener, int number)
{
    (void)listener, (void)number;
    reap_all();

    for (struct child *child; (child = find_reaped()) != NULL;) {
        int status = child->status;
        child_forget(child);
        child->on_end(child, WIFEXITED(status) ? WEXITSTATUS(status) : 0, WIFSIGNALED(status) ? WTERMSIG(status) : 0);
    }
}

static void listen_for_ends(uv_loop_t *loop)
{
    if (children.listener == NULL) {
        children.listener = must(malloc(sizeof *children.listener));
        uv_signal_init(loop, children.listener);
        uv_signal_start(children.listener, on_signal, SIGCHLD);
    }
}

void children_open(uv_loop_t *loop)
{
    children.is_open = true;
    listen_for_ends(loop);
    adjust_listener();
}

void children_close(void)
{
    children.is_open = false;
    adjust_listener();
}

/* ---- their start ---- */

/* Our descriptor may have a number that the child needs for another file. It then gets a higher one in *copy, which the caller closes. */
static int pass_file(posix_spawn_file_actions_t *actions, int fd, int number, int *copy)
{
    if (fd <= 0) {
        return number > STDERR_FILENO ? 0 : posix_spawn_file_actions_addopen(actions, number, "/dev/null", O_RDWR, 0);
    }

    if (fd < CHILD_FILES) {
        fd = *copy = fcntl(fd, F_DUPFD_CLOEXEC, CHILD_FILES);
    }
    if (fd < 0 || (number <= STDERR_FILENO && fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) & ~O_NONBLOCK) != 0)) {
        return errno;
    }

    int error = posix_spawn_file_actions_adddup2(actions, fd, number);
    return error == EBADF ? EMFILE : error; /* somebody has lowered our limit below that descriptor */
}

static int spawn(pid_t *pid, const struct child_order *order, const posix_spawn_file_actions_t *actions)
{
    sigset_t all, none;
    memset(&all, 0xff, sizeof all); /* sigfillset leaves out the C library's own signals, and the child would ignore those */
    sigemptyset(&none);

    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigdefault(&attributes, &all);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);

    char *arguments[] = {"/bin/sh", "-c", (char *)order->command, NULL};
    errno = 0;
    int error = posix_spawn(pid, arguments[0], actions, &attributes, arguments, order->variables != NULL ? order->variables : environ);
    if (error == EPERM && errno != 0) { /* older versions of glibc return EPERM for any failed clone, which would hide a shortage */
        error = errno;
    }

    posix_spawnattr_destroy(&attributes);
    return error;
}

static int spawn_with_files(pid_t *pid, const struct child_order *order)
{
    int copies[CHILD_FILES] = {0}, error = 0;
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);

    for (int i = 0; i < CHILD_FILES && error == 0; i++) {
        error = pass_file(&actions, order->files[i], i, &copies[i]);
    }
    if (error == 0) {
        error = spawn(pid, order, &actions);
    }

    posix_spawn_file_actions_destroy(&actions);
    for (int i = 0; i < CHILD_FILES; i++) {
        if (copies[i] > 0) {
            close(copies[i]);
        }
    }
    return error;
}

int child_start(struct child *child, uv_loop_t *loop, const struct child_order *order)
{
    listen_for_ends(loop);
    int error = spawn_with_files(&child->pid, order);

    if (error == 0) {
        child->is_awaited = true;
        child->is_reaped = false;
        child->next = children.awaited;
        children.awaited = child;
    }
    adjust_listener();
    return error;
}

bool child_is_shortage(int error)
{
    return error == EAGAIN || error == ENOMEM || error == EMFILE || error == ENFILE;
}
