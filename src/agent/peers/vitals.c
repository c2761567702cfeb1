/* SPDX-License-Identifier: MIT
 *
 * See vitals.h. Who does not answer again and again is a stranger, and most likely Serf's agent, which writes a line into its log for every
 * query: where there are strangers the others are asked by name, if they are few enough.
 */
#include "agent/peers/vitals.h"

#include "core/wire/msgpack.h"
#include "agent/peers/cache.h"

#define EVERY_MS 10000u
#define EACH_MS 20u     /* more members, more seldom */
#define ROUNDS_SHOWN 6u /* what was heard in so many rounds is shown: some answers are lost */
#define WAIT_US 4000000u
#define NAMES_MOST 256u
#define STRANGE_SILENCES 3u  /* answers that fail to come by then were not lost on the way */
#define EVERYBODY_ROUNDS 30u /* now and then strangers are asked, too */

struct heard {
    char *name; /* first */
    struct vital vital;
    uint64_t at_us;    /* 0 = never */
    uint32_t silences; /* rounds without an answer, in a row */
};

struct vitals {
    struct cached cached; /* first */
    struct heard *at;     /* the members at the start of the last round, by name */
    size_t count;
    uint64_t every_ms;
};

static const struct cache_kind all_vitals;

bool vitals_read(struct hearsay_bytes bytes, struct vital *vital)
{
    struct reader r = reader_of(bytes);
    uint64_t *const figures[] = {&vital->score, &vital->waiting, &vital->pauses, &vital->paused_ms, &vital->probes_failed};
    uint32_t count = msgpack_get_array(&r);
    if (count < 2 || msgpack_get_uint(&r, UINT64_MAX) != VITALS_VERSION) {
        return false;
    }
    *vital = (struct vital){.score = 0};
    for (size_t i = 0; i < sizeof figures / sizeof figures[0] && i + 1 < count; i++) {
        *figures[i] = msgpack_get_uint(&r, UINT64_MAX);
    }
    return !r.is_bad;
}

/* ---- what is known -------------------------------------------------------------------------------------------------------------- */

/* NULL if it is unknown. v may be NULL. */
static struct heard *find(const struct vitals *v, const char *name)
{
    return v == NULL || v->count == 0 ? NULL : bsearch(&name, v->at, v->count, sizeof *v->at, lists_compare_names);
}

bool vitals_of(const struct agent *agent, const struct hearsay_member *member, struct vital *vital, uint64_t *age_ms)
{
    const struct vitals *v = cache_find(agent, &all_vitals, CACHE_NO_KEY);
    if (member->is_self) {
        *vital = diagnosis_vitals(agent->node);
        *age_ms = 0;
        return true;
    }
    const struct heard *heard = find(v, member->name);
    if (heard == NULL || heard->at_us == 0 || agent_ago_ms(agent, heard->at_us) > ROUNDS_SHOWN * v->every_ms) {
        return false;
    }
    *vital = heard->vital;
    *age_ms = agent_ago_ms(agent, heard->at_us);
    return true;
}

static void free_answers(struct cached *entry)
{
    struct vitals *v = (struct vitals *)entry;
    for (size_t i = 0; i < v->count; i++) {
        free(v->at[i].name);
    }
    free(v->at);
}

static void list_members(struct agent *agent, struct vitals *v)
{
    struct hearsay_member m;
    struct text fresh = {0};
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        const struct heard *known = find(v, m.name);
        struct heard heard = known != NULL ? *known : (struct heard){.at_us = 0};
        heard.name = must(strdup(m.name));
        text_put(&fresh, &heard, sizeof heard);
    }
    free_answers(&v->cached);
    text_puts(&fresh, ""); /* an agent that has left can prune itself */
    v->at = (void *)fresh.data;
    v->count = fresh.size / sizeof *v->at;
    qsort(v->at, v->count, sizeof *v->at, lists_compare_names);
}

/* ---- asking --------------------------------------------------------------------------------------------------------------------- */

static void on_answer(struct agent *agent, struct poll *poll, const struct hearsay_member *from, struct hearsay_bytes payload)
{
    struct heard *heard = find((struct vitals *)poll, from->name);
    struct vital vital;
    if (heard != NULL && vitals_read(payload, &vital)) {
        heard->vital = vital;
        heard->at_us = hearsay_uv_now(agent->uv);
        heard->silences = 0;
    }
}

static void on_done(struct agent *agent, struct poll *poll)
{
    struct vitals *v = (struct vitals *)poll;
    struct hearsay_member m;
    cache_finish(agent, &v->cached);
    for (struct heard *heard = v->at; heard < v->at + v->count; heard++) {
        bool is_alive = hearsay_find_member(agent->node, heard->name, &m) && m.status == HEARSAY_ALIVE;
        heard->silences += is_alive && heard->at_us < v->cached.asked_us;
    }
    agent_changed(agent);
}

bool vitals_is_stranger(const struct agent *agent, const struct hearsay_member *m)
{
    const struct heard *heard = find(cache_find(agent, &all_vitals, CACHE_NO_KEY), m->name);
    return heard != NULL && heard->silences >= STRANGE_SILENCES && m->abilities == 0;
}

/* The names to ask; none = everybody: without strangers, when the names do not fit into a query, and now and then. */
static size_t choose_names(const struct agent *agent, const struct vitals *v, const char *names[NAMES_MOST])
{
    struct hearsay_member m;
    size_t count = 0, bytes = 0, room = agent->query_bytes_max / 2;
    bool is_mixed = false, is_fitting = v->cached.rounds % EVERYBODY_ROUNDS != 0;
    for (const struct heard *heard = v->at; is_fitting && heard < v->at + v->count; heard++) {
        if (!hearsay_find_member(agent->node, heard->name, &m) || m.status != HEARSAY_ALIVE || m.is_self) {
            continue;
        }
        if (vitals_is_stranger(agent, &m)) {
            is_mixed = true;
            continue;
        }
        bytes += strlen(m.name) + 5;
        is_fitting = bytes <= room && count < NAMES_MOST;
        if (is_fitting) {
            names[count++] = heard->name;
        }
    }
    return is_mixed && is_fitting ? count : 0;
}

static hearsay_err ask_members(struct agent *agent, struct cached *entry)
{
    struct vitals *v = (struct vitals *)entry;
    uint64_t population = poll_population(agent);
    v->every_ms = max_u64(population * EACH_MS, EVERY_MS);
    list_members(agent, v);
    if (population < 2) {
        cache_finish(agent, entry);
        return HEARSAY_OK;
    }
    const char *names[NAMES_MOST];
    size_t count = choose_names(agent, v, names);
    entry->poll = (struct poll){.expected = (uint32_t)count, .on_answer = on_answer, .on_done = on_done};
    struct hearsay_question question = {.name = VITALS_QUERY, .nodes = names, .node_count = count, .timeout_us = WAIT_US};
    return poll_begin(agent, &entry->poll, &question);
}

static const struct cache_kind all_vitals = {sizeof(struct vitals), 1, ask_members, free_answers};

void vitals_want(struct agent *agent)
{
    const struct vitals *v = cache_find(agent, &all_vitals, CACHE_NO_KEY);
    (void)cache_get(agent, &all_vitals, CACHE_NO_KEY, v == NULL ? 0 : v->every_ms);
}

bool vitals_is_asking(const struct agent *agent)
{
    const struct vitals *v = cache_find(agent, &all_vitals, CACHE_NO_KEY);
    return v != NULL && v->cached.is_asking;
}
