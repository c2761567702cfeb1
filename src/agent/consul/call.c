/* SPDX-License-Identifier: MIT
 *
 * See call.h: parameters, answers and blocking reads.
 */
#include "agent/consul/call.h"

#include "agent/rpc/kv.h"

const char *call_next(const struct call *call, const char *name, size_t *position)
{
    size_t size = strlen(name);
    while (*position < HTTP_ARGUMENTS && call->request->arguments[*position] != NULL) {
        const char *argument = call->request->arguments[(*position)++];
        if (strncmp(argument, name, size) == 0 && (argument[size] == '=' || argument[size] == '\0')) {
            return argument + size + (argument[size] == '=');
        }
    }
    return NULL;
}

const char *call_argument(const struct call *call, const char *name)
{
    size_t position = 0;
    return call_next(call, name, &position);
}

void call_fail(struct call *call, int status, const char *format, ...)
{
    char text[800];
    va_list list;
    va_start(list, format);
    vsnprintf(text, sizeof text, format, list);
    va_end(list);
    web_complain(call->answer, status, text);
}

void call_give(struct call *call)
{
    call->answer->type = NULL;
    web_give(call->answer, 200, &call->body);
    call->body = (struct text){0};
}

struct reading {
    struct call *call;
    void (*write)(struct call *call);
};

static uint64_t digest_result(void *context)
{
    const struct reading *reading = context;
    struct call *call = reading->call;
    call->is_digest = true;
    reading->write(call);
    call->is_digest = false;
    uint64_t digest = bytes_hash(text_bytes(&call->body), 0);
    text_clear(&call->body);
    return digest;
}

bool call_read(struct call *call, const struct web_read *read, void (*write)(struct call *call))
{
    static const char *const fields[] = {"X-Consul-KnownLeader", "true", "X-Consul-LastContact", "0", NULL};
    struct web_read whole = *read;
    whole.asked = call->index;
    whole.wait_ms = call->wait_ms;
    whole.digest = digest_result;
    whole.context = &(struct reading){call, write};
    if (web_read_waits(call->web, call->request, &whole, call->answer)) {
        return false;
    }
    call->answer->index_field = "X-Consul-Index";
    call->answer->index = read->index;
    call->answer->fields = fields;
    write(call);
    return true;
}

/* The entries of services do not wait for a disk. */
const char *call_catalog_gap(const struct call *call)
{
    struct kv_state state = kv_state(call->agent);
    if (call->agent->is_seeking || call->agent->is_rejoining) {
        return "this agent has met no other member yet";
    }
    return state.unchecked != NULL ? state.unchecked : state.disk_fault == NULL ? state.lacking : NULL;
}

bool call_has_store(struct call *call, bool is_complete)
{
    struct hearsay_store_stats stats;
    struct kv_state state = is_complete ? kv_state(call->agent) : (struct kv_state){0};
    const char *gap = state.unchecked != NULL ? state.unchecked : state.lacking;
    hearsay_get_store_stats(call->agent->node, &stats);
    if (!stats.is_on) {
        call_fail(call, 501, KV_OFF);
    } else if (gap != NULL) {
        call_fail(call, 503, "%s: try again, or ask another agent", gap);
    }
    return stats.is_on && gap == NULL;
}
