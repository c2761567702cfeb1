/* SPDX-License-Identifier: MIT
 *
 * See arrivals.h.
 */
#include "agent/items/arrivals.h"

#include "agent/handlers/handlers.h"
#include "agent/log/log.h"
#include "agent/log/problems.h"
#include "agent/log/eventlog.h"

#include <hearsay/items_uv.h>
#include <malloc.h>

#define TRIM_AFTER_MS 30000
#define PROBLEM_MS 300000 /* longer than the pause between two attempts */

static const struct hearsay_problem_kind not_stored = {"item-not-stored", HEARSAY_WARNING, false,
                                                       "Check the space and the limits of --items-dir."};

static void note_item(struct agent *agent, const char *word, const struct hearsay_event *event)
{
    struct text line = {0};
    eventlog_note(&line, word, agent_unix_ms(agent),
                  FIELDS(field_uint("size", event->bytes), field_str_if_any("item", event->item), field_str_if_any("name", event->name),
                         field_str_if_any("from", event->from), field_str_if_any("path", event->path),
                         field_str_if_any("text", event->text)));
    agent_note(agent, line.data);
    text_deinit(&line);
}

static void log_item(void *agent, const struct hearsay_event *event)
{
    if (event->type == HEARSAY_ITEM) {
        log_put(LOG_INFO, "agent: Received item: %s (%.12s, %llu bytes, from %s)", event->name, event->item,
                (unsigned long long)event->bytes, event->from);
        problem_end(&not_stored, event->name);
    } else {
        problem_seen(&not_stored, event->name, PROBLEM_MS, "This node lacks the item %s: %s.", event->name, event->text);
    }
    note_item(agent, hearsay_event_text(event->type), event);
    agent_trim(agent, TRIM_AFTER_MS);
}

static void on_item_judged(void *context, const char *id, bool is_valid)
{
    struct agent *agent = context;
    struct hearsay_item item;
    if (!hearsay_uv_judge_item(agent->uv, id, is_valid) || is_valid) {
        return;
    }
    for (size_t position = 0; hearsay_uv_next_item(agent->uv, &position, &item);) {
        if (strcmp(item.id, id) == 0) {
            note_item(agent, "item-rejected",
                      &(struct hearsay_event){.item = id, .name = item.name, .from = item.from, .bytes = item.size});
        }
    }
}

static void run_item_handlers(void *part, const struct hearsay_event *event)
{
    struct handlers *handlers = part;
    if (event->type == HEARSAY_ITEM) {
        handlers_event(handlers, event);
    } else if (!handlers_judge(handlers, event)) { /* a reload removed the judge */
        on_item_judged(handlers->item_context, event->item, true);
    }
}

/* Other agents return every large block to the system at once. For pieces, the page faults would cost more than the encryption. */
static void reuse_memory_of_pieces(void)
{
#ifdef M_MMAP_THRESHOLD
    mallopt(M_MMAP_THRESHOLD, 8 * HEARSAY_PIECE_BYTES);
    mallopt(M_TRIM_THRESHOLD, 16 * HEARSAY_PIECE_BYTES);
#endif
}

void arrivals_open(struct agent *agent, struct handlers *handlers)
{
    if (agent->items_bytes_max > 0) {
        reuse_memory_of_pieces();
    }
    handlers->item_judged = on_item_judged;
    handlers->item_context = agent;
    agent_listen(agent, EVENT(HEARSAY_ITEM) | EVENT(HEARSAY_ITEM_FAILED), log_item, agent);
    agent_listen(agent, EVENT(HEARSAY_ITEM) | EVENT(HEARSAY_ITEM_CHECK), run_item_handlers, handlers);
}
