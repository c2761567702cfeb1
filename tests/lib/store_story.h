/* SPDX-License-Identifier: MIT
 *
 * Words for stories about the store. Keys have numbers.
 */
#ifndef HEARSAY_TESTS_STORE_STORY_H
#define HEARSAY_TESTS_STORE_STORY_H

#include "story.h"

#include "core/base/bytes.h"
#include <hearsay/problems.h>
#include <hearsay/store.h>

#include <stdio.h>

#define AT(who) host_of(c, who)->node, host_now(host_of(c, who))

static inline void with_store(struct story *c, struct hearsay_options *o, unsigned number)
{
    (void)c, (void)number;
    o->store = 1;
    o->compression = 0;
}

static inline void with_disk(struct story *c, struct hearsay_options *o, unsigned number)
{
    with_store(c, o, number);
    o->store_durable = 1;
}

/* The result lasts until the next call. */
static inline struct hearsay_bytes key_number(unsigned number)
{
    static char key[16];
    (void)snprintf(key, sizeof key, "key/%u", number);
    return bytes_of_string(key);
}

static inline hearsay_err try_put(struct story *c, nodes who, unsigned key, size_t size, uint32_t copies)
{
    static const uint8_t value[HEARSAY_VALUE_MAX];
    hearsay_err err = hearsay_put(AT(who), key_number(key), bytes_of(value, size), 0, copies, NULL);
    host_drain(host_of(c, who));
    return err;
}

/* Writes `count` keys from `first` on, with a pause after each. */
static inline void put_keys(struct story *c, nodes who, unsigned first, unsigned count, size_t size, span pause)
{
    for (unsigned key = first; key < first + count; key++) {
        expect(c, try_put(c, who, key, size, 1) == HEARSAY_OK, "it writes key %u", key);
        if (pause > 0) {
            advance(c, pause);
        }
    }
}

static inline void delete_key(struct story *c, nodes who, unsigned key)
{
    expect(c, hearsay_delete(AT(who), key_number(key), 1, NULL) == HEARSAY_OK, "it deletes key %u", key);
    host_drain(host_of(c, who));
}

static inline struct hearsay_store_stats store_of(struct story *c, nodes who)
{
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(host_of(c, who)->node, &stats);
    return stats;
}

static inline bool is_ready(struct story *c, nodes who)
{
    return hearsay_store_completeness(host_of(c, who)->node) <= HEARSAY_STORE_BEHIND;
}

static inline void expect_entries_within(struct story *c, span time, nodes who, uint64_t count)
{
    for (span until = time_of(c) + time; store_of(c, who).entries != count; advance(c, ms(100))) {
        expect(c, time_of(c) < until, "it has %llu entries, not %llu", (unsigned long long)count,
               (unsigned long long)store_of(c, who).entries);
    }
}

/* Checks the node as an agent does every second. Returns the text of the problem, or NULL. */
static inline const char *problem_of(struct hearsay_problems *list, struct host *host, const char *id)
{
    hearsay_problems_check(list, host_now(host), host->node, NULL);
    const struct hearsay_problem *p = hearsay_problems_next(list, NULL);
    while (p != NULL && strcmp(p->kind->id, id) != 0) {
        p = hearsay_problems_next(list, p);
    }
    return p == NULL ? NULL : p->text;
}

/* Watches the node for a while. Does it then show the problem, with these words in its text? */
static inline bool shows_problem_after(struct story *c, span time, nodes who, const char *id, const char *words)
{
    struct hearsay_problems *list = hearsay_problems_create(NULL, NULL, NULL);
    const char *text = problem_of(list, host_of(c, who), id);
    for (span until = time_of(c) + time; time_of(c) < until; text = problem_of(list, host_of(c, who), id)) {
        advance(c, seconds(1));
    }

    bool is_shown = text != NULL && strstr(text, words) != NULL;
    hearsay_problems_destroy(list);
    return is_shown;
}

#endif
