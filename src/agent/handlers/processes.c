/* SPDX-License-Identifier: MIT
 *
 * See processes.h.
 */
#include "agent/handlers/processes.h"

#include "agent/base/text.h"
#include "common/fs.h"

#include <dirent.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#define FILE_BYTES_MAX ((size_t)1 << 20)
#define TREE_MAX 256

struct tree {
    pid_t at[TREE_MAX];
    size_t count;
};

struct words processes_read(pid_t pid, const char *name)
{
    struct words words = {0};
    char *path = text_format("/proc/%d/%s", (int)pid, name);
    struct text content = {0};
    (void)fs_read_file(AT_FDCWD, path, FILE_BYTES_MAX - 1, &content);
    free(path);

    for (size_t at = 0; at < content.size; at += strlen(content.data + at) + 1) {
        lists_add_word(&words, content.data + at);
    }
    text_deinit(&content);
    return words;
}

bool processes_is_asleep(pid_t pid)
{
    struct words status = processes_read(pid, "status");
    bool is_asleep = status.count > 0 && strstr(status.at[0], "\nState:\tS") != NULL;
    lists_free_words(&status);
    return is_asleep;
}

static void add_ids(struct tree *tree, char *list)
{
    while (tree->count < TREE_MAX) {
        long id = strtol(list, &list, 10);
        if (id <= 0) {
            break;
        }

        tree->at[tree->count++] = (pid_t)id;
    }
}

/* Each thread has children of its own. */
static void add_children(struct tree *tree, pid_t parent)
{
    char path[64];
    (void)snprintf(path, sizeof path, "/proc/%d/task", (int)parent);
    DIR *threads = opendir(path);
    if (threads == NULL) {
        return;
    }

    for (const struct dirent *thread; (thread = readdir(threads)) != NULL;) {
        (void)snprintf(path, sizeof path, "task/%.16s/children", thread->d_name);
        struct words children = processes_read(parent, path);
        if (children.count > 0) {
            add_ids(tree, children.at[0]);
        }
        lists_free_words(&children);
    }
    closedir(threads);
}

void processes_visit_tree(pid_t pid, void (*visit)(void *context, pid_t pid), void *context)
{
    struct tree tree = {{pid}, 1};
    for (size_t i = 0; i < tree.count; i++) {
        visit(context, tree.at[i]);
        add_children(&tree, tree.at[i]);
    }
}

/* ---- process groups ---- */

/* The name comes first, because reading the arguments of a process that hangs on a disk can block. */
static bool is_agent(pid_t pid)
{
    struct words name = processes_read(pid, "comm"), command = {};
    if (name.count > 0 && (strncmp(name.at[0], "hearsay", strlen("hearsay")) == 0 || strcmp(name.at[0], "serf\n") == 0)) {
        command = processes_read(pid, "cmdline");
    }

    bool is_found = command.count > 1 && strcmp(command.at[1], "agent") == 0;
    lists_free_words(&command);
    lists_free_words(&name);
    return is_found;
}

bool processes_signal_all_but_agents(pid_t group, int signal)
{
    DIR *processes = opendir("/proc");
    if (processes == nullptr) {
        return false;
    }

    bool has_agent = false;
    for (const struct dirent *entry; (entry = readdir(processes)) != nullptr;) {
        pid_t pid = (pid_t)strtol(entry->d_name, nullptr, 10);
        if (pid <= 0 || getpgid(pid) != group) {
            continue;
        }

        if (is_agent(pid)) {
            has_agent = true;
        } else if (signal != 0) {
            kill(pid, signal);
        }
    }
    closedir(processes);
    return has_agent;
}

bool processes_group_has_agent(pid_t group)
{
    return processes_signal_all_but_agents(group, 0);
}
