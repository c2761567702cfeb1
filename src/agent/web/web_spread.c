/* SPDX-License-Identifier: MIT
 *
 * /v1/spread lists the user events that this node remembers; /v1/spread/NAME asks the cluster how one of them spread, and waits for what it
 * says.
 */
#include "agent/views/view.h"
#include "agent/web/web.h"
#include "core/base/bytes.h"

#define LISTED_MOST 100u

/* The newest first. */
void web_spread_list(struct call *call)
{
    const struct agent *agent = call->agent;
    struct hearsay_hearing h, last[LISTED_MOST];
    size_t count = 0;
    uint64_t unix_ms = agent_unix_ms(agent);
    for (uint64_t position = 0; hearsay_next_hearing(agent->node, &position, &h);) {
        last[count++ % LISTED_MOST] = h;
    }
    text_puts(&call->body, "[");
    for (size_t i = 0; i < count && i < LISTED_MOST; i++) {
        const struct hearsay_hearing *one = &last[(count - 1 - i) % LISTED_MOST];
        text_puts(&call->body, i == 0 ? "\n" : ",\n");
        json_put(&call->body, FIELDS(field_text("name", one->name), field_uint("ltime", one->ltime),
                               field_uint("heard_ms", unix_ms - agent_ago_ms(agent, one->at_us)), field_str("how", spreads_how(one->how)),
                               field_str_or_nil("from", hearsay_name_at(agent->node, &one->from))));
    }
    text_puts(&call->body, "\n]\n");
    call_give(call);
}

static void reply_spread(struct call *call, struct op_result result)
{
    struct text encoded = {0};
    if (!call_refuses(call, result)) {
        view_spread(result.value, FACE_HTTP, &encoded);
        json_from_msgpack(&call->body, text_bytes(&encoded));
        text_deinit(&encoded);
        call_give(call);
    }
}

void web_spread(struct call *call)
{
    uint64_t ltime = 0;
    call_number(call, "ltime", 0, UINT64_MAX, &ltime, "the only parameter is ltime=NUMBER; it selects one of several events with this name");
    if (call->name[0] == '\0') {
        web_spread_list(call);
    } else if (!call_has_fault(call)) {
        ops_spread(bytes_of_string(call->name), ltime, call_op(call, reply_spread));
    }
}
