/* SPDX-License-Identifier: MIT
 *
 * Keys of the cluster through RPC. The bodies are Serf's (agent/ipc.go).
 */
#include "agent/rpc/requests.h"

#include "agent/access/caller.h"
#include "agent/config/config.h"
#include "agent/config/secret.h"
#include "core/turn/hub_view.h"

static void put_words(struct text *out, const struct words *words)
{
    for (size_t i = 0; i < words->count; i++) {
        size_t size = strlen(words->at[i]);
        struct writer w = writer_of(text_extend(out, size + 8), size + 8);
        msgpack_put_str(&w, bytes_of(words->at[i], size));
        out->size -= size + 8 - w.size;
    }
}

/* The answer of a round that is over, or was never begun. Keys is nil unless members were asked for it. Serf's answers have no NotKept and
 * no PrimaryKeys. */
static void reply(const struct op *op, struct op_result result)
{
    static const struct key_round none;
    const struct key_round *round = result.value != NULL ? result.value : &none;
    struct field keys[KEYS_KNOWN + 1] = {0}, primaries[KEYS_KNOWN + 1] = {0};
    size_t primary_count = 0;
    struct text names[KEYS_KNOWN] = {0}, messages = {0}, unkept = {0};
    uint8_t head[8];
    struct writer w = writer_of(head, sizeof head);
    for (uint32_t i = 0; i < round->key_count; i++) {
        text_base64(&names[i], bytes_of(round->keys[i].key.bytes, round->keys[i].key.size));
        keys[i] = field_uint(names[i].data, round->keys[i].count);
        if (round->keys[i].primary_count > 0) {
            primaries[primary_count++] = field_uint(names[i].data, round->keys[i].primary_count);
        }
    }
    msgpack_put_map(&w, (uint32_t)round->messages.count / 2);
    text_put(&messages, head, w.size);
    put_words(&messages, &round->messages);
    put_words(&unkept, &round->unkept);
    session_end(op, result.text,
                FIELDS(round->is_list ? field_map("Keys", keys) : field_nil("Keys"), field_encoded("Messages", text_bytes(&messages)),
                       field_uint("NumErr", round->errors), field_uint("NumNodes", round->members), field_uint("NumResp", round->answers),
                       FIELD_IF(round->key_count > 1, field_map("PrimaryKeys", primaries)),
                       FIELD_IF(round->unkept.count > 0, field_array("NotKept", round->unkept.count, text_bytes(&unkept)))));
    for (uint32_t i = 0; i < round->key_count; i++) {
        secret_forget(names[i].data);
    }
    text_deinit(&messages);
    text_deinit(&unkept);
}

bool keys_ask(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes base64 = {NULL, 0};
    if (session->variant != HEARSAY_KEYS_LIST && !BODY_READ(body, INTO("Key", &base64))) {
        return false;
    }
    struct op *op = session_op(session, seq, reply);
    char reason[CALLER_REASON_SIZE];
    if (observers_withhold_keys(session)) {
        op_finish(op, OP_ERROR(OP_FORBIDDEN, caller_explain_keys(session->peer, reason)));
    } else {
        ops_ask_keys((enum hearsay_key_wish)session->variant, base64, op);
    }
    return true;
}

static size_t put_addresses(struct text *out, const struct words *addresses)
{
    for (size_t i = 0; i < addresses->count; i++) {
        fields_put(out, FIELDS(field_str("Addr", addresses->at[i])));
    }
    return addresses->count;
}

static size_t put_hubs(struct text *out, const struct hearsay_node *node)
{
    struct hearsay_member m;
    size_t count = 0;
    for (size_t position = 0; hearsay_next_member(node, &position, &m);) {
        if (m.status == HEARSAY_ALIVE && hub_view_is_hub(&m)) {
            fields_put(out, FIELDS(field_str("Addr", ADDRESS_TEXT(&m.address))));
            count++;
        }
    }
    return count;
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
    bool is_encrypted = hearsay_key_at(agent->node, 0, &key), may_have = !observers_withhold_keys(session);
    for (; may_have && hearsay_key_at(agent->node, key_count, &key); key_count++) {
        fields_write(&keys, FIELDS(field_bin("Key", bytes_of(key.bytes, key.size))));
    }
    (void)hearsay_next_member(agent->node, &(size_t){0}, &self);
    fields_put(&seeds, FIELDS(field_str("Addr", ADDRESS_TEXT(&self.address))));
    size_t count = 1 + (address_is_virtual(&self.address) ? put_hubs(&seeds, agent->node) : 0);
    count += put_addresses(&seeds, &config->retry_join);
    count += put_addresses(&seeds, &config->start_join);
    session_answer(session, seq,
                   FIELDS(field_array("Seeds", count, text_bytes(&seeds)), field_str("Label", config->label == NULL ? "" : config->label),
                          field_bool("Encrypted", is_encrypted), field_array("Keys", key_count, writer_bytes(&keys))));
    explicit_bzero(room, sizeof room);
    explicit_bzero(&key, sizeof key);
    text_deinit(&seeds);
}
