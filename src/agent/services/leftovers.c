/* SPDX-License-Identifier: MIT
 *
 * See leftovers.h.
 */
#include "agent/services/leftovers.h"

#include "agent/base/slice.h"
#include "agent/log/log.h"

#include <hearsay/services.h>

#define STEP_MS 2000 /* for everybody to hear of a leave, and between the turns of two holders */
#define PREFIX_BYTES (sizeof HEARSAY_SERVICE_PREFIX - 1)

/* The node in "_service/NODE/ID". Its name may have a '/'; the id has none. */
static struct hearsay_bytes node_of(struct hearsay_bytes key)
{
    const uint8_t *name = key.data + PREFIX_BYTES, *slash = memrchr(name, '/', key.size - PREFIX_BYTES);
    return bytes_of(name, slash == NULL ? 0 : (size_t)(slash - name));
}

static enum hearsay_status status_of(const struct agent *agent, const char *node)
{
    struct hearsay_member member;
    return hearsay_find_member(agent->node, node, &member) ? member.status : HEARSAY_NONE;
}

/* Is the node unknown or has it left, and has it had its time to return? Without l it gets no time. */
static bool is_due(const struct agent *agent, struct leftovers *l, const char *node)
{
    enum hearsay_status status = status_of(agent, node);
    bool is_gone = node[0] != '\0' && (status == HEARSAY_NONE || status == HEARSAY_LEFT);
    if (is_gone && l != NULL && json_object_get(l->due, node) == NULL) {
        uint64_t due_ms = uv_now(agent->loop) + (status == HEARSAY_LEFT ? STEP_MS : l->patience_ms);
        json_object_set_new_nocheck(l->due, node, json_integer((json_int_t)due_ms));
    }
    return is_gone && (l == NULL || json_integer_value(json_object_get(l->due, node)) <= l->ripe_ms);
}

/* One slice of a walk. It deletes the entries of one node, or with an empty name those of all nodes that are due. */
static hearsay_err walk(struct agent *agent, struct leftovers *l, const char *only, struct text *cursor, uint64_t *removed)
{
    struct slice slice = {0};
    struct hearsay_entry entry;
    struct hearsay_bytes after = text_bytes(cursor);
    char prefix[HEARSAY_KEY_MAX], name[HEARSAY_KEY_MAX];
    hearsay_err err = HEARSAY_OK;

    snprintf(prefix, sizeof prefix, "%s%s%s", HEARSAY_SERVICE_PREFIX, only, only[0] == '\0' ? "" : "/");
    bool has_entry = hearsay_next_entry(agent->node, bytes_of_string(prefix), &after, &entry);
    while (has_entry && err == HEARSAY_OK && !slice_is_over(&slice)) {
        snprintf(name, sizeof name, "%.*s", (int)node_of(entry.key).size, (const char *)node_of(entry.key).data);
        bool deletes = only[0] == '\0' ? is_due(agent, l, name) : strcmp(name, only) == 0;

        size_t count = 0;
        do {
            after = text_set(cursor, entry.key); /* a delete may move the entry */
            if (deletes) {
                err = hearsay_uv_delete(agent->uv, after, 1, NULL);
            }
            if (deletes && err == HEARSAY_OK) {
                count++;
                (void)hearsay_services_update(agent->catalog); /* costs more than the delete, so the slice must see it */
            }
            has_entry = hearsay_next_entry(agent->node, bytes_of_string(prefix), &after, &entry);
        } while (has_entry && err == HEARSAY_OK && bytes_equal(node_of(entry.key), bytes_of_string(name)) && !slice_is_over(&slice));

        if (count > 0) {
            log_put(LOG_INFO, "agent: removed %zu service%s of %s, which %s", count, count == 1 ? "" : "s", name,
                    status_of(agent, name) == HEARSAY_ALIVE ? "has no store" : "is gone");
        }
        *removed += count;
    }

    if (!has_entry || err != HEARSAY_OK) {
        text_clear(cursor);
    }
    agent_flush(agent);
    return err;
}

hearsay_err leftovers_prune(struct agent *agent, const char *node, struct text *cursor, uint64_t *removed)
{
    return walk(agent, NULL, node, cursor, removed);
}

/* ---- by itself ---- */

/* Holders of the store whose names are before ours. */
static uint64_t rank(const struct agent *agent)
{
    struct hearsay_member member;
    uint64_t before = 0;
    for (size_t position = 0; hearsay_next_member(agent->node, &position, &member);) {
        bool is_up = member.status == HEARSAY_ALIVE || member.status == HEARSAY_SUSPECT;
        before += is_up && (member.abilities & HEARSAY_CAN_STORE) != 0 && strcmp(member.name, agent->name) < 0;
    }
    return before;
}

static void sweep(void *part)
{
    struct leftovers *l = part;
    if (l->agent->state != AGENT_IS_RUNNING) {
        return;
    }

    if (l->cursor.size == 0) {
        l->ripe_ms = (int64_t)uv_now(l->agent->loop) - (int64_t)rank(l->agent) * STEP_MS;
    }
    bool is_whole = walk(l->agent, l, "", &l->cursor, &(uint64_t){0}) == HEARSAY_OK && l->cursor.size == 0;

    int64_t wait_ms = (int64_t)l->patience_ms / 100;
    for (void *at = json_object_iter(l->due), *next; at != NULL; at = next) {
        int64_t left_ms = json_integer_value(json_object_iter_value(at)) - l->ripe_ms;
        next = json_object_iter_next(l->due, at);
        if (is_whole && left_ms <= 0) {
            json_object_del(l->due, json_object_iter_key(at));
        } else if (left_ms < wait_ms) {
            wait_ms = left_ms;
        }
    }

    agent_later(l->agent, l->cursor.size > 0 ? 1 : wait_ms > STEP_MS ? (uint64_t)wait_ms : STEP_MS, sweep, l);
}

static void on_member(void *part, const struct hearsay_event *event)
{
    struct leftovers *l = part;
    if (event->type == HEARSAY_MEMBER_JOIN) {
        json_object_del(l->due, event->member.name);
    } else {
        json_object_set_new_nocheck(l->due, event->member.name, json_integer((json_int_t)uv_now(l->agent->loop) + STEP_MS));
        agent_later(l->agent, STEP_MS, sweep, l);
    }
}

void leftovers_open(struct leftovers *l, struct agent *agent)
{
    l->agent = agent;
    l->due = must(json_object());
    agent_listen(agent, EVENT(HEARSAY_MEMBER_JOIN) | EVENT(HEARSAY_MEMBER_LEAVE) | EVENT(HEARSAY_MEMBER_REAP), on_member, l);
    agent_later(agent, STEP_MS, sweep, l);
}

void leftovers_close(struct leftovers *l)
{
    json_decref(l->due);
    l->due = NULL;
    text_deinit(&l->cursor);
}
