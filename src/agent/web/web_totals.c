/* SPDX-License-Identifier: MIT
 *
 * /v1/counters/NAME and /v1/gauges/NAME. The body of an add or a set is a number, and each answer has the total.
 */
#include "agent/ops/totals.h"
#include "agent/web/web.h"

static enum total_kind kind_of(const struct call *call)
{
    return bytes_begin_with(bytes_of_string(call->request->path), "/v1/counters/") ? TOTAL_COUNTER : TOTAL_GAUGE;
}

const char *web_total_prefix(const struct call *call, char room[HEARSAY_KEY_MAX])
{
    return (const char *)totals_key(room, kind_of(call), bytes_of_string(call->name), "").data;
}

static void give_total(struct call *call, const struct total_answer *answer)
{
    const struct hearsay_total *t = &answer->total;
    const char *warning = answer->has_overflowed ? hearsay_totals_error(HEARSAY_ERR_RANGE) : answer->gap;
    json_line(&call->body, FIELDS(field_int("total", t->total), field_uint("shares", t->shares), field_int("least", t->least),
                                  field_int("most", t->most), field_bool("complete", warning == nullptr),
                                  field_str_if_any("warning", warning), FIELD_IF(t->damaged > 0, field_uint("damaged", t->damaged)),
                                  FIELD_IF(t->damaged > 0, field_text("damaged_key", t->damaged_key))));
    call_give(call);
}

void web_total_get(struct call *call)
{
    bool is_partial = false;
    call_switch(call, "partial", &is_partial, "partial is true or false");
    if (call_has_fault(call) || (!is_partial && call_awaits_store(call))) {
        return;
    }

    struct total_answer answer;
    if (call_refuses(call, ops_read_total(call->agent, kind_of(call), bytes_of_string(call->name), &answer))) {
        return;
    }

    const char *gap = ops_gap(call->agent, is_partial ? NEED_NOTHING : NEED_MOST_ENTRIES);
    if (gap != nullptr) {
        call_fail(call, 503, "%s: ask another agent, or add ?partial to sum up what is here", gap);
    } else {
        give_total(call, &answer);
    }
}

void web_total_change(struct call *call)
{
    struct total_change change = {.kind = kind_of(call), .name = bytes_of_string(call->name), .number = 1};
    change.is_delete = strcmp(call->request->method, "DELETE") == 0;

    bool needs_body = !change.is_delete && (change.kind == TOTAL_GAUGE || call->request->body.size > 0);
    if (needs_body && !totals_parse(call->request->body, &change.number)) {
        call->fault =
            "the body must be a whole number of 64 bits, such as 7 or -3, and nothing was changed; send fractions in a smaller unit";
    }

    int64_t ttl_ms = 0;
    call_span(call, "ttl", 1, &ttl_ms, "ttl must be a time such as 30s or 1h");
    change.ttl_ms = (uint64_t)ttl_ms;

    struct total_answer answer;
    if (!call_has_fault(call) && !call_refuses(call, ops_change_total(call->agent, &change, &answer))) {
        give_total(call, &answer);
    }
}
