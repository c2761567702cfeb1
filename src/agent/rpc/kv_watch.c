/* SPDX-License-Identifier: MIT
 *
 * Watching the shared store: a watcher takes changes from the node as fast as its connection takes them, so a slow one holds nothing up and
 * costs no memory. One that is further behind than the node remembers is told to forget what it knows, and gets everything again.
 */
#include "agent/base/fields.h"
#include "agent/rpc/kv.h"
#include "agent/views/kv_write.h"

#define OUTPUT_BYTES ((size_t)64 << 10) /* written at once */

struct watch {
    struct watch *next;
    uint64_t seq;
    uint64_t number; /* of the last change told */
    struct text prefix, after;
    bool is_listing; /* everything is being told; after is the last key */
};

static void begin_listing(struct session *session, struct watch *watch)
{
    watch->is_listing = true;
    text_clear(&watch->after);
    session_reply(session, watch->seq, "");
    kv_write_mark(&session->output, "reset", 0, NULL);
}

/* Tells one thing. False when there is nothing to tell. */
static bool tell_one(struct session *session, struct watch *watch, uint64_t unix_ms)
{
    struct hearsay_node *node = session->agent->node;
    struct hearsay_entry entry;
    if (watch->is_listing) {
        struct hearsay_bytes after = text_bytes(&watch->after);
        session_reply(session, watch->seq, "");
        if (hearsay_next_entry(node, text_bytes(&watch->prefix), &after, &entry)) {
            text_clear(&watch->after);
            text_put(&watch->after, entry.key.data, entry.key.size);
            kv_write_change(&session->output, session->agent, &entry, unix_ms, 0);
        } else {
            watch->is_listing = false;
            kv_write_mark(&session->output, "listed", watch->number, kv_state(session->agent).gap);
        }
        return true;
    }
    switch (hearsay_next_change(node, text_bytes(&watch->prefix), &watch->number, &entry)) {
    case HEARSAY_CHANGE_FOUND:
        session_reply(session, watch->seq, "");
        kv_write_change(&session->output, session->agent, &entry, unix_ms, watch->number);
        return true;
    case HEARSAY_CHANGE_TOO_OLD:
        begin_listing(session, watch);
        return true;
    case HEARSAY_CHANGE_NONE:
        break;
    }
    return false;
}

/* As much as is written at once; the rest when that is on its way. */
static void tell(struct agent *agent, struct session *session)
{
    uint64_t unix_ms = agent_unix_ms(agent);
    bool is_any = false;
    for (struct watch *watch = session->watches; watch != NULL; watch = watch->next) {
        while (session->output.size < OUTPUT_BYTES && tell_one(session, watch, unix_ms)) {
            is_any = true;
        }
    }
    session->has_untold |= session->output.size >= OUTPUT_BYTES;
    if (is_any) {
        session_wake(session);
    }
}

void kv_tell_watchers(struct agent *agent)
{
    for (struct session *s = agent->sessions; s != NULL; s = s->next) {
        if (s->watches != NULL && !s->is_paused && !s->is_closing) {
            tell(agent, s);
        }
    }
}

bool kv_is_watched(const struct agent *agent)
{
    for (const struct session *s = agent->sessions; s != NULL; s = s->next) {
        if (s->watches != NULL) {
            return true;
        }
    }
    return false;
}

static bool has_watch(const struct session *session, uint64_t seq, uint32_t *count)
{
    *count = 0;
    for (const struct watch *watch = session->watches; watch != NULL; watch = watch->next) {
        (*count)++;
        if (watch->seq == seq) {
            return true;
        }
    }
    return false;
}

bool kv_watch(struct session *session, uint64_t seq, struct hearsay_bytes body)
{
    struct hearsay_bytes prefix = {NULL, 0};
    struct hearsay_store_stats stats;
    uint64_t after = UINT64_MAX;
    uint32_t count;
    if (!BODY_READ(body, INTO("Prefix", &prefix), INTO("After", &after))) {
        return false;
    }
    hearsay_get_store_stats(session->agent->node, &stats);
    const char *error = !stats.is_on                      ? KV_OFF
                        : has_watch(session, seq, &count) ? "Stream with given sequence exists"
                        : count >= KV_WATCHES             ? "Too many streams on this connection"
                        : prefix.size > HEARSAY_KEY_MAX   ? "the prefix is longer than a key can be"
                                                          : "";
    session_reply(session, seq, error);
    if (error[0] != '\0') {
        return true;
    }
    struct watch *watch = must(calloc(1, sizeof *watch));
    watch->seq = seq;
    watch->number = after == UINT64_MAX ? stats.change : after;
    text_put(&watch->prefix, prefix.data, prefix.size);
    watch->next = session->watches;
    session->watches = watch;
    if (after == 0) {
        watch->number = stats.change;
        begin_listing(session, watch);
    }
    agent_changed(session->agent);
    return true;
}

static void free_watch(struct watch *watch)
{
    text_deinit(&watch->prefix);
    text_deinit(&watch->after);
    free(watch);
}

void kv_unwatch(struct session *session, uint64_t seq)
{
    struct watch **at = &session->watches;
    while (*at != NULL && (*at)->seq != seq) {
        at = &(*at)->next;
    }
    if (*at != NULL) {
        struct watch *gone = *at;
        *at = gone->next;
        free_watch(gone);
    }
}

void kv_unwatch_all(struct session *session)
{
    while (session->watches != NULL) {
        kv_unwatch(session, session->watches->seq);
    }
}
