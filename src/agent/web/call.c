/* SPDX-License-Identifier: MIT
 *
 * See web.h: the parameters of a request, its answer, and the operation that it waits for.
 */
#include "agent/web/web.h"

#include <stdarg.h>

/* An operation under way, and then its answer. */
struct web_later {
    struct op *op; /* NULL = it has ended */
    web_reply *reply;
    struct call call;
    struct http_request request;
    struct http_answer answer;
};

/* ---- parameters ---- */

bool call_is_reading(const struct call *call)
{
    return strcmp(call->request->method, "GET") == 0 || strcmp(call->request->method, "HEAD") == 0;
}

const char *call_parameter_at(const struct call *call, size_t position)
{
    return position < HTTP_ARGUMENTS ? call->request->arguments[position] : NULL;
}

const char *call_next(const struct call *call, const char *name, size_t *position)
{
    for (const char *given; (given = call_parameter_at(call, *position)) != NULL;) {
        size_t size = strlen(name);
        ++*position;
        if (strncmp(given, name, size) == 0 && (given[size] == '=' || given[size] == '\0')) {
            return given + size + (given[size] == '=');
        }
    }
    return NULL;
}

const char *call_argument(const struct call *call, const char *name)
{
    return call_next(call, name, &(size_t){0});
}

void call_text(const struct call *call, const char *name, const char **text)
{
    const char *value;
    for (size_t position = 0; (value = call_next(call, name, &position)) != NULL;) {
        *text = value;
    }
}

/* The header wins, because an EventSource repeats its first URL when it connects again. */
const char *call_last_id(const struct call *call)
{
    const char *last_id = call->request->last_event_id;
    if (last_id[0] == '\0') {
        call_text(call, "since", &last_id);
    }
    return last_id;
}

/* A single letter is no switch: it was meant as a key. */
void call_switch(struct call *call, const char *name, bool *is_on, const char *fault)
{
    const char *value = NULL;
    call_text(call, name, &value);
    if (value == NULL) {
        return;
    }

    if (value[0] == '\0' || strcmp(value, "yes") == 0 || strcmp(value, "on") == 0) {
        *is_on = true;
    } else if (strcmp(value, "no") == 0 || strcmp(value, "off") == 0) {
        *is_on = false;
    } else if ((value[0] > '9' && value[1] == '\0') || !switch_read(value, is_on)) {
        call->fault = fault;
    }
}

void call_number(struct call *call, const char *name, uint64_t least, uint64_t most, uint64_t *number, const char *fault)
{
    const char *value = NULL;
    call_text(call, name, &value);
    if (value != NULL) {
        size_t digits = strspn(value, "0123456789");
        *number = strtoull(value, NULL, 10);
        bool is_number = digits > 0 && value[digits] == '\0' && *number != UINT64_MAX;
        if (!is_number || *number < least || *number > most) {
            call->fault = fault;
        }
    }
}

void call_span(struct call *call, const char *name, int64_t least_ms, int64_t *ms, const char *fault)
{
    const char *value = NULL;
    call_text(call, name, &value);
    if (value != NULL && (!span_read(value, SPAN_UNIT_NEEDED, ms) || *ms < least_ms)) {
        call->fault = fault;
    }
}

void call_read_blocking(struct call *call)
{
    call->wait_ms = WEB_WAIT_MS;
    call_number(call, "index", 0, UINT64_MAX, &call->index, "index must be a number from the header X-Hearsay-Index");
    call_span(call, "wait", INT64_MIN, &call->wait_ms, "wait must be a time such as 30s or 5m");
}

/* ---- answers ---- */

void call_give(struct call *call)
{
    call->answer->status = 200;
    call->answer->size = call->body.size;
    call->answer->body = text_take(&call->body).data;
}

void call_fail(struct call *call, int status, const char *format, ...)
{
    char text[800];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);
    call->answer->type = call->listener->api.is_consul ? WEB_TEXT : NULL;

    const struct web_talk *talk = *call->request->memory;
    bool has_op = talk != NULL && talk->later != NULL; /* which counts its own failure */
    (has_op ? web_complain : web_turn_away)(call->answer, status, text);
}

bool call_refuses(struct call *call, struct op_result result)
{
    if (result.code != OP_OK) {
        call_fail(call, call->listener->api.statuses[result.code], "%s%s", result.text,
                  result.code == OP_NOT_KNOWN_YET ? ": try again, or ask another agent" : "");
    }
    return result.code != OP_OK;
}

bool call_has_fault(struct call *call)
{
    return call->fault != NULL && call_refuses(call, OP_ERROR(OP_INVALID, call->fault));
}

bool call_awaits_store(struct call *call)
{
    if (call->agent->holds_reads) {
        call->answer->wait_ms = HELD_READS_POLL_MS;
    }
    return call->agent->holds_reads;
}

bool call_lacks_room(struct call *call, size_t bytes)
{
    return bytes > call->request->room && call_refuses(call, OP_ERROR(OP_UNAVAILABLE, HTTP_CROWDED));
}

bool call_lacks_room_for_page(struct call *call, struct page page)
{
    struct hearsay_entry entry;
    while (call->request->room != SIZE_MAX && page.bytes <= call->request->room && ops_next_entry(call->agent, &page, &entry)) {
    }
    return call_lacks_room(call, page.bytes);
}

/* ---- operations ---- */

static void on_done(const struct op *op, struct op_result result)
{
    struct web_talk *talk = op->client;
    struct web_later *later = talk->later;
    later->op = NULL;
    later->reply(&later->call, result);
    text_deinit(&later->call.body);
    later->call.web->module->wake(talk->request);
}

struct op *call_op(struct call *call, web_reply *reply)
{
    struct web_talk *talk = web_talk(call, ABOUT_NOTHING, (struct hearsay_bytes){NULL, 0});
    struct web_later *later = talk->later = must(malloc(sizeof *later));
    *later = (struct web_later){op_begin(call->agent, on_done, talk, 0), reply, *call, *call->request, *call->answer};
    later->call.request = &later->request;
    later->call.answer = &later->answer;
    return later->op;
}

bool call_collect(struct call *call)
{
    const struct web_talk *talk = *call->request->memory;
    struct web_later *later = talk == NULL ? NULL : talk->later;
    if (later != NULL && later->op != NULL) { /* only a long wait ends when the client hangs up */
        call->answer->wait_ms = call->request->is_last_try ? WEB_WAIT_MOST_MS : WEB_CONFIRM_MS;
    } else if (later != NULL) {
        *call->answer = later->answer;
        later->answer.body = NULL;
    }
    return later != NULL;
}

void call_forget(void *context, void *memory)
{
    struct web_talk *talk = memory;
    if (talk->later != NULL && talk->later->op != NULL) {
        op_cancel(talk->later->op);
    }
    if (talk->later != NULL) {
        free(talk->later->answer.body);
        free(talk->later);
    }
    web_talk_free(((struct web_listener *)context)->web, talk);
}
