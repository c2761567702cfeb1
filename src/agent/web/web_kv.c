/* SPDX-License-Identifier: MIT
 *
 * The shared store over HTTP, under /v1/kv/: the key is the rest of the path (or ?key= where a path cannot carry it). Reading can wait for a
 * change as Consul's blocking queries do (?index=), or follow all changes as a stream (?watch). A write is answered when the node reports it.
 */
#include "agent/config/config.h"
#include "agent/rpc/kv.h"
#include "agent/views/kv_write.h"
#include "agent/web/web.h"

#include "core/base/base64.h"
#include "core/base/bytes.h"

#include <ctype.h>

#define PAGE_BYTES ((size_t)256 << 10)
#define ENTRY_BYTES 120 /* about so much JSON surrounds a key and its value */
#define PAGE_ENTRIES 1000u
#define SEARCH_BYTES ((size_t)512 << 10) /* of keys, that one page of a search looks at */
#define SEARCH_STEP_BYTES 64             /* what it costs to get to the next key */
#define MATCH_BYTES 100
#define CONFIRM_MS 10000

static struct hearsay_bytes bytes_of_text(const struct text *t)
{
    return bytes_of(t->data, t->size);
}

/* ---- what was asked ------------------------------------------------------------------------------------------------------------- */

struct wish {
    struct hearsay_bytes key;
    bool is_raw, is_list, has_values, is_stream, is_blocking;
    uint64_t index, copies;
    int64_t ttl_ms, timeout_ms, wait_ms;
    bool is_partial;
    struct hearsay_bytes after;
    uint8_t after_bytes[HEARSAY_KEY_MAX];
    char match[MATCH_BYTES + 1]; /* in lower case */
    uint64_t limit;
};

static bool read_number(const char *text, uint64_t *number)
{
    size_t digits = strspn(text, "0123456789");
    *number = digits > 0 && digits < 20 ? strtoull(text, NULL, 10) : 0;
    return digits > 0 && digits < 20 && text[digits] == '\0';
}

static void copy_lower(char *out, struct hearsay_bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        out[i] = (char)tolower(text.data[i]);
    }
    out[text.size] = '\0';
}

/* One "name=value" of the query; what makes no sense is named in *error. */
static void read_argument(struct wish *wish, const char *argument, const char **error)
{
    static const char no_value[] = "keys, prefix and watch are true or false; the path says which keys, as in /v1/kv/PREFIX?keys";
    size_t length = strcspn(argument, "=");
    const char *value = argument + length + (argument[length] == '=');
#define IS(word) (length == sizeof(word) - 1 && memcmp(argument, word, length) == 0)
    if (IS("key")) {
        wish->key = bytes_of_string(value);
    } else if (IS("prefix")) {
        *error = web_switch(value, &wish->has_values) ? *error : no_value;
    } else if (IS("keys")) {
        *error = web_switch(value, &wish->is_list) ? *error : no_value;
    } else if (IS("watch")) {
        *error = web_switch(value, &wish->is_stream) ? *error : no_value;
    } else if (IS("format")) {
        wish->is_raw = strcmp(value, "json") != 0;
        *error = wish->is_raw && strcmp(value, "raw") != 0 ? "format must be raw or json" : *error;
    } else if (IS("after")) {
        wish->after = bytes_of_string(value);
    } else if (IS("after_base64")) {
        int size = base64_decode(bytes_of_string(value), wish->after_bytes, sizeof wish->after_bytes);
        wish->after = bytes_of(wish->after_bytes, size < 0 ? 0 : (size_t)size);
        *error = size >= 0 && strchr(value, ' ') == NULL ? *error : "after_base64 must be the field next of a list, percent-encoded";
    } else if (IS("match")) {
        copy_lower(wish->match, bytes_of(value, strnlen(value, MATCH_BYTES)));
        *error = strlen(value) <= MATCH_BYTES ? *error : "match has at most 100 bytes";
    } else if (IS("partial")) {
        *error = web_switch(value, &wish->is_partial) ? *error : "partial is true or false";
    } else if (IS("limit")) {
        *error = read_number(value, &wish->limit) && wish->limit > 0 ? *error : "limit must be a number above 0";
    } else if (IS("index")) {
        wish->is_blocking = true;
        *error = read_number(value, &wish->index) ? *error : "index must be a number from the header X-Hearsay-Index";
    } else if (IS("wait")) {
        *error = span_read(value, SPAN_UNIT_NEEDED, &wish->wait_ms) ? *error : "wait must be a time such as 30s or 5m";
    } else if (IS("ttl")) {
        *error = span_read(value, SPAN_UNIT_NEEDED, &wish->ttl_ms) && wish->ttl_ms > 0 ? *error : "ttl must be a time such as 30s or 1h";
    } else if (IS("timeout")) {
        *error = span_read(value, SPAN_UNIT_NEEDED, &wish->timeout_ms) && wish->timeout_ms > 0 ? *error : "timeout must be a time such as 10s";
    } else if (IS("copies")) {
        *error = read_number(value, &wish->copies) && wish->copies <= 17 ? *error : "copies must be a number up to 17";
    } else {
        *error = "unknown parameter; known are key, prefix, keys, after, after_base64, match, partial, limit, format, index, wait, watch, "
                 "ttl, copies and timeout";
    }
#undef IS
}

