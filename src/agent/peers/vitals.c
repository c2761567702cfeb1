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
    char *name;
    struct vital vital;
    uint64_t at_us;    /* 0 = never */
    uint32_t silences; /* rounds without an answer, in a row */
};

struct vitals {
    struct cached cached; /* first */
    struct heard *at;     /* by name */
    size_t count, capacity;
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

/* Where this name is, or would be. */
static size_t place_of(const struct vitals *v, const char *name, bool *is_there)
{
    size_t low = 0, high = v->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = strcmp(v->at[middle].name, name);
        if (order == 0) {
            *is_there = true;
            return middle;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    *is_there = false;
    return low;
}

bool vitals_of(const struct agent *agent, const struct hearsay_member *member, struct vital *vital, uint64_t *age_ms)
{
    const struct vitals *v = cache_find(agent, &all_vitals, CACHE_NO_KEY);
    bool is_there = false;
    if (member->is_self) {
        *vital = diagnosis_vitals(agent->node);
        *age_ms = 0;
        return true;
    }
    size_t place = v == NULL ? 0 : place_of(v, member->name, &is_there);
    if (!is_there || v->at[place].at_us == 0 || agent_ago_ms(agent, v->at[place].at_us) > ROUNDS_SHOWN * v->every_ms) {
        return false;
    }
    *vital = v->at[place].vital;
    *age_ms = (hearsay_uv_now(agent->uv) - v->at[place].at_us) / 1000;
    return true;
}

static struct heard *entry_of(struct vitals *v, const char *name)
{
    bool is_there;
    size_t place = place_of(v, name, &is_there);
    if (!is_there) {
        if (v->count == v->capacity) {
            v->capacity = v->capacity == 0 ? 64 : v->capacity * 2;
            v->at = must(realloc(v->at, v->capacity * sizeof *v->at));
        }
        memmove(&v->at[place + 1], &v->at[place], (v->count - place) * sizeof *v->at);
        v->at[place] = (struct heard){.name = must(strdup(name))};
        v->count++;
    }
    return &v->at[place];
}

static void forget_gone(struct agent *agent, struct vitals *v)
{
    struct hearsay_member m;
    size_t kept = 0;
    for (size_t i = 0; i < v->count; i++) {
        if (hearsay_find_member(agent->node, v->at[i].name, &m)) {
            v->at[kept++] = v->at[i];
        } else {
            free(v->at[i].name);
        }
    }
    v->count = kept;
}

/* ---- asking --------------------------------------------------------------------------------------------------------------------- */

static void on_answer(struct agent *agent, struct poll *poll, const struct hearsay_member *from, struct hearsay_bytes payload)
{
    struct vitals *v = (struct vitals *)poll;
    struct vital vital;
    if (!from->is_self && vitals_read(payload, &vital)) {
        struct heard *heard = entry_of(v, from->name);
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
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        if (m.status == HEARSAY_ALIVE && !m.is_self) {
            struct heard *heard = entry_of(v, m.name);
            heard->silences += heard->at_us < v->cached.asked_us;
        }
    }
    agent_changed(agent);
}

bool vitals_is_stranger(const struct agent *agent, const struct hearsay_member *m)
{
    const struct vitals *v = cache_find(agent, &all_vitals, CACHE_NO_KEY);
    bool is_there = false;
    size_t place = v == NULL ? 0 : place_of(v, m->name, &is_there);
    return is_there && v->at[place].silences >= STRANGE_SILENCES && m->abilities == 0;
}

/* The names to ask; none = everybody: without strangers, when the names do not fit into a query, and now and then. */
static size_t choose_names(const struct agent *agent, struct vitals *v, char *names[NAMES_MOST])
{
    struct hearsay_member m;
    size_t count = 0, bytes = 0, room = agent->query_bytes_max / 2;
    bool is_mixed = false, is_fitting = v->cached.rounds % EVERYBODY_ROUNDS != 0;
    for (size_t position = 0; is_fitting && hearsay_next_member(agent->node, &position, &m);) {
        if (m.status != HEARSAY_ALIVE || m.is_self) {
            continue;
        }
        if (vitals_is_stranger(agent, &m)) {
            is_mixed = true;
            continue;
        }
        bytes += strlen(m.name) + 5;
        is_fitting = bytes <= room && count < NAMES_MOST;
        if (is_fitting) {
            names[count++] = must(strdup(m.name)); /* names are borrowed until the node is asked the next thing */
        }
    }
    if (is_mixed && is_fitting) {
        return count;
    }
    while (count > 0) {
        free(names[--count]);
    }
    return 0;
}

static hearsay_err ask_members(struct agent *agent, struct cached *entry)
{
    struct vitals *v = (struct vitals *)entry;
    uint64_t population = poll_population(agent);
    v->every_ms = population * EACH_MS > EVERY_MS ? population * EACH_MS : EVERY_MS;
    forget_gone(agent, v);
    if (population < 2) {
        cache_finish(agent, entry);
        return HEARSAY_OK;
    }
    char *names[NAMES_MOST];
    size_t count = choose_names(agent, v, names);
    entry->poll = (struct poll){.expected = (uint32_t)count, .on_answer = on_answer, .on_done = on_done};
    struct hearsay_question question = {
        .name = VITALS_QUERY, .nodes = (const char *const *)names, .node_count = count, .timeout_us = WAIT_US};
    hearsay_err err = poll_begin(agent, &entry->poll, &question);
    for (size_t i = 0; i < count; i++) {
        free(names[i]);
    }
    return err;
}

static void free_answers(struct cached *entry)
{
    struct vitals *v = (struct vitals *)entry;
    for (size_t i = 0; i < v->count; i++) {
        free(v->at[i].name);
    }
    free(v->at);
}

static const struct cache_kind all_vitals = {sizeof(struct vitals), 1, ask_members, free_answers};

void vitals_want(struct agent *agent)
{
    const struct vitals *v = cache_find(agent, &all_vitals, CACHE_NO_KEY);
    (void)cache_get(agent, &all_vitals, CACHE_NO_KEY, v == NULL ? 0 : v->every_ms);
}

bool vitals_is_asking(const struct agent *agent)
{
    return cache_is_asking(agent, &all_vitals);
}
