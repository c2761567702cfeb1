/* SPDX-License-Identifier: MIT
 *
 * /v1/kv on the shared store. Lists and recursive deletes leave out the entries of services. Consul has no pages, so a list has a limit.
 */
#include "agent/consul/call.h"

#include "agent/rpc/kv.h"

#define LIST_BYTES_MAX ((size_t)64 << 20)
#define CONFIRM_MS 10000

/* ---- reading ---- */

/* The time of the write, in a form that stays below 2^53. */
static uint64_t index_of(const struct hearsay_entry *entry)
{
    uint64_t counter = entry->version.hlc & 0xffff;
    return (entry->version.hlc >> 16 << 10) + (counter < 1023 ? counter : 1023);
}

static void put_entry(struct call *call, const struct hearsay_entry *entry)
{
    json_open(&call->body, FIELDS(field_uint("LockIndex", 0), field_text("Key", entry->key), field_uint("Flags", 0),
                                  entry->value.size == 0 ? field_nil("Value") : field_bin("Value", entry->value)));
    shapes_indexes(call, index_of(entry));
    text_puts(&call->body, "}");
}

/* Each writes nothing if it finds nothing. */
static void write_one(struct call *call)
{
    struct hearsay_entry entry;
    if (hearsay_get(call->agent->node, bytes_of_string(call->name), &entry)) {
        text_puts(&call->body, "[");
        put_entry(call, &entry);
        text_puts(&call->body, "]");
    }
}

static void write_list(struct call *call)
{
    struct hearsay_bytes prefix = bytes_of_string(call->name), after = {NULL, 0}, last = {NULL, 0};
    struct hearsay_bytes separator = bytes_of_string(call_argument(call, "separator"));
    struct hearsay_entry entry;
    bool is_keys = call_argument(call, "keys") != NULL;
    while (call->body.size <= LIST_BYTES_MAX && hearsay_next_entry(call->agent->node, prefix, &after, &entry)) {
        const uint8_t *cut = !is_keys || separator.size == 0
                                 ? NULL
                                 : memmem(entry.key.data + prefix.size, entry.key.size - prefix.size, separator.data, separator.size);
        struct hearsay_bytes key = cut == NULL ? entry.key : bytes_of(entry.key.data, (size_t)(cut - entry.key.data) + separator.size);
        if (kv_is_reserved(entry.key) || bytes_equal(key, last)) {
            continue;
        }
        text_puts(&call->body, last.size == 0 ? "[" : ",");
        last = key;
        if (is_keys) {
            text_json(&call->body, key);
        } else {
            put_entry(call, &entry);
        }
    }
    text_puts(&call->body, last.size == 0 ? "" : "]");
}

static bool has_key(struct call *call)
{
    if (call->name[0] == '\0') {
        call_fail(call, 400, "Missing key name");
    }
    return call->name[0] != '\0';
}

void store_read(struct call *call)
{
    struct hearsay_entry entry;
    bool is_list = call_argument(call, "keys") != NULL || call_argument(call, "recurse") != NULL;
    struct web_read read = {
        .index = web_newest_change(call->web), .subject = is_list ? ABOUT_PREFIX : ABOUT_KEY, .name = bytes_of_string(call->name)};
    bool is_there = !is_list && hearsay_get(call->agent->node, read.name, &entry);
    if (is_there && call->index == index_of(&entry)) { /* some clients wait with ModifyIndex */
        call->index = read.index;
    }
    if (!(is_list || has_key(call)) || !call_has_store(call, !is_there) || !call_read(call, &read, is_list ? write_list : write_one)) {
        return;
    }
    if (call->body.size > LIST_BYTES_MAX) {
        call_fail(call, 400, "the list has more than 64 MiB: ask for a longer prefix");
    } else if (call->body.size == 0) {
        call->answer->status = call->name[0] == '\0' && call_argument(call, "keys") != NULL ? 200 : 404;
        call->answer->type = call->answer->status == 200 ? NULL : CONSUL_TEXT;
        call->answer->bytes = call->answer->status == 200 ? "[]" : "";
        call->answer->size = strlen(call->answer->bytes);
    } else if (is_there && call_argument(call, "raw") != NULL) {
        text_clear(&call->body);
        text_put(&call->body, entry.value.data == NULL ? (const uint8_t *)"" : entry.value.data, entry.value.size);
        call_give(call);
        call->answer->type = CONSUL_TEXT;
    } else {
        call_give(call);
    }
}

/* ---- writing ---- */

/* The first try writes, and further ones look whether that is done. Writes are done in the order of their tickets. */
static void change(struct call *call, hearsay_err (*make)(struct call *call, uint32_t *ticket))
{
    struct web_talk *talk = *call->request->memory;
    uint32_t ticket = 0;
    hearsay_err err = talk != NULL ? HEARSAY_OK : kv_is_reserved(bytes_of_string(call->name)) ? HEARSAY_ERR_RESERVED : make(call, &ticket);
    if (err != HEARSAY_OK) {
        agent_flush(call->agent);
        call_fail(call, web_kv_status(err), "%s%s", hearsay_err_text(err), ticket != 0 ? "; some keys were deleted: ask again" : "");
        return;
    }
    talk = ticket != 0 ? web_kv_await(call->web, call->request, ticket) : talk;
    if (talk == NULL || (talk->is_done && talk->is_ok)) {
        text_puts(&call->body, "true");
        call_give(call);
    } else if (talk->is_done || call->request->is_last_try) {
        call_fail(call, 500, "%s", talk->is_done ? talk->error : "not confirmed in time; the write stays and may still spread");
    } else {
        call->answer->wait_ms = CONFIRM_MS;
    }
}

static hearsay_err put(struct call *call, uint32_t *ticket)
{
    return hearsay_uv_put(call->agent->uv, bytes_of_string(call->name), call->request->body, 0, 1, ticket);
}

static hearsay_err erase_one(struct call *call, uint32_t *ticket)
{
    return hearsay_uv_delete(call->agent->uv, bytes_of_string(call->name), 1, ticket);
}

static hearsay_err erase_all(struct call *call, uint32_t *ticket)
{
    uint8_t key[HEARSAY_KEY_MAX];
    struct hearsay_bytes after = {NULL, 0};
    struct hearsay_entry entry;
    hearsay_err err = HEARSAY_OK;
    while (err == HEARSAY_OK && hearsay_next_entry(call->agent->node, bytes_of_string(call->name), &after, &entry)) {
        uint32_t next = *ticket;
        after = bytes_of(memcpy(key, entry.key.data, entry.key.size), entry.key.size); /* a delete may move the entry */
        err = kv_is_reserved(after) ? HEARSAY_OK : hearsay_uv_delete(call->agent->uv, after, 1, &next);
        *ticket = err == HEARSAY_OK ? next : *ticket;
    }
    return err;
}

void store_write(struct call *call)
{
    const char *flags = call_argument(call, "flags");
    if (flags != NULL && strcmp(flags, "0") != 0) {
        call_fail(call, 501, "flags are not supported, and nothing was changed: an entry has only a value");
    } else if (has_key(call) && call_has_store(call, false)) {
        change(call, put);
    }
}

void store_erase(struct call *call)
{
    bool is_all = call_argument(call, "recurse") != NULL;
    if ((is_all || has_key(call)) && call_has_store(call, is_all && *call->request->memory == NULL)) {
        change(call, is_all ? erase_all : erase_one);
    }
}
