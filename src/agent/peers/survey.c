/* SPDX-License-Identifier: MIT
 *
 * See survey.h.
 */
#include "agent/peers/survey.h"

#include "agent/peers/documents.h"
#include "common/explain/problem_set.h"
#include "agent/peers/cache.h"

#define EACH_MEMBER_MS 10
#define PATIENCE_MS 1000 /* then a member counts as silent */

struct survey {
    struct cached cached; /* first */
    json_t *set;          /* of the last whole round, if that is recent */
    json_t *growing;      /* of the round under way, or NULL */
    json_t *answered_at;  /* by name, on the node's clock */
    uint64_t shown_at;    /* when the round of set began */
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
        json_decref(s->set);
        s->set = s->growing;
        s->shown_at = s->cached.asked_us;
        s->growing = NULL;
        cache_finish(agent, &s->cached);
    } else if (error == NULL && strcmp(member, agent->name) != 0 && problem_set_add(s->growing, member, list, agent_unix_ms(agent))) {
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
        json_decref(s->set);
        s->set = NULL;
        s->shown_at = 0;
    }
    s->answered_at = s->answered_at != NULL ? s->answered_at : must(json_object());
    forget_former_members(agent, s->answered_at);
    s->growing = must(json_object());
    documents_fetch_all(agent, "problems", take_list, agent);
    return HEARSAY_OK;
}

static void free_lists(struct cached *entry)
{
    struct survey *s = (struct survey *)entry;
    json_decref(s->set);
    json_decref(s->growing);
    json_decref(s->answered_at);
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

/* Members that should have answered. Serf agents keep no list, and a member that joined since was not asked. */
static json_t *list_silent(const struct agent *agent, const struct survey *s)
{
    json_t *silent = json_array();
    uint64_t asked_at = agent_ago_ms(agent, s->cached.asked_us) < PATIENCE_MS ? s->shown_at : s->cached.asked_us;
    struct hearsay_member m;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        uint64_t at = (uint64_t)json_integer_value(json_object_get(s->answered_at, m.name));
        bool is_expected =
            m.status == HEARSAY_SUSPECT || (m.status == HEARSAY_ALIVE && m.status_since_us < asked_at && (m.abilities != 0 || at != 0));
        if (!m.is_self && is_expected && at < asked_at) {
            uint64_t last_ms = at == 0 ? 0 : agent_unix_ms(agent) - agent_ago_ms(agent, at);
            json_array_append_new(silent, json_pack("{s:o, s:I}", "name", problem_set_name(m.name), "last_answer_ms", (json_int_t)last_ms));
        }
    }
    return silent;
}

void survey_json(struct agent *agent, struct text *out)
{
    struct text own = {0};
    survey_want(agent, SURVEY_EVERY_MS);
    const struct survey *s = cache_find(agent, &surveys, CACHE_NO_KEY);
    if (!documents_write(agent, "problems", &own)) {
        text_puts(&own, "{}");
    }
    json_t *root = must(json_loadb(own.data, own.size, 0, NULL)), *set = must(json_deep_copy(s->set != NULL ? s->set : s->growing));
    (void)problem_set_add(set, agent->name, text_bytes(&own), agent_unix_ms(agent));
    json_object_update_new(root, json_pack("{s:o, s:I, s:b, s:o}", "problems", problem_set_list(set), "omitted", problem_set_omitted(set),
                                           "asking", survey_is_asking(agent), "silent", list_silent(agent, s)));
    size_t size = json_dumpb(root, NULL, 0, JSON_COMPACT);
    (void)json_dumpb(root, text_extend(out, size), size, JSON_COMPACT);
    text_puts(out, "\n");
    json_decref(set);
    json_decref(root);
    text_deinit(&own);
}
