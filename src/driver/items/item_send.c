/* SPDX-License-Identifier: MIT
 *
 * See item_send.h.
 */
#include "driver/items/item_send.h"

#include "driver/items/item_steps.h"
#include "driver/items/item_tags.h"
#include "driver/storage/uptime.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FOLLOWS_FROM_MS 60000
#define DATE_TOLERANCE_MS 500
#define REDATE_RETRY_MS 5000

/* ---- dates ---- */

static bool is_time_known(enum hearsay_item_clock source)
{
    return source == HEARSAY_CLOCK_AGREED || source == HEARSAY_CLOCK_OWN;
}

static void set_date(const struct item_host *h, struct manifest *m, uint64_t age_ms, uint64_t last_ms)
{
    enum hearsay_item_clock source;
    uint64_t now_ms = item_dating_ms(h, &source);
    m->sent_ms = now_ms > last_ms + age_ms ? now_ms - age_ms : last_ms + 1;
    if (m->sent_ms > now_ms + FOLLOWS_FROM_MS) {
        manifest_set(m, MANIFEST_FOLLOWS);
    }
    /* The earlier clock may be the wrong one. The item would expire as soon as that is set. */
    uint64_t latest_ms = hearsay_item_latest_time(h->uv->door.node, hearsay_uv_now(h->uv));
    if (source == HEARSAY_CLOCK_OWN && h->list.age_max_ms > 0 && now_ms + h->list.age_max_ms / 2 + DATE_TOLERANCE_MS < latest_ms) {
        manifest_set(m, MANIFEST_KEEPS);
    }
}

/* Dates a new item after last_ms. If that date is provisional, the result is set, and the final date will be after floor_ms. */
static struct undated give_date(const struct item_host *h, struct manifest *m, uint64_t last_ms, uint64_t floor_ms)
{
    enum hearsay_item_clock source;
    (void)item_dating_ms(h, &source);
    set_date(h, m, 0, last_ms);
    return (struct undated){!is_time_known(source), floor_ms, item_own_ms(), h->boot, uptime_ms()};
}

static void run_keep_date(void *task)
{
    const struct item_task *t = task;
    (void)item_files_note_undated(&t->host->files, &t->manifest, &(struct undated){.is_set = false});
}

static void on_date_kept(void *task)
{
    const struct item_task *t = task;
    struct item_record *r = item_task_record(t);
    if (r != NULL) {
        r->undated.is_set = false;
    }
    if (r != NULL && (r->is_accepted || !r->is_withheld)) {
        (void)item_input(t->host, (struct input){.kind = INPUT_ITEM_ACCEPT, .text = r->manifest.id});
    }
}

/* The task's bytes are the new manifest. */
static struct manifest *dated_manifest(struct item_task *t)
{
    return (struct manifest *)(void *)t->bytes;
}

static void run_redate(void *task)
{
    struct item_task *t = task;
    t->error = item_files_redate(&t->host->files, &t->manifest, dated_manifest(t));
}

static void on_redated(void *task)
{
    struct item_task *t = task;
    struct item_host *h = t->host;
    struct item_record *old = item_list_find(&h->list, t->manifest.id);
    char text[ITEM_PROBLEM_BYTES];
    if (old != NULL && item_is_damage(t->error)) {
        on_date_kept(t);
    } else if (old != NULL && t->error != 0) {
        old->active_ms = item_steady_ms(h) + REDATE_RETRY_MS;
        snprintf(text, sizeof text, "cannot correct its date in items_dir: %s", strerror(t->error));
        item_report_failure(h, &old->manifest, 0, text);
    } else if (old != NULL) {
        old->is_on_disk = old->is_published = false;
        item_list_redate(&h->list, old, dated_manifest(t)->sent_ms - 1);
        snprintf(text, sizeof text, "its date came from a wrong clock, so it goes on as item %.12s", dated_manifest(t)->id);
        item_give_up(h, old, HEARSAY_ITEM_IS_DROPPED, text);
    }
    struct item_record *r = t->error == 0 ? item_enter(h, dated_manifest(t)) : NULL;
    if (r != NULL) {
        r->is_on_disk = true;
        r->is_published = t->facts.is_published;
        item_resume(h, r);
    }
}