static const char *read_wish(const struct http_request *request, struct wish *wish)
{
    const char *error = NULL;
    *wish = (struct wish){.key = bytes_of_string(request->path + strlen("/v1/kv/")), .is_raw = true, .limit = PAGE_ENTRIES,
                          .copies = 1, .timeout_ms = CONFIRM_MS, .wait_ms = WEB_WAIT_MS};
    for (size_t i = 0; i < HTTP_ARGUMENTS && request->arguments[i] != NULL && error == NULL; i++) {
        read_argument(wish, request->arguments[i], &error);
    }
    wish->is_list |= wish->has_values;
    wish->limit = wish->limit > PAGE_ENTRIES ? PAGE_ENTRIES : wish->limit;
    wish->timeout_ms = wish->timeout_ms > WEB_WAIT_MOST_MS ? WEB_WAIT_MOST_MS : wish->timeout_ms;
    return error != NULL ? error : wish->key.size > HEARSAY_KEY_MAX ? "a key has at most 512 bytes" : NULL;
}

/* ---- entries as JSON ------------------------------------------------------------------------------------------------------------ */

static void put_gap(struct text *out, const char *gap)
{
    if (gap != NULL) {
        json_add(out, FIELDS(field_bool("complete", false), field_str("warning", gap)));
    }
}

/* ---- reading -------------------------------------------------------------------------------------------------------------------- */

/* It is only a running repair. That wakes blocking reads, which should not fail for it. */
static bool is_gap_small(const struct kv_state *state)
{
    return state->lacking == NULL && state->unchecked == NULL;
}

static void answer_missing(const struct agent *agent, const struct wish *wish, struct http_answer *answer)
{
    char error[200];
    struct kv_state state = kv_state(agent);
    if (state.gap == NULL || (wish->is_blocking && is_gap_small(&state))) {
        web_complain(answer, 404, "there is no such key");
    } else {
        snprintf(error, sizeof error, KV_INCOMPLETE, state.gap);
        web_complain(answer, 503, error);
    }
}

static void answer_one(struct web *web, const struct wish *wish, struct http_answer *answer)
{
    const struct agent *agent = web->agent;
    struct hearsay_entry entry;
    struct text body = {0};
    if (!hearsay_get(agent->node, wish->key, &entry)) {
        answer_missing(agent, wish, answer);
    } else if (wish->is_raw) {
        text_put(&body, entry.value.data == NULL ? (const uint8_t *)"" : entry.value.data, entry.value.size);
        answer->type = "application/octet-stream";
        web_give(answer, 200, &body);
    } else {
        kv_write_entry(&body, FACE_HTTP, web->agent, &entry, agent_unix_ms(agent), true);
        text_puts(&body, "\n");
        web_give(answer, 200, &body);
    }
}

/* Does the key contain all words? Adds the bytes that it looked at to *work. */
static bool has_words(struct hearsay_bytes key, const char *words, size_t *work)
{
    char lower[HEARSAY_KEY_MAX + 1];
    copy_lower(lower, key);
    for (size_t size; *words != '\0'; words += size + (words[size] == ' ')) {
        size = strcspn(words, " ");
        *work += key.size + SEARCH_STEP_BYTES;
        if (memmem(lower, key.size, words, size) == NULL) {
            return false;
        }
    }
    return true;
}

/* One page of a list. */
struct page {
    struct hearsay_bytes after, last;
    size_t count, bytes, work;
    bool is_more;
};

static bool page_next(struct page *page, const struct agent *agent, const struct wish *wish, struct hearsay_entry *entry)
{
    while ((page->is_more = hearsay_next_entry(agent->node, wish->key, &page->after, entry)) && page->count < wish->limit &&
           page->bytes < PAGE_BYTES && page->work < SEARCH_BYTES) {
        page->last = entry->key;
        if (wish->match[0] == '\0' || has_words(entry->key, wish->match, &page->work)) {
            page->count++;
            page->bytes += ENTRY_BYTES + entry->key.size + (wish->has_values ? entry->value.size * 4 / 3 : 0);
            return true;
        }
    }
    return false;
}

