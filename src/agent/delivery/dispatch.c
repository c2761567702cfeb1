/* SPDX-License-Identifier: MIT
 *
 * See dispatch.h.
 */
#include "agent/delivery/dispatch.h"

#include "agent/config/config.h"
#include "agent/rpc/requests.h"
#include "agent/log/problems.h"
#include "agent/ops/ops.h"
#include "driver/seek.h"

/* Member events wait for others of their type until the loop's next turn. */
static void flush_members(void *part)
{
    struct dispatch *d = part;
    records_flush(d->agent);
    handlers_flush(&d->handlers);
}

static void deliver(void *context, const struct hearsay_event *event)
{
    struct dispatch *d = context;
    records_event(d->agent, event);
    if (event->type == HEARSAY_QUERY) {
        handlers_query(&d->handlers, event->name, event->ltime, event->payload, event->query);
        return;
    }
    handlers_event(&d->handlers, event);
    if (d->agent->member_count > 0 || d->handlers.members.size > 0) {
        agent_later(d->agent, 0, flush_members, d);
    }
}

static bool respond(void *context, uint64_t query, struct hearsay_bytes answer, char *error, size_t size)
{
    struct dispatch *d = context;
    hearsay_err err = hearsay_uv_respond(d->agent->uv, query, answer.data, answer.size);
    if (err == HEARSAY_ERR_TOO_LARGE) {
        snprintf(error, size, "response exceeds limit of %u bytes", d->agent->response_bytes_max);
    } else if (err != HEARSAY_OK) {
        snprintf(error, size, "%s", hearsay_err_text(err));
    }
    return err == HEARSAY_OK;
}

static void judged(void *context, uint64_t item, bool is_good)
{
    struct dispatch *d = context;
    (void)hearsay_uv_judge_event(d->agent->uv, item, is_good);
}

static void on_run(void *context, const char *script, uint64_t ms)
{
    struct dispatch *d = context;
    metrics_script(d->metrics, script, ms);
}

static void set_limits(struct dispatch *d, const struct config *config)
{
    d->handlers.limit_ms = (uint64_t)config->handler_timeout_ms;
    d->handlers.running_max = config->handler_limit > 0 ? (uint32_t)config->handler_limit : 1;
    d->coalesce.period_ms = (uint64_t)config->coalesce_period_ms;
    d->coalesce.quiet_ms = (uint64_t)config->coalesce_quiet_ms;
}

static void deliver_due(void *part);

static void wait_for_due(struct dispatch *d)
{
    uint64_t due = coalesce_due_ms(&d->coalesce), now = uv_now(d->agent->loop);
    if (due != 0) {
        agent_later(d->agent, due > now ? due - now : 0, deliver_due, d);
    }
}

static void deliver_due(void *part)
{
    struct dispatch *d = part;
    coalesce_run(&d->coalesce, uv_now(d->agent->loop), d->agent->state == AGENT_IS_STOPPING);
    flush_members(d);
    wait_for_due(d);
}

static void gather_event(void *part, const struct hearsay_event *event)
{
    struct dispatch *d = part;
    coalesce_event(&d->coalesce, event, uv_now(d->agent->loop));
    wait_for_due(d);
}

static void judge_event(void *part, const struct hearsay_event *event)
{
    struct dispatch *d = part;
    if (!handlers_judge(&d->handlers, event)) {
        judged(d, event->change, true);
    }
}

static void reload_handlers(void *part)
{
    struct dispatch *d = part;
    char error[512];
    if (handlers_set(&d->handlers, &d->agent->reloaded->event_handlers, error, sizeof error)) {
        set_limits(d, d->agent->reloaded);
    } else {
        log_put(LOG_ERR, "agent: event handlers stay as they were: %s", error);
    }
}

static void resume_event(void *part, uint64_t reader, const struct hearsay_event *event)
{
    struct dispatch *d = part;
    if (reader == COALESCE_READER) {
        gather_event(d, event);
    } else if (!handlers_resume(&d->handlers, reader, event)) {
        log_put(LOG_WARN, "agent: event %llu of %s was dropped: the handler that it waited for is no longer configured",
                (unsigned long long)event->number, event->from);
    }
}

static void on_journal_written(void *agent, const char *error, bool was_failing)
{
    if (error != NULL || was_failing) {
        problem_file("event journal", error);
    }
    ops_settle_events(agent);
}

static void open_journal(void *part)
{
    struct dispatch *d = part;
    d->agent->journal = d->handlers.journal = d->coalesce.journal = seek_event_journal(d->agent->uv);
    event_journal_hold(d->handlers.journal, true); /* handlers may run longer than the node */
    event_journal_watch(d->agent->journal, on_journal_written, d->agent);
    event_journal_resume(d->agent->journal, resume_event, d);
}

bool dispatch_open(struct dispatch *d, struct agent *agent, struct metrics *metrics, char *error, size_t size)
{
    *d = (struct dispatch){.agent = agent, .metrics = metrics, .coalesce = {.deliver = deliver, .context = d}};
    d->handlers =
        (struct handlers){.loop = agent->loop, .name = agent->name, .respond = respond, .judged = judged, .on_run = on_run, .context = d};
    agent->handlers = &d->handlers;
    set_limits(d, agent->config);
    agent_listen(agent, EVENT(HEARSAY_LARGE_EVENT), judge_event, d);
    agent_listen(agent, EVENTS_NEWS, gather_event, d);
    agent_on(agent, AGENT_STARTED, open_journal, d);
    agent_on(agent, AGENT_RELOADED, reload_handlers, d);
    agent_on(agent, AGENT_STOPPING, deliver_due, d);
    return handlers_set(&d->handlers, &agent->config->event_handlers, error, size);
}

void dispatch_close(struct dispatch *d)
{
    coalesce_deinit(&d->coalesce);
    handlers_finish(&d->handlers);
}