static void settle_date(struct item_host *h, struct item_record *r)
{
    struct manifest dated = r->manifest;
    set_date(h, &dated, item_undated_age_ms(h, &r->undated), r->undated.floor_ms);
    if (!r->is_on_disk) { /* evicted, or replaced by a version that must stay ahead of it */
        item_list_redate(&h->list, r, dated.sent_ms - (r->is_published ? 0 : DATE_TOLERANCE_MS));
        return;
    }
    dated.id[0] = '\0';
    bool is_wrong = dated.sent_ms > r->manifest.sent_ms + DATE_TOLERANCE_MS || dated.sent_ms + DATE_TOLERANCE_MS < r->manifest.sent_ms;
    struct item_task *t = is_wrong && r->state == HEARSAY_ITEM_IS_KEPT ? item_task_create(h, r, sizeof dated, run_redate, on_redated)
                                                                       : item_task_create(h, r, 0, run_keep_date, on_date_kept);
    if (t != NULL) {
        memcpy(t->bytes, &dated, t->size);
        worker_put(&h->wholes, &t->work);
    }
}

/* While the worker is idle, no item is between two steps. */
void item_send_undated(struct item_host *h)
{
    enum hearsay_item_clock source;
    (void)item_dating_ms(h, &source);
    for (size_t i = is_time_known(source) && h->wholes.running == NULL ? h->list.count : 0; i-- > 0;) {
        struct item_record *r = h->list.records[i];
        if (r->undated.is_set && r->active_ms <= item_steady_ms(h)) {
            settle_date(h, r);
        }
    }
}

/* ---- sending ---- */

static void run_note_undated(void *task)
{
    const struct item_task *t = task;
    if (t->error == 0 && t->facts.undated.is_set) {
        (void)item_files_note_undated(&t->host->files, &t->manifest, &t->facts.undated); /* only a restart needs the file */
    }
}

/* The task's bytes are the path. */
static void run_import(void *task)
{
    struct item_task *t = task;
    uint64_t most = t->host->list.bytes_max < HEARSAY_ITEM_MAX ? t->host->list.bytes_max : HEARSAY_ITEM_MAX;
    t->error = item_files_import(&t->host->files, &t->manifest, (const char *)t->bytes, t->takes_file, most);
    run_note_undated(t);
}

static const char *import_problem(const struct item_task *t)
{
    if (t->error == EFBIG) {
        return t->manifest.size > HEARSAY_ITEM_MAX ? "it is larger than 1 GiB; split it"
                                                   : "it is larger than items_max_mib; raise that limit";
    }
    if (t->error == ETXTBSY) {
        return "it changed while it was read; send it again when it is complete";
    }
    return t->error == EINVAL ? "it is not a regular file" : strerror(t->error != 0 ? t->error : ENOMEM);
}

static void on_imported(void *task)
{
    const struct item_task *t = task;
    struct item_host *h = t->host;
    struct item_record *r = t->error == 0 ? item_enter(h, &t->manifest) : NULL;
    if (r == NULL) {
        char problem[512];
        snprintf(problem, sizeof problem, "cannot copy \"%.300s\" into items_dir: %s", (const char *)t->bytes, import_problem(t));
        item_report_failure(h, &t->manifest, t->ticket, problem);
        return;
    }
    r->is_on_disk = r->is_accepted = true;
    r->undated = t->facts.undated;
    if (item_admit(h, r, t->ticket) && !item_publish(h, r, t->ticket)) {
        item_report_failure(h, &t->manifest, t->ticket, r->problem);
    }
}

/* Dates the item after every version that this node knows or is importing. */
static void date_item(struct item_host *h, struct item_task *t)
{
    const struct worker_task *const queues[] = {h->wholes.running, h->wholes.first};
    const struct item_record *undated = item_list_undated(&h->list, t->manifest.name);
    uint64_t last_ms = item_list_last_ms(&h->list, t->manifest.name, item_cluster_ms(h, NULL));
    uint64_t floor_ms = undated != NULL ? undated->undated.floor_ms + 1 : last_ms;
    for (size_t i = 0; i < sizeof queues / sizeof queues[0]; i++) {
        for (const struct worker_task *task = queues[i]; task != NULL; task = task->next) {
            const struct item_task *other = (const struct item_task *)task;
            if (task->run == run_import && other->manifest.sent_ms > last_ms && strcmp(other->manifest.name, t->manifest.name) == 0) {
                last_ms = other->manifest.sent_ms;
                floor_ms = other->facts.undated.is_set ? other->facts.undated.floor_ms + 1 : last_ms;
            }
        }
    }
    t->facts.undated = give_date(h, &t->manifest, last_ms, floor_ms);
}

