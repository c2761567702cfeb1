/* SPDX-License-Identifier: MIT
 *
 * See drain.h. The work of a cancelled command must end, or it could restart the service after the next drain has put it back.
 *
 * A script dies of a signal, but the step that it was running goes on. So the drain's child is a guardian, which runs the command, adopts
 * such orphans and ends them. It does that even if the drain is killed. A process group for the command would not do: that takes the
 * terminal from sudo, and hides the command from handler_timeout.
 */
#include "cli/service/drain.h"

#include "agent/base/text.h"
#include "agent/handlers/processes.h"
#include "cli/base/command.h"

#include <errno.h>
#include <jansson.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

static constexpr int EXIT_CANNOT_RUN = 127;
static constexpr int SIGNAL_CANCEL = SIGUSR1; /* from the drain to its guardian. Any other is meant for the whole process group */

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
    sigaddset(&caught, SIGNAL_CANCEL);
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
        (void)kill(d->child, SIGNAL_CANCEL);
    }
}

static int code_of(int status)
{
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

/* ---- the guardian ---- */

static void end_with(pid_t parent, int number)
{
    if (prctl(PR_SET_PDEATHSIG, number) == 0 && getppid() != parent) {
        _exit(EXIT_FAILED);
    }
}

[[noreturn]] static void become(char **command, pid_t parent)
{
    end_with(parent, SIGTERM);
    drain_release_signals();
    execvp(command[0], command);
    command_fail("cannot run %s: %s", command[0], strerror(errno));
    _exit(EXIT_CANNOT_RUN);
}

/* A daemon has a session of its own, and stays. */
static void note_step(void *found, pid_t pid)
{
    if (pid != getpid() && getsid(pid) == getsid(0)) {
        char id[16];
        snprintf(id, sizeof id, "%d", (int)pid);
        json_object_set_new(found, id, json_integer(pid));
    }
}

static void note_step_of_other_group(void *found, pid_t pid)
{
    if (getpgid(pid) != getpgid(0)) {
        note_step(found, pid);
    }
}

static void note_orphan(void *found, pid_t pid)
{
    if (waitid(P_PID, (id_t)pid, &(siginfo_t){}, WEXITED | WNOHANG | WNOWAIT) == 0) {
        note_step(found, pid);
    }
}

/* Ends the descendants that note chooses, and returns whether there are any. Each gets one signal, since a second may cut its cleanup
 * short. told has their ids as keys.
 *
 * A shell runs its trap only after its present step has ended, so that step needs the signal too. The steps are listed first, so that
 * those of the trap are not among them. The shell gets its signal first, so that it begins no further step. */
static bool end_processes(pid_t command, void (*note)(void *found, pid_t pid), json_t *told)
{
    json_t *found = must(json_object()), *pid;
    processes_visit_tree(getpid(), note, found);
    if (command != 0) {
        (void)kill(command, SIGTERM);
    }

    const char *id;
    json_object_foreach(found, id, pid)
    {
        if (json_integer_value(pid) != command && json_object_get(told, id) == nullptr) {
            json_object_set(told, id, pid);
            (void)kill((pid_t)json_integer_value(pid), SIGTERM);
        }
    }

    bool has_any = json_object_size(found) > 0;
    json_decref(found);
    return has_any;
}

/* Returns the signal that the whole group has got, or -1. timeout(1) and systemd signal the drain first, and the others a moment later. */
static int await_signal_to_group()
{
    sigset_t others = caught;
    sigdelset(&others, SIGNAL_CANCEL);
    sigdelset(&others, SIGCHLD);
    return sigtimedwait(&others, nullptr, &(struct timespec){.tv_nsec = (long)DRAIN_POLL_MS * 1000000});
}

/* Reaps the orphans too, or a script would take a process that has ended for a running one. */
static void reap_all(struct drain *guardian, int *code)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        if (pid == guardian->child) {
            guardian->child = 0;
            *code = code_of(status);
        }
    }
}

[[noreturn]] static void guard(char **command, pid_t parent)
{
    end_with(parent, SIGNAL_CANCEL);
    (void)prctl(PR_SET_CHILD_SUBREAPER, 1);

    pid_t self = getpid();
    struct drain guardian = {.child = fork()};
    if (guardian.child == 0) {
        become(command, self);
    }
    if (guardian.child < 0) {
        command_fail("cannot run %s: %s", command[0], strerror(errno));
        _exit(EXIT_CANNOT_RUN);
    }

    (void)uv_set_process_title("guardian"); /* or `pkill -f drain` would look like a signal to the whole group */

    int code = EXIT_FAILED;
    json_t *told = must(json_object());
    pid_t to_end = guardian.child;
    bool has_ended_steps = false;
    while (guardian.child != 0) {
        struct drain heard = {};
        drain_pause(&heard, DRAIN_POLL_MS);

        int to_group = heard.signal == SIGNAL_CANCEL ? await_signal_to_group() : heard.signal;
        if (to_group == SIGTERM && getpgid(guardian.child) == getpgid(0)) {
            to_end = 0; /* a second one would end a shell in the middle of its trap */
        }

        /* Once a signal has reached the steps, what runs in their place may be the cleanup of a trap. */
        bool must_end = heard.signal != 0 && heard.signal != SIGINT; /* Ctrl-C has reached all of them already */
        if (must_end && !has_ended_steps) {
            bool has_reached_group = guardian.signal != 0 || to_group > 0;
            (void)end_processes(to_end, has_reached_group ? note_step_of_other_group : note_step, told);
            has_ended_steps = true;
        } else if (must_end && to_end != 0) {
            (void)kill(to_end, SIGTERM);
        }

        guardian.signal = heard.signal != 0 ? heard.signal : guardian.signal;
        reap_all(&guardian, &code);
    }

    drain_pause(&guardian, 0); /* Ctrl-C may have ended the command first */
    while (guardian.signal != 0 && end_processes(0, note_orphan, told)) {
        drain_pause(&guardian, DRAIN_POLL_MS);
        reap_all(&guardian, &code);
    }
    _exit(code);
}

/* ---- the drain's side ---- */

bool drain_start_child(struct drain *d, char **command)
{
    pid_t parent = getpid(), child = fork();
    if (child == 0) {
        client_close(d->client); /* or the agent would not notice when the drain closes it */
        guard(command, parent);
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
    return code_of(status);
}