static void put_page(struct text *body, struct agent *agent, const struct wish *wish)
{
    struct page page = {.after = wish->after, .last = wish->after};
    struct hearsay_entry entry;
    uint64_t unix_ms = agent_unix_ms(agent);
    json_key(body, "entries", "[");
    while (page_next(&page, agent, wish, &entry)) {
        json_next(body, "\n");
        kv_write_entry(body, FACE_HTTP, agent, &entry, unix_ms, wish->has_values);
    }
    text_puts(body, "\n]");
    json_add(body, FIELDS(field_bool("more", page.is_more), FIELD_IF(page.is_more, field_base64("next", page.last))));
}

struct reading {
    const struct agent *agent;
    const struct wish *wish;
};

/* JSON shows versions, so it changes with every write. A raw value does not. */
static uint64_t digest_result(void *context)
{
    const struct reading *r = context;
    struct page page = {.after = r->wish->after};
    struct hearsay_entry entry;
    uint64_t digest = 0;
    if (!r->wish->is_list) {
        return !hearsay_get(r->agent->node, r->wish->key, &entry)
                   ? 0
                   : bytes_hash(r->wish->is_raw ? entry.value : bytes_of(&entry.version, sizeof entry.version), 1);
    }
    while (page_next(&page, r->agent, r->wish, &entry)) {
        digest = bytes_hash(bytes_of(&entry.version, sizeof entry.version), digest);
    }
    return digest + page.is_more;
}

static void answer_list(struct web *web, const struct wish *wish, struct http_answer *answer)
{
    struct kv_state state = kv_state(web->agent);
    struct text body = {0};
    if (wish->is_partial || is_gap_small(&state)) {
        json_open(&body, FIELDS(field_uint("index", web_newest_change(web))));
        put_page(&body, web->agent, wish);
        put_gap(&body, state.gap);
        text_puts(&body, "}\n");
        web_give(answer, 200, &body);
    } else {
        text_printf(&body, "%s: ask another agent, or add &partial to list what is here", state.gap);
        web_complain(answer, 503, body.data);
        text_deinit(&body);
    }
}

static void answer_get(struct web *web, const struct http_request *request, const struct wish *wish, struct http_answer *answer)
{
    if (wish->is_stream) {
        web_follow(web, request, TALK_CHANGES, web_topic(ABOUT_PREFIX, wish->key), answer);
        if (answer->is_stream) {
            struct web_talk *talk = *request->memory;
            text_put(&talk->prefix, wish->key.data, wish->key.size);
            talk->number = talk->is_resumed ? talk->number : wish->is_blocking ? wish->index : web_newest_change(web);
            talk->is_listing = talk->number == 0 || talk->number > web_newest_change(web);
        }
        return;
    }
    if (wish->key.size == 0 && !wish->is_list) {
        web_complain(answer, 400, "the key is missing: use /v1/kv/KEY; /v1/kv/?keys lists all keys, and /v1/kv/?prefix all keys with their values");
        return;
    }
    struct web_read read = {.asked = wish->index,
                            .index = web_newest_change(web),
                            .wait_ms = wish->wait_ms,
                            .subject = wish->is_list ? ABOUT_PREFIX : ABOUT_KEY,
                            .name = wish->key,
                            .digest = digest_result,
                            .context = &(struct reading){web->agent, wish}};
    if (!web_read_waits(web, request, &read, answer)) {
        (wish->is_list ? answer_list : answer_one)(web, wish, answer);
        answer->index_field = WEB_INDEX;
        answer->index = read.index;
    }
}

/* ---- writing -------------------------------------------------------------------------------------------------------------------- */

int web_kv_status(hearsay_err err)
{
    return err == HEARSAY_ERR_TOO_LARGE   ? 413
           : err == HEARSAY_ERR_ENTRY_KEY ? 400
           : err == HEARSAY_ERR_RESERVED  ? 403
                                          : 503;
}

struct web_talk *web_kv_await(struct web *web, const struct http_request *request, uint32_t ticket)
{
    struct web_talk *talk = web_talk_about(web, request, TALK_WISH, web_topic(ABOUT_WRITE, bytes_of(&ticket, sizeof ticket)), NULL);
    agent_flush(web->agent); /* only now, so that the report finds who waits for it */
    return talk;
}

static void answer_written(const struct web_talk *talk, const struct wish *wish, struct http_answer *answer)
{
    struct text body = {0};
    if (!talk->is_ok) {
        web_complain(answer, 503, talk->error);
        return;
    }
    char version[34];
    snprintf(version, sizeof version, "%016llx-%016llx", (unsigned long long)talk->hlc, (unsigned long long)talk->origin);
    json_line(&body, FIELDS(field_key(wish->key), field_str("version", version), field_uint("copies", talk->copies)));
    web_give(answer, 200, &body);
}

