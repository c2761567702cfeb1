/* SPDX-License-Identifier: MIT
 *
 * node/modules.h for the small core, which has membership, events and queries. A program that calls anything else fails to link.
 *
 * Other members still get answers in place of the missing modules. Otherwise they would wait, and then blame the network.
 */
#include "core/node/node.h"
#include "core/wire/direct_message.h"
#include "core/wire/msgpack.h"
#include "core/wire/query_names.h"

/* ---- reliable messages are refused with the reason ---- */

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

/* ---- `hearsay status` gets an empty list of problems; diagnosis/diagnosis.h has the layouts ---- */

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

/* Returns true for a query of the diagnosis, which the program does not get. */
static bool take_diagnosis_query(struct hearsay_node *node, const struct hearsay_event *event)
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

/* ---- the calls of modules.h ---- */

size_t modules_node_size(void)
{
    return sizeof(struct hearsay_node);
}

const char *modules_missing_option(const struct hearsay_options *options)
{
    return options->store ? "store" : options->items ? "items" : nullptr;
}

bool module_life_create(struct hearsay_node *node, const struct hearsay_options *)
{
    node->turn.is_small = true;
    links_listen(&node->turn, &(struct link_listener){.type = MESSAGE_DIRECT, .on_frame = refuse_frame, .on_closed = forget_link});
    return true;
}

void modules_on_part(struct hearsay_node *node, const struct arrival *, const struct part *)
{
    node->counters.drop_unknown_type++;
}

hearsay_err modules_restore_large_event(struct hearsay_node *, const struct serf_user_event *, const struct serf_stamp *)
{
    return HEARSAY_ERR_OPTION;
}

bool hearsay_next_output(struct hearsay_node *node, struct hearsay_output *output)
{
    while (node_next_output(node, output)) {
        if (output->type != HEARSAY_NOTIFY || !take_diagnosis_query(node, &output->event)) {
            return true;
        }
    }
    return false;
}

/* ---- nothing to do ---- */

/* clang-format off */
bool module_life_start(struct hearsay_node *) { return true; }
void module_life_destroy(struct hearsay_node *) {}
void modules_on_timer(struct hearsay_node *, struct timer *) {}
void modules_on_large_ids(struct hearsay_node *, uint32_t, struct hearsay_bytes) {}
void modules_on_wall_clock(struct hearsay_node *, uint64_t) {}
void modules_on_resumed(struct hearsay_node *, uint64_t) {}
void modules_before_member(struct hearsay_node *, uint32_t, enum member_change) {}
void modules_after_member(struct hearsay_node *, uint32_t, enum member_change, const struct hearsay_cause *) {}
void modules_on_able(struct hearsay_node *, uint32_t, uint32_t, uint32_t) {}
void modules_on_drop(struct hearsay_node *, uint32_t) {}
void modules_on_waking(struct hearsay_node *) {}
void modules_on_name_regained(struct hearsay_node *) {}
bool modules_hold_data(const struct hearsay_node *) { return false; }
bool modules_have_only_loaded(const struct hearsay_node *) { return false; }
bool modules_delay_leave(struct hearsay_node *) { return false; }
bool modules_use_hubs(const struct hearsay_node *) { return false; }
void modules_before_readiness(struct hearsay_node *) {}
const char *modules_why_unready(const struct hearsay_node *) { return nullptr; }
void modules_after_readiness(struct hearsay_node *, bool) {}
/* clang-format on */
