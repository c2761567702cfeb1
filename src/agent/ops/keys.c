/* SPDX-License-Identifier: MIT
 *
 * See ops.h: every member is asked to install, use, remove or list keys. The sums and the texts of errors are Serf's (keymanager.go).
 */
#include "agent/ops/ops.h"

#include "agent/base/fields.h"
#include "agent/log/log.h"
#include "common/input/secret.h"
#include "core/base/base64.h"

#define ANSWER_TYPE_BYTES 1 /* before the map that a member answers */

static void end_round(struct key_round *round, const char *error)
{
    op_finish(round->op, (struct op_result){error[0] == '\0' ? OP_OK : OP_FAILED, error, round});
    lists_free_words(&round->messages);
    lists_free_words(&round->unkept);
    explicit_bzero(round, sizeof *round);
    free(round);
}

static void count_key(struct key_round *round, const struct hearsay_key *key, bool is_primary)
{
    uint32_t i = 0;
    while (i < round->key_count && (round->keys[i].key.size != key->size || memcmp(round->keys[i].key.bytes, key->bytes, key->size) != 0)) {
        i++;
    }
    if (i == round->key_count && i < KEYS_KNOWN) {
        round->keys[round->key_count++] = (struct key_count){.key = *key};
    }
    if (i < round->key_count) {
        round->keys[i].count++;
        round->keys[i].primary_count += is_primary;
    }
}

/* Does this member say that it has its keys in memory only? */
static bool is_unkept(struct hearsay_bytes answer)
{
    if (answer.size <= ANSWER_TYPE_BYTES) {
        return false;
    }
    bool is_kept = true;
    return BODY_READ(bytes_of(answer.data + ANSWER_TYPE_BYTES, answer.size - ANSWER_TYPE_BYTES), INTO("Kept", &is_kept)) && !is_kept;
}

static void on_result(struct key_round *round, const struct hearsay_event *event)
{
    struct hearsay_key key;
    bool is_primary;
    round->answers++;
    round->errors += !event->is_ok;
    if (event->text != NULL || !event->is_ok) {
        lists_add_word(&round->messages, event->from);
        lists_add_word(&round->messages, event->text == NULL ? "" : event->text);
    }
    if (round->is_list && event->is_ok && is_unkept(event->payload)) {
        lists_add_word(&round->unkept, event->from);
    }
    for (size_t position = 0; round->is_list && hearsay_next_key(event, &position, &key, &is_primary);) {
        count_key(round, &key, is_primary);
    }
}

static void finish(struct key_round *round)
{
    char error[100] = "";
    if (round->errors > 0) {
        snprintf(error, sizeof error, "%u/%u nodes reported failure", round->errors, round->members);
    } else if (round->answers != round->members) {
        snprintf(error, sizeof error, "%u/%u nodes reported success", round->answers, round->members);
    }
    end_round(round, error);
}

static void abandon(struct query *query)
{
    end_round((struct key_round *)query, "the agent is stopping");
}

static void hear(struct agent *agent, struct query *query, const struct hearsay_event *event)
{
    struct key_round *round = (struct key_round *)query;
    (void)agent;
    if (event->type == HEARSAY_KEY_RESULT) {
        on_result(round, event);
    } else if (event->type == HEARSAY_QUERY_DONE) {
        round->members = event->members;
        finish(round);
    }
}

void ops_ask_keys(enum hearsay_key_wish wish, struct hearsay_bytes base64, struct op *op)
{
    static const char *const words[] = {[HEARSAY_KEYS_INSTALL] = "key installation",
                                        [HEARSAY_KEYS_USE] = "primary key change",
                                        [HEARSAY_KEYS_REMOVE] = "key removal",
                                        [HEARSAY_KEYS_LIST] = "key listing"};
    struct key_round *round = must(malloc(sizeof *round));
    *round = (struct key_round){.query = {.hear = hear, .free = abandon}, .op = op, .is_list = wish == HEARSAY_KEYS_LIST};
    struct hearsay_key key = {.size = 0};
    uint8_t bytes[64];
    int size = base64_decode(base64, bytes, sizeof bytes);
    log_put(LOG_INFO, "agent: Initiating %s", words[wish]);
    hearsay_err err = HEARSAY_OK;
    if (size >= 0) {
        key.size = (size_t)size <= sizeof key.bytes ? (uint8_t)size : 0; /* the node refuses an empty key */
        memcpy(key.bytes, bytes, key.size);
        /* One relay: nobody asks again, and the detector may not know yet that a path is cut. */
        err = hearsay_uv_query_keys(op->agent->uv, wish, &key, 1, &round->query.ticket);
    }
    if (secret_is_quoted(base64)) {
        end_round(round, "illegal base64 data: the key is in quotes, which are no part of a key; remove them");
    } else if (size < 0) {
        end_round(round, "illegal base64 data: a key is 16, 24 or 32 bytes in base64; make one with `hearsay keygen`");
    } else if (err != HEARSAY_OK) {
        const char *refusal = AGENT_ERROR_TEXT(err, "queries, which listing and changing keys need");
        end_round(round, err == HEARSAY_ERR_KEY ? "key size must be 16, 24 or 32 bytes" : refusal);
    } else {
        query_add(op->agent, &round->query);
        agent_flush(op->agent);
    }
    explicit_bzero(bytes, sizeof bytes);
    explicit_bzero(&key, sizeof key);
}
