/* SPDX-License-Identifier: MIT
 *
 * See eventlog.h.
 */
#include "agent/log/eventlog.h"

#include "common/rpc/json.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define EVENTLOG_PATIENCE_MS 500

struct field *eventlog_evidence(const struct hearsay_cause *cause, struct field room[EVENTLOG_EVIDENCE])
{
    struct why_field evidence[RECALL_EVIDENCE_COUNT];
    struct field *next = room;
    why_evidence(cause, evidence);
    for (size_t i = 0; i < RECALL_EVIDENCE_COUNT; i++) {
        if (evidence[i].text != NULL) {
            *next++ = field_str(recall_evidence[i], evidence[i].text);
        } else if (evidence[i].number != 0) {
            *next++ = field_uint(recall_evidence[i], evidence[i].number);
        }
    }
    *next = (struct field){.kind = FIELD_END};
    return room;
}

/* The probe_… pieces follow each other, so they can go into an object of their own while they last. */
static void put_cause(struct text *out, const struct hearsay_cause *cause)
{
    struct field room[EVENTLOG_EVIDENCE];
    bool is_in_probe = false;
    json_key(out, "cause", "{");
    for (const struct field *f = eventlog_evidence(cause, room); f->kind != FIELD_END; f++) {
        bool is_probe = strncmp(f->name, "probe_", 6) == 0;
        if (is_in_probe && !is_probe) {
            text_puts(out, "}");
        } else if (is_probe && !is_in_probe) {
            json_key(out, "probe", "{");
        }
        is_in_probe = is_probe;
        const char *key = f->name + (is_probe ? 6 : 0);
        json_add(out, FIELDS(f->kind == FIELD_STR ? field_text(key, f->bytes) : field_uint(key, f->number)));
    }
    text_puts(out, is_in_probe ? "}}" : "}");
}

const char *eventlog_sentence(char out[EVENTLOG_SENTENCE], const char *event, const struct hearsay_cause *cause)
{
    struct story_record record = {.at_ms = 0};
    struct field room[EVENTLOG_EVIDENCE];
    snprintf(record.event, sizeof record.event, "%s", event);
    for (const struct field *f = eventlog_evidence(cause, room); f->kind != FIELD_END; f++) {
        struct story_place place = story_place(&record, f->name, f->name_size);
        if (place.text != NULL && f->kind == FIELD_STR) {
            snprintf(place.text, place.size, "%s", (const char *)f->bytes.data);
        } else if (place.number != NULL && f->kind == FIELD_UINT) {
            *place.number = f->number;
        }
    }
    story_sentence(&record, out, EVENTLOG_SENTENCE);
    return out;
}

static void put_place(struct text *out, const struct hearsay_address *address)
{
    json_add(out, FIELDS(field_str("addr", HOST_TEXT(address)), field_uint("port", address->port)));
}

static void put_member(struct text *out, const struct hearsay_member *member)
{
    struct hearsay_bytes key, value;
    json_key(out, "member", "");
    json_open(out, FIELDS(field_str("name", member->name == NULL ? "" : member->name)));
    put_place(out, &member->address);
    json_key(out, "tags", "{");
    for (size_t position = 0; hearsay_next_tag(member, &position, &key, &value);) {
        json_pair(out, key, value);
    }
    text_puts(out, "}}");
}

static void begin_line(struct text *out, const char *event, uint64_t unix_ms)
{
    json_open(out, FIELDS(field_uint("schema", 1), field_uint("time_ms", unix_ms), field_str("event", event)));
}

void eventlog_note(struct text *out, const char *event, uint64_t unix_ms, const struct field *fields)
{
    begin_line(out, event, unix_ms);
    json_add(out, fields);
    text_puts(out, "}\n");
}

