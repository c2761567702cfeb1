/* SPDX-License-Identifier: MIT
 *
 * See peer.h.
 */
#include "agent/access/peer.h"

#include "agent/access/socket_owner.h"
#include "agent/base/tcp_facts.h"

#include <dirent.h>
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NO_USER ((uid_t) - 1)
#define USUAL_STAND_IN 65534

/* ---- processes ---- */

static bool has_socket(pid_t process, unsigned inode)
{
    char path[32], wanted[32];
    snprintf(path, sizeof path, "/proc/%d/fd", (int)process);
    snprintf(wanted, sizeof wanted, "socket:[%u]", inode);
    DIR *descriptors = opendir(path);
    if (descriptors == NULL) {
        return false;
    }

    bool is_found = false;
    for (const struct dirent *entry; !is_found && (entry = readdir(descriptors)) != NULL;) {
        char target[sizeof wanted] = "";
        is_found = readlinkat(dirfd(descriptors), entry->d_name, target, sizeof target - 1) > 0 && strcmp(target, wanted) == 0;
    }
    closedir(descriptors);
    return is_found;
}

/* Returns a candidate that has this socket, or 0. */
static pid_t find_holder(unsigned inode, bool (*is_candidate)(const void *context, pid_t process), const void *context)
{
    DIR *processes = opendir("/proc");
    if (processes == NULL) {
        return 0;
    }

    pid_t found = 0;
    for (const struct dirent *entry; found == 0 && (entry = readdir(processes)) != NULL;) {
        pid_t process = (pid_t)strtol(entry->d_name, NULL, 10);
        if (process > 0 && is_candidate(context, process) && has_socket(process, inode)) {
            found = process;
        }
    }
    closedir(processes);
    return found;
}

pid_t peer_find_session(int fd, bool (*is_candidate)(const void *context, pid_t process), const void *context)
{
    struct socket_owner owner;
    if (socket_owner_find(fd, &owner) != PEER_KNOWN) {
        return 0;
    }

    pid_t process = find_holder(owner.inode, is_candidate, context);
    pid_t session = process == 0 ? 0 : getsid(process);
    return session > 0 ? session : 0;
}

/* ---- user namespaces ---- */

static bool maps_all_users(void)
{
    FILE *map = fopen("/proc/self/uid_map", "re");
    if (map == NULL) {
        return errno == ENOENT && access("/proc/self", F_OK) == 0; /* a kernel without user namespaces */
    }

    uint64_t users = 0;
    for (char count[16]; fscanf(map, "%*s %*s %15s", count) == 1;) {
        users += strtoull(count, NULL, 10);
    }
    fclose(map);
    return users == UINT32_MAX;
}

static uid_t read_overflow_user(void)
{
    FILE *file = fopen("/proc/sys/kernel/overflowuid", "re");
    if (file == NULL) {
        return USUAL_STAND_IN;
    }

    char number[16];
    uid_t user = fscanf(file, "%15s", number) == 1 ? (uid_t)strtoul(number, NULL, 10) : USUAL_STAND_IN;
    fclose(file);
    return user;
}

/* The user whom the kernel names in place of all those that our namespace does not map, or NO_USER. */
static uid_t stand_in(void)
{
    static bool is_read;
    static uid_t user;
    if (!is_read) {
        user = maps_all_users() ? NO_USER : read_overflow_user();
        is_read = true;
    }
    return user;
}

/* The agent may have thousands of descriptors. */
static bool is_another(const void *, pid_t process)
{
    return process != getpid();
}

/* ---- users ---- */

void peer_prepare(void)
{
    socket_owner_prepare();
    (void)stand_in();
}

bool peer_identify(struct peer *peer)
{
    if (peer->state == PEER_KNOWN) {
        return true;
    }

    struct socket_owner owner;
    peer->state = socket_owner_find(peer->fd, &owner);
    if (peer->state != PEER_KNOWN) {
        return false;
    }

    /* The stand-in is also a real user, that of our image. We can read the descriptors of its processes, but of none from outside. */
    if (owner.user == stand_in() && find_holder(owner.inode, is_another, NULL) == 0) {
        peer->state = PEER_UNMAPPED;
        return false;
    }

    peer->user = owner.user;
    return true;
}

bool peer_find_user(int fd, uid_t *user)
{
    struct socket_owner owner;
    if (socket_owner_find(fd, &owner) != PEER_KNOWN) {
        return false;
    }

    *user = owner.user;
    return true;
}

/* ---- progress ---- */

uint64_t peer_bytes_taken(int fd)
{
    return tcp_facts_of(fd).acked - socket_owner_unread(fd);
}
