/* SPDX-License-Identifier: MIT
 *
 * See complete_mark.h.
 */
#include "agent/storage/complete_mark.h"

#include "agent/base/disk.h"
#include "agent/base/disk_queue.h"
#include "agent/config/config.h"

#include <hearsay/cluster.h>

struct removal {
    struct disk_job job; /* first */
    char *path;
};

static char *mark_path(const struct agent *agent)
{
    return text_format("%s/store.complete", agent->config->data_dir);
}

static bool run_removal(struct disk_job *job)
{
    const struct removal *removal = (struct removal *)job;
    if (unlink(removal->path) == 0) {
        disk_sync_folder(removal->path);
    }
    return true;
}

static void free_removal(struct disk_job *job)
{
    free(((struct removal *)job)->path);
    free(job);
}

static void remove_mark(struct agent *agent)
{
    struct removal *removal = must(malloc(sizeof *removal));
    *removal = (struct removal){.job = {.run = run_removal, .done = free_removal}, .path = mark_path(agent)};
    agent->was_complete = false;
    disk_queue_put(agent->disk, &removal->job);
}

/* The next check tries again. The store reports the trouble of its disk. */
static void on_written(void *part, const char *error)
{
    struct agent *agent = part;
    if (error != NULL) {
        agent->was_complete = false;
    }
}

static void write_mark(struct agent *agent)
{
    char *path = mark_path(agent);
    agent->was_complete = true;
    disk_queue_replace(agent->disk, &(struct disk_file){.path = path, .mode = 0600}, on_written, agent);
    free(path);
}

static void update_mark(void *part)
{
    struct agent *agent = part;
    if (!agent->has_met_store && agent_stats(agent).members > 1) {
        agent->has_met_store = hearsay_store_completeness(agent->node) <= HEARSAY_STORE_BEHIND;
    }

    if (agent->was_complete) {
        if (hearsay_get_cluster(agent->node).evicted_by != NULL) {
            remove_mark(agent);
        }
        return;
    }

    bool is_member = agent->store.path != NULL && hearsay_get_state(agent->node) == HEARSAY_STATE_MEMBER;
    if (is_member && hearsay_store_completeness(agent->node) == HEARSAY_STORE_COMPLETE) {
        write_mark(agent);
    }
}

static void on_started(void *part)
{
    struct agent *agent = part;
    if (agent->was_complete && hearsay_get_cluster(agent->node).belonging == HEARSAY_CLUSTER_NEW) {
        remove_mark(agent);
    }
}

static void on_state_changed(void *agent, const struct hearsay_event *)
{
    update_mark(agent);
}

bool complete_mark_open(struct agent *agent, char *error, size_t size)
{
    char *mark = mark_path(agent), *store = text_format("%s/store.db", agent->config->data_dir);
    int cause = 0;
    if (disk_is_missing(store)) {
        (void)unlink(mark);
    } else {
        agent->was_complete = access(mark, F_OK) == 0;
        cause = agent->was_complete ? 0 : errno;
    }
    if (unread_is_error(cause)) {
        snprintf(error, size, "cannot read %s: %s", mark, strerror(cause));
    }
    free(mark);
    free(store);

    agent_on(agent, AGENT_STARTED, on_started, agent);
    agent_on(agent, AGENT_CHECK, update_mark, agent);
    agent_listen(agent, EVENT(HEARSAY_STATE_CHANGED), on_state_changed, agent);
    return !unread_is_error(cause);
}
