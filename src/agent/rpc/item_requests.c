/* SPDX-License-Identifier: MIT
 *
 * RPC requests about items, and the part of `spread` that asks all members how far they are. doc/items-wire.md has the fields.
 */
#include "agent/rpc/requests.h"

#include "agent/items/spool.h"
#include "core/diagnosis/diagnosis.h"
#include "agent/peers/query.h"
#include "agent/base/fields.h"

#include <hearsay/items_uv.h>

#define NO_FOLDER "the agent keeps no items: start it with --items-dir FOLDER"
#define NO_ITEM "the agent knows no such item: see `hearsay items`"
#define ID_DIGITS_LEAST 8
#define POLL_US 2000000

struct item_poll {
    struct poll poll; /* first */
    struct op *op;
    char id[HEARSAY_ITEM_ID_DIGITS + 1], name[256], from[256], tags[256];
    bool is_withdrawal;
    struct words acks;
    uint64_t size, sent_ms;
    struct text answers;
    size_t count;
};

static void answer_chunk(void *op, const char *error, const char *id)
{
    op_finish(op, error[0] == '\0' ? OP_SUCCESS(FIELDS(field_str("Item", id))) : OP_ERROR(OP_FAILED, error));
}

static void answer_with_warning(void *op, const char *error, const char *id)
{
    static const char warning[] = "an earlier version was sent with --keep, but this one will expire; send it with --keep to keep it";
    op_finish(op, error[0] == '\0' ? OP_SUCCESS(FIELDS(field_str("Item", id), field_str("Warning", warning))) : OP_ERROR(OP_FAILED, error));
}

/* Different tags may choose the same node, so every kept version counts, back to the last one that is for all these nodes. */
static bool ends_keeping(struct hearsay_uv *uv, const struct spool_chunk *chunk)
{
    struct hearsay_item item;
    struct hearsay_item_details d;
    for (size_t position = 0; !chunk->keeps && hearsay_uv_next_item(uv, &position, &item);) {
        if (strcmp(item.name, chunk->name) == 0 && hearsay_uv_item_details(uv, item.id, &d) &&
            (d.keeps || d.tags[0] == '\0' || strcmp(d.tags, chunk->tags) == 0)) {
            return d.keeps;
        }
    }
    return false;
}

bool item_requests_send(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct spool_chunk chunk = {.client = session};
    struct hearsay_bytes name = {NULL, 0}, tags = name;
    if (!BODY_READ(body, INTO("Name", &name), INTO("Size", &chunk.size), INTO("Offset", &chunk.offset), INTO("Data", &chunk.data),
                   INTO("Keep", &chunk.keeps), INTO("Tags", &tags), INTO("Private", &chunk.is_private))) {
        return false;
    }
    const char *text = session_string(session, name), *lines = session_string(session, tags);
    chunk.tags = strlen(lines) == tags.size ? lines : "=";
    chunk.name = strlen(text) == name.size ? text : "";
    chunk.answer = chunk.offset == 0 && ends_keeping(session->agent->uv, &chunk) ? answer_with_warning : answer_chunk;
    chunk.user = session_op(session, seq, session_end_with_fields);
    spool_put(session->agent, &chunk);
    return true;
}

bool item_requests_withdraw(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0};
    char id[HEARSAY_ITEM_ID_DIGITS + 1] = "";
    if (!BODY_READ(body, INTO("Name", &name))) {
        return false;
    }
    const char *text = session_string(session, name);
    hearsay_err err = hearsay_uv_withdraw_item(session->agent->uv, strlen(text) == name.size ? text : "", id);
    const char *error = err == HEARSAY_ERR_ITEMS_OFF ? NO_FOLDER : err == HEARSAY_ERR_UNKNOWN_ITEM ? NO_ITEM : hearsay_err_text(err);
    answer_chunk(session_op(session, seq, session_end_with_fields), err == HEARSAY_OK ? "" : error, id);
    return true;
}

static const char *state_of_item(const struct hearsay_item *item, const struct hearsay_item_details *details)
{
    static const char *const states[] = {"fetching", "checking", "kept", "waiting", "rejected", "dropped"};
    if (details->is_for_others && item->state == HEARSAY_ITEM_IS_DROPPED && item->stored_bytes > 0) {
        return "skipped";
    }
    return details->is_withdrawal && item->state == HEARSAY_ITEM_IS_KEPT ? "withdrawn" : states[item->state];
}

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

