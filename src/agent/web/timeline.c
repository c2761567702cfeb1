/* SPDX-License-Identifier: MIT
 *
 * See timeline.h.
 */
#include "agent/web/timeline.h"

#include "agent/log/eventlog.h"
#include "agent/ops/ops.h"
#include "agent/peers/documents.h"

#define BURST_MS 10000
#define BURST_LINES 50 /* of one kind */
#define PAYLOAD_BYTES 512
#define OFFERED_BYTES ((size_t)96 << 10) /* each kilobyte costs the cluster a query */

/* ---- keeping ---- */

static void end_burst(void *part)
{
    struct timeline *t = part;
    for (const struct timeline_count *kind = t->counts; kind < t->counts + TIMELINE_KINDS; kind++) {
        if (kind->count > BURST_LINES) {
            struct text line = {0};
            char event[40], sentence[80];
            snprintf(event, sizeof event, "%.23s-burst", kind->event);
            snprintf(sentence, sizeof sentence, "%u more events: %.23s, within %d s", kind->count - BURST_LINES, kind->event,
                     BURST_MS / 1000);
            eventlog_note(&line, event, agent_unix_ms(t->agent), FIELDS(field_str("text", sentence)));
            backlog_put(&t->lines, line.data, line.size);
            text_deinit(&line);
        }
    }

    memset(t->counts, 0, sizeof t->counts);
}

/* Counts an event, whose name ends at a quote or with the string. False if it is part of a burst. */
static bool admit(struct timeline *t, const char *event)
{
    struct timeline_count fresh = {.count = 0}, *kind = t->counts;
    size_t size = strcspn(event, "\"");
    memcpy(fresh.event, event, size < sizeof fresh.event ? size : sizeof fresh.event - 1);
    while (kind->count > 0 && strcmp(kind->event, fresh.event) != 0 && kind + 1 < t->counts + TIMELINE_KINDS) {
        kind++;
    }
    if (kind->count == 0) {
        *kind = fresh;
        agent_later(t->agent, BURST_MS, end_burst, t);
    }
    return ++kind->count <= BURST_LINES;
}

static void keep_event(void *part, const struct hearsay_event *event)
{
    struct timeline *t = part;
    struct text line = {0};
    struct hearsay_event brief = *event;

    /* A large event arrives as a user event without a time. It may be a file, which neither the page nor other members are to show. */
    size_t most = event->type == HEARSAY_USER_EVENT && event->ltime == 0 ? 0 : PAYLOAD_BYTES;
    brief.payload.size = event->payload.size < most ? event->payload.size : most;

    if (admit(t, hearsay_event_text(event->type)) && eventlog_line(&line, &brief, agent_unix_ms(t->agent))) {
        line.size -= strlen("}\n");
        json_add(&line, FIELDS(FIELD_IF(brief.payload.size < event->payload.size, field_uint("payload_bytes", event->payload.size))));
        if (event->type == HEARSAY_USER_EVENT && event->ltime > 0) {
            json_add(&line, FIELDS(field_str("digest", spreads_digest(event->payload, (char[SPREADS_DIGEST_SIZE]){0}))));
        }
        text_puts(&line, "}");
        backlog_put(&t->lines, line.data, line.size);
    }

    text_deinit(&line);
}

/* The name of a line's event. It ends at a quote. */
static const char *event_of(const char *line)
{
    const char *value = json_find(line, "event");
    return value + (value[0] == '"');
}

static bool is_event(const char *line, const char *name)
{
    const char *event = event_of(line);
    return strncmp(event, name, strlen(name)) == 0 && event[strlen(name)] == '"';
}

static void keep_note(void *part)
{
    struct timeline *t = part;
    if (admit(t, event_of(t->agent->note))) {
        backlog_put(&t->lines, t->agent->note, strlen(t->agent->note));
    }
}

/* ---- offering ---- */

/* The newest lines that fit. A query may have been meant for this member alone. */
static void offer_lines(void *part, struct text *out)
{
    const struct timeline *t = part;
    const struct backlog *both[] = {&t->earlier.lines, &t->lines};
    size_t left = both[0]->bytes + both[1]->bytes;

    for (size_t i = 0; i < 2; i++) {
        uint64_t cursor = 0, lost;
        for (const char *line; (line = backlog_next(both[i], &cursor, &lost)) != NULL; left -= strlen(line) + 1) {
            if (left <= OFFERED_BYTES && !is_event(line, "query") && !is_event(line, "message")) {
                text_puts(out, line);
                text_puts(out, "\n");
            }
        }
    }
}

static void offer_start(void *part, struct text *out)
{
    struct text lines = {0};
    offer_lines(part, &lines);
    text_printf(out, "%llu", lines.size == 0 ? 0 : strtoull(json_find(lines.data, "time_ms"), NULL, 10));
    text_deinit(&lines);
}

void timeline_open(struct timeline *t, struct agent *agent)
{
    *t = (struct timeline){.agent = agent, .started_ms = agent_unix_ms(agent)};
    agent_listen(agent, EVENTS_NEWS & ~(EVENT(HEARSAY_JOIN_RESULT) | EVENT(HEARSAY_REFUSED)), keep_event, t);
    agent_listen(agent, EVENT(HEARSAY_MEMBER_RESTART), keep_event, t);
    agent_on(agent, AGENT_NOTED, keep_note, t);
    documents_offer(agent, TIMELINE_DOCUMENT, offer_lines, t);
    documents_offer(agent, TIMELINE_START_DOCUMENT, offer_start, t);
}

void timeline_deinit(struct timeline *t)
{
    backlog_deinit(&t->lines);
    backlog_deinit(&t->earlier.lines);
}
