/* SPDX-License-Identifier: MIT
 *
 * See leftovers.h.
 */
#include "agent/services/leftovers.h"

#include "agent/log/log.h"
#include "core/base/bytes.h"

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

/* The nodes that have entries, and are unknown or have left. */
static struct words gone_nodes(const struct agent *agent)
{
    struct words nodes = {0};
    struct hearsay_entry entry;
    struct hearsay_bytes after = {NULL, 0};
    char name[HEARSAY_KEY_MAX] = "";
    while (hearsay_next_entry(agent->node, bytes_of_string(HEARSAY_SERVICE_PREFIX), &after, &entry)) {
        struct hearsay_bytes node = node_of(entry.key);
        if (node.size > 0 && !bytes_equal(node, bytes_of_string(name))) {
            snprintf(name, sizeof name, "%.*s", (int)node.size, (const char *)node.data);
            enum hearsay_status status = status_of(agent, name);
            if (status == HEARSAY_NONE || status == HEARSAY_LEFT) {
                lists_add_word(&nodes, name);
            }
        }
    }
    return nodes;
}

static hearsay_err delete_entries(struct agent *agent, const char *node, struct slice *slice, uint64_t *removed)
{
    struct text prefix = {0}, key = {0}; /* a delete is an input: keys are not borrowed across it */
    struct hearsay_entry entry;
    struct hearsay_bytes after = {NULL, 0};
    hearsay_err err = HEARSAY_OK;
    size_t count = 0;
    text_printf(&prefix, "%s%s/", HEARSAY_SERVICE_PREFIX, node);
    while (err == HEARSAY_OK && !slice_is_over(slice) && hearsay_next_entry(agent->node, text_bytes(&prefix), &after, &entry)) {
        text_clear(&key);
        text_put(&key, entry.key.data, entry.key.size);
        after = text_bytes(&key);
        if (node_of(after).size == strlen(node)) {
            err = hearsay_uv_delete(agent->uv, after, 1, NULL);
            count += err == HEARSAY_OK;
        }
    }
    if (count > 0) {
        log_put(LOG_INFO, "agent: removed %zu service%s of %s, which is gone", count, count == 1 ? "" : "s", node);
        agent_flush(agent);
    }
    *removed += count;
    text_deinit(&key);
    text_deinit(&prefix);
    return err;
}

const char *leftovers_prune(struct agent *agent, const char *node, struct slice *slice, uint64_t *removed)
{
    enum hearsay_status status = status_of(agent, node);
    if (status == HEARSAY_ALIVE || status == HEARSAY_SUSPECT || status == HEARSAY_LEAVING) {
        return "that node is running: remove its services there, with `hearsay service deregister`";
    }
    struct words nodes = node[0] == '\0' ? gone_nodes(agent) : (struct words){0};
    hearsay_err err = node[0] == '\0' ? HEARSAY_OK : delete_entries(agent, node, slice, removed);
    for (size_t i = 0; i < nodes.count && err == HEARSAY_OK; i++) {
        err = delete_entries(agent, nodes.at[i], slice, removed);
    }
    lists_free_words(&nodes);
    return err == HEARSAY_OK ? NULL : hearsay_err_text(err);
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

static void set_due(struct leftovers *l, const char *node, uint64_t at_ms)
{
    json_object_set_new_nocheck(l->due, node, json_integer((json_int_t)at_ms));
}

static void sweep(void *part)
{
    struct leftovers *l = part;
    if (l->agent->state != AGENT_IS_RUNNING) {
        return;
    }
    struct words nodes = gone_nodes(l->agent);
    uint64_t now = uv_now(l->agent->loop), pause = rank(l->agent) * STEP_MS, next = now + l->patience_ms / 100, removed = 0;
    struct slice slice = {0};
    json_t *known = l->due;
    l->due = must(json_object());
    for (size_t i = 0; i < nodes.count; i++) {
        const json_t *noted = json_object_get(known, nodes.at[i]);
        uint64_t due = noted != NULL ? (uint64_t)json_integer_value(noted)
                                     : now + (status_of(l->agent, nodes.at[i]) == HEARSAY_LEFT ? STEP_MS : l->patience_ms);
        set_due(l, nodes.at[i], due);
        if (now >= due + pause) {
            (void)delete_entries(l->agent, nodes.at[i], &slice, &removed);
        }
        next = due + pause < next ? due + pause : next;
    }
    json_decref(known);
    lists_free_words(&nodes);
    uint64_t least_ms = removed > 0 ? 1 : STEP_MS; /* its slice may have ended */
    agent_later(l->agent, next > now + least_ms ? next - now : least_ms, sweep, l);
}

static void on_member(void *part, const struct hearsay_event *event)
{
    struct leftovers *l = part;
    if (event->type == HEARSAY_MEMBER_JOIN) {
        json_object_del(l->due, event->member.name);
    } else {
        set_due(l, event->member.name, uv_now(l->agent->loop) + STEP_MS);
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
}
