/* SPDX-License-Identifier: MIT
 *
 * See sending.h.
 */
#include "agent/rpc/sending.h"

#include "agent/rpc/pending.h"
#include "driver/storage/event_journal.h"

#define RECHECK_MS 250 /* a disk that hangs reports nothing */

struct sending {
    struct sending *next;
    struct pending *pending;
    uint64_t number, mark;
};

static bool must_wait(const struct agent *agent, uint64_t number, uint64_t mark)
{
    uint64_t life, ltime, last = hearsay_last_event(agent->node, &life, &ltime);
    bool is_queued = number != 0 && last - number < hearsay_events_queued(agent->node);
    return agent->state != AGENT_IS_STOPPING && (is_queued || event_journal_is_writing(agent->journal, mark));
}

void sending_begin(struct session *session, uint64_t seq)
{
    struct agent *agent = session->agent;
    uint64_t life, ltime, number = hearsay_last_event(agent->node, &life, &ltime), mark = event_journal_mark(agent->journal);
    if (!must_wait(agent, number, mark)) {
        session_reply(session, seq, "");
        return;
    }
    struct sending *s = must(malloc(sizeof *s));
    *s = (struct sending){.pending = pending_begin(session, seq), .number = number, .mark = mark};
    *(agent->sendings == NULL ? &agent->sendings : &agent->last_sending->next) = s;
    agent->last_sending = s;
    agent_later(agent, RECHECK_MS, sending_settle, agent);
}

void sending_settle(void *part)
{
    struct agent *agent = part;
    while (agent->sendings != NULL && !must_wait(agent, agent->sendings->number, agent->sendings->mark)) {
        struct sending *s = agent->sendings;
        agent->sendings = s->next;
        pending_reply(s->pending, "", NULL);
        free(s);
    }
    if (agent->sendings != NULL) {
        agent_later(agent, RECHECK_MS, sending_settle, agent);
    }
}

static void on_event(void *agent, const struct hearsay_event *event)
{
    (void)event;
    sending_settle(agent);
}

void sending_open(struct agent *agent)
{
    agent_listen(agent, EVENT(HEARSAY_USER_EVENT), on_event, agent);
    agent_on(agent, AGENT_STOPPING, sending_settle, agent);
}
