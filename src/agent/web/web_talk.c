/* SPDX-License-Identifier: MIT
 *
 * What all routes use: answers, and memory for requests that wait or stream. See web.h.
 */
#include "agent/web/web.h"

#include <ctype.h>
#include <inttypes.h>

#define TOPICS 8192u

void web_give(struct http_answer *answer, int status, struct text *body)
{
    answer->status = status;
    answer->body = body->data;
    answer->size = body->size;
}

void web_complain(struct http_answer *answer, int status, const char *what)
{
    struct text body = {0};
    if (answer->type == NULL) {
        json_line(&body, FIELDS(field_str("error", what)));
    } else {
        text_puts(&body, what);
    }
    web_give(answer, status, &body);
}

/* FNV-1a, because one pass over a key gives the topics of all its prefixes. */
static uint64_t extend(uint64_t topic, uint8_t byte)
{
    return (topic ^ byte) * UINT64_C(1099511628211);
}

uint64_t web_topic(enum web_subject subject, struct hearsay_bytes name)
{
    uint64_t topic = extend(UINT64_C(14695981039346656037), (uint8_t)subject);
    for (size_t i = 0; i < name.size; i++) {
        topic = extend(topic, subject == ABOUT_SERVICE ? (uint8_t)tolower(name.data[i]) : name.data[i]);
    }
    return topic;
}

struct web_talk *web_next_talk(const struct web *web, uint64_t topic, const struct web_talk *previous)
{
    struct web_talk *talk = previous != NULL ? previous->next : web->topics == NULL ? NULL : web->topics[topic % TOPICS];
    while (talk != NULL && talk->topic != topic) {
        talk = talk->next;
    }
    return talk;
}

static void wake(struct web *web, struct web_talk *talk)
{
    if (talk->is_caught_up) { /* the changes of other keys must not leave a stream behind */
        talk->number = talk->number > web->change ? talk->number : web->change;
        talk->is_caught_up = false;
    }
    web->module->wake(talk->request);
}

void web_wake(struct web *web, uint64_t topic)
{
    for (struct web_talk *talk = NULL; (talk = web_next_talk(web, topic, talk)) != NULL;) {
        wake(web, talk);
    }
}

void web_wake_keys(struct web *web)
{
    struct hearsay_entry entry;
    struct hearsay_bytes all = {NULL, 0};
    enum hearsay_change found = HEARSAY_CHANGE_NONE;
    uint64_t number = web->change;
    while (web->waiting > 0 && (found = hearsay_next_change(web->agent->node, all, &number, &entry)) == HEARSAY_CHANGE_FOUND) {
        uint64_t prefix = web_topic(ABOUT_PREFIX, all);
        web_wake(web, prefix);
        for (size_t i = 0; i < entry.key.size; i++) {
            web_wake(web, prefix = extend(prefix, entry.key.data[i]));
        }
        web_wake(web, web_topic(ABOUT_KEY, entry.key));
    }
    for (size_t i = 0; found == HEARSAY_CHANGE_TOO_OLD && i < TOPICS; i++) {
        for (struct web_talk *talk = web->topics[i]; talk != NULL; talk = talk->next) {
            wake(web, talk);
        }
    }
    web->change = number;
}

struct web_talk *web_talk_about(struct web *web, const struct http_request *request, enum talk_kind kind, uint64_t topic,
                                struct http_answer *answer)
{
    if (kind != TALK_WISH && web->waiting >= web->waiting_most) {
        char error[200];
        snprintf(error, sizeof error,
                 "%u requests are waiting already: try again later, ask another agent, or raise its limit of open files", web->waiting);
        web_complain(answer, 503, error);
        return NULL;
    }
    web->topics = web->topics != NULL ? web->topics : must(calloc(TOPICS, sizeof(struct web_talk *)));
    web->change = web->waiting > 0 ? web->change : web_newest_change(web);
    struct web_talk *talk = must(malloc(sizeof *talk)), **list = &web->topics[topic % TOPICS];
    *talk = (struct web_talk){.next = *list, .here = list, .request = request->talk, .topic = topic, .kind = kind};
    if (talk->next != NULL) {
        talk->next->here = &talk->next;
    }
    *list = talk;
    web->waiting += kind != TALK_WISH;
    *request->memory = talk;
    return talk;
}

struct web_talk *web_talk(struct web *web, const struct http_request *request, enum talk_kind kind, struct http_answer *answer)
{
    return web_talk_about(web, request, kind, web_topic(ABOUT_AGENT, (struct hearsay_bytes){NULL, 0}), answer);
}

uint64_t web_newest_change(const struct web *web)
{
    struct hearsay_store_stats stats;
    hearsay_get_store_stats(web->agent->node, &stats);
    return stats.change;
}

void web_forget(void *context, void *memory)
{
    struct web *web = ((struct web_listener *)context)->web;
    struct web_talk *talk = memory;
    *talk->here = talk->next;
    if (talk->next != NULL) {
        talk->next->here = talk->here;
    }
    web->waiting -= talk->kind != TALK_WISH;
    text_deinit(&talk->prefix);
    text_deinit(&talk->after);
    text_deinit(&talk->node);
    free(talk);
}

void web_follow(struct web *web, const struct http_request *request, enum talk_kind kind, uint64_t topic, struct http_answer *answer)
{
    struct web_talk *talk = web_talk_about(web, request, kind, topic, answer);
    if (talk == NULL) {
        return;
    }
    answer->status = 200;
    answer->type = "text/event-stream";
    answer->is_stream = true;
    talk->is_resumed = kind == TALK_CHANGES && sscanf(request->last_event_id, "%" SCNu64, &talk->number) == 1;
}

const char *web_parameter(const struct http_request *request, const char *name)
{
    size_t size = strlen(name);
    for (size_t i = 0; i < HTTP_ARGUMENTS && request->arguments[i] != NULL; i++) {
        const char *given = request->arguments[i];
        if (strncmp(given, name, size) == 0 && (given[size] == '=' || given[size] == '\0')) {
            return given + size + (given[size] == '=');
        }
    }
    return NULL;
}
