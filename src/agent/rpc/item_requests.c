/* SPDX-License-Identifier: MIT
 *
 * See item_requests.h.
 */
#include "agent/rpc/item_requests.h"

#include "agent/items/spool.h"
#include "agent/peers/hearing.h"
#include "agent/peers/query.h"
#include "agent/rpc/fields.h"
#include "agent/rpc/pending.h"
#include "agent/rpc/records.h"

#include <hearsay/items_uv.h>

#define ITEM_QUERY "hearsay-item"
#define ID_DIGITS_LEAST 8
#define POLL_US 2000000

struct item_poll {
    struct poll poll; /* first */
    struct pending *pending;
    char id[HEARSAY_ITEM_ID_DIGITS + 1], name[256], from[256];
    uint64_t size, sent_ms;
    struct text answers;
    size_t count;
};

static void answer_chunk(void *pending, const char *error, const char *id)
{
    pending_reply(pending, error, error[0] == '\0' ? FIELDS(field_str("Item", id)) : NULL);
}

bool item_requests_send(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct spool_chunk chunk = {.client = session, .answer = answer_chunk};
    struct hearsay_bytes name = {NULL, 0};
    if (!BODY_READ(body, INTO("Name", &name), INTO("Size", &chunk.size), INTO("Offset", &chunk.offset), INTO("Data", &chunk.data))) {
        return false;
    }
    char *text = fields_string(name);
    chunk.name = strlen(text) == name.size ? text : "";
    chunk.user = pending_begin(session, seq);
    spool_put(session->agent, &chunk);
    free(text);
    return true;
}

/* ---- who has it ---- */

static bool find_item(const struct agent *agent, struct hearsay_bytes name, struct hearsay_item *item)
{
    bool may_be_id = name.size >= ID_DIGITS_LEAST && name.size <= HEARSAY_ITEM_ID_DIGITS;
    for (size_t position = 0; agent->items_bytes_max > 0 && hearsay_uv_next_item(agent->uv, &position, item);) {
        if (name.size == 0 || bytes_equal(name, bytes_of_string(item->name)) ||
            (may_be_id && memcmp(name.data, item->id, name.size) == 0)) {
            return true;
        }
    }
    return false;
}

static size_t answer_item_query(const struct agent *agent, struct hearsay_bytes id, uint8_t *out, size_t size)
{
    static const char *const states[] = {"fetching", "checking", "kept", "waiting", "rejected", "dropped"};
    struct writer w = writer_of(out, size);
    struct hearsay_item item;
    if (find_item(agent, id, &item)) {
        fields_write(
            &w, FIELDS(field_str("State", states[item.state]), field_uint("Bytes", item.stored_bytes), field_str("Problem", item.problem)));
    } else {
        fields_write(&w, FIELDS(field_str("State", agent->items_bytes_max > 0 ? "missing" : "off")));
    }
    return w.is_full ? 0 : w.size;
}

static void on_item_answer(struct agent *agent, struct poll *poll, const struct hearsay_member *from, struct hearsay_bytes payload)
{
    struct item_poll *p = (struct item_poll *)poll;
    struct hearsay_bytes state = {NULL, 0}, problem = state;
    uint64_t bytes = 0;
    (void)agent;
    if (BODY_READ(payload, INTO("State", &state), INTO("Bytes", &bytes), INTO("Problem", &problem))) {
        fields_put(&p->answers, FIELDS(field_str("Name", from->name), field_text("State", state),
                                       field_uint("Bytes", bytes < p->size ? bytes : p->size), field_text("Problem", problem)));
        p->count++;
    }
}

static void end_item_poll(struct item_poll *p, const char *error, const struct field *body)
{
    pending_reply(p->pending, error, body);
    text_deinit(&p->answers);
    free(p);
}

static void abandon_item_poll(struct query *query)
{
    end_item_poll((struct item_poll *)query, "the agent is stopping", NULL);
}

static void on_item_poll_done(struct agent *agent, struct poll *poll)
{
    struct item_poll *p = (struct item_poll *)poll;
    struct hearsay_member m;
    struct text members = {0};
    size_t count = 0;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        if (m.status == HEARSAY_ALIVE || m.status == HEARSAY_SUSPECT || m.status == HEARSAY_FAILED) {
            const char *state = m.status == HEARSAY_FAILED ? "failed" : (m.abilities & HEARSAY_CAN_ITEMS) != 0 ? "silent" : "unsupported";
            fields_put(&members, FIELDS(field_str("Name", m.name), field_str("State", state)));
            count++;
        }
    }
    end_item_poll(p, "",
                  FIELDS(field_str("Item", p->id), field_str("Name", p->name), field_str("From", p->from), field_uint("Size", p->size),
                         field_uint("AtMs", p->sent_ms), field_array("Members", count, text_bytes(&members)),
                         field_array("Answers", p->count, text_bytes(&p->answers))));
    text_deinit(&members);
}

bool item_requests_spread(struct session *session, uint64_t seq, struct hearsay_bytes name)
{
    struct agent *agent = session->agent;
    struct hearsay_item item;
    struct hearsay_hearing event;
    if (!find_item(agent, name, &item) ||
        (hearing_find(agent, name, 0, &event) && agent_unix_ms(agent) - agent_ago_ms(agent, event.at_us) > item.sent_ms)) {
        return false;
    }
    struct item_poll *p = must(malloc(sizeof *p));
    *p = (struct item_poll){.pending = pending_begin(session, seq), .size = item.size, .sent_ms = item.sent_ms};
    p->poll = (struct poll){.query.free = abandon_item_poll, .on_answer = on_item_answer, .on_done = on_item_poll_done};
    snprintf(p->id, sizeof p->id, "%s", item.id);
    snprintf(p->name, sizeof p->name, "%s", item.name);
    snprintf(p->from, sizeof p->from, "%s", item.from);
    hearsay_err err = poll_begin(agent, &p->poll,
                                 &(struct hearsay_question){.name = ITEM_QUERY, .payload = bytes_of_string(p->id), .timeout_us = POLL_US});
    if (err != HEARSAY_OK) {
        end_item_poll(p,
                      err == HEARSAY_ERR_PERSONALITY ? "a plain memberlist cluster cannot be asked who has an item: send with --no-wait"
                                                     : hearsay_err_text(err),
                      NULL);
    }
    return true;
}

void item_requests_open(struct agent *agent)
{
    spool_open(agent);
    agent_listen(agent, EVENT(HEARSAY_ITEM), records_item, agent);
    agent_serve(agent, ITEM_QUERY, answer_item_query);
}
