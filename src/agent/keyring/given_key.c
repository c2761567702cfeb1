/* SPDX-License-Identifier: MIT
 *
 * See given_key.h.
 */
#include "agent/keyring/given_key.h"

#include "agent/config/config.h"
#include "agent/config/secret.h"
#include "agent/log/log.h"
#include "agent/storage/persist_keyring.h"
#include "core/base/join_fault.h"
#include "driver/seek.h"

#define DELAY_MS 2000 /* peers that have the newer key get their chance first */
#define PAUSE_MS 20000

/* The peer may be a host that the rotation was meant to shut out. It could list our keys. */
static void forget_other_keys(struct agent *agent)
{
    struct hearsay_key key;
    while (hearsay_key_at(agent->node, 1, &key) && seek_change_key(agent->uv, HEARSAY_KEYS_REMOVE, &key) == HEARSAY_OK) {
    }
    explicit_bzero(&key, sizeof key);
}

static void end_trial(void *user, const struct seek_round *round)
{
    struct given_key *given = user;
    struct agent *agent = given->agent;
    struct hearsay_uv *uv = agent->uv;
    given->is_on_trial = false;
    given->not_before_ms = uv_now(agent->loop) + PAUSE_MS;

    if (agent->state != AGENT_IS_RUNNING) {
        return;
    }

    if (round->contacted > 0) {
        forget_other_keys(agent);
        log_put(LOG_WARN, "agent: %s uses the given key, which a rotation had replaced; this agent now uses it again", given->peer);
        persist_keyring_save(agent, 0);
    } else if (seek_change_key(uv, HEARSAY_KEYS_USE, &given->primary) == HEARSAY_OK) {
        (void)seek_change_key(uv, HEARSAY_KEYS_REMOVE, &given->key);
    }
}

static void begin_trial(void *part)
{
    struct given_key *given = part;
    struct agent *agent = given->agent;
    given->is_on_trial = given->is_candidate && agent->state == AGENT_IS_RUNNING && hearsay_key_at(agent->node, 0, &given->primary) &&
                         seek_change_key(agent->uv, HEARSAY_KEYS_INSTALL, &given->key) == HEARSAY_OK &&
                         seek_change_key(agent->uv, HEARSAY_KEYS_USE, &given->key) == HEARSAY_OK;
    if (given->is_on_trial) {
        seek_seeds(agent->uv, HEARSAY_SEEDS_ONCE, (const char *const[]){given->peer}, 1, agent->config->is_replaying != 0, end_trial,
                   given);
    }
}

/* Only the answer to our own join counts. Anybody can send us packets with another key. */
static void on_join_result(void *part, const struct hearsay_event *event)
{
    struct given_key *given = part;
    uint64_t now = uv_now(given->agent->loop);
    if (!given->is_candidate || given->is_on_trial || now < given->not_before_ms || event->errors != JOIN_FAULT_KEY) {
        return;
    }

    hearsay_address_text(&event->other_address, given->peer, sizeof given->peer);
    if (given->is_stale) {
        log_put(LOG_WARN,
                "agent: %s has another key. A rotation replaced the key in this agent's files; if the cluster uses that key"
                " again, touch the file and restart the agent",
                given->peer);
        given->is_candidate = false;
    } else {
        given->is_on_trial = true;
        agent_later(given->agent, DELAY_MS, begin_trial, given);
    }
}

static void on_member(void *part, const struct hearsay_event *event)
{
    struct given_key *given = part;
    given->is_candidate &= event->member.is_self;
}

void given_key_open(struct given_key *given, struct agent *agent)
{
    const struct config *config = agent->config;
    struct hearsay_key key;
    char error[200];

    *given = (struct given_key){.agent = agent};
    given->is_candidate = config->encrypt_key != NULL && config->keyring_file != NULL &&
                          secret_parse_key(config->encrypt_key, "the encryption key", &given->key, error, sizeof error);
    for (size_t i = 0; given->is_candidate && hearsay_key_at(agent->node, i, &key); i++) {
        given->is_candidate = key.size != given->key.size || memcmp(key.bytes, given->key.bytes, key.size) != 0;
    }
    explicit_bzero(&key, sizeof key);

    if (given->is_candidate) {
        given->is_stale = persist_keyring_is_newer(config);
        agent_listen(agent, EVENT(HEARSAY_JOIN_RESULT), on_join_result, given);
        agent_listen(agent, EVENT(HEARSAY_MEMBER_JOIN), on_member, given);
    } else {
        explicit_bzero(&given->key, sizeof given->key);
    }
}
