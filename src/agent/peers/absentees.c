/* SPDX-License-Identifier: MIT
 *
 * See absentees.h.
 */
#include "agent/peers/absentees.h"

#include "agent/base/fields.h"
#include "core/wire/msgpack.h"

enum reason { MISSING, SILENT, FAILED, RESTARTED, JOINED, UNKNOWN, REASONS };

static const char *const words[REASONS] = {"missing", "silent", "failed", "restarted", "joined", "unknown"};

/* ---- noting ---- */

void absentees_note(struct acquaintances *known, const struct hearsay_event *event, int64_t now_us)
{
    bool is_meeting = event->type == HEARSAY_MEMBER_JOIN || event->type == HEARSAY_MEMBER_LEARNED;
    const char *name = event->member.name;

    if (is_meeting && !event->member.is_self && json_object_get(known->met, name) == nullptr) {
        if (known->met == nullptr) {
            *known = (struct acquaintances){must(json_object()), must(json_object()), now_us};
        }
        json_object_set_new_nocheck(known->met, name, json_integer(now_us));
    } else if (event->type == HEARSAY_MEMBER_RESTART) {
        json_object_set_new_nocheck(known->restarted, name, json_integer(now_us));
    } else if (event->type == HEARSAY_MEMBER_REAP) {
        json_object_del(known->met, name);
        json_object_del(known->restarted, name);
    }
}

void absentees_forget(struct acquaintances *known)
{
    json_decref(known->met);
    json_decref(known->restarted);
    *known = (struct acquaintances){};
}

/* ---- judging ---- */

void absentees_add(struct absentees *a, const char *name, bool has_heard)
{
    if (a->answers == nullptr) {
        a->answers = must(json_object());
    }
    json_object_set_new_nocheck(a->answers, name, json_boolean(has_heard));
}

static bool is_later(const json_t *times, const char *name, int64_t at_us)
{
    const json_t *time = json_object_get(times, name);
    return time != nullptr && json_integer_value(time) > at_us;
}

/* An agent that came after the event does not know who was a member then, or who has restarted since. */
static enum reason reason_of(const struct acquaintances *known, const struct hearsay_member *member, bool has_answered, int64_t sent_us,
                             bool is_witness)
{
    if (is_witness && is_later(known->met, member->name, sent_us)) {
        return JOINED;
    }
    if (is_later(known->restarted, member->name, sent_us)) {
        return RESTARTED;
    }
    if (!has_answered) {
        return member->status == HEARSAY_FAILED ? FAILED : SILENT;
    }
    return is_witness ? MISSING : UNKNOWN;
}

static void add_name(struct text *names, const char *name)
{
    uint8_t room[HEARSAY_NAME_MAX + 8];
    struct writer w = writer_of(room, sizeof room);
    msgpack_put_text(&w, name);
    text_put(names, room, w.size);
}

void absentees_finish(struct absentees *a, const struct agent *agent, const struct acquaintances *known, const struct spread *spread)
{
    bool is_sender = spread->has_origin && strcmp(spread->nodes[0].name, agent->name) == 0;
    bool is_witness = is_sender || known->first_met_us <= spread->began_at_us;
    struct text names[REASONS] = {};
    size_t counts[REASONS] = {};

    struct hearsay_member member;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &member);) {
        const json_t *answer = json_object_get(a->answers, member.name);
        if (!json_is_true(answer) && member.status != HEARSAY_LEFT) {
            enum reason reason = reason_of(known, &member, answer != nullptr, spread->began_at_us, is_witness);
            add_name(&names[reason], member.name);
            counts[reason]++;
            a->excused += answer != nullptr && reason != MISSING;
        }
    }

    struct field fields[REASONS + 1] = {[REASONS] = {.kind = FIELD_END}};
    for (size_t i = 0; i < REASONS; i++) {
        fields[i] = field_array(words[i], counts[i], text_bytes(&names[i]));
    }
    fields_put(&a->reasons, fields);

    for (size_t i = 0; i < REASONS; i++) {
        text_deinit(&names[i]);
    }
    json_decref(a->answers);
    a->answers = nullptr;
}

void absentees_clear(struct absentees *a)
{
    json_decref(a->answers);
    text_deinit(&a->reasons);
    *a = (struct absentees){};
}