static bool must_wait_for_date(const struct item_host *h, const struct item_task *t)
{
    enum hearsay_item_clock source;
    (void)item_dating_ms(h, &source);
    return source == HEARSAY_CLOCK_ASKING || (source != HEARSAY_CLOCK_ALONE && item_list_undated(&h->list, t->manifest.name) != NULL);
}

void item_send_held(struct item_host *h)
{
    for (struct worker_task *task; (task = h->held) != NULL && !must_wait_for_date(h, (struct item_task *)task);) {
        h->held = task->next;
        date_item(h, (struct item_task *)task);
        worker_put(&h->wholes, task);
    }
}

hearsay_err hearsay_uv_send_item_with(struct hearsay_uv *uv, const char *name, const char *path, bool takes_file, bool keeps,
                                      const char *tags, uint32_t *ticket)
{
    struct item_host *h = uv->items;
    door_check_thread(&uv->door, false);
    if (h == NULL) {
        return HEARSAY_ERR_ITEMS_OFF;
    }
    if (path == NULL || !hearsay_item_name_is_valid(name)) {
        return path == NULL ? HEARSAY_ERR_NULL : HEARSAY_ERR_ITEM_NAME;
    }
    hearsay_err err = tags == NULL ? HEARSAY_OK : item_tags_check(tags);
    struct item_task *t = err == HEARSAY_OK ? item_task_create(h, NULL, strlen(path) + 1, run_import, on_imported) : NULL;
    if (t == NULL) {
        return err != HEARSAY_OK ? err : HEARSAY_ERR_NO_MEMORY;
    }
    memcpy(t->bytes, path, t->size);
    memcpy(t->manifest.from, h->self, sizeof h->self);
    snprintf(t->manifest.name, sizeof t->manifest.name, "%s", name);
    snprintf(t->manifest.tags, sizeof t->manifest.tags, "%s", tags == NULL ? "" : tags);
    if (keeps) {
        manifest_set(&t->manifest, MANIFEST_KEEPS);
    }
    t->takes_file = takes_file;
    t->ticket = ++h->tickets;
    if (ticket != NULL) {
        *ticket = t->ticket;
    }
    struct worker_task **end = &h->held;
    while (*end != NULL) {
        end = &(*end)->next;
    }
    *end = &t->work;
    if (!uv->door.is_stopping) {
        uv_timer_start(&h->tick, h->on_tick, 0, 0);
    }
    return HEARSAY_OK;
}

hearsay_err hearsay_uv_send_item(struct hearsay_uv *uv, const char *name, const char *path, bool takes_file, uint32_t *ticket)
{
    return hearsay_uv_send_item_with(uv, name, path, takes_file, false, NULL, ticket);
}

static void on_withdrawal_begun(void *task)
{
    const struct item_task *t = task;
    struct item_record *r = item_task_record(t);
    if (r != NULL && item_admit(t->host, r, 0)) {
        item_prepare(t->host, r, (struct hearsay_bytes){t->bytes, manifest_size(&t->manifest)}, 0);
    }
}

hearsay_err hearsay_uv_withdraw_item(struct hearsay_uv *uv, const char *name, char id[HEARSAY_ITEM_ID_DIGITS + 1])
{
    struct item_host *h = uv->items;
    door_check_thread(&uv->door, false);
    if (h == NULL || name == NULL || item_list_last_ms(&h->list, name, item_cluster_ms(h, NULL)) == 0) {
        return h == NULL ? HEARSAY_ERR_ITEMS_OFF : HEARSAY_ERR_UNKNOWN_ITEM;
    }
    struct item_task *t = item_task_create(h, NULL, sizeof t->manifest, run_note_undated, on_withdrawal_begun);
    if (t == NULL) {
        return HEARSAY_ERR_NO_MEMORY;
    }
    memcpy(t->manifest.from, h->self, sizeof h->self);
    snprintf(t->manifest.name, sizeof t->manifest.name, "%s", name);
    manifest_set(&t->manifest, MANIFEST_WITHDRAWS);
    date_item(h, t);
    manifest_finish(&t->manifest, t->bytes);
    struct item_record *r = item_enter(h, &t->manifest);
    if (r == NULL) {
        free(t);
        return HEARSAY_ERR_NO_MEMORY;
    }
    r->state = HEARSAY_ITEM_IS_FETCHING;
    r->undated = t->facts.undated;
    r->attempt = t->attempt = ++h->attempts;
    memcpy(id, r->manifest.id, sizeof r->manifest.id);
    worker_put(&h->wholes, &t->work);
    return HEARSAY_OK;
}
