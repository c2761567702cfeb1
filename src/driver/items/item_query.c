/* SPDX-License-Identifier: MIT
 *
 * Answers the query by which `hearsay send` asks how far each member is with an item. The driver does it, so agents and programs answer
 * alike. The answer is a msgpack map, and internals/items-wire.md has its fields. The driver sees only the core's public functions, so
 * it writes the few bytes itself.
 */
#include "driver/items/item_steps.h"

#define RETRY " retry"
#define PROBLEM_BYTES 300
#define PROBLEM_SHORT_BYTES 60 /* for a node with a small response_bytes_max */

enum { MSGPACK_MAP = 0x80, MSGPACK_SHORT_TEXT = 0xa0, MSGPACK_U32 = 0xce, MSGPACK_TEXT = 0xda };

static void put_key(struct writer *w, const char *key, uint8_t type_of_value)
{
    writer_u8(w, (uint8_t)(MSGPACK_SHORT_TEXT | strlen(key)));
    writer_put(w, key, strlen(key));
    writer_u8(w, type_of_value);
}

static void put_text(struct writer *w, const char *key, const char *text, size_t most)
{
    size_t size = strnlen(text, most);
    put_key(w, key, MSGPACK_TEXT);
    writer_u16(w, (uint16_t)size);
    writer_put(w, text, size);
}

static const char *state_in_answer(const struct item_host *h, const struct item_record *r, const struct hearsay_item *item)
{
    static const char *const states[] = {"fetching", "checking", "kept", "waiting", "rejected", "dropped"};
    if (r->is_for_others || (r->stage == STAGE_REJECTED && (item_list_effects(&h->list, r) & ITEM_PRECEDES) != 0)) {
        return "skipped";
    }
    return r->stage == STAGE_QUEUED ? "queued" : states[item->state];
}

static hearsay_err send_answer(struct hearsay_uv *uv, uint64_t query, const char *id, size_t text_max)
{
    static const char *const installs[] = {"done", "running", "failed", "no-handler"};
    const struct item_record *r = item_find(uv, id);
    struct hearsay_item item = r != NULL ? item_describe(uv->items, r) : (struct hearsay_item){.problem = ""};
    struct hearsay_item_details details;
    bool is_kept = item.state == HEARSAY_ITEM_IS_KEPT;
    bool has_install = is_kept || (r != NULL && r->install == INSTALL_MISSED && r->memory == MEMORY_PUBLISHED);

    uint8_t bytes[512];
    struct writer w = writer_of(bytes, sizeof bytes);
    writer_u8(&w, MSGPACK_MAP | 4);
    put_text(&w, "State", r != NULL ? state_in_answer(uv->items, r, &item) : uv->items == NULL ? "off" : "missing", text_max);
    put_text(&w, "Install", has_install && hearsay_uv_item_details(uv, id, &details) ? installs[details.install] : "none", text_max);
    put_text(&w, "Problem", r != NULL && is_kept ? r->failure : item.problem, text_max);
    put_key(&w, "Bytes", MSGPACK_U32);
    writer_u32(&w, (uint32_t)item.stored_bytes);
    return hearsay_uv_respond(uv, query, bytes, w.size);
}

bool item_query_answer(struct hearsay_uv *uv, const struct hearsay_event *event)
{
    char question[HEARSAY_ITEM_ID_DIGITS + sizeof RETRY] = "";
    uint64_t query = event->query;
    if (event->type != HEARSAY_QUERY || strcmp(event->name, HEARSAY_ITEM_QUERY) != 0) {
        return false;
    }

    bytes_copy(question, event->payload.data, event->payload.size < sizeof question ? event->payload.size : 0);
    bool retries = strcmp(question + HEARSAY_ITEM_ID_DIGITS, RETRY) == 0;
    question[HEARSAY_ITEM_ID_DIGITS] = '\0';
    if (retries) {
        item_host_retry(uv, question);
    }

    if (send_answer(uv, query, question, PROBLEM_BYTES) == HEARSAY_ERR_TOO_LARGE) {
        (void)send_answer(uv, query, question, PROBLEM_SHORT_BYTES);
    }
    return true;
}
