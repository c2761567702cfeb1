/* SPDX-License-Identifier: MIT
 *
 * Keeps events for /v1/events, and wakes the requests that wait for news.
 */
#include "agent/log/eventlog.h"
#include "agent/web/web.h"

static void wake_requests(void *part)
{
    struct web *web = part;
    if (web->http != NULL && web->talks != NULL) {
        web->module->wake(web->http);
    }
}

static void keep_event(void *part, const struct hearsay_event *event)
{
    struct web *web = part;
    struct text line = {0};
    if (eventlog_line(&line, event, agent_unix_ms(web->agent))) {
        backlog_put(&web->backlog, line.data, line.size);
        wake_requests(web);
    }
    text_deinit(&line);
}

static void keep_note(void *part)
{
    struct web *web = part;
    backlog_put(&web->backlog, web->agent->note, strlen(web->agent->note));
    agent_changed(web->agent);
}

static void on_store_event(void *part, const struct hearsay_event *event)
{
    struct web *web = part;
    if (web_waits_for(web, event)) {
        agent_changed(web->agent);
    }
}

void web_listen(struct web *web)
{
    agent_listen(web->agent, EVENTS_NEWS, keep_event, web);
    agent_listen(web->agent, EVENTS_STORE, on_store_event, web);
    agent_on(web->agent, AGENT_NOTED, keep_note, web);
    agent_on(web->agent, AGENT_CHANGED, wake_requests, web);
}
