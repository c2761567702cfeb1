/* SPDX-License-Identifier: MIT
 *
 * Refuses reliable messages, and answers `hearsay status` with an empty list of problems.
 */
#include "small/stand_ins.h"

#include "core/wire/direct_message.h"
#include "core/wire/msgpack.h"
#include "core/wire/query_names.h"

/* ---- messages ---- */

static bool refuse_frame(void *, struct turn *turn, uint32_t stream, const struct identity **, const struct hearsay_address *,
                         struct hearsay_bytes)
{
    uint8_t bytes[DIRECT_HEAD_MAX];
    struct writer w = writer_of(bytes, sizeof bytes);
    direct_message_encode(&w, true, &(struct direct_message){.flags = DIRECT_REFUSED | DIRECT_NEVER});
    links_send(turn, stream, writer_bytes(&w));

    turn->counters->drop_direct_refused++;
    return false;
}

static void forget_link(void *, struct turn *, uint32_t)
{
}

void stand_ins_refuse_messages(struct hearsay_node *node)
{
    links_listen(&node->turn, &(struct link_listener){.type = MESSAGE_DIRECT, .on_frame = refuse_frame, .on_closed = forget_link});
}

/* ---- the diagnosis; diagnosis/diagnosis.h has the layouts ---- */

static void answer_with_document(struct hearsay_node *node, const struct hearsay_event *query)
{
    struct reader r = reader_of(query->payload);
    bool is_known = msgpack_get_array(&r) >= 4 && msgpack_get_uint(&r, UINT64_MAX) == DOCUMENT_VERSION;
    bool has_it = msgpack_is(msgpack_get_raw(&r), "problems");
    msgpack_skip(&r);                                                    /* the stamp */
    if (!is_known || msgpack_get_uint(&r, UINT64_MAX) > 0 || r.is_bad) { /* there is only the first page */
        return;
    }

    uint8_t bytes[32];
    struct writer w = writer_of(bytes, sizeof bytes);
    msgpack_put_array(&w, 3);
    msgpack_put_uint(&w, DOCUMENT_VERSION);
    msgpack_put_uint(&w, has_it ? 1 : 0);
    msgpack_put_text(&w, has_it ? "{\"problems\":[]}" : "");
    (void)!hearsay_respond(node, node->turn.host_now, query->query, bytes, w.size);
}

bool stand_ins_take_query(struct hearsay_node *node, const struct hearsay_event *event)
{
    if (event->type != HEARSAY_QUERY || !node->options.diagnosis) {
        return false;
    }

    struct hearsay_bytes name = bytes_of_string(event->name);
    if (msgpack_is(name, DOCUMENT_QUERY)) {
        answer_with_document(node, event);
        return true;
    }
    return msgpack_is(name, RECALL_QUERY) || msgpack_is(name, HEARING_QUERY) || msgpack_is(name, VITALS_QUERY);
}
