/* SPDX-License-Identifier: MIT
 *
 * See syslog.h. Sends each line of the log as a datagram (RFC 3164, as the C library does); syslog(3) itself would wait when the
 * system's logger does not read. What it does not take is dropped.
 */
#include "agent/log/syslog.h"

#include <errno.h>
#include <strings.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

static const char *const facilities[24] = {"KERN", "USER", "MAIL", "DAEMON", "AUTH", "SYSLOG", "LPR", "NEWS", "UUCP", "CRON", "AUTHPRIV", "FTP",
                                           NULL, NULL, NULL, NULL, "LOCAL0", "LOCAL1", "LOCAL2", "LOCAL3", "LOCAL4", "LOCAL5", "LOCAL6", "LOCAL7"};

static struct {
    int fd;
    int facility;
} state = {.fd = -1};

/* In syslog's numbers. */
static const int severities[LOG_LEVELS] = {7, 7, 6, 4, 3};

static const char *socket_path(void)
{
    const char *path = getenv("HEARSAY_SYSLOG_SOCKET"); /* for tests, and for chroots */
    return path == NULL ? "/dev/log" : path;
}

static bool connect_now(void)
{
    const char *path = socket_path();
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof to.sun_path) {
        return false;
    }
    strcpy(to.sun_path, path);
    state.fd = state.fd >= 0 ? state.fd : socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    return state.fd >= 0 && connect(state.fd, (struct sockaddr *)&to, sizeof to) == 0;
}

static void put_line(enum log_level level, const char *line)
{
    char out[1200], date[32];
    struct tm parts;
    time_t now = time(NULL);
    const char *text = strstr(line, "] ");
    localtime_r(&now, &parts);
    strftime(date, sizeof date, "%b %e %H:%M:%S", &parts);
    int size = snprintf(out, sizeof out, "<%d>%s hearsay[%d]: %s", state.facility * 8 + severities[level], date, (int)getpid(),
                        text == NULL ? line : text + 2);
    size_t length = (size_t)size < sizeof out ? (size_t)size : sizeof out - 1;
    if (send(state.fd, out, length, MSG_DONTWAIT | MSG_NOSIGNAL) < 0 && errno != EAGAIN && connect_now()) {
        (void)!send(state.fd, out, length, MSG_DONTWAIT | MSG_NOSIGNAL); /* the logger has just been started */
    }
}

int syslog_facility(const char *facility, char *error, size_t size)
{
    int i = 0;
    while (i < 24 && (facilities[i] == NULL || strcasecmp(facilities[i], facility) != 0)) {
        i++;
    }
    if (i == 24) {
        snprintf(error, size, "unknown syslog facility '%s': it must be LOCAL0 to LOCAL7, DAEMON, USER or another of syslog(3)", facility);
        return -1;
    }
    return i;
}

bool syslog_open(const char *facility, char *error, size_t size)
{
    state.facility = syslog_facility(facility, error, size);
    if (state.facility < 0) {
        return false;
    }
    if (!connect_now()) {
        log_put(LOG_WARN, "agent: cannot reach the system's log at %s: %s; it gets the lines from when it runs", socket_path(), strerror(errno));
    }
    log_copy_to(put_line);
    return true;
}

void syslog_close(void)
{
    log_copy_to(NULL);
    if (state.fd >= 0) {
        close(state.fd);
        state.fd = -1;
    }
}
