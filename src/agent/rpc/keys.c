/* SPDX-License-Identifier: MIT
 *
 * Keys of the cluster through RPC: every member is asked to install, use, remove or list, and what each said is summed up as Serf does.
 * Bodies and texts of errors are Serf's (keymanager.go, agent/ipc.go).
 */
#include "agent/rpc/requests.h"

#include "agent/config/config.h"
#include "agent/config/secret.h"
#include "agent/peers/query.h"
#include "agent/base/fields.h"
#include "core/base/base64.h"

#define KEYS_KNOWN 64 /* different keys counted; a keyring has at most 16 */
#define ANSWER_TYPE_BYTES 1 /* before the map that a member answers */

struct key_count {
    struct hearsay_key key;
    uint32_t count;
};

/* One request that waits for the cluster. */
struct key_round {
    struct query query; /* first */
    struct op *op;
    bool is_list;
    struct text messages; /* encoded pairs */
    struct text unkept;   /* encoded names of those who lose a changed keyring with their process */
    uint32_t message_count, unkept_count, answers, errors, members, key_count;
    struct key_count keys[KEYS_KNOWN];
};

static void put_str(struct text *out, const char *string)
{
    size_t size = strlen(string);
    struct writer w = writer_of(text_extend(out, size + 8), size + 8);
    msgpack_put_str(&w, bytes_of(string, size));
    out->size -= size + 8 - w.size;
}

/* The answer of a round that is over, or was never begun. Keys is nil unless members were asked for it. Serf's answers have no NotKept. */
static void reply(const struct op *op, struct op_result result)
{
    const struct key_round *round = result.value;
    struct field keys[KEYS_KNOWN + 1] = {0};
    struct text names[KEYS_KNOWN] = {0}, messages = {0};
    uint8_t head[8];
    struct writer w = writer_of(head, sizeof head);
    for (uint32_t i = 0; i < round->key_count; i++) {
        text_base64(&names[i], bytes_of(round->keys[i].key.bytes, round->keys[i].key.size));
        keys[i] = field_uint(names[i].data, round->keys[i].count);
    }
    msgpack_put_map(&w, round->message_count);
    text_put(&messages, head, w.size);
    text_put(&messages, round->messages.data, round->messages.size);
    session_end(op, result.text,
                FIELDS(round->is_list ? field_map("Keys", keys) : field_nil("Keys"), field_encoded("Messages", text_bytes(&messages)),
                       field_uint("NumErr", round->errors), field_uint("NumNodes", round->members), field_uint("NumResp", round->answers),
                       FIELD_IF(round->unkept_count > 0, field_array("NotKept", round->unkept_count, text_bytes(&round->unkept)))));
    for (uint32_t i = 0; i < round->key_count; i++) {
        secret_forget(names[i].data);
    }
    text_deinit(&messages);
}

static void end_round(struct key_round *round, const char *error)
{
    op_finish(round->op, (struct op_result){error[0] == '\0' ? OP_OK : OP_FAILED, error, round});
    text_deinit(&round->messages);
    text_deinit(&round->unkept);
    explicit_bzero(round, sizeof *round);
    free(round);
}

/* ---- what members say ------------------------------------------------------------------------------------------------------------ */

