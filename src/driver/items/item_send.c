/* SPDX-License-Identifier: MIT
 *
 * See item_send.h.
 */
#include "driver/items/item_send.h"

#include "driver/items/item_steps.h"
#include "driver/items/item_tags.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define FOLLOWS_FROM_MS 60000

/* The task's bytes are the path. */
static void run_import(void *task)
{
    struct item_task *t = task;
    uint64_t most = t->host->list.bytes_max < HEARSAY_ITEM_MAX ? t->host->list.bytes_max : HEARSAY_ITEM_MAX;
    t->error = item_files_import(&t->host->files, &t->manifest, (const char *)t->bytes, t->takes_file, most);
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
    if (item_admit(h, r, t->ticket) && !item_publish(h, r, t->ticket)) {
        item_report_failure(h, &t->manifest, t->ticket, r->problem);
    }
}

static uint64_t last_import_ms(const struct worker_task *task, const char *name, uint64_t last_ms)
{
    for (; task != NULL; task = task->next) {
        const struct manifest *m = &((const struct item_task *)task)->manifest;
        last_ms = task->run == run_import && m->sent_ms > last_ms && strcmp(m->name, name) == 0 ? m->sent_ms : last_ms;
    }
    return last_ms;
}

/* Dates the item after every version that this node knows, whatever the clocks show. */
static void date_item(struct item_host *h, struct manifest *m)
{
    uint64_t now_ms = item_cluster_ms(h, NULL), last_ms = item_list_last_ms(&h->list, m->name, now_ms);
    last_ms = last_import_ms(h->wholes.first, m->name, last_import_ms(h->wholes.running, m->name, last_ms));
    m->sent_ms = now_ms > last_ms ? now_ms : last_ms + 1;
    if (m->sent_ms > now_ms + FOLLOWS_FROM_MS) {
        manifest_set(m, MANIFEST_FOLLOWS);
    }
}

void item_send_held(struct item_host *h)
{
    enum hearsay_item_clock source;
    (void)item_cluster_ms(h, &source);
    for (struct worker_task *task; source != HEARSAY_CLOCK_ASKING && (task = h->held) != NULL;) {
        h->held = task->next;
        date_item(h, &((struct item_task *)task)->manifest);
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
    struct item_task *t = item_task_create(h, NULL, sizeof t->manifest, item_run_nothing, on_withdrawal_begun);
    if (t == NULL) {
        return HEARSAY_ERR_NO_MEMORY;
    }
    memcpy(t->manifest.from, h->self, sizeof h->self);
    snprintf(t->manifest.name, sizeof t->manifest.name, "%s", name);
    manifest_set(&t->manifest, MANIFEST_WITHDRAWS);
    date_item(h, &t->manifest);
    manifest_finish(&t->manifest, t->bytes);
    struct item_record *r = item_enter(h, &t->manifest);
    if (r == NULL) {
        free(t);
        return HEARSAY_ERR_NO_MEMORY;
    }
    r->state = HEARSAY_ITEM_IS_FETCHING;
    r->attempt = t->attempt = ++h->attempts;
    memcpy(id, r->manifest.id, sizeof r->manifest.id);
    worker_put(&h->wholes, &t->work);
    return HEARSAY_OK;
}
