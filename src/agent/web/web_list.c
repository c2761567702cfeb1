/* SPDX-License-Identifier: MIT
 *
 * See web.h: long lists (base/listing.h) as streams. A slice is written when the client has taken the one before.
 */
#include "agent/web/web.h"

#define ROW_BYTES 200 /* few rows have less */

static void put_slice(struct call *call, struct web_list *list)
{
    for (struct row row; list->put != NULL && ops_next_row(call->agent, &list->rows, &call->body, &row);) {
        list->put(call, &row);
    }
    (void)listing_write(call->agent, &list->rows, &call->body);
    list->last = call->body.data[call->body.size - 1];
}

void web_list_put(struct web *web, struct web_talk *talk)
{
    struct call call = {.agent = web->agent, .name = talk->list->name, .body = web->chunk};
    bool is_begun = call.body.size > 0;
    text_put(&call.body, &talk->list->last, !is_begun); /* stands for what was sent, so that json_next knows */
    put_slice(&call, talk->list);
    if (!is_begun) {
        call.body.data[0] = ' ';
    }
    web->chunk = call.body;
}

static enum http_next next_slice(struct web *web, struct web_talk *talk)
{
    if (listing_is_over(&talk->list->rows)) {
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
        listing_deinit(&list->rows);
        return;
    }

    struct web_talk *talk = web_talk(call, ABOUT_NOTHING, bytes_of(NULL, 0));
    talk->list = memcpy(must(malloc(sizeof *list)), list, sizeof *list);
    talk->list->name = call->name;
    talk->next_chunk = next_slice;
    call->answer->is_stream = true;
    call->answer->kept = list->rows.marks.size;
}
