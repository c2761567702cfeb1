/* SPDX-License-Identifier: MIT
 *
 * See verdicts.h.
 */
#include "agent/peers/verdicts.h"

#include "common/explain/recall.h"
#include "agent/peers/cache.h"

#define VERDICTS 8
#define FRESH_MS 1000
#define RECORDS_MAX 2048 /* later answers are left out, so that judging stays short */

struct verdict {
    struct cached cached; /* first; the key is the name of the member */
    struct recall recall;
    char text[2048];
};

static void copy_text(char *out, size_t size, struct hearsay_bytes text)
{
    snprintf(out, size, "%.*s", (int)text.size, text.size == 0 ? "" : (const char *)text.data);
}

static void take_records(struct agent *agent, struct poll *poll, const struct hearsay_member *from, struct hearsay_bytes payload)
{
    struct verdict *v = (struct verdict *)poll;
    if (v->recall.count < RECORDS_MAX) {
        recall_add(&v->recall, v->cached.key.data, bytes_of_string(from->name), payload, agent_unix_ms(agent));
    }
}

static void free_records(struct cached *entry)
{
    struct verdict *v = (struct verdict *)entry;
    recall_free(&v->recall);
    v->recall = (struct recall){0};
}

static void judge_records(struct agent *agent, struct poll *poll)
{
    struct verdict *v = (struct verdict *)poll;
    recall_finish(&v->recall, v->cached.key.data);
    recall_verdict(&v->recall, v->cached.key.data, v->text, sizeof v->text);
    free_records(&v->cached);
    cache_finish(agent, &v->cached);
    agent_changed(agent);
}

static hearsay_err ask_members(struct agent *agent, struct cached *entry)
{
    struct hearsay_member member;
    bool can_answer = hearsay_find_member(agent->node, entry->key.data, &member) && member.abilities != 0; /* Serf agents never do */
    ((struct verdict *)entry)->recall = (struct recall){.copy_text = copy_text, .is_silent = can_answer};
    entry->poll = (struct poll){.on_answer = take_records, .on_done = judge_records};
    struct hearsay_question question = {
        .name = RECALL_QUERY, .payload = text_bytes(&entry->key), .timeout_us = VERDICT_WAIT_MS * UINT64_C(1000)};
    return poll_begin(agent, &entry->poll, &question);
}

const char *verdicts_want(struct agent *agent, const char *name)
{
    static const struct cache_kind kind = {sizeof(struct verdict), VERDICTS, ask_members, free_records};
    struct verdict *v = cache_get(agent, &kind, bytes_of_string(name), FRESH_MS);
    if (v != NULL && v->cached.error != HEARSAY_OK) {
        snprintf(v->text, sizeof v->text, "The other members cannot be asked: %s.", hearsay_err_text(v->cached.error));
    }
    return v == NULL || v->cached.is_asking ? NULL : v->text;
}
