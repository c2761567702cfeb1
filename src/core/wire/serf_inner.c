/* SPDX-License-Identifier: MIT
 *
 * See serf_inner.h. Same dialect and habits as serf_message.c.
 */
#include "core/wire/serf_inner.h"

#include "core/base/base64.h"
#include "core/wire/serf_message.h"

/* ---- keys ---------------------------------------------------------------------------------------------------------------------- */

bool serf_inner_parse_key(struct hearsay_bytes base64, struct hearsay_key *key)
{
    *key = (struct hearsay_key){.size = 0};
    int size = base64_decode(base64, key->bytes, sizeof key->bytes);
    bool is_key = (size == 16 || size == 24 || size == 32) && base64.size == ((size_t)size + 2) / 3 * 4; /* Serf writes no blanks */
    key->size = is_key ? (uint8_t)size : 0;
    return is_key;
}

void serf_inner_put_key_request(struct writer *w, struct hearsay_bytes key)
{
    writer_u8(w, SERF_KEY_REQUEST);
    msgpack_add_raw(msgpack_begin_map(w), "Key", key);
}

bool serf_inner_read_key_request(struct hearsay_bytes in, struct hearsay_bytes *key)
{
    struct reader r = reader_of(in);
    *key = bytes_of(NULL, 0);
    if (reader_u8(&r) != SERF_KEY_REQUEST) {
        return false;
    }
    return FIELDS_READ(&r, INTO("Key", key));
}

static void put_base64(struct writer *w, const struct hearsay_key *key)
{
    char text[45];
    base64_encode(text, key->bytes, key->size);
    msgpack_put_text(w, text);
}

struct msgpack_map serf_inner_put_keys(struct writer *w, bool is_ok, const char *message, const struct hearsay_key *keys, size_t key_count)
{
    writer_u8(w, SERF_KEY_RESPONSE);
    struct msgpack_map map = msgpack_begin_map(w);
    msgpack_add(map, "Keys");
    if (keys == NULL) {
        msgpack_put_nil(w);
    } else {
        msgpack_put_array(w, (uint32_t)key_count);
        for (size_t i = 0; i < key_count; i++) {
            put_base64(w, &keys[i]);
        }
    }
    msgpack_add_text(map, "Message", message);
    msgpack_add(map, "PrimaryKey");
    if (key_count > 0) {
        put_base64(w, &keys[0]);
    } else {
        msgpack_put_text(w, "");
    }
    msgpack_add_bool(map, "Result", is_ok);
    return map;
}

void serf_inner_put_key_list(struct writer *w, const char *message, const struct hearsay_key *keys, size_t key_count,
                             enum serf_inner_keeping keeping)
{
    msgpack_add_bool(serf_inner_put_keys(w, true, message, keys, key_count), "Kept", keeping == SERF_INNER_KEPT);
}

static void get_keys(struct reader *r, void *to)
{
    *(struct reader *)to = *r;
    (void)msgpack_skip_raws(r);
}

static void get_keeping(struct reader *r, void *to)
{
    *(enum serf_inner_keeping *)to = msgpack_get_bool(r) ? SERF_INNER_KEPT : SERF_INNER_NOT_KEPT;
}

bool serf_inner_read_keys(struct hearsay_bytes in, struct serf_inner_keys *out)
{
    struct reader r = reader_of(in);
    *out = (struct serf_inner_keys){.is_ok = false};
    if (reader_u8(&r) != SERF_KEY_RESPONSE) {
        return false;
    }
    return FIELDS_READ(&r, INTO("Result", &out->is_ok),
                       INTO("Message", &out->message),
                       INTO("PrimaryKey", &out->primary),
                       INTO_BY("Keys", &out->keys, get_keys),
                       INTO_BY("Kept", &out->keeping, get_keeping));
}

/* ---- a disputed name ------------------------------------------------------------------------------------------------------------- */

/* Serf's number for each status. */
static const uint8_t serf_statuses[] = {
    [HEARSAY_NONE] = 0, [HEARSAY_ALIVE] = 1, [HEARSAY_SUSPECT] = 1, [HEARSAY_LEAVING] = 2, [HEARSAY_LEFT] = 3, [HEARSAY_FAILED] = 4,
};

static void put_tags(struct writer *w, struct hearsay_bytes meta)
{
    struct reader r;
    uint32_t count = 0;
    if (meta.size > 0 && !serf_tags_begin(meta, &r, &count)) {
        msgpack_add_raw(msgpack_begin_map(w), "role", meta);
        return;
    }
    msgpack_put_map(w, count);
    for (; count > 0; count--) {
        msgpack_put_raw(w, msgpack_get_raw(&r));
        msgpack_put_raw(w, msgpack_get_raw(&r));
    }
}

void serf_inner_put_conflict(struct writer *w, const struct hearsay_member *m)
{
    writer_u8(w, SERF_CONFLICT_RESPONSE);
    if (m == NULL) {
        msgpack_put_nil(w);
        return;
    }
    struct msgpack_map map = msgpack_begin_map(w);
    msgpack_add_address(map, "Addr", &m->address);
    msgpack_add_uint(map, "DelegateCur", m->versions[5]);
    msgpack_add_uint(map, "DelegateMax", m->versions[4]);
    msgpack_add_uint(map, "DelegateMin", m->versions[3]);
    msgpack_add_text(map, "Name", m->name);
    msgpack_add_uint(map, "Port", m->address.port);
    msgpack_add_uint(map, "ProtocolCur", m->versions[2]);
    msgpack_add_uint(map, "ProtocolMax", m->versions[1]);
    msgpack_add_uint(map, "ProtocolMin", m->versions[0]);
    msgpack_add_uint(map, "Status", serf_statuses[m->status]);
    msgpack_add(map, "Tags");
    put_tags(w, m->meta);
}

bool serf_inner_agrees(struct hearsay_bytes in, const struct hearsay_address *address)
{
    struct reader r = reader_of(in);
    struct hearsay_address said = {.size = 0};
    if (reader_u8(&r) != SERF_CONFLICT_RESPONSE) {
        return false;
    }
    (void)FIELDS_READ(&r, INTO("Addr", &said), INTO("Port", &said.port));
    return !r.is_bad && said.size > 0 && address_same_place(&said, address);
}