static void count_key(struct key_round *round, const struct hearsay_key *key)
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
        put_str(&round->messages, event->from);
        put_str(&round->messages, event->text == NULL ? "" : event->text);
        round->message_count++;
    }
    if (round->is_list && event->is_ok && is_unkept(event->payload)) {
        put_str(&round->unkept, event->from);
        round->unkept_count++;
    }
    for (size_t position = 0; round->is_list && hearsay_next_key(event, &position, &key, &is_primary);) {
        count_key(round, &key);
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

/* ---- commands ---------------------------------------------------------------------------------------------------------------------- */

static void ask(struct agent *agent, struct key_round *round, enum hearsay_key_wish wish, const struct hearsay_key *key)
{
    round->is_list = wish == HEARSAY_KEYS_LIST;
    /* One relay: nobody asks again, and the detector may not know yet that a path is cut. */
    hearsay_err err = hearsay_uv_query_keys(agent->uv, wish, key, 1, &round->query.ticket);
    if (err != HEARSAY_OK) {
        end_round(round, err == HEARSAY_ERR_KEY ? "key size must be 16, 24 or 32 bytes" : hearsay_err_text(err));
    } else {
        query_add(agent, &round->query);
        agent_flush(agent);
    }
}

bool keys_ask(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    static const char *const words[] = {[HEARSAY_KEYS_INSTALL] = "key installation",
                                        [HEARSAY_KEYS_USE] = "primary key change",
                                        [HEARSAY_KEYS_REMOVE] = "key removal",
                                        [HEARSAY_KEYS_LIST] = "key listing"};
    enum hearsay_key_wish wish = (enum hearsay_key_wish)session->variant;
    struct hearsay_bytes base64 = {NULL, 0};
    if (wish != HEARSAY_KEYS_LIST && !BODY_READ(body, INTO("Key", &base64))) {
        return false;
    }
    struct key_round *round = must(malloc(sizeof *round));
    *round = (struct key_round){.query = {.hear = hear, .free = abandon}, .op = session_op(session, seq, reply)};
    if (session->may_use_keys != NULL && !session->may_use_keys(session)) {
        end_round(round, "keys are for root and the agent's own user; use sudo, or give the agent a token with --rpc-auth @FILE"
                         " (package: /etc/hearsay/rpc.token)");
        return true;
    }
    struct hearsay_key key = {.size = 0};
    uint8_t bytes[64];
    int size = base64_decode(base64, bytes, sizeof bytes);
    log_put(LOG_INFO, "agent: Initiating %s", words[wish]);
    if (size < 0) {
        end_round(round, "illegal base64 data: a key is 16, 24 or 32 bytes in base64; make one with `hearsay keygen`");
    } else {
        key.size = (uint8_t)size;
        memcpy(key.bytes, bytes, size > 32 ? 32 : (size_t)size);
        ask(session->agent, round, wish, &key);
    }
    explicit_bzero(bytes, sizeof bytes);
    explicit_bzero(&key, sizeof key);
    return true;
}

static size_t put_addresses(struct text *out, const struct words *addresses)
{
    for (size_t i = 0; i < addresses->count; i++) {
        fields_put(out, FIELDS(field_str("Addr", addresses->at[i])));
    }
    return addresses->count;
}

void keys_seeds(struct session *session, uint64_t seq)
{
    static const struct config none;
    const struct agent *agent = session->agent;
    const struct config *config = agent->config == NULL ? &none : agent->config;
    struct hearsay_member self = {0};
    struct hearsay_key key;
    struct text seeds = {0};
    uint8_t room[HEARSAY_KEYS_MAX * 48];
    struct writer keys = writer_of(room, sizeof room);
    size_t key_count = 0;
    bool is_encrypted = hearsay_key_at(agent->node, 0, &key), may_have = session->may_use_keys == NULL || session->may_use_keys(session);
    for (; may_have && hearsay_key_at(agent->node, key_count, &key); key_count++) {
        fields_write(&keys, FIELDS(field_bin("Key", bytes_of(key.bytes, key.size))));
    }
    (void)hearsay_next_member(agent->node, &(size_t){0}, &self);
    fields_put(&seeds, FIELDS(field_str("Addr", ADDRESS_TEXT(&self.address))));
    size_t count = 1 + put_addresses(&seeds, &config->retry_join);
    count += put_addresses(&seeds, &config->start_join);
    session_answer(session, seq,
                   FIELDS(field_array("Seeds", count, text_bytes(&seeds)), field_str("Label", config->label == NULL ? "" : config->label),
                          field_bool("Encrypted", is_encrypted), field_array("Keys", key_count, writer_bytes(&keys))));
    explicit_bzero(room, sizeof room);
    explicit_bzero(&key, sizeof key);
    text_deinit(&seeds);
}
