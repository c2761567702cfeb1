/* SPDX-License-Identifier: MIT
 *
 * See closed_streams.h. The null device cannot hold a place, because it would read as an empty value, and accept a backup.
 */
#include "cli/base/closed_streams.h"

#include "cli/base/command.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

static bool is_closed[STDERR_FILENO + 1], may_discard = true;

static void replace(int stream, const char *path, int flags)
{
    int fd = open(path, flags);
    if (fd >= 0) {
        (void)dup2(fd, stream);
        close(fd);
    }
}

/* No name can open a socket. With O_PATH, using it gives the same error as using a closed descriptor. */
void closed_streams_reserve(void)
{
    for (int stream = STDIN_FILENO; stream <= STDERR_FILENO; stream++) {
        is_closed[stream] = fcntl(stream, F_GETFD) < 0;
        if (is_closed[stream] && socket(AF_UNIX, SOCK_STREAM, 0) == stream) { /* it gets the lowest free number */
            char path[32];
            snprintf(path, sizeof path, "/proc/self/fd/%d", stream);
            replace(stream, path, O_PATH);
        }
    }
}

void closed_streams_discard_output(void)
{
    for (int stream = STDOUT_FILENO; may_discard && stream <= STDERR_FILENO; stream++) {
        if (is_closed[stream]) {
            replace(stream, "/dev/null", O_WRONLY);
        }
    }
}

void closed_streams_keep_failing(void)
{
    may_discard = false;
}

bool closed_streams_require_output(void)
{
    closed_streams_keep_failing();
    return !is_closed[STDOUT_FILENO] || COMMAND_FAIL_FALSE("cannot write the output, because standard output is closed");
}