/* A mark has the id and the position of an item, where another may stand by now. */
static void write_items(struct agent *agent, struct listing *rows, struct text *out)
{
    static const char *const installs[] = {"done", "running", "failed", "no-handler"};
    struct hearsay_item item;
    struct hearsay_item_details d;
    size_t position;
    for (const char *id; (id = listing_next(rows, out, &position)) != NULL;) {
        bool is_in_place = hearsay_uv_next_item(agent->uv, &position, &item) && strcmp(item.id, id) == 0;
        if ((is_in_place || find_item(agent, bytes_of_string(id), &item)) && hearsay_uv_item_details(agent->uv, id, &d)) {
            bool is_kept = item.state == HEARSAY_ITEM_IS_KEPT;
            listing_put(rows, out,
                        FIELDS(field_str("Item", item.id), field_str("Name", item.name), field_str("From", item.from),
                               field_uint("Size", item.size), field_uint("AtMs", item.sent_ms), field_bool("Keep", d.keeps),
                               field_str("Tags", d.tags), field_str("State", state_of_item(&item, &d)),
                               field_str("Install", is_kept && !d.is_withdrawal ? installs[d.install] : "none"),
                               field_str("Problem", is_kept ? d.failure : item.problem)));
        }
    }
}

void item_requests_list(struct session *session, uint64_t seq)
{
    struct hearsay_item item;
    uint64_t time_ms;
    if (session->agent->items_bytes_max == 0) {
        session_reply(session, seq, NO_FOLDER);
        return;
    }
    struct session_list *list = session_list(session, seq, session_answer_rows);
    (void)hearsay_item_time(session->agent->node, hearsay_uv_now(session->agent->uv), &time_ms);
    listing_open(&list->rows, write_items, &list->body, FIELDS(field_uint("TimeMs", time_ms), LISTING_ROWS(&list->rows, "Items")));
    for (size_t position = 0; hearsay_uv_next_item(session->agent->uv, &position, &item);) {
        listing_mark(&list->rows, item.id, &(size_t){position - 1}, sizeof position);
    }
}

/* ---- who has it ---- */

static void on_item_answer(struct agent *agent, struct poll *poll, const struct hearsay_member *from, struct hearsay_bytes payload)
{
    struct item_poll *p = (struct item_poll *)poll;
    struct hearsay_bytes state = {NULL, 0}, problem = state, install = state;
    uint64_t bytes = 0;
    (void)agent;
    if (!hearsay_item_is_for(p->tags, from) ||
        !BODY_READ(payload, INTO("State", &state), INTO("Bytes", &bytes), INTO("Problem", &problem), INTO("Install", &install))) {
        return;
    }
    if (install.size == 0 && (p->is_withdrawal || p->tags[0] != '\0') && bytes_equal(state, bytes_of_string("missing"))) {
        state = bytes_of_string("outdated"); /* agents of 0.2.0 answer without Install, and never hear of such an item */
    }
    fields_put(&p->answers, FIELDS(field_str("Name", from->name), field_text("State", state), field_text("Install", install),
                                   field_uint("Bytes", bytes < p->size ? bytes : p->size), field_text("Problem", problem)));
    p->count++;
}

static void end_item_poll(struct item_poll *p, const char *error, const struct field *body)
{
    op_finish(p->op, body != NULL ? OP_SUCCESS(body) : OP_ERROR(OP_FAILED, error));
    text_deinit(&p->answers);
    lists_free_words(&p->acks);
    free(p);
}

static void abandon_item_poll(struct query *query)
{
    end_item_poll((struct item_poll *)query, "the agent is stopping", NULL);
}

static void on_ack(struct poll *poll, const char *from)
{
    lists_add_word(&((struct item_poll *)poll)->acks, from);
}

/* A member whose abilities we have not learned may have crashed. Only its ack shows that it lives and does not know the query. */
static const char *state_without_answer(const struct item_poll *p, const struct hearsay_member *m)
{
    if (!hearsay_item_is_for(p->tags, m)) {
        return "skipped";
    }
    if (m->status == HEARSAY_FAILED) {
        return "failed";
    }
    bool has_acked = p->acks.count > 0 && bsearch(&m->name, p->acks.at, p->acks.count, sizeof *p->acks.at, lists_compare_names) != NULL;
    return has_acked && (m->abilities & HEARSAY_CAN_ITEMS) == 0 ? "unsupported" : "silent";
}

static bool lacked_answers; /* in the last poll; then the next one asks for relays */

