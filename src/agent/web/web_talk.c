/* SPDX-License-Identifier: MIT
 *
 * What all routes use: answers, and memory for requests that wait or stream. See web.h.
 */
#include "agent/web/web.h"

#include <inttypes.h>

#define WAITING_MOST 192u /* streams and blocking reads: the rest of the connections stays for short requests */

void web_give(struct http_answer *answer, int status, struct text *body)
{
    answer->status = status;
    answer->body = body->data;
    answer->size = body->size;
}

void web_complain(struct http_answer *answer, int status, const char *what)
{
    struct text body = {0};
    json_line(&body, FIELDS(field_str("error", what)));
    web_give(answer, status, &body);
}

struct web_talk *web_talk(struct web *web, const struct http_request *request, int kind, struct http_answer *answer)
{
    if (kind != TALK_WISH && web->waiting >= WAITING_MOST) {
        web_complain(answer, 503, "too many requests are waiting: try again later, or ask another agent");
        return NULL;
    }
    struct web_talk *talk = must(calloc(1, sizeof *talk));
    talk->kind = kind;
    talk->next = web->talks;
    talk->here = &web->talks;
    if (talk->next != NULL) {
        talk->next->here = &talk->next;
    }
    web->talks = talk;
    web->waiting += kind != TALK_WISH;
    *request->memory = talk;
    return talk;
}

void web_forget(void *context, void *memory)
{
    struct web *web = context;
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

void web_follow(struct web *web, const struct http_request *request, int kind, struct http_answer *answer)
{
    struct web_talk *talk = web_talk(web, request, kind, answer);
    if (talk == NULL) {
        return;
    }
    answer->status = 200;
    answer->type = "text/event-stream";
    answer->is_stream = true;
    talk->is_resumed = kind == TALK_CHANGES && sscanf(request->last_event_id, "%" SCNu64, &talk->number) == 1;
}
