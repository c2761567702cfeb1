/* SPDX-License-Identifier: MIT
 *
 * See item_notices.h. The id of a notice is HEARSAY_ITEM_NOTICES and the beginning of the item's id.
 */
#include "driver/items/item_notices.h"

#include "driver/items/item_steps.h"

#include <stdio.h>

#define MARK_DIGITS (sizeof HEARSAY_ITEM_NOTICES - 1)

void item_notice_update(struct item_host *h, const struct item_record *r)
{
    char id[HEARSAY_ITEM_ID_DIGITS + 1];
    snprintf(id, sizeof id, HEARSAY_ITEM_NOTICES "%.*s", (int)(HEARSAY_ITEM_ID_DIGITS - MARK_DIGITS), r->manifest.id);
    (void)item_input(h, (struct input){.kind = r->memory >= MEMORY_KNOWN ? INPUT_ITEM_ADD : INPUT_ITEM_DROP, .text = id});
}

/* No hash covers a notice, so it can carry a mark that the manifest lacks. */
static void put_notice_of(struct writer *w, const struct item_record *r)
{
    struct manifest head = r->manifest;
    if (r->replaces_kept) {
        manifest_set(&head, MANIFEST_REPLACES_KEPT);
    }
    manifest_put_notice(w, &head);
}

static void on_notice(struct item_host *h, const struct manifest *m)
{
    struct item_record *r = item_list_find(&h->list, m->id);
    if (r == NULL && m->sent_ms <= item_cluster_ms(h, NULL) + ITEM_AHEAD_MAX_MS) {
        r = item_enter(h, m);
        if (r != NULL) {
            item_record_set_text(&r->problem, "other nodes had it, and have removed it because of their limits");
            r->active_ms = item_steady_ms(h);
        }
    }
    if (r == NULL) {
        return; /* the node fetches the notice again later */
    }

    if (manifest_has(m, MANIFEST_REPLACES_KEPT) && !r->replaces_kept) {
        r->replaces_kept = h->has_unsaved_notices = true;
        (void)item_list_mark_replacements(&h->list, r->manifest.name);
    }
    if (!item_record_has_files(r) && r->stage != STAGE_REJECTED && r->stage != STAGE_OBSOLETE) {
        item_learn(h, r);
    }
    item_notice_update(h, r);
}

static void on_notice_job(void *task)
{
    const struct item_task *t = task;
    struct reader r = reader_of(bytes_of(t->bytes, t->size));
    struct manifest m;
    bool is_sound = manifest_take_notice(&r, &m) && strncmp(m.id, t->manifest.id + MARK_DIGITS, HEARSAY_ITEM_ID_DIGITS - MARK_DIGITS) == 0;
    if (is_sound) {
        on_notice(t->host, &m);
    }
    item_end_job(t->host, t->ticket, is_sound);
}

bool item_notice_on_job(struct item_host *h, const struct hearsay_event *job)
{
    if (strncmp(job->name, HEARSAY_ITEM_NOTICES, MARK_DIGITS) != 0) {
        return false;
    }

    const struct item_record *r = job->type == HEARSAY_PIECE_READ ? item_list_find_start(&h->list, job->name + MARK_DIGITS) : NULL;
    uint8_t bytes[sizeof(struct manifest)];
    struct writer w = writer_of(bytes, sizeof bytes);
    struct item_task *t = job->type == HEARSAY_PIECE_WRITE ? item_task_create(h, NULL, job->payload.size, NULL, on_notice_job) : NULL;
    if (t != NULL) {
        snprintf(t->manifest.id, sizeof t->manifest.id, "%s", job->name);
        memcpy(t->bytes, job->payload.data, t->size);
        t->ticket = job->ticket;
        worker_put(&h->pieces, &t->work);
    } else if (r != NULL) {
        put_notice_of(&w, r);
        (void)item_input(h, (struct input){.kind = INPUT_PIECE_DONE, .number = job->ticket, .flag = true, .bytes = writer_bytes(&w)});
    } else {
        item_end_job(h, job->ticket, job->type == HEARSAY_PIECE_WRITE);
    }
    return true;
}

static void run_remember(void *task)
{
    const struct item_task *t = task;
    (void)item_files_remember(&t->host->files, bytes_of(t->bytes, t->size)); /* after a failure each item keeps its own files */
}

/* An item that has files is listed only for its mark. At the next start, its files tell the rest. */
static enum item_state listed_memory(const struct item_record *r)
{
    if (!item_record_has_files(r)) {
        return r->memory;
    }
    return r->memory >= MEMORY_KNOWN && item_record_adds_mark(r) ? MEMORY_KNOWN : MEMORY_NONE;
}

static void put_remembered(struct writer *w, const struct item_list *l, enum item_state memory, const char *mark)
{
    for (size_t i = 0; i < l->count; i++) {
        if (listed_memory(l->records[i]) == memory) {
            writer_put(w, mark, strlen(mark));
            put_notice_of(w, l->records[i]);
        }
    }
}

void item_notices_save(struct item_host *h)
{
    size_t most = h->list.count * sizeof(struct manifest);
    struct item_task *t = h->has_unsaved_notices ? item_task_create(h, NULL, most, run_remember, NULL) : NULL;
    if (t != NULL) {
        struct writer w = writer_of(t->bytes, most);
        put_remembered(&w, &h->list, MEMORY_PUBLISHED, "");
        put_remembered(&w, &h->list, MEMORY_KNOWN, "-");
        t->size = w.size;
        h->has_unsaved_notices = false;
        worker_put(&h->wholes, &t->work);
    }
}
