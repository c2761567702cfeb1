/* SPDX-License-Identifier: MIT
 *
 * See web.h: lists of nodes and instances. Only their names are kept. A slice is written when the client has taken the one before, and
 * shows its rows as they are by then.
 */
#include "agent/web/web.h"

#include "agent/services/own.h"

/* In list->rest, followed by node and id with their NULs. */
struct mark {
    uint64_t change;
    double rtt;
};

void web_list_add(struct web_list *list, const char *node, const struct hearsay_service *service)
{
    text_put(&list->rest, &(struct mark){service->change, service->rtt}, sizeof(struct mark));
    text_put(&list->rest, node, strlen(node) + 1);
    text_put(&list->rest, service->id.data, service->id.size);
    text_put(&list->rest, "", 1);
}

/* False if it is gone. */
static bool next_row(const struct agent *agent, struct web_list *list, struct row *row)
{
    struct hearsay_service *s = &row->service;
    struct hearsay_entry entry;
    struct mark mark;
    const char *node = list->rest.data + list->sent + sizeof mark, *id = node + strlen(node) + 1;
    memcpy(&mark, list->rest.data + list->sent, sizeof mark);
    list->sent = (size_t)(id - list->rest.data) + strlen(id) + 1;
    if (node[0] == '\0') {
        return (row->own = registry_find(agent->registry, id)) != NULL;
    }
    bool is_there =
        hearsay_find_member(agent->node, node, &row->member) &&
        (id[0] == '\0' || (instances_entry(agent, node, bytes_of_string(id), &entry) && hearsay_service_decode(entry.value, s)));
    uint16_t port = s->address.port;
    s->address = s->address.size == 0 ? row->member.address : s->address;
    s->address.port = port;
    s->node = node;
    s->node_status = row->member.status;
    s->id = bytes_of_string(id);
    s->change = mark.change;
    s->rtt = mark.rtt;
    s->is_healthy = s->state <= HEARSAY_SERVICE_WARNING && (s->node_status == HEARSAY_ALIVE || s->node_status == HEARSAY_SUSPECT);
    return is_there;
}

static void put_slice(struct call *call, struct web_list *list)
{
    for (int i = 0; i < WEB_SLICE_ROWS && list->sent < list->rest.size; i++) {
        struct row row = {.distance = 0};
        if (next_row(call->agent, list, &row)) {
            list->put(call, &row);
        }
    }
    list->last = call->body.data[call->body.size - 1];
    text_puts(&call->body, list->sent == list->rest.size ? list->end : "");
}

static enum http_next next_slice(struct web *web, struct web_talk *talk)
{
    struct call call = {.agent = web->agent, .name = talk->name, .body = web->chunk};
    if (talk->list.sent == talk->list.rest.size) {
        return HTTP_END;
    }
    text_put(&call.body, &talk->list.last, 1); /* stands for what was sent, so that json_next knows */
    put_slice(&call, &talk->list);
    call.body.data[0] = ' ';
    web->chunk = call.body;
    return HTTP_CHUNK;
}

void web_list_give(struct call *call, struct web_list *list)
{
    put_slice(call, list);
    call_give(call);
    if (list->sent == list->rest.size) {
        text_deinit(&list->rest);
        return;
    }
    struct web_talk *talk = web_talk(call, ABOUT_NOTHING, bytes_of(NULL, 0));
    talk->list = *list;
    talk->name = call->name;
    talk->next_chunk = next_slice;
    call->answer->is_stream = true;
}
