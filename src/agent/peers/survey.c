/* SPDX-License-Identifier: MIT
 *
 * See survey.h.
 */
#include "agent/peers/survey.h"

#include "agent/peers/documents.h"
#include "agent/peers/query.h"
#include "common/explain/problem_set.h"

#define EACH_MEMBER_MS 10
#define PATIENCE_MS 1000 /* then a member counts as silent */

struct survey {
    json_t *set;                 /* of the last whole round, if that is recent */
    json_t *growing;             /* of the round under way, or NULL */
    json_t *answered_at;         /* by name, on the node's clock */
    uint64_t began_at, shown_at; /* the newest round, and the round of set */
};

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
    struct survey *s = agent->survey;
    if (member == NULL) {
        json_decref(s->set);
        s->set = s->growing;
        s->shown_at = s->began_at;
        s->growing = NULL;
    } else if (error == NULL && strcmp(member, agent->name) != 0 && problem_set_add(s->growing, member, list, agent_unix_ms(agent))) {
        json_object_set_new_nocheck(s->answered_at, member, json_integer((json_int_t)hearsay_uv_now(agent->uv)));
    }
}

void survey_want(struct agent *agent, uint64_t age_ms)
{
    if (agent->survey == NULL) {
        agent->survey = must(calloc(1, sizeof *agent->survey));
        agent->survey->answered_at = must(json_object());
    }
    struct survey *s = agent->survey;
    uint64_t ago_ms = agent_ago_ms(agent, s->began_at), least_ms = (uint64_t)poll_population(agent) * EACH_MEMBER_MS;
    if (s->growing != NULL || (s->set != NULL && (ago_ms < age_ms || ago_ms < least_ms))) {
        return;
    }
    if (ago_ms > least_ms + UINT64_C(3) * SURVEY_EVERY_MS) {
        json_decref(s->set);
        s->set = NULL;
        s->shown_at = 0;
    }
    forget_former_members(agent, s->answered_at);
    s->began_at = hearsay_uv_now(agent->uv);
    s->growing = must(json_object());
    documents_fetch_all(agent, "problems", take_list, agent);
}

bool survey_is_asking(const struct agent *agent)
{
    return agent->survey != NULL && agent->survey->growing != NULL;
}

/* Members that should have answered. Serf agents keep no list, and a member that joined since was not asked. */
static json_t *list_silent(const struct agent *agent, const struct survey *s)
{
    json_t *silent = json_array();
    uint64_t asked_at = agent_ago_ms(agent, s->began_at) < PATIENCE_MS ? s->shown_at : s->began_at;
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
    const struct survey *s = agent->survey;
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

void survey_deinit(struct agent *agent)
{
    if (agent->survey != NULL) {
        json_decref(agent->survey->set);
        json_decref(agent->survey->growing);
        json_decref(agent->survey->answered_at);
        free(agent->survey);
        agent->survey = NULL;
    }
}