static void answer_write(struct web *web, const struct http_request *request, const struct wish *wish, struct http_answer *answer)
{
    struct agent *s = web->agent;
    struct web_talk *talk = *request->memory;
    if (talk == NULL) { /* the first try is the write, the others look whether it is done */
        uint32_t ticket = 0, copies = (uint32_t)wish->copies;
        hearsay_err err = strcmp(request->method, "DELETE") == 0
                              ? hearsay_uv_delete(s->uv, wish->key, copies, &ticket)
                              : hearsay_uv_put(s->uv, wish->key, request->body, (uint64_t)wish->ttl_ms, copies, &ticket);
        if (err != HEARSAY_OK) {
            web_complain(answer, web_kv_status(err), hearsay_err_text(err));
            return;
        }
        talk = web_kv_await(web, request, ticket);
    }
    if (talk->is_done) {
        answer_written(talk, wish, answer);
    } else if (request->is_last_try) {
        web_complain(answer, 504, "not confirmed in time; the write stays and may still spread");
    } else {
        answer->wait_ms = (uint32_t)wish->timeout_ms;
    }
}

/* Not 412: a client would read the value and try again for ever. */
static void refuse_condition(const char *field, struct http_answer *answer)
{
    char error[300];
    snprintf(error, sizeof error,
             "%s is not supported, and nothing was changed: the agents' stores are equal only eventually, so a write cannot depend on the "
             "present value; send the whole request without this header",
             field);
    web_complain(answer, 400, error);
}

void web_kv(struct web *web, const struct http_request *request, struct http_answer *answer)
{
    struct hearsay_store_stats stats;
    struct wish wish;
    const char *error = read_wish(request, &wish);
    bool is_reading = strcmp(request->method, "GET") == 0 || strcmp(request->method, "HEAD") == 0;
    hearsay_get_store_stats(web->agent->node, &stats);
    if (!stats.is_on) {
        web_complain(answer, 501, KV_OFF);
    } else if (error != NULL) {
        web_complain(answer, 400, error);
    } else if (is_reading) {
        answer_get(web, request, &wish, answer);
    } else if (request->condition != NULL) {
        refuse_condition(request->condition, answer);
    } else if (kv_is_reserved(wish.key)) {
        web_complain(answer, 403, hearsay_err_text(HEARSAY_ERR_RESERVED));
    } else {
        answer_write(web, request, &wish, answer);
    }
}

/* ---- following ------------------------------------------------------------------------------------------------------------------ */

static void put_frame(struct web *web, const char *kind, uint64_t number, const struct hearsay_entry *entry, uint64_t unix_ms)
{
    struct text *out = &web->chunk;
    text_clear(out);
    if (number > 0) {
        text_printf(out, "id: %llu\n", (unsigned long long)number);
    }
    text_printf(out, "event: %s\ndata: ", kind);
    if (entry == NULL) {
        json_open(out, FIELDS(field_uint("index", number)));
        put_gap(out, kv_state(web->agent).gap);
        text_puts(out, "}");
    } else {
        kv_write_entry(out, FACE_HTTP, web->agent, entry, unix_ms, !entry->is_tombstone);
    }
    text_puts(out, "\n\n");
}

/* As over RPC: who is further behind than the node remembers hears "reset", everything, and "listed". */
bool web_kv_next(struct web *web, struct web_talk *talk)
{
    struct hearsay_entry entry;
    struct hearsay_bytes prefix = bytes_of_text(&talk->prefix), after = bytes_of_text(&talk->after);
    uint64_t unix_ms = agent_unix_ms(web->agent);
    if (talk->is_caught_up && talk->number < web->change) {
        talk->number = web->change;
    }
    if (!talk->is_listing) {
        enum hearsay_change found = hearsay_next_change(web->agent->node, prefix, &talk->number, &entry);
        talk->is_caught_up = found == HEARSAY_CHANGE_NONE;
        if (found == HEARSAY_CHANGE_FOUND) {
            put_frame(web, entry.is_tombstone ? "delete" : "put", talk->number, &entry, unix_ms);
        }
        if (found != HEARSAY_CHANGE_TOO_OLD) {
            return found == HEARSAY_CHANGE_FOUND;
        }
        talk->is_listing = true;
    }
    if (!talk->is_reset) {
        talk->is_reset = true;
        talk->number = web_newest_change(web); /* what changes while everything is told is told again */
        text_clear(&talk->after);
        put_frame(web, "reset", 0, NULL, unix_ms);
    } else if (hearsay_next_entry(web->agent->node, prefix, &after, &entry)) {
        text_clear(&talk->after);
        text_put(&talk->after, entry.key.data, entry.key.size);
        put_frame(web, "put", 0, &entry, unix_ms);
    } else {
        talk->is_listing = talk->is_reset = false;
        put_frame(web, "listed", talk->number, NULL, unix_ms);
    }
    return true;
}
