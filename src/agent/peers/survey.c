/* SPDX-License-Identifier: MIT
 *
 * See survey.h.
 */
#include "agent/peers/survey.h"

#include "agent/peers/documents.h"
#include "common/explain/problem_set.h"
#include "agent/peers/cache.h"

#include <jansson.h>

#define EACH_MEMBER_MS 10
#define PATIENCE_MS 1000 /* then a member counts as silent */

struct survey {
    struct cached cached;       /* first */
    struct problem_set set;     /* of the last whole round, if that is recent */
    struct problem_set growing; /* of the round under way */
    json_t *answered_at;        /* by name, on the node's clock */
    json_t *awaited_at;         /* the same: the first round that began when the member had shown abilities */
    uint64_t shown_at;          /* when the round of set began; 0 if there is no set */
};

static const struct cache_kind surveys;

static void forget_former_members(struct agent *agent, json_t *by_name)
{
    struct hearsay_member m;
    for (void *at = json_object_iter(by_name), *next; at != NULL; at = next) {
        next = json_object_iter_next(by_name, at);
        if (!hearsay_find_member(agent->node, json_object_iter_key(at), &m)) {
            json_object_del(by_name, json_object_iter_key(at));
        }
    }
}

static void take_list(void *user, const char *member, struct hearsay_bytes list, const char *error)
{
    struct agent *agent = user;
    struct survey *s = cache_find(agent, &surveys, CACHE_NO_KEY);
    if (member == NULL) {
        problem_set_deinit(&s->set);
        s->set = s->growing;
        s->shown_at = s->cached.asked_us;
        s->growing = (struct problem_set){0};
        cache_finish(agent, &s->cached);
    } else if (error == NULL && problem_set_add(&s->growing, member, list, agent_unix_ms(agent))) {
        json_object_set_new_nocheck(s->answered_at, member, json_integer((json_int_t)hearsay_uv_now(agent->uv)));
    }
}

static uint64_t least_age_ms(const struct agent *agent)
{
    return (uint64_t)poll_population(agent) * EACH_MEMBER_MS;
}

static hearsay_err ask_members(struct agent *agent, struct cached *entry)
{
    struct survey *s = (struct survey *)entry;
    if (cache_age_ms(agent, entry) > least_age_ms(agent) + UINT64_C(3) * SURVEY_EVERY_MS) {
        problem_set_deinit(&s->set);
        s->shown_at = 0;
    }
    s->answered_at = s->answered_at != NULL ? s->answered_at : must(json_object());
    s->awaited_at = s->awaited_at != NULL ? s->awaited_at : must(json_object());
    forget_former_members(agent, s->answered_at);
    forget_former_members(agent, s->awaited_at);
    struct hearsay_member m;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        if (m.abilities != 0 && json_object_get(s->awaited_at, m.name) == NULL) {
            json_object_set_new_nocheck(s->awaited_at, m.name, json_integer((json_int_t)entry->asked_us));
        }
    }
    documents_fetch_all(agent, "problems", take_list, agent);
    return HEARSAY_OK;
}

static void free_lists(struct cached *entry)
{
    struct survey *s = (struct survey *)entry;
    problem_set_deinit(&s->set);
    problem_set_deinit(&s->growing);
    json_decref(s->answered_at);
    json_decref(s->awaited_at);
}

static const struct cache_kind surveys = {sizeof(struct survey), 1, ask_members, free_lists};

void survey_want(struct agent *agent, uint64_t age_ms)
{
    uint64_t least_ms = least_age_ms(agent);
    (void)cache_get(agent, &surveys, CACHE_NO_KEY, age_ms > least_ms ? age_ms : least_ms);
}

bool survey_is_asking(const struct agent *agent)
{
    return cache_is_asking(agent, &surveys);
}

/* Members that should have answered. Serf agents keep no list, and a member that joined since was not asked. A round does
 * not wait for a member that has shown no abilities yet. */
static void mark_silent(const struct agent *agent, const struct survey *s, struct listing *rows)
{
    uint64_t asked_at = agent_ago_ms(agent, s->cached.asked_us) < PATIENCE_MS ? s->shown_at : s->cached.asked_us;
    struct hearsay_member m;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        uint64_t at = (uint64_t)json_integer_value(json_object_get(s->answered_at, m.name));
        uint64_t awaited_at = (uint64_t)json_integer_value(json_object_get(s->awaited_at, m.name));
        bool is_awaited = at != 0 || (m.abilities != 0 && awaited_at != 0 && awaited_at <= asked_at);
        bool is_expected = m.status == HEARSAY_SUSPECT || (m.status == HEARSAY_ALIVE && m.status_since_us < asked_at && is_awaited);
        if (!m.is_self && is_expected && at < asked_at) {
            uint64_t last_ms = at == 0 ? 0 : agent_unix_ms(agent) - agent_ago_ms(agent, at);
            listing_mark(rows, m.name, &last_ms, sizeof last_ms);
        }
    }
}

static void write_silent(struct agent *agent, struct listing *rows, struct text *out)
{
    uint64_t last_ms;
    (void)agent;
    for (const char *name; (name = listing_next(rows, out, &last_ms)) != NULL;) {
        json_item(out, FIELDS(field_str("name", name), field_uint("last_answer_ms", last_ms)));
    }
}

void survey_list(struct agent *agent, struct hearsay_bytes own, bool is_ready, struct listing *rows, struct text *out)
{
    struct text problems = {0};
    survey_want(agent, SURVEY_EVERY_MS);
    const struct survey *s = cache_find(agent, &surveys, CACHE_NO_KEY);
    struct problem_set set = problem_set_copy(s->shown_at != 0 ? &s->set : &s->growing);
    (void)problem_set_add(&set, agent->name, own, agent_unix_ms(agent));
    problem_set_json(&set, &problems);
    rows->is_json = true;
    listing_open(rows, write_silent, out,
                 FIELDS(field_str("node", agent->name), field_uint("time_ms", agent_unix_ms(agent)), field_bool("ready", is_ready),
                        field_list("problems", &problems), field_uint("omitted", set.omitted),
                        field_bool("asking", survey_is_asking(agent)), LISTING_ROWS(rows, "silent")));
    mark_silent(agent, s, rows);
    problem_set_deinit(&set);
    text_deinit(&problems);
}
