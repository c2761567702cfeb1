/* SPDX-License-Identifier: MIT
 *
 * See missing.h.
 */
#include "agent/peers/missing.h"

#include "agent/base/fields.h"

#define REMOVED_MAX 256

static struct {
    struct places places;
    uint64_t written_s; /* 0 = there is no book */
    uint64_t patience_s;
    bool has_met_one;
} book;

static void forget_all(void *)
{
    places_deinit(&book.places);
    book.written_s = 0;
}

static void on_member(void *, const struct hearsay_event *event)
{
    if (book.places.count > 0 && places_find(&book.places, event->member.name) != NULL) {
        places_remove(&book.places, event->member.name);
        book.has_met_one = true;
    }
}

/* The book keeps names for longer than the former life would have listed them. */
static void take_if_recent(void *context, void *item)
{
    const struct agent *agent = context;
    const struct place *place = item;
    if (place->seen_s + book.patience_s >= book.written_s && strcmp(place->name, agent->name) != 0) {
        places_set(&book.places, place->name, &place->address, false, place->seen_s);
    }
}

void missing_open(struct agent *agent, struct places *places, uint64_t written_s, uint64_t patience_ms)
{
    book.written_s = places->count > 0 ? written_s : 0;
    book.patience_s = patience_ms / 1000;
    places_visit(places, take_if_recent, agent);
    places_deinit(places);

    agent_listen(agent, EVENTS_MEMBER, on_member, agent);
    agent_on(agent, AGENT_STOPPING, forget_all, agent);
    agent_later(agent, patience_ms, forget_all, agent);
}

/* An agent that has company, but none from its book, has joined a cluster with other names. */
static bool is_book_in_force(const struct agent *agent)
{
    return book.written_s > 0 && (book.has_met_one || agent_stats(agent).alive <= 1);
}

void missing_visit(const struct agent *agent, void (*visit)(void *context, void *place), void *context)
{
    if (is_book_in_force(agent)) {
        places_visit(&book.places, visit, context);
    }
}

struct rows {
    struct text items;
    size_t room;
    uint64_t now_ms;
};

static uint64_t age_ms(const struct rows *rows, uint64_t at_s)
{
    return rows->now_ms > at_s * 1000 ? rows->now_ms - at_s * 1000 : 0;
}

static void put_row(void *context, void *item)
{
    struct rows *rows = context;
    const struct place *place = item;
    if (rows->room == 0) {
        return;
    }
    struct text row = {0};
    json_item_str(&row, place->name);
    json_item_str(&row, ADDRESS_TEXT(&place->address));
    text_printf(&rows->items, "%s[%s,%llu]", rows->items.size > 0 ? "," : "", row.data, (unsigned long long)age_ms(rows, place->seen_s));
    text_deinit(&row);
    rows->room--;
}

bool missing_json(const struct agent *agent, size_t most, struct text *out)
{
    if (!is_book_in_force(agent)) {
        return false;
    }
    struct rows rows = {.room = most, .now_ms = agent_unix_ms(agent)};
    places_visit(&book.places, put_row, &rows);
    json_put(out, FIELDS(field_uint("age_ms", age_ms(&rows, book.written_s)), field_uint("missing_count", book.places.count),
                         field_list("missing", &rows.items)));
    text_deinit(&rows.items);
    return true;
}

/* ---- members that an operator has given up ---- */

static struct {
    struct places names; /* with the time of the order, and without addresses */
    uint64_t orders;
    bool is_listening;
    void (*forget)(void *context, const char *name);
    void *context;
} removed;

void missing_on_removal(void (*forget)(void *context, const char *name), void *context)
{
    removed.forget = forget;
    removed.context = context;
}

static void forget_removals(void *)
{
    places_deinit(&removed.names);
    removed.is_listening = false;
}

static void on_return(void *, const struct hearsay_event *event)
{
    places_remove(&removed.names, event->member.name);
}

/* A name from our own book always has room, so wrong names cannot keep it out. */
void missing_remove(struct agent *agent, const char *name)
{
    if (removed.names.count >= REMOVED_MAX && places_find(&book.places, name) == NULL) {
        return;
    }
    places_set(&removed.names, name, &(struct hearsay_address){0}, false, agent_unix_ms(agent) / 1000 + 1);
    removed.orders++;
    if (removed.forget != NULL) {
        removed.forget(removed.context, name);
    }

    if (!removed.is_listening) {
        agent_listen(agent, EVENT(HEARSAY_MEMBER_JOIN), on_return, agent);
        agent_on(agent, AGENT_STOPPING, forget_removals, agent);
        removed.is_listening = true;
    }
}

uint64_t missing_removals(void)
{
    return removed.orders;
}

static void put_removal(void *context, void *item)
{
    struct rows *rows = context;
    const struct place *place = item;
    if (rows->room > 0) {
        json_item(&rows->items, FIELDS(field_str("name", place->name), field_uint("age_ms", age_ms(rows, place->seen_s))));
        rows->room--;
    }
}

void missing_list_removed(const struct agent *agent, size_t most, struct text *items)
{
    struct rows rows = {.room = most, .now_ms = agent_unix_ms(agent)};
    places_visit(&removed.names, put_removal, &rows);
    *items = rows.items;
}