/* Answers to what was asked go to who asked; strangers that are refused are for the agent's log only. */
static bool is_logged(enum hearsay_event_type type)
{
    return type != HEARSAY_JOIN_RESULT && type != HEARSAY_LEAVE_DONE && type != HEARSAY_REFUSED && type != HEARSAY_ANSWER_TOO_LARGE &&
           (type < HEARSAY_QUERY_ACK || type > HEARSAY_CONFLICT_RESOLVED);
}

bool eventlog_line(struct text *out, const struct hearsay_event *event, uint64_t unix_ms)
{
    if (!is_logged(event->type)) {
        return false;
    }
    bool is_user = event->type == HEARSAY_USER_EVENT || event->type == HEARSAY_LARGE_EVENT || event->type == HEARSAY_QUERY,
         is_message = event->type == HEARSAY_MESSAGE;
    const char *word = hearsay_event_text(event->type);
    begin_line(out, word, unix_ms);
    if (is_user) {
        json_add(out, FIELDS(field_str("name", event->name == NULL ? "" : event->name), field_uint("ltime", event->ltime),
                             FIELD_IF(event->type == HEARSAY_QUERY, field_str("from", event->from == NULL ? "" : event->from))));
    }
    if (is_user || is_message) {
        json_add(out, FIELDS(field_base64("payload", event->payload)));
    } else if (event->life == 0) {
        put_member(out, &event->member);
        if (event->type == HEARSAY_CONFLICT || event->type == HEARSAY_FOREIGN_CLUSTER) {
            json_key(out, "other", "{");
            put_place(out, &event->other_address);
            text_puts(out, "}");
        }
        put_cause(out, &event->cause);
        json_add(out, FIELDS(field_str("text", eventlog_sentence((char[EVENTLOG_SENTENCE]){0}, word, &event->cause))));
    }
    if (event->life != 0) {
        char life[24];
        snprintf(life, sizeof life, "%llu", (unsigned long long)event->life); /* JavaScript would round a number */
        json_add(out, FIELDS(field_str("from", event->from), field_str("life", life), field_uint("number", event->number),
                             FIELD_IF(!is_user, field_uint("last_number", event->last_number))));
    }
    text_puts(out, "}\n");
    return true;
}

void eventlog_ready(struct text *out, const char *name, const struct hearsay_address *address, const char *rpc_addr, int pid)
{
    json_open(out, FIELDS(field_uint("schema", 1), field_str("event", "ready"), field_str("name", name)));
    put_place(out, address);
    json_add(out, FIELDS(field_str("rpc_addr", rpc_addr), field_int("pid", pid)));
    text_puts(out, "}\n");
}

/* In the place of lines that a slow reader missed. */
static void put_gap(struct text *out, uint64_t lines)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    eventlog_note(out, "dropped", (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000, FIELDS(field_uint("lines", lines)));
}

/* A pipe in the file system may have no reader for days, and what waited for one would be old news. */
static void buffer_bursts(struct sink *sink, const char *path)
{
    struct stat facts;
    bool is_named_pipe = path != NULL && strcmp(path, "-") != 0 && stat(path, &facts) == 0 && S_ISFIFO(facts.st_mode);
    sink->most = is_named_pipe ? 0 : SINK_BYTES_MAX;
    sink->put_gap = put_gap;
}

bool eventlog_open(struct eventlog *log, const char *path, char *error, size_t size)
{
    *log = (struct eventlog){.path = path, .sink = {.fd = -1}};
    bool is_open = true;
    if (path != NULL && strcmp(path, "-") == 0) {
        sink_init(&log->sink, STDOUT_FILENO);
    } else if (path != NULL) {
        is_open = sink_open(&log->sink, path, error, size);
    }
    buffer_bursts(&log->sink, path);
    return is_open;
}

void eventlog_close(struct eventlog *log)
{
    sink_finish(&log->sink, EVENTLOG_PATIENCE_MS);
    sink_deinit(&log->sink);
    text_deinit(&log->line);
}

bool eventlog_write(struct eventlog *log)
{
    bool is_left = sink_put(&log->sink, log->line.data, log->line.size);
    text_shrink(&log->line);
    return is_left;
}
