/* SPDX-License-Identifier: MIT
 *
 * Blocking reads. A client names the result that it has by an index, but the index also moves for changes that leave this result as it is.
 * So the agent remembers a digest for each recent pair of query and index, and a read returns when the digest differs. For a pair that it
 * has forgotten, any change of the subject counts.
 */
#include "agent/web/web.h"

#include "core/base/bytes.h"

#define RESULTS 32768u
#define WAYS 16u /* results whose keys share a set; the oldest makes room */

struct web_result {
    uint64_t key, digest;
};

/* Two APIs may have the same path, but not the same function for its digest. */
static uint64_t hash_query(const struct call *call, const struct web_read *read)
{
    uint64_t hash = bytes_hash(bytes_of_string(call->request->path), (uintptr_t)read->digest);
    const char *argument;
    for (size_t i = 0; (argument = call_parameter_at(call, i)) != NULL; i++) {
        if (strncmp(argument, "index=", 6) != 0 && strncmp(argument, "wait=", 5) != 0) {
            hash += bytes_hash(bytes_of_string(argument), 1); /* in any order */
        }
    }
    return hash;
}

static uint64_t key_of(uint64_t query, uint64_t index)
{
    return bytes_hash(bytes_of(&index, sizeof index), query);
}

static struct web_result *set_of(const struct web *web, uint64_t key)
{
    return &web->results[key % (RESULTS / WAYS) * WAYS];
}

/* The result has another key if this one is unknown. */
static struct web_result recall(const struct web *web, uint64_t key)
{
    const struct web_result *set = set_of(web, key);
    unsigned way = 0;
    while (way < WAYS - 1 && set[way].key != key) {
        way++;
    }
    return set[way];
}

/* Readers of the same query share the work. */
static uint64_t present_digest(struct call *call, uint64_t query, const struct web_read *read)
{
    uint64_t key = key_of(query, read->index);
    struct web_result result = recall(call->web, key), *set = set_of(call->web, key);
    if (result.key != key) {
        result = (struct web_result){key, read->digest(call, read->context)};
        memmove(set + 1, set, (WAYS - 1) * sizeof *set);
        *set = result;
    }
    return result.digest;
}

static bool is_untouched(const struct call *call, const struct web_read *read)
{
    if (read->subject == ABOUT_SERVICE || call->index >= read->index) {
        return call->index == read->index; /* a larger one is of another agent: its client hears the true one */
    }
    return !ops_has_changed(call->agent, read->name, read->subject == ABOUT_PREFIX, call->index);
}

static bool has_result_already(const struct call *call, const struct web_read *read, uint64_t key, struct web_result known, uint64_t digest)
{
    const struct web_talk *talk = *call->request->memory;
    if (digest == WEB_NO_DIGEST || (talk == NULL && known.key != key)) {
        return is_untouched(call, read);
    }
    return digest == (talk != NULL ? talk->watch.digest : known.digest);
}

bool web_read_waits(struct call *call, const struct web_read *read)
{
    if (call->web->results == NULL) {
        call->web->results = must(calloc(RESULTS, sizeof *call->web->results));
    }
    uint64_t query = hash_query(call, read), key = key_of(query, call->index);
    struct web_result known = recall(call->web, key);
    uint64_t digest = present_digest(call, query, read);
    if (call->index == 0 || call->wait_ms <= 0 || call->request->is_last_try || !has_result_already(call, read, key, known, digest)) {
        call->answer->index_field = call->listener->api.index_field;
        call->answer->index = read->index;
        call->answer->fields = call->listener->api.read_fields;
        return false;
    }
    struct web_talk *talk = web_talk(call, read->subject, read->name);
    if (talk != NULL) {
        talk->watch.digest = digest;
        call->answer->wait_ms = (uint32_t)(call->wait_ms < WEB_WAIT_MOST_MS ? call->wait_ms : WEB_WAIT_MOST_MS);
    }
    return true;
}
