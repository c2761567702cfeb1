/* SPDX-License-Identifier: MIT
 *
 * See rekey.h. A member that refuses stops the rotation. One that is silent only delays it: it rotates by itself when it gets the file, and
 * an agent that is cut off must not wait for answers that the others can no longer give under the old key.
 */
#include "agent/keyring/rekey.h"

#include "agent/config/config.h"
#include "agent/config/secret.h"
#include "agent/log/log.h"
#include "agent/log/problems.h"
#include "core/base/bytes.h"

#define ATTEMPTS 3
#define RETRY_MS 2000

static const struct hearsay_problem_kind key_not_rotated = {
    "key-not-rotated", HEARSAY_WARNING, false, "Look at that member's log and at `hearsay keys list`; the agent keeps trying."};

static void ask(void *part);

/* Is there another key than the new one? */
static bool find_old(const struct rekey *r, struct hearsay_key *old)
{
    for (size_t i = 0; hearsay_key_at(r->agent->node, i, old); i++) {
        if (!bytes_equal(bytes_of(old->bytes, old->size), bytes_of(r->key.bytes, r->key.size))) {
            return true;
        }
    }
    return false;
}

static void conclude(struct rekey *r, bool has_all)
{
    bool is_refused = r->refusal[0] != '\0';
    r->is_asking = false;
    r->attempts++;
    if (is_refused && r->attempts >= ATTEMPTS) {
        problem_begin(&key_not_rotated, "", "The key file has changed, but the rotation fails: %s.", r->refusal);
    }

    bool is_done = !is_refused && (has_all || r->attempts >= ATTEMPTS);
    if (is_refused || r->is_overtaken) {
        r->step = HEARSAY_KEYS_INSTALL;
    } else if (is_done) {
        r->step = r->step == HEARSAY_KEYS_INSTALL ? HEARSAY_KEYS_USE : HEARSAY_KEYS_REMOVE;
        r->attempts = has_all ? r->attempts - 1 : r->attempts;
    }

    agent_later(r->agent, is_done ? 0 : RETRY_MS, ask, r);
}

static void hear(struct agent *, struct query *query, const struct hearsay_event *event)
{
    struct rekey *r = (struct rekey *)query;
    if (event->type == HEARSAY_QUERY_DONE) {
        conclude(r, r->answers >= event->members);
    } else if (event->type == HEARSAY_KEY_RESULT) {
        r->answers++;
        if (!event->is_ok) {
            snprintf(r->refusal, sizeof r->refusal, "%s says: %s", event->from, event->text == NULL ? "no" : event->text);
        }
    }
}

static void ask(void *part)
{
    struct rekey *r = part;
    struct agent *agent = r->agent;
    struct hearsay_key old;
    if (r->is_asking || agent->state != AGENT_IS_RUNNING) {
        return;
    }

    if (!find_old(r, &old)) {
        log_put(LOG_INFO, "agent: the key of the changed file is now the only one");
        problem_end(&key_not_rotated, "");
        explicit_bzero(&old, sizeof old);
        return;
    }

    r->query = (struct query){.hear = hear};
    r->is_asking = true;
    r->is_overtaken = false;
    r->answers = 0;
    r->refusal[0] = '\0';
    query_add(agent, &r->query);

    hearsay_err err = hearsay_uv_query_keys(agent->uv, r->step, r->step == HEARSAY_KEYS_REMOVE ? &old : &r->key, 0, &r->query.ticket);
    explicit_bzero(&old, sizeof old);
    if (err != HEARSAY_OK) {
        query_drop(agent, &r->query);
        snprintf(r->refusal, sizeof r->refusal, "%s", AGENT_ERROR_TEXT(err, "queries"));
        conclude(r, false);
    }

    agent_flush(agent);
}

static void on_reloaded(void *part)
{
    struct rekey *r = part;
    char **given = &r->agent->config->encrypt_key, error[200];
    const char *fresh = r->agent->reloaded->encrypt_key;
    bool has_changed = *given != NULL && fresh != NULL && strcmp(*given, fresh) != 0;
    if (!has_changed || !secret_parse_key(fresh, "", &r->key, error, sizeof error)) {
        return;
    }

    log_put(LOG_INFO, "agent: the key file has changed: rotating the key of the cluster");
    secret_forget(*given);
    *given = must(strdup(fresh));

    r->step = HEARSAY_KEYS_INSTALL;
    r->is_overtaken = r->is_asking;
    r->attempts = 0;
    agent_later(r->agent, 0, ask, r);
}

void rekey_open(struct rekey *r, struct agent *agent)
{
    *r = (struct rekey){.agent = agent};
    agent_on(agent, AGENT_RELOADED, on_reloaded, r);
}
