/* SPDX-License-Identifier: MIT
 *
 * See verdicts.h.
 */
#include "agent/peers/verdicts.h"

#include "agent/peers/query.h"
#include "core/base/bytes.h"
#include "common/explain/recall.h"

#define VERDICTS 8
#define FRESH_MS 1000
#define RECORDS_MAX 2048 /* later answers are left out, so that judging stays short */

struct verdict {
    struct poll poll; /* first */
    struct recall recall;
    bool is_asking;
    uint64_t judged_at;
    char name[HEARSAY_NAME_MAX + 1], text[2048];
};

static void copy_text(char *out, size_t size, struct hearsay_bytes text)
{
    snprintf(out, size, "%.*s", (int)text.size, text.size == 0 ? "" : (const char *)text.data);
}

static void take_records(struct agent *agent, struct poll *poll, const struct hearsay_member *from, struct hearsay_bytes payload)
{
    struct verdict *v = (struct verdict *)poll;
    if (v->recall.count < RECORDS_MAX) {
        recall_add(&v->recall, v->name, bytes_of_string(from->name), payload, agent_unix_ms(agent));
    }
}

static void judge_records(struct agent *agent, struct poll *poll)
{
    struct verdict *v = (struct verdict *)poll;
    recall_finish(&v->recall, v->name);
    recall_verdict(&v->recall, v->name, v->text, sizeof v->text);
    recall_free(&v->recall);
    v->is_asking = false;
    v->judged_at = hearsay_uv_now(agent->uv);
    agent_changed(agent);
}

static void ask_members(struct agent *agent, struct verdict *v, const char *name)
{
    *v = (struct verdict){.poll = {.on_answer = take_records, .on_done = judge_records}, .recall.copy_text = copy_text, .is_asking = true};
    struct hearsay_member member;
    v->recall.is_silent = hearsay_find_member(agent->node, name, &member) && member.abilities != 0; /* Serf agents never answer */
    snprintf(v->name, sizeof v->name, "%s", name);
    struct hearsay_question question = {
        .name = RECALL_QUERY, .payload = bytes_of_string(name), .timeout_us = VERDICT_WAIT_MS * UINT64_C(1000)};
    hearsay_err err = poll_begin(agent, &v->poll, &question);
    if (err != HEARSAY_OK) {
        snprintf(v->text, sizeof v->text, "The other members cannot be asked: %s.", hearsay_err_text(err));
        v->is_asking = false;
    }
}

const char *verdicts_want(struct agent *agent, const char *name)
{
    struct verdict *unused = NULL;
    if (agent->verdicts == NULL) {
        agent->verdicts = must(calloc(VERDICTS, sizeof *agent->verdicts));
    }
    for (struct verdict *v = agent->verdicts; v < agent->verdicts + VERDICTS; v++) {
        if (strcmp(v->name, name) == 0 && (v->is_asking || agent_ago_ms(agent, v->judged_at) < FRESH_MS)) {
            return v->is_asking ? NULL : v->text;
        }
        if (!v->is_asking && (unused == NULL || v->judged_at < unused->judged_at)) {
            unused = v;
        }
    }
    if (unused != NULL) {
        ask_members(agent, unused, name);
    }
    return unused == NULL || unused->is_asking ? NULL : unused->text;
}

void verdicts_deinit(struct agent *agent)
{
    for (size_t i = 0; agent->verdicts != NULL && i < VERDICTS; i++) {
        if (agent->verdicts[i].is_asking) {
            recall_free(&agent->verdicts[i].recall);
        }
    }
    free(agent->verdicts);
    agent->verdicts = NULL;
}
