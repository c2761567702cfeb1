/* SPDX-License-Identifier: MIT
 *
 * See drain.h. The child must not outlive its drain, or it could restart the service after the next drain has put it back.
 */
#include "cli/service/drain.h"

#include "agent/base/text.h"
#include "cli/base/command.h"

#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static constexpr int EXIT_CANNOT_RUN = 127;

static sigset_t caught, blocked_before;

static bool is_executable(const char *path)
{
    struct stat facts;
    return stat(path, &facts) == 0 && S_ISREG(facts.st_mode) && access(path, X_OK) == 0;
}

bool drain_find_program(const char *program)
{
    if (strchr(program, '/') != nullptr) {
        return is_executable(program) || COMMAND_FAIL_FALSE("%s is not an executable file, so nothing was changed", program);
    }

    const char *search_path = getenv("PATH") != nullptr ? getenv("PATH") : "/bin:/usr/bin";
    for (const char *folder = search_path;; folder++) {
        size_t size = strcspn(folder, ":");
        char *path = text_format("%.*s%s%s", (int)size, folder, size > 0 ? "/" : "", program);
        bool is_found = is_executable(path);
        free(path);

        folder += size;
        if (is_found || *folder == '\0') {
            return is_found || COMMAND_FAIL_FALSE("there is no program '%s' in PATH, so nothing was changed; run a line of shell as "
                                                  "sh -c 'LINE'",
                                                  program);
        }
    }
}

void drain_catch_signals()
{
    sigemptyset(&caught);
    sigaddset(&caught, SIGINT);
    sigaddset(&caught, SIGTERM);
    sigaddset(&caught, SIGCHLD);
    (void)signal(SIGCHLD, SIG_DFL); /* while it is ignored, a child leaves no exit code */

    struct sigaction hangup;
    if (sigaction(SIGHUP, nullptr, &hangup) == 0 && hangup.sa_handler != SIG_IGN) { /* as under nohup */
        sigaddset(&caught, SIGHUP);
    }

    sigset_t blocked = caught;
    sigaddset(&blocked, SIGPIPE); /* the drain goes on if nobody reads its messages */
    (void)sigprocmask(SIG_BLOCK, &blocked, &blocked_before);
}

void drain_release_signals()
{
    (void)sigprocmask(SIG_SETMASK, &blocked_before, nullptr);
}

void drain_pause(struct drain *d, uint64_t ms)
{
    siginfo_t info;
    int number = sigtimedwait(&caught, &info, &(struct timespec){.tv_sec = (time_t)(ms / 1000), .tv_nsec = (long)(ms % 1000) * 1000000});
    if (number <= 0 || number == SIGCHLD) {
        return;
    }

    d->signal = number;
    bool is_from_keyboard = number == SIGINT && info.si_code == SI_KERNEL; /* then the child has got it too */
    if (d->child != 0 && !is_from_keyboard) {
        (void)kill(d->child, SIGTERM);
    }
}

[[noreturn]] static void become(char **command, pid_t parent)
{
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) == 0 && getppid() != parent) {
        _exit(EXIT_FAILED);
    }

    drain_release_signals();
    execvp(command[0], command);
    command_fail("cannot run %s: %s", command[0], strerror(errno));
    _exit(EXIT_CANNOT_RUN);
}

bool drain_start_child(struct drain *d, char **command)
{
    pid_t parent = getpid(), child = fork();
    if (child == 0) {
        become(command, parent);
    }

    d->child = child > 0 ? child : 0;
    return child > 0;
}

int drain_reap_child(struct drain *d)
{
    int status;
    if (waitpid(d->child, &status, WNOHANG) != d->child) {
        return -1;
    }

    d->child = 0;
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}
