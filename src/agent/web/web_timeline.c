/* SPDX-License-Identifier: MIT
 *
 * /v1/timeline and /v1/timeline/earlier. Both answer at once, so a page that polls them holds no connection.
 */
#include "agent/web/web.h"

/* Ends the object with the lines after the cursor. */
static void give_events(struct call *call, const struct backlog *lines, uint64_t cursor)
{
    struct text *body = &call->body;
    uint64_t lost, all_lost = 0;
    json_key(body, "events", "[");
    for (const char *line; (line = backlog_next(lines, &cursor, &lost)) != NULL;) {
        json_next(body, "\n");
        text_puts(body, line);
        all_lost += lost;
    }
    text_puts(body, "]");
    json_add(body, FIELDS(field_uint("lost", all_lost)));
    text_puts(body, "}\n");
    call_give(call);
}

/* since is START-NUMBER. With the start of another process, the reader gets everything. */
void web_timeline(struct call *call)
{
    const struct timeline *t = &call->web->timeline;
    const char *since = call_argument(call, "since");
    char *end;
    bool is_ours = strtoull(since == NULL ? "" : since, &end, 10) == t->started_ms && *end == '-';
    char last[48];
    snprintf(last, sizeof last, "%llu-%llu", (unsigned long long)t->started_ms, (unsigned long long)t->lines.newest);
    json_open(&call->body, FIELDS(field_uint("started_ms", t->started_ms), field_str("last", last)));
    give_events(call, &t->lines, is_ours ? strtoull(end + 1, NULL, 10) : 0);
}

void web_timeline_earlier(struct call *call)
{
    const struct timeline_earlier *earlier = &call->web->timeline.earlier;
    timeline_want_earlier(&call->web->timeline);
    json_open(&call->body, FIELDS(field_bool("asking", earlier->is_asking), field_bool("complete", earlier->is_complete),
                            field_str("observer", earlier->observer)));
    give_events(call, &earlier->lines, 0);
}
