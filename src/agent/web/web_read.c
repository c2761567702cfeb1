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
static uint64_t hash_query(const struct http_request *request, const struct web_read *read)
{
    uint64_t hash = bytes_hash(bytes_of_string(request->path), (uintptr_t)read->digest);
    for (size_t i = 0; i < HTTP_ARGUMENTS && request->arguments[i] != NULL; i++) {
        const char *argument = request->arguments[i];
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
static uint64_t present_digest(struct web *web, uint64_t query, const struct web_read *read)
{
    uint64_t key = key_of(query, read->index);
    struct web_result result = recall(web, key), *set = set_of(web, key);
    if (result.key != key) {
        result = (struct web_result){key, read->digest(read->context)};
        memmove(set + 1, set, (WAYS - 1) * sizeof *set);
        *set = result;
    }
    return result.digest;
}

static bool is_untouched(const struct web *web, const struct web_read *read)
{
    struct hearsay_entry entry;
    enum hearsay_change found;
    uint64_t number = read->asked;
    if (read->subject == ABOUT_SERVICE || read->asked >= read->index) {
        return read->asked == read->index; /* a larger one is of another agent: its client hears the true one */
    }
    do {
        found = hearsay_next_change(web->agent->node, read->name, &number, &entry);
    } while (found == HEARSAY_CHANGE_FOUND && read->subject == ABOUT_KEY && entry.key.size != read->name.size);
    return found == HEARSAY_CHANGE_NONE;
}

bool web_read_waits(struct web *web, const struct http_request *request, const struct web_read *read, struct http_answer *answer)
{
    web->results = web->results != NULL ? web->results : must(calloc(RESULTS, sizeof *web->results));
    struct web_talk *talk = *request->memory;
    uint64_t query = hash_query(request, read), key = key_of(query, read->asked);
    struct web_result known = recall(web, key);
    uint64_t digest = present_digest(web, query, read);
    if (read->asked == 0 || read->wait_ms <= 0 || request->is_last_try ||
        !(talk != NULL       ? talk->digest == digest
          : known.key == key ? known.digest == digest
                             : is_untouched(web, read))) {
        return false;
    }
    talk = talk != NULL ? talk : web_talk_about(web, request, TALK_WAIT, web_topic(read->subject, read->name), answer);
    if (talk != NULL) {
        talk->digest = digest;
        answer->wait_ms = (uint32_t)(read->wait_ms < WEB_WAIT_MOST_MS ? read->wait_ms : WEB_WAIT_MOST_MS);
    }
    return true;
}
