/* SPDX-License-Identifier: MIT
 *
 * See autosave.h.
 */
#include "agent/storage/autosave.h"

#include "agent/config/secret.h"
#include "agent/log/log.h"
#include "agent/log/problems.h"

/* A keyring on its way to its file. */
struct keeping {
    struct agent *agent;
    uint64_t query; /* that changed it, or 0 */
};

/* Who asked for the change is told when the file could not be written: then it lasts only as long as this process. */
static void on_keyring_kept(void *user, const char *error)
{
    struct keeping keeping = *(struct keeping *)user;
    free(user);
    if (keeping.query == 0 || keeping.agent->state == AGENT_IS_STOPPING) {
        return;
    }
    if (hearsay_uv_keyring_kept(keeping.agent->uv, keeping.query, error) != HEARSAY_OK) {
        log_put(LOG_WARN, "agent: the keyring was changed, but the query has ended, so its sender gets no answer");
    }
    hearsay_uv_flush(keeping.agent->uv);
}

static void save_snapshot(void *part)
{
    struct autosave *a = part;
    if (a->agent->state == AGENT_IS_RUNNING && a->persist.snapshot.fd >= 0) {
        persist_clocks(&a->persist, a->agent->node);
        persist_flush(&a->persist);
        agent_later(a->agent, 10000, save_snapshot, a); /* clocks also grow without events */
    }
}

struct saving {
    agent_kept kept;
    void *user;
    size_t count;
    char path[];
};

static void on_saved(void *user, const char *error)
{
    struct saving *saving = user;
    if (error == NULL) {
        log_put(LOG_INFO, "agent: the keyring was changed; %s now has %zu keys", saving->path, saving->count);
    } else {
        log_put(LOG_ERR, "agent: the keyring was changed, but cannot be saved: %s", error);
    }
    problem_file("keyring", error);
    saving->kept(saving->user, error);
    free(saving);
}

void autosave_keyring(const struct agent *agent, const char *path, agent_kept kept, void *user)
{
    struct hearsay_key keys[HEARSAY_KEYS_MAX];
    size_t count = 0;
    if (path == NULL) {
        if (agent->config == NULL || agent->config->reloads_itself <= 0) {
            log_put(LOG_WARN, "agent: the keyring was changed, but not saved to a file: the change is lost when the agent stops;"
                              " use --data-dir or --keyring-file");
        }
        kept(user, NULL);
        return;
    }
    while (count < HEARSAY_KEYS_MAX && hearsay_key_at(agent->node, count, &keys[count])) {
        count++;
    }
    struct disk_file file = {.path = path, .mode = 0600, .is_durable = true};
    secret_put_keyring(&file.content, keys, count);
    explicit_bzero(keys, sizeof keys);
    struct saving *saving = must(malloc(sizeof *saving + strlen(path) + 1));
    *saving = (struct saving){.kept = kept, .user = user, .count = count};
    strcpy(saving->path, path);
    disk_queue_replace(agent->disk, &file, on_saved, saving);
}

static void keep_keyring(void *part, const struct hearsay_event *event)
{
    struct autosave *a = part;
    struct keeping *keeping = must(malloc(sizeof *keeping));
    *keeping = (struct keeping){a->agent, event->query};
    save_snapshot(a); /* with the query clock, so that a crash does not let us carry out this change again */
    autosave_keyring(a->agent, a->agent->config->keyring_file, on_keyring_kept, keeping);
}

static void save_book(void *part)
{
    struct autosave *a = part;
    persist_flush_book(&a->persist);
    if (a->persist.book_path != NULL) {
        agent_later(a->agent, 3600000, save_book, a); /* so that "last seen" stays true */
    }
}

static void save_event(void *part, const struct hearsay_event *event)
{
    struct autosave *a = part;
    if (persist_event(&a->persist, event)) {
        agent_later(a->agent, 500, save_snapshot, a);
        agent_later(a->agent, 3000, save_book, a);
    }
}

static void save_leave(void *part)
{
    struct autosave *a = part;
    persist_clocks(&a->persist, a->agent->node);
    persist_leave(&a->persist);
}

static void save_all(void *part)
{
    struct autosave *a = part;
    if (!a->agent->has_left) {
        persist_clocks(&a->persist, a->agent->node);
    }
    persist_close(&a->persist);
}

bool autosave_open(struct autosave *autosave, struct agent *agent, char *error, size_t size)
{
    autosave->agent = agent;
    agent_listen(agent, EVENTS_NEWS, save_event, autosave);
    agent_listen(agent, EVENT(HEARSAY_KEYRING_CHANGED), keep_keyring, autosave);
    agent_on(agent, AGENT_LEAVING, save_leave, autosave);
    agent_on(agent, AGENT_STOPPING, save_all, autosave);
    return persist_open(&autosave->persist, agent->disk, agent->config, error, size);
}
