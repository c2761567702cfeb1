/* SPDX-License-Identifier: MIT
 *
 * A client answers queries for this member. It follows the queries of one name at GET /v1/queries/NAME, and sends each answer to
 * POST /v1/answers/NAME. Queries belong to the agent and not to a stream. So all subscribers see each of them, the first answer counts, and
 * a subscriber that stalls holds nothing but its place in the list.
 */
#include "agent/web/web.h"

#include "agent/ops/offers.h"

/* ---- open queries ---- */

void web_keep_offer(void *part, const struct hearsay_event *event)
{
    struct web *web = part;
    bool is_kept_by_node = event->query != 0;
    if (!is_kept_by_node || bytes_begin_with(bytes_of_string(event->name), WEB_RESERVED_QUERIES)) {
        return;
    }

    struct offer *offer = offers_create(&web->offers, event, event->query, hearsay_uv_now(web->agent->uv));
    const char *id = web_write_id(web, offer->number, (char[WEB_ID_SIZE]){});
    text_puts(&offer->name, event->name);
    json_open(&offer->fields, FIELDS(field_str("id", id), field_str("name", event->name), field_str("from", event->from),
                                     field_base64("payload", event->payload)));
    LINKED_APPEND(web->offers, offer);

    web_wake(web, web_topic(ABOUT_QUERY, bytes_of_string(event->name)));
}

/* ---- following them ---- */

static enum http_next next_offer(struct web *web, struct web_talk *talk)
{
    uint64_t now = hearsay_uv_now(web->agent->uv);
    for (const struct offer *offer = web->offers; offer != NULL; offer = offer->next) {
        bool is_news = offer->number > talk->watch.number && offer->until_us > now;
        if (is_news && strcmp(offer->name.data, talk->watch.name.data) == 0) {
            talk->watch.number = offer->number;
            text_printf(&web->chunk, "id: %s\ndata: %s", web_write_id(web, offer->number, (char[WEB_ID_SIZE]){}), offer->fields.data);
            json_add(&web->chunk, FIELDS(field_uint("left_ms", (offer->until_us - now) / 1000)));
            text_puts(&web->chunk, "}\n\n");
            return HTTP_CHUNK;
        }
    }
    return HTTP_NOTHING;
}

/* The number of the last query that the client must not get. A new stream gets no earlier query, or one that makes its subscriber restart
 * would do so again and again. */
static uint64_t find_start(const struct web *web, const char *last_id)
{
    if (last_id[0] == '\0') {
        return web->offers == NULL ? 0 : web->offers->previous->number;
    }
    uint64_t number;
    return web_read_id(web, last_id, &number) ? number : 0;
}

void web_follow_queries(struct call *call)
{
    if (web_refuses_name(call, WEB_RESERVED_QUERIES)) {
        return;
    }
    (void)web_follow_name(call, ABOUT_QUERY, find_start(call->web, call_last_id(call)), next_offer);
}

/* ---- answering them ---- */

/* The node numbers the queries of all names together, from 1 in each run. Without the name, a right to one query would answer another.
 * Without the run in the id, a late answer could hit a new query after a restart. */
static const struct offer *find_offer(const struct web *web, const char *name, const char *id)
{
    for (const struct offer *offer = web->offers; offer != NULL; offer = offer->next) {
        if (strcmp(offer->name.data, name) == 0 && strcmp(web_write_id(web, offer->number, (char[WEB_ID_SIZE]){}), id) == 0) {
            return offer;
        }
    }
    return NULL;
}

/* The operation's own texts are Serf's, and name no remedy. */
static void reply_responded(struct call *call, struct op_result result)
{
    if (result.code == OP_NOT_FOUND) {
        call_fail(call, 404, "no query of this name and id is open: answer within its left_ms, and before the agent restarts");
    } else if (result.code == OP_CONFLICT) {
        call_fail(call, 409, "this member has answered already, through another client or a handler: go on with the next query");
    } else if (result.code == OP_TOO_LARGE) {
        call_fail(call, 413, "the answer exceeds %u bytes, with its header: send a shorter one, or raise query_response_size_limit",
                  call->agent->response_bytes_max);
    } else {
        web_reply_done(call, result);
    }
}

void web_respond(struct call *call)
{
    const char *id = "";
    call_text(call, "id", &id);
    if (id[0] == '\0') {
        call->fault = "id is missing: give the one that came with the query from GET /v1/queries/NAME";
    }
    if (web_refuses_name(call, WEB_RESERVED_QUERIES) || call_has_fault(call)) {
        return;
    }

    const struct offer *offer = find_offer(call->web, call->name, id);
    ops_respond(offer == NULL ? NULL : &offer->query, call->request->body, call_op(call, reply_responded));
}
