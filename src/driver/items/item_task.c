/* SPDX-License-Identifier: MIT
 *
 * See item_task.h.
 */
#include "driver/items/item_task.h"

#include <stdio.h>
#include <stdlib.h>

#define CLOCK_STEP_MS 100
#define START_GRACE_MS 1900

/* ---- the node and the application ---- */

hearsay_err item_input(struct item_host *h, struct input input)
{
    return h->uv->door.is_stopping ? HEARSAY_ERR_LEFT : door_call(&h->uv->door, &input, NULL);
}

uint64_t item_steady_ms(const struct item_host *h)
{
    return hearsay_uv_now(h->uv) / 1000;
}

void item_tick_soon(struct item_host *h)
{
    if (!h->uv->door.is_stopping) {
        uv_timer_start(&h->tick, h->on_tick, 0, 0);
    }
}

void item_tell_clock(struct item_host *h)
{
    uint64_t unix_ms = door_wall_ms();
    int64_t offset_ms = (int64_t)(unix_ms - item_steady_ms(h));
    if (llabs(offset_ms - h->clock_offset_ms) > CLOCK_STEP_MS) {
        h->clock_offset_ms = offset_ms;
        (void)item_input(h, (struct input){.kind = INPUT_ITEM_CLOCK, .number = unix_ms});
    }
}

uint64_t item_dating_ms(const struct item_host *h, enum hearsay_item_clock *source)
{
    uint64_t unix_ms;
    *source = hearsay_item_time(h->uv->door.node, hearsay_uv_now(h->uv), &unix_ms);
    return unix_ms == 0 || *source == HEARSAY_CLOCK_ALONE ? door_wall_ms() : unix_ms;
}

uint64_t item_cluster_ms(const struct item_host *h, enum hearsay_item_clock *source)
{
    enum hearsay_item_clock found;
    uint64_t unix_ms = item_dating_ms(h, &found);
    if (source != NULL) {
        *source = found;
    }
    return found == HEARSAY_CLOCK_AGREED ? unix_ms : door_wall_ms();
}

uint64_t item_lone_age_ms(const struct item_host *h, const struct item_record *r)
{
    struct lone_date now = lone_date_now(h->boot, door_wall_ms());
    return lone_date_age_ms(&r->lone, &now);
}

bool item_is_expired(const struct item_host *h, const struct item_record *r)
{
    enum hearsay_item_clock source;
    return item_list_is_expired(&h->list, r, door_wall_ms()) && item_list_is_expired(&h->list, r, item_dating_ms(h, &source)) &&
           (source == HEARSAY_CLOCK_AGREED || item_steady_ms(h) >= h->started_ms + START_GRACE_MS) &&
           (!r->lone.is_set || item_lone_age_ms(h, r) >= h->list.age_max_ms);
}

bool item_is_for_us(const struct item_host *h, const struct manifest *m)
{
    struct hearsay_member self;
    return m->tags[0] == '\0' || (hearsay_find_member(h->uv->door.node, h->self, &self) && hearsay_item_is_for(m->tags, &self));
}

struct hearsay_item item_describe(const struct item_host *h, const struct item_record *r)
{
    static const enum hearsay_item_state states[STAGE_KEPT + 1] = {
        /* the others are FETCHING */
        [STAGE_OBSOLETE] = HEARSAY_ITEM_IS_DROPPED,  [STAGE_DROPPED] = HEARSAY_ITEM_IS_DROPPED, [STAGE_REJECTED] = HEARSAY_ITEM_IS_REJECTED,
        [STAGE_WAITING] = HEARSAY_ITEM_IS_WAITING,   [STAGE_QUEUED] = HEARSAY_ITEM_IS_WAITING,  [STAGE_PAUSED] = HEARSAY_ITEM_IS_WAITING,
        [STAGE_CHECKING] = HEARSAY_ITEM_IS_CHECKING, [STAGE_KEPT] = HEARSAY_ITEM_IS_KEPT};

    const struct manifest *m = &r->manifest;
    bool is_settled = r->stage == STAGE_KEPT || r->stage == STAGE_OBSOLETE; /* most are, and asking the node takes longest */
    uint64_t stored =
        is_settled ? (r->stage == STAGE_KEPT ? m->size : 0) : (uint64_t)hearsay_item_pieces(h->uv->door.node, m->id) * HEARSAY_PIECE_BYTES;
    struct hearsay_item item = {m->id,      m->name,         m->from, r->problem, m->size, stored < m->size ? stored : m->size,
                                m->sent_ms, states[r->stage]};

