/* SPDX-License-Identifier: MIT
 *
 * See notify.h and sd_notify(3), which describes the protocol.
 */
#include "agent/log/notify.h"

#include "driver/threads/thread.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#define LOOK_EVERY_S 2
#define MORE_TIME "EXTEND_TIMEOUT_USEC=90000000" /* as long as systemd's default for a whole start */

static struct {
    pthread_mutex_t lock;
    clockid_t cpu; /* of the thread that starts the agent */
    bool is_over;
} start = {.lock = PTHREAD_MUTEX_INITIALIZER};

void notify_send(const char *state)
{
    const char *path = getenv("NOTIFY_SOCKET");
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    if (path == NULL || (path[0] != '/' && path[0] != '@') || strlen(path) >= sizeof to.sun_path) {
        return;
    }
    strcpy(to.sun_path, path);
    if (path[0] == '@') {
        to.sun_path[0] = '\0'; /* an abstract name */
    }
    static int fd = -1; /* stays open: the watchdog must be fed also while the system has no descriptors left */
    fd = fd >= 0 ? fd : socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd >= 0) {
        socklen_t size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + strlen(path));
        (void)!sendto(fd, state, strlen(state), MSG_NOSIGNAL, (struct sockaddr *)&to, size);
    }
}

/* A thread that waits for a disk that hangs uses no CPU time at all. */
static void *extend_start(void *unused)
{
    struct timespec before = {0}, now = {0};
    for (bool is_over = false; !is_over; before = now) {
        sleep(LOOK_EVERY_S);
        (void)clock_gettime(start.cpu, &now);

        pthread_mutex_lock(&start.lock);
        is_over = start.is_over;
        if (!is_over && (now.tv_sec != before.tv_sec || now.tv_nsec != before.tv_nsec)) {
            notify_send(MORE_TIME);
        }
        pthread_mutex_unlock(&start.lock);
    }
    return unused;
}

void notify_starting(void)
{
    if (getenv("NOTIFY_SOCKET") != NULL && pthread_getcpuclockid(pthread_self(), &start.cpu) == 0) {
        (void)thread_start(extend_start, NULL);
    }
}

void notify_started(void)
{
    pthread_mutex_lock(&start.lock);
    start.is_over = true;
    pthread_mutex_unlock(&start.lock);

    notify_send("READY=1");
}

uint64_t notify_watchdog_ms(void)
{
    const char *span = getenv("WATCHDOG_USEC"), *pid = getenv("WATCHDOG_PID");
    if (span == NULL || (pid != NULL && strtol(pid, NULL, 10) != (long)getpid())) {
        return 0;
    }
    uint64_t ms = strtoull(span, NULL, 10) / 2000;
    return ms == 0 ? 1 : ms;
}