static void on_item_poll_done(struct agent *agent, struct poll *poll)
{
    struct item_poll *p = (struct item_poll *)poll;
    struct hearsay_member m;
    struct text members = {0}, left = {0};
    size_t count = 0, left_count = 0;
    lists_sort_words(&p->acks);
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        if (m.status == HEARSAY_ALIVE || m.status == HEARSAY_SUSPECT || m.status == HEARSAY_FAILED) {
            fields_put(&members, FIELDS(field_str("Name", m.name), field_str("State", state_without_answer(p, &m))));
            count++;
        } else if (hearsay_item_is_for(p->tags, &m)) {
            fields_put(&left, FIELDS(field_str("Name", m.name), field_str("State", "left")));
            left_count++;
        }
    }
    lacked_answers = poll->answers < poll_population(agent);
    end_item_poll(p, "",
                  FIELDS(field_str("Item", p->id), field_str("Name", p->name), field_str("From", p->from), field_uint("Size", p->size),
                         field_uint("AtMs", p->sent_ms), field_bool("Withdrawal", p->is_withdrawal),
                         field_bool("Joining", ops_gap(agent, NEED_MEMBERS) != NULL), field_array("Members", count, text_bytes(&members)),
                         field_array("Answers", p->count, text_bytes(&p->answers)), field_array("Left", left_count, text_bytes(&left))));
    text_deinit(&left);
    text_deinit(&members);
}

static bool may_all_answer(const struct agent *agent)
{
    struct hearsay_member m;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &m);) {
        if (poll_is_living(&m) && (m.abilities & HEARSAY_CAN_ITEMS) == 0) {
            return false;
        }
    }
    return true;
}

static void poll_members(struct session *session, uint64_t seq, const struct hearsay_item *item, bool retries)
{
    struct agent *agent = session->agent;
    struct hearsay_item_details details = {.tags = ""};
    char payload[HEARSAY_ITEM_ID_DIGITS + 8];
    if (session_refuses_poll(session, seq)) {
        return;
    }
    (void)hearsay_uv_item_details(agent->uv, item->id, &details);
    struct item_poll *p = must(malloc(sizeof *p));
    *p = (struct item_poll){.op = session_op(session, seq, session_end_with_fields),
                            .size = item->size,
                            .sent_ms = item->sent_ms,
                            .is_withdrawal = details.is_withdrawal};
    p->poll = (struct poll){.query.free = abandon_item_poll, .on_ack = on_ack, .on_answer = on_item_answer, .on_done = on_item_poll_done};
    snprintf(p->id, sizeof p->id, "%s", item->id);
    snprintf(p->name, sizeof p->name, "%s", item->name);
    snprintf(p->from, sizeof p->from, "%s", item->from);
    snprintf(p->tags, sizeof p->tags, "%s", details.tags);
    snprintf(payload, sizeof payload, "%s%s", p->id, retries ? " retry" : "");
    struct hearsay_question question = {.name = HEARSAY_ITEM_QUERY,
                                        .payload = bytes_of_string(payload),
                                        .timeout_us = POLL_US,
                                        .wants_acks = !may_all_answer(agent),
                                        .relay_factor = lacked_answers ? 2 : 0};
    hearsay_err err = poll_begin(agent, &p->poll, &question);
    if (err != HEARSAY_OK) {
        end_item_poll(p,
                      err == HEARSAY_ERR_PERSONALITY ? "a plain memberlist cluster cannot be asked who has an item: send with --no-wait"
                                                     : hearsay_err_text(err),
                      NULL);
    }
}

bool item_requests_spread(struct session *session, uint64_t seq, struct hearsay_bytes name)
{
    struct agent *agent = session->agent;
    struct hearsay_item item;
    struct hearsay_hearing event;
    if (!find_item(agent, name, &item) ||
        (hearing_find(agent->node, name, 0, &event) && agent_unix_ms(agent) - agent_ago_ms(agent, event.at_us) > item.sent_ms)) {
        return false;
    }
    poll_members(session, seq, &item, false);
    return true;
}

bool item_requests_retry(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes name = {NULL, 0};
    struct hearsay_item item;
    if (!BODY_READ(body, INTO("Name", &name))) {
        return false;
    }
    if (name.size > 0 && find_item(session->agent, name, &item)) {
        poll_members(session, seq, &item, true);
    } else {
        session_reply(session, seq, session->agent->items_bytes_max == 0 ? NO_FOLDER : NO_ITEM);
    }
    return true;
}
