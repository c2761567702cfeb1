/* SPDX-License-Identifier: MIT
 *
 * hearsay reload: what SIGHUP does, for containers without `kill`, and with the outcome.
 */
#include "cli/base/client.h"
#include "cli/base/command.h"
#include "cli/base/plain.h"
#include "cli/base/value.h"
#include "common/reload_place.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/time.h>
#include <unistd.h>

#define RELOAD_WAIT_MS 60000

static const char *pid_word;

static int talk(struct client *client)
{
    struct hearsay_bytes answer = {NULL, 0}, waiting = {NULL, 0};
    char text[1024];
    client->wait_ms = RELOAD_WAIT_MS;
    client->unsupported = "this agent reloads only on SIGHUP: send it that signal";
    if (!client_ask(client, "reload", bytes_of(NULL, 0)) || !client_next(client, &answer, false)) {
        return EXIT_FAILED;
    }
    puts("Configuration reloaded");
    if (ANSWER_READ(answer, INTO("Waiting", &waiting)) && waiting.size > 0) {
        printf("%s Restart it.\n", plain_tame_into(text, sizeof text, waiting));
    }
    return EXIT_DONE;
}

/* ---- for a service manager ---- */

/* Reads the agent's line, without its end. False if none came. */
static bool ask_process(pid_t pid, char *line, size_t size)
{
    struct sockaddr_un place;
    struct timeval patience = {.tv_sec = RELOAD_WAIT_MS / 1000};
    int fd = reload_place_of(pid, &place) ? socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0) : -1;
    if (fd < 0) {
        return false;
    }

    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience); /* which also limits connect */
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    ssize_t got = connect(fd, (struct sockaddr *)&place, sizeof place) == 0 ? recv(fd, line, size, MSG_WAITALL) : -1;
    close(fd);

    if (got > 0) {
        line[got - 1] = '\0';
    }
    return got > 0;
}

/* Without an answer, the signal still ends a replaced token. */
static int reload_process(pid_t pid)
{
    char line[1024];
    if (ask_process(pid, line, sizeof line)) {
        plain_tame(line);
        if (line[0] != '\0') {
            return command_fail("%s", line);
        }
        puts("Configuration reloaded");
        return EXIT_DONE;
    }

    if (kill(pid, SIGHUP) != 0) {
        return command_fail("cannot reach the process %d: %s", (int)pid, strerror(errno));
    }
    return command_fail("the agent gave no answer, so it got SIGHUP; see `hearsay status` for the outcome. To answer, it needs "
                        "RuntimeDirectory= in its unit");
}

static int run(void)
{
    uint64_t pid;
    if (pid_word == nullptr) {
        return client_run();
    }
    return value_number("pid", pid_word, 1, INT32_MAX, &pid) ? reload_process((pid_t)pid) : EXIT_USAGE;
}

static const struct flag flags[] = {
    {"pid", FLAG_TEXT, &pid_word, "PID", "for ExecReload: ask this process, without RPC; also fail if a setting needs a restart"},
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_reload = {
    .name = "reload",
    .summary = "make the agent read its configuration again",
    .usage = "reload [flags]",
    .text =
        "  The agent reads its configuration, tokens and certificate again, as on SIGHUP. The command names the settings that wait for a\n"
        "  restart, and fails if the configuration is invalid. Example: hearsay reload\n",
    .flags = flags,
    .run_bare = run,
    .talk = talk,
};
