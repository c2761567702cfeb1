/* SPDX-License-Identifier: MIT
 *
 * See web.h: long lists (ops/listing.c) as streams. A slice is written when the client has taken the one before.
 */
#include "agent/web/web.h"

#define ROW_BYTES 200 /* few rows have less */

static void put_slice(struct call *call, struct web_list *list)
{
    if (list->write != NULL) {
        list->write(call->agent, &list->rows, &call->body);
    }
    for (struct row row; list->write == NULL && listing_next(call->agent, &list->rows, &row);) {
        list->put(call, &row);
    }
    list->last = call->body.data[call->body.size - 1];
    text_puts(&call->body, listing_is_over(&list->rows) ? list->end : "");
}

void web_list_put(struct web *web, struct web_talk *talk)
{
    struct call call = {.agent = web->agent, .name = talk->name, .body = web->chunk};
    bool is_begun = call.body.size > 0;
    text_put(&call.body, &talk->list.last, !is_begun); /* stands for what was sent, so that json_next knows */
    put_slice(&call, &talk->list);
    if (!is_begun) {
        call.body.data[0] = ' ';
    }
    web->chunk = call.body;
}

static enum http_next next_slice(struct web *web, struct web_talk *talk)
{
    if (listing_is_over(&talk->list.rows)) {
        return HTTP_END;
    }
    web_list_put(web, talk);
    return HTTP_CHUNK;
}

void web_list_give(struct call *call, struct web_list *list)
{
    bool has_room = !call_lacks_room(call, (size_t)list->rows.added * ROW_BYTES);
    if (has_room) {
        put_slice(call, list);
        call_give(call);
    }
    if (!has_room || listing_is_over(&list->rows)) {
        text_deinit(&list->rows.marks);
        return;
    }
    struct web_talk *talk = web_talk(call, ABOUT_NOTHING, bytes_of(NULL, 0));
    talk->list = *list;
    talk->name = call->name;
    talk->next_chunk = next_slice;
    call->answer->is_stream = true;
}
