/* SPDX-License-Identifier: MIT
 *
 * See asker.h.
 */
#include "agent/process/asker.h"

#include "agent/handlers/processes.h"
#include "core/base/bytes.h"

#include <ctype.h>
#include <errno.h>
#include <signal.h>
#include <unistd.h>

/* Those of systemctl, service, init scripts, runit, OpenRC, supervisorctl and docker. The commands of daemontools and s6 take none. */
#define STOP_WORDS                                                                                                                         \
    "restart,try-restart,condrestart,force-restart,reload-or-restart,try-reload-or-restart,force-reload,"                                  \
    "stop,force-stop,down,term,kill,svc,s6-svc"

/* ---- signals ---- */

static void (*libuv_handler)(int number);
static volatile sig_atomic_t sender, sender_session;

/* libuv does not tell who sent a signal. Each script leads a session, so the sender's session names the script. */
static void note_sender(int number, siginfo_t *signal, void *)
{
    int former_errno = errno;
    sender = signal->si_pid;
    sender_session = signal->si_pid > 0 ? getsid(signal->si_pid) : 0;
    errno = former_errno;
    libuv_handler(number);
}

static void watch_sender(int number)
{
    struct sigaction action;
    if (sigaction(number, NULL, &action) == 0 && action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN) {
        libuv_handler = action.sa_handler;
        action.sa_sigaction = note_sender;
        action.sa_flags |= SA_SIGINFO;
        sigaction(number, &action, NULL);
    }
}

void asker_watch_signals(void)
{
    watch_sender(SIGINT);
    watch_sender(SIGTERM);
}

int asker_session(void)
{
    return sender_session;
}

struct newest_search {
    pid_t script, newest;
};

/* Process ids wrap around, so they are counted from that of the script. */
static bool is_newer(pid_t script, pid_t one, pid_t other)
{
    return (unsigned)(one - script) > (unsigned)(other - script);
}

static void keep_newest(void *context, pid_t pid)
{
    struct newest_search *search = context;
    search->newest = is_newer(search->script, pid, search->newest) ? pid : search->newest;
}

/* A program such as pkill can end before we learn where it came from. A script that has slept since before then did not run it. */
static bool may_have_sent_signal(int script)
{
    bool is_sender_gone = sender > 0 && getsid(sender) < 0 && (sender_session < 0 || getsid(sender_session) < 0);
    if (!is_sender_gone) {
        return false;
    }

    struct newest_search search = {script, script};
    processes_visit_tree(script, keep_newest, &search);
    return is_newer(script, search.newest, sender) || !processes_is_asleep(search.newest);
}

/* ---- commands of supervisors ---- */

static const char *last_part(const char *path)
{
    const char *part = path;
    for (const char *at = path; *at != '\0'; at++) {
        part = at[0] == '/' && at[1] != '\0' ? at + 1 : part;
    }
    return part;
}

/* "hearsay" also stands for hearsay.service, hearsay-agent, hearsay-1, hearsay@lan and hearsay:*, but not for hearsay-exporter. */
static bool is_suffix_of_agent(const char *suffix)
{
    static const char filler[] = "-_.*0123456789";
    suffix += strspn(suffix, filler);
    if (strncmp(suffix, "agent", strlen("agent")) == 0) {
        suffix += strlen("agent");
        suffix += strspn(suffix, filler);
    }
    return suffix[0] == '\0' || strchr("/:@", suffix[0]) != NULL || strcmp(suffix, "service") == 0;
}

/* These supervisors and init scripts do not tell the agent its name, so hearsay-lan may well be it. */
static bool hides_own_name(const struct words *command)
{
    static const char supervisors[] = "docker,docker-compose,podman,podman-compose,nerdctl,kubectl,nomad,pm2,monit,service";
    for (size_t i = 0; i < command->count; i++) {
        if (lists_has_name(supervisors, bytes_of_string(last_part(command->at[i]))) || strstr(command->at[i], "/init.d/") != NULL) {
            return true;
        }
    }
    return false;
}

static bool may_be_suffix_of_agent(const char *suffix)
{
    return !isalpha((unsigned char)suffix[0]) && strstr(suffix, "exporter") == NULL;
}

static bool is_one_of(const char *word, const struct words *names, bool (*is_suffix)(const char *suffix))
{
    for (size_t i = 0; i < names->count; i++) {
        size_t length = strlen(names->at[i]);
        if (length > 0 && strncmp(word, names->at[i], length) == 0 && is_suffix(word + length)) {
            return true;
        }
    }
    return false;
}

bool asker_is_stop_command(const struct words *command, const struct words *names)
{
    bool (*is_suffix)(const char *) = hides_own_name(command) ? may_be_suffix_of_agent : is_suffix_of_agent;
    bool has_stop_word = false, has_name = false;
    for (size_t i = 0; i < command->count; i++) {
        const char *word = last_part(command->at[i]);
        has_stop_word |= lists_has_name(STOP_WORDS, bytes_of_string(word));
        has_name |= i > 0 && is_one_of(word, names, is_suffix); /* `hearsay query restart` stops nothing */
    }
    return has_stop_word && has_name;
}

static void add_unit_name(struct words *names)
{
    struct words groups = processes_read(getpid(), "cgroup");
    char *suffix = groups.count > 0 ? strstr(groups.at[0], ".service\n") : NULL;
    if (suffix != NULL) {
        *suffix = '\0';
        lists_add_word(names, last_part(groups.at[0]));
    }
    lists_free_words(&groups);
}

/* runit, s6 and daemontools give each service a parent that has its directory as an argument. */
static void add_directory_name(struct words *names)
{
    struct words parent = processes_read(getppid(), "cmdline");
    if (parent.count == 2 && lists_has_name("runsv,s6-supervise,supervise", bytes_of_string(last_part(parent.at[0])))) {
        lists_add_word(names, last_part(parent.at[1]));
    }
    lists_free_words(&parent);
}

/* What a supervisor may call this agent. */
static struct words own_names(void)
{
    struct words names = {0};
    lists_add_word(&names, "hearsay");
    lists_add_word(&names, "serf");
    add_unit_name(&names);
    add_directory_name(&names);

    const char *at_supervisord = getenv("SUPERVISOR_GROUP_NAME"), *at_openrc = getenv("RC_SVCNAME");
    if (at_supervisord != NULL) {
        lists_add_word(&names, at_supervisord);
        lists_add_word(&names, "all");
    }
    if (at_openrc != NULL) {
        lists_add_word(&names, at_openrc);
    }
    return names;
}

struct command_search {
    struct words names;
    bool is_found;
};

static void look_at_command(void *context, pid_t pid)
{
    struct command_search *search = context;
    struct words command = processes_read(pid, "cmdline");
    search->is_found |= asker_is_stop_command(&command, &search->names);
    lists_free_words(&command);
}

enum run_role asker_later_role(int script)
{
    struct command_search search = {.names = own_names()};
    processes_visit_tree(script, look_at_command, &search);
    lists_free_words(&search.names);
    return search.is_found ? ROLE_ASKER : ROLE_INTERRUPTED;
}

enum run_role asker_first_role(int script)
{
    enum run_role role = asker_later_role(script);
    return role != ROLE_ASKER && may_have_sent_signal(script) ? ROLE_SUSPECT : role;
}