    if (r->stage == STAGE_KEPT && r->lone.is_wrong) {
        item.state = HEARSAY_ITEM_IS_WAITING;
        item.problem = ITEM_MISDATED;
    } else if (r->stage == STAGE_KEPT && r->is_for_others) {
        item.state = HEARSAY_ITEM_IS_DROPPED;
        item.problem = "this node keeps it only for other nodes";
    } else if (r->stage == STAGE_KEPT && r->problem[0] != '\0') { /* it lacks only its name */
        item.state = HEARSAY_ITEM_IS_WAITING;
    }
    return item;
}

void item_tell_change(const struct item_host *h, const struct item_record *r, const char *change)
{
    if (h->watcher != NULL && !h->uv->door.is_stopping) {
        struct hearsay_item item = item_describe(h, r);
        h->watcher(h->watcher_user, &item, change);
    }
}

void item_end_job(struct item_host *h, uint32_t ticket, bool is_ok)
{
    (void)item_input(h, (struct input){.kind = INPUT_PIECE_DONE, .number = ticket, .flag = is_ok});
}

void item_drop_in_node(struct item_host *h, const char *id, enum hearsay_drop why)
{
    (void)item_input(h, (struct input){.kind = INPUT_ITEM_DROP, .text = id, .number = why});
}

/* A node keeps its outdated version if the newer one has expired, but a member that has not heard of that one would install it. */
static bool may_offer_item(const struct item_host *h, const struct item_record *r)
{
    return r->stage != STAGE_WITHHELD && r->stage != STAGE_CHECKING && !r->lone.is_set &&
           (item_list_effects(&h->list, r) & ITEM_OUTDATES) == 0;
}

void item_offer(struct item_host *h, const struct item_record *r)
{
    if (may_offer_item(h, r)) {
        (void)item_input(h, (struct input){.kind = INPUT_ITEM_ACCEPT, .text = r->manifest.id});
    }
}

bool item_add_to_node(struct item_host *h, const struct item_record *r, const uint8_t *stored)
{
    struct input input = {.kind = INPUT_ITEM_ADD, .text = r->manifest.id, .number = r->manifest.size};
    input.flag = !may_offer_item(h, r);
    input.bytes = (struct hearsay_bytes){stored, (manifest_pieces(&r->manifest) + 7) / 8};
    return item_input(h, input) == HEARSAY_OK &&
           (!manifest_is_extended(&r->manifest) ||
            item_input(h, (struct input){.kind = INPUT_ITEM_EXTENDED, .text = r->manifest.id}) == HEARSAY_OK);
}

void item_report(struct item_host *h, const struct manifest *m, struct hearsay_event event)
{
    event.item = m->id;
    event.name = m->name;
    event.from = m->from;
    event.bytes = m->size;
    event.is_ok = event.type != HEARSAY_ITEM_FAILED;
    if (h->uv->on_event != NULL && !h->uv->door.is_stopping) {
        h->uv->on_event(h->uv, &event, h->uv->user);
    }
}

void item_report_failure(struct item_host *h, const struct manifest *m, uint32_t ticket, const char *text)
{
    char copy[512]; /* the callback may make a call that replaces the record's text */
    (void)snprintf(copy, sizeof copy, "%s", text);
    item_report(h, m, (struct hearsay_event){.type = HEARSAY_ITEM_FAILED, .ticket = ticket, .text = copy});
}

/* ---- tasks ---- */

static void run_nothing(void *)
{
}

struct item_task *item_task_create(struct item_host *h, const struct item_record *r, size_t size, void (*work)(void *),
                                   void (*done)(void *))
{
    struct item_task *t = malloc(sizeof *t + size);
    if (t != NULL) {
        *t = (struct item_task){.work = {NULL, work != NULL ? work : run_nothing, done}, .host = h, .size = size};
    }
    if (t != NULL && r != NULL) {
        t->manifest = r->manifest;
        t->attempt = r->attempt;
        t->facts = (struct item_facts){.is_published = r->memory == MEMORY_PUBLISHED, .modified_ns = r->modified_ns};
        t->install = r->install;
    }
    return t;
}

void item_task_run(struct item_host *h, struct worker *w, const struct item_record *r, void (*work)(void *), void (*done)(void *))
{
    struct item_task *t = item_task_create(h, r, 0, work, done);
    if (t != NULL) {
        worker_put(w, &t->work);
    }
}

struct item_record *item_task_record(const struct item_task *t)
{
    struct item_record *r = item_list_find(&t->host->list, t->manifest.id);
    return r != NULL && r->attempt == t->attempt ? r : NULL;
}

struct item_record *item_enter(struct item_host *h, const struct manifest *m)
{
    struct item_record *r = item_list_enter(&h->list, m);
    if (r != NULL && r->seen_ms == 0) {
        r->seen_ms = item_cluster_ms(h, NULL);
    }
    h->has_unsaved_notices |= item_list_mark_replacements(&h->list, m->name);
    return r;
}
