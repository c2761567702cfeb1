/* SPDX-License-Identifier: MIT
 *
 * See item_host.h. One worker moves pieces and another does the work on whole items, so that hashing a large file stops no transfer. The
 * application gets events only when a task finishes, and so never inside one of its calls.
 */
#include "driver/items/item_host.h"

#include "driver/driver.h"
#include "driver/items/item_files.h"
#include "driver/items/item_list.h"
#include "driver/worker.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define EXPIRY_EVERY_MS 1000
#define FALLBACK_MAX ((size_t)1 << 20)
#define REPLACED "a newer item has this name"

struct item_host {
    struct hearsay_uv *uv;
    struct item_files files;
    struct item_list list;
    struct worker pieces, wholes;
    uv_timer_t expiry;
    bool judges_all;
    bool (*judges_item)(struct hearsay_uv *uv, const char *name, void *user);
    char self[256];
    uint64_t attempts, last_sent_ms;
    uint32_t tickets;
};

struct item_task {
    struct worker_task work; /* first */
    struct item_host *host;
    struct manifest manifest;
    uint64_t attempt;
    uint32_t ticket; /* of the node's job, or of hearsay_uv_send_item; 0 = none */
    uint32_t piece;
    bool takes_file, is_accepted;
    int error;
    size_t size;
    uint8_t bytes[];
};

static uint64_t item_clock_ms(void)
{
    uv_timeval64_t now = {0};
    (void)uv_gettimeofday(&now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_usec / 1000;
}

/* ---- the node and the application ---- */

static hearsay_err item_input(struct item_host *h, struct input input)
{
    return h->uv->door.is_stopping ? HEARSAY_ERR_LEFT : door_call(&h->uv->door, &input, NULL);
}

static void end_job(struct item_host *h, uint32_t ticket, bool is_ok)
{
    (void)item_input(h, (struct input){.kind = INPUT_PIECE_DONE, .number = ticket, .flag = is_ok});
}

static void drop_in_node(struct item_host *h, const char *id, enum hearsay_drop why)
{
    (void)item_input(h, (struct input){.kind = INPUT_ITEM_DROP, .text = id, .number = why});
}

static bool add_to_node(struct item_host *h, const struct item_record *r, const uint8_t *stored)
{
    struct input input = {.kind = INPUT_ITEM_ADD, .text = r->manifest.id, .number = r->manifest.size, .flag = r->is_withheld};
    input.bytes = (struct hearsay_bytes){stored, (manifest_pieces(&r->manifest) + 7) / 8};
    return item_input(h, input) == HEARSAY_OK;
}

static void report_item(struct item_host *h, const struct manifest *m, struct hearsay_event event)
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

static void report_item_failure(struct item_host *h, const struct manifest *m, uint32_t ticket, const char *text)
{
    report_item(h, m, (struct hearsay_event){.type = HEARSAY_ITEM_FAILED, .ticket = ticket, .text = text});
}

/* ---- tasks ---- */

/* With room for `size` bytes; r may be NULL. NULL if memory is out. */
static struct item_task *new_item_task(struct item_host *h, const struct item_record *r, size_t size, void (*work)(void *),
                                       void (*done)(void *))
{
    struct item_task *t = malloc(sizeof *t + size);
    if (t != NULL) {
        *t = (struct item_task){.work = {NULL, work, done}, .host = h, .size = size};
    }
    if (t != NULL && r != NULL) {
        t->manifest = r->manifest;
        t->attempt = r->attempt;
        t->is_accepted = r->is_accepted;
    }
    return t;
}

/* NULL if the item was given up meanwhile. */
static struct item_record *record_of_task(const struct item_task *t)
{
    struct item_record *r = item_list_find(&t->host->list, t->manifest.id);
    return r != NULL && r->attempt == t->attempt ? r : NULL;
}

/* ---- giving up ---- */

static void run_remove(void *task)
{
    const struct item_task *t = task;
    item_files_remove(&t->host->files, &t->manifest);
}

/* state is WAITING, which keeps the files, or REJECTED or DROPPED. */
static void give_up_item(struct item_host *h, struct item_record *r, enum hearsay_item_state state, const char *problem)
{
    bool is_for_now = state == HEARSAY_ITEM_IS_WAITING;
    struct item_task *t = r->is_on_disk && !is_for_now ? new_item_task(h, r, 0, run_remove, NULL) : NULL;
    if (t != NULL) {
        r->is_on_disk = false;
        worker_put(&h->wholes, &t->work);
    }
    r->is_accepted = r->is_accepted && r->state == HEARSAY_ITEM_IS_KEPT; /* then it still replaces older ones */
    r->state = state;
    r->attempt = ++h->attempts;
    snprintf(r->problem, sizeof r->problem, "%s", problem);
    drop_in_node(h, r->manifest.id,
                 is_for_now                          ? HEARSAY_DROP_FOR_NOW
                 : state == HEARSAY_ITEM_IS_REJECTED ? HEARSAY_DROP_INVALID
                                                     : HEARSAY_DROP_UNWANTED);
}

/* ticket: of hearsay_uv_send_item. Nobody else has such an item, so waiting is of no use. */
static void fail_item(struct item_host *h, struct item_record *r, uint32_t ticket, int error)
{
    char problem[sizeof r->problem];
    const char *cause = error == EEXIST             ? "another file has its name; move that file away"
                        : error == ITEM_FILES_WRONG ? "its manifest is damaged"
                                                    : strerror(error);
    snprintf(problem, sizeof problem, "cannot store it in items_dir: %s%s", cause, error == ENOSPC ? "; free some space" : "");
    give_up_item(h, r, ticket == 0 ? HEARSAY_ITEM_IS_WAITING : HEARSAY_ITEM_IS_DROPPED, problem);
    report_item_failure(h, &r->manifest, ticket, r->problem);
}

static void on_item_expiry(uv_timer_t *timer)
{
    struct item_host *h = timer->data;
    uint64_t now_ms = item_clock_ms();
    for (size_t i = h->list.count; i-- > 0 && item_list_is_expired(&h->list, h->list.records[i], now_ms);) {
        if (h->list.records[i]->is_on_disk) {
            give_up_item(h, h->list.records[i], HEARSAY_ITEM_IS_DROPPED, "it expired (items_max_age_s)");
        }
    }
}

/* Makes room for the item, or gives it up. */
static bool admit_item(struct item_host *h, struct item_record *r, uint32_t ticket)
{
    uint64_t now_ms = item_clock_ms();
    bool is_for_now = false, is_replaced = item_list_is_replaced(&h->list, r);
    const char *refusal = is_replaced ? REPLACED : item_list_refusal(&h->list, r, now_ms, &is_for_now);
    if (refusal != NULL) {
        give_up_item(h, r, is_for_now && ticket == 0 ? HEARSAY_ITEM_IS_WAITING : HEARSAY_ITEM_IS_DROPPED, refusal);
        if (!is_replaced || ticket != 0) {
            report_item_failure(h, &r->manifest, ticket, refusal);
        }
        return false;
    }
    for (struct item_record *victim; (victim = item_list_victim(&h->list, r, now_ms)) != NULL; victim->is_on_disk = false) {
        give_up_item(h, victim, HEARSAY_ITEM_IS_DROPPED, "it made room for another item (items_max_mib, or 1024 items)");
    }
    r->state = HEARSAY_ITEM_IS_FETCHING;
    r->attempt = ++h->attempts;
    r->active_ms = now_ms;
    r->is_on_disk = true;
    r->problem[0] = '\0';
    return true;
}

/* ---- publishing ---- */

static void run_publish(void *task)
{
    struct item_task *t = task;
    for (uint32_t piece = 0; (size_t)piece * HEARSAY_PIECE_BYTES < t->size && t->error == 0; piece++) {
        t->error = item_files_read(&t->host->files, &t->manifest, piece, t->bytes + (size_t)piece * HEARSAY_PIECE_BYTES);
    }
    t->error = t->error != 0 ? t->error : item_files_publish(&t->host->files, &t->manifest);
}

static bool offer_own_item(struct item_host *h, const struct item_record *r, const struct item_task *t)
{
    uint8_t all[ITEM_FILES_BITMAP_BYTES];
    memset(all, 0xff, sizeof all);
    if (t->size == r->manifest.size) {
        (void)item_input(h, (struct input){.kind = INPUT_ITEM_FALLBACK, .text = r->manifest.name, .bytes = {t->bytes, t->size}});
    }
    return add_to_node(h, r, all);
}

static void drop_older_versions(struct item_host *h, const struct manifest *m)
{
    for (size_t i = 0; i < h->list.count; i++) {
        struct item_record *r = h->list.records[i];
        if (r->is_on_disk && manifest_is_newer(m, &r->manifest) && strcmp(m->name, r->manifest.name) == 0) {
            give_up_item(h, r, HEARSAY_ITEM_IS_DROPPED, REPLACED);
        }
    }
}

static void on_published(void *task)
{
    const struct item_task *t = task;
    struct item_host *h = t->host;
    struct item_record *r = record_of_task(t);
    char path[PATH_MAX];
    if (r == NULL) {
        if (t->ticket != 0) {
            report_item_failure(h, &t->manifest, t->ticket, "the limits of items_dir removed it at once: raise them");
        }
    } else if (t->error != 0 || (t->ticket != 0 && !offer_own_item(h, r, t))) {
        fail_item(h, r, t->ticket, t->error != 0 ? t->error : ENOMEM);
    } else {
        r->state = HEARSAY_ITEM_IS_KEPT;
        drop_older_versions(h, &t->manifest);
        item_files_public_path(&h->files, &t->manifest, path);
        report_item(h, &t->manifest, (struct hearsay_event){.type = HEARSAY_ITEM, .ticket = t->ticket, .path = path});
    }
}

/* The task of our own small item also reads it, for members without items. False if the item was given up. */
static bool publish_item(struct item_host *h, struct item_record *r, uint32_t ticket)
{
    if (item_list_is_replaced(&h->list, r)) {
        give_up_item(h, r, HEARSAY_ITEM_IS_DROPPED, REPLACED);
        return false;
    }
    size_t size = ticket != 0 && r->manifest.size <= FALLBACK_MAX ? (size_t)r->manifest.size : 0;
    struct item_task *t = new_item_task(h, r, size, run_publish, on_published);
    if (t == NULL) {
        give_up_item(h, r, HEARSAY_ITEM_IS_WAITING, strerror(ENOMEM));
        return false;
    }
    r->is_accepted = true;
    t->ticket = ticket;
    worker_put(&h->wholes, &t->work);
    (void)item_input(h, (struct input){.kind = INPUT_ITEM_ACCEPT, .text = r->manifest.id});
    return true;
}

/* The node says that an item is whole only while a task finishes. */
static void on_item_whole(struct item_host *h, struct item_record *r)
{
    char path[PATH_MAX];
    if (r->is_accepted) {
        return;
    }
    if (!r->is_withheld) {
        (void)publish_item(h, r, 0);
        return;
    }
    r->state = HEARSAY_ITEM_IS_CHECKING;
    report_item(h, &r->manifest,
                (struct hearsay_event){.type = HEARSAY_ITEM_CHECK, .path = item_files_data_path(&h->files, &r->manifest, path)});
}

bool hearsay_uv_judge_item(struct hearsay_uv *uv, const char *id, bool is_valid)
{
    struct item_record *r = uv->items == NULL || id == NULL ? NULL : item_list_find(&uv->items->list, id);
    if (r == NULL || r->state != HEARSAY_ITEM_IS_CHECKING || r->is_accepted) {
        return false;
    }
    if (is_valid) {
        (void)publish_item(uv->items, r, 0);
    } else {
        give_up_item(uv->items, r, HEARSAY_ITEM_IS_REJECTED, "");
    }
    return true;
}

/* ---- preparing: the task's bytes are a bitmap, then the encoded manifest ---- */

static void run_prepare(void *task)
{
    struct item_task *t = task;
    struct hearsay_bytes encoded = {t->bytes + ITEM_FILES_BITMAP_BYTES, t->size - ITEM_FILES_BITMAP_BYTES};
    memset(t->bytes, 0, ITEM_FILES_BITMAP_BYTES);
    t->error = item_files_prepare(&t->host->files, &t->manifest, encoded, t->bytes, &t->is_accepted);
}

static void on_prepared(void *task)
{
    const struct item_task *t = task;
    struct item_host *h = t->host;
    struct item_record *r = record_of_task(t);
    if (r != NULL && t->error == 0) {
        r->is_accepted = t->is_accepted;
        r->state = r->is_accepted ? HEARSAY_ITEM_IS_KEPT : HEARSAY_ITEM_IS_FETCHING;
        r->is_withheld = !r->is_accepted && (h->judges_item == NULL ? h->judges_all : h->judges_item(h->uv, r->manifest.name, h->uv->user));
    }
    if (r != NULL && (t->error != 0 || !add_to_node(h, r, t->bytes))) {
        fail_item(h, r, 0, t->error != 0 ? t->error : ENOMEM);
    }
    if (t->ticket != 0) {
        end_job(h, t->ticket, true);
    }
}

static void prepare_item(struct item_host *h, struct item_record *r, struct hearsay_bytes encoded, uint32_t ticket)
{
    struct item_task *t = new_item_task(h, r, ITEM_FILES_BITMAP_BYTES + encoded.size, run_prepare, on_prepared);
    if (t == NULL) {
        fail_item(h, r, 0, ENOMEM);
        end_job(h, ticket, true);
        return;
    }
    if (encoded.size > 0) {
        memcpy(t->bytes + ITEM_FILES_BITMAP_BYTES, encoded.data, encoded.size);
    }
    t->ticket = ticket;
    worker_put(&h->wholes, &t->work);
}

static void run_decode(void *task)
{
    struct item_task *t = task;
    struct manifest announced = t->manifest;
    bool is_sound = manifest_decode((struct hearsay_bytes){t->bytes, t->size}, &t->manifest);
    t->error = strcmp(announced.id, t->manifest.id) != 0 ? ITEM_FILES_WRONG : is_sound ? 0 : EINVAL;
}

static void on_decoded(void *task)
{
    const struct item_task *t = task;
    struct item_host *h = t->host;
    struct item_record *r = t->error == 0 ? item_list_enter(&h->list, &t->manifest) : NULL;
    bool is_resuming = r != NULL && r->state < HEARSAY_ITEM_IS_WAITING; /* we found it on disk, and add it when it is verified */
    if (r != NULL && !is_resuming && admit_item(h, r, 0)) {
        prepare_item(h, r, (struct hearsay_bytes){t->bytes, t->size}, t->ticket);
        return;
    }
    if (t->error == EINVAL) {
        drop_in_node(h, t->manifest.id, HEARSAY_DROP_INVALID);
    }
    end_job(h, t->ticket, t->error != ITEM_FILES_WRONG);
}

/* ---- pieces ---- */

static void run_write(void *task)
{
    struct item_task *t = task;
    t->error = item_files_write(&t->host->files, &t->manifest, t->piece, t->bytes);
}

static void on_piece_saved(void *task)
{
    const struct item_task *t = task;
    struct item_record *r = record_of_task(t);
    if (r != NULL && t->error == 0) {
        r->active_ms = item_clock_ms();
    } else if (r != NULL && t->error != ITEM_FILES_WRONG) {
        fail_item(t->host, r, 0, t->error);
    }
    end_job(t->host, t->ticket, t->error == 0);
}

static void run_read(void *task)
{
    struct item_task *t = task;
    t->error = (t->is_accepted ? item_files_read : item_files_read_fresh)(&t->host->files, &t->manifest, t->piece, t->bytes);
}

static void on_piece_loaded(void *task)
{
    const struct item_task *t = task;
    struct item_host *h = t->host;
    struct item_record *r = t->error == ITEM_FILES_WRONG || t->error == ENOENT || t->error == ENODATA ? record_of_task(t) : NULL;
    if (r != NULL) {
        give_up_item(h, r, HEARSAY_ITEM_IS_WAITING, "");
        report_item_failure(h, &r->manifest, 0, "its file was changed or damaged, so the node fetches it again");
        prepare_item(h, r, (struct hearsay_bytes){NULL, 0}, 0);
    }
    (void)item_input(
        h, (struct input){
               .kind = INPUT_PIECE_DONE, .number = t->ticket, .flag = t->error == 0, .bytes = {t->bytes, t->error == 0 ? t->size : 0}});
}

static void start_job(struct item_host *h, struct item_record *r, const struct hearsay_event *job)
{
    struct manifest named = {.size = 0};
    uint32_t piece = (uint32_t)job->change;
    bool is_read = job->type == HEARSAY_PIECE_READ, is_new = !is_read && piece == HEARSAY_PIECE_MANIFEST;
    struct item_task *t = NULL;
    snprintf(named.id, sizeof named.id, "%s", job->name);
    if (is_new) {
        t = new_item_task(h, &(struct item_record){.manifest = named}, job->payload.size, run_decode, on_decoded);
    } else if (r != NULL) {
        t = new_item_task(h, r, manifest_piece_size(&r->manifest, piece), is_read ? run_read : run_write,
                          is_read ? on_piece_loaded : on_piece_saved);
    }
    if (t == NULL) {
        if (r != NULL && !is_read) {
            give_up_item(h, r, HEARSAY_ITEM_IS_WAITING, strerror(ENOMEM));
        }
        end_job(h, job->ticket, is_new);
        return;
    }
    if (!is_read) {
        memcpy(t->bytes, job->payload.data, t->size);
    }
    t->ticket = job->ticket;
    t->piece = piece;
    worker_put(&h->pieces, &t->work);
}

bool item_host_on_event(struct item_host *h, const struct hearsay_event *event)
{
    if (h == NULL || event->type < HEARSAY_PIECE_WRITE || event->type > HEARSAY_PIECES_WHOLE) {
        return false;
    }
    struct item_record *r = item_list_find(&h->list, event->name);
    if (event->type != HEARSAY_PIECES_WHOLE) {
        start_job(h, r, event);
    } else if (r != NULL) {
        on_item_whole(h, r);
    }
    return true;
}

/* ---- sending: the task's bytes are the path ---- */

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
    return t->error == EINVAL ? "it is not a regular file" : strerror(t->error != 0 ? t->error : ENOMEM);
}

static void on_imported(void *task)
{
    const struct item_task *t = task;
    struct item_host *h = t->host;
    struct item_record *r = t->error == 0 ? item_list_enter(&h->list, &t->manifest) : NULL;
    if (r == NULL) {
        char problem[512];
        snprintf(problem, sizeof problem, "cannot copy \"%.300s\" into items_dir: %s", (const char *)t->bytes, import_problem(t));
        report_item_failure(h, &t->manifest, t->ticket, problem);
        return;
    }
    r->is_on_disk = r->is_accepted = true;
    if (admit_item(h, r, t->ticket) && !publish_item(h, r, t->ticket)) {
        report_item_failure(h, &t->manifest, t->ticket, r->problem);
    }
}

/* Later than the item that it replaces, whatever the clocks show. */
static uint64_t next_sent_ms(struct item_host *h, const char *name)
{
    const struct item_record *current = item_list_current(&h->list, name);
    uint64_t now_ms = item_clock_ms(), after = current == NULL ? 0 : current->manifest.sent_ms;
    if (h->wholes.running != NULL && h->last_sent_ms > after) { /* that one may not be in the list yet */
        after = h->last_sent_ms;
    }
    return h->last_sent_ms = now_ms > after ? now_ms : after + 1;
}

hearsay_err hearsay_uv_send_item(struct hearsay_uv *uv, const char *name, const char *path, bool takes_file, uint32_t *ticket)
{
    struct item_host *h = uv->items;
    door_check_thread(&uv->door, false);
    if (h == NULL) {
        return HEARSAY_ERR_ITEMS_OFF;
    }
    if (path == NULL || !hearsay_item_name_is_valid(name)) {
        return path == NULL ? HEARSAY_ERR_NULL : HEARSAY_ERR_ITEM_NAME;
    }
    struct item_task *t = new_item_task(h, NULL, strlen(path) + 1, run_import, on_imported);
    if (t == NULL) {
        return HEARSAY_ERR_NO_MEMORY;
    }
    memcpy(t->bytes, path, t->size);
    memcpy(t->manifest.from, h->self, sizeof h->self);
    snprintf(t->manifest.name, sizeof t->manifest.name, "%s", name);
    t->manifest.sent_ms = next_sent_ms(h, name);
    t->takes_file = takes_file;
    t->ticket = ++h->tickets;
    if (ticket != NULL) {
        *ticket = t->ticket;
    }
    worker_put(&h->wholes, &t->work);
    return HEARSAY_OK;
}

bool hearsay_uv_next_item(struct hearsay_uv *uv, size_t *position, struct hearsay_item *item)
{
    if (uv->items == NULL || *position >= uv->items->list.count) {
        return false;
    }
    const struct item_record *r = uv->items->list.records[(*position)++];
    const struct manifest *m = &r->manifest;
    uint64_t stored = (uint64_t)hearsay_item_pieces(uv->door.node, m->id) * HEARSAY_PIECE_BYTES;
    *item = (struct hearsay_item){m->id, m->name, m->from, r->problem, m->size, stored < m->size ? stored : m->size, m->sent_ms, r->state};
    return true;
}

/* ---- start and stop ---- */

static void note_found_item(void *context, const struct manifest *m, bool is_accepted)
{
    struct item_record *r = item_list_enter(context, m);
    if (r != NULL) {
        r->is_accepted = is_accepted;
    }
}

bool item_host_open(struct hearsay_uv *uv, const struct hearsay_uv_options *options, char *error, size_t size)
{
    if (options->items_dir == NULL) {
        return true;
    }
    if (!options->node.announce_abilities) {
        snprintf(error, size, "items_dir needs the option announce_abilities: set it to 1");
        return false;
    }
    struct item_host *h = calloc(1, sizeof *h);
    int fault = h == NULL ? ENOMEM : item_files_open(&h->files, options->items_dir);
    if (fault != 0) {
        snprintf(error, size, "cannot use items_dir \"%s\": %s; give each node a folder of its own that it may write", options->items_dir,
                 fault == EWOULDBLOCK ? "another node uses it" : strerror(fault));
        free(h);
        return false;
    }
    h->uv = uv;
    h->list.bytes_max = (uint64_t)options->node.items_max_mib << 20;
    h->list.age_max_ms = (uint64_t)options->node.items_max_age_s * 1000;
    h->pieces = (struct worker){.door = &uv->door, .takes_all = true};
    h->wholes = (struct worker){.door = &uv->door};
    h->judges_all = options->node.judge_events;
    h->judges_item = options->judges_item;
    snprintf(h->self, sizeof h->self, "%s", options->node.name);
    item_files_list(&h->files, note_found_item, &h->list);
    uv->items = h;
    return true;
}

static void resume_items(uv_timer_t *timer)
{
    struct item_host *h = timer->data;
    uv_timer_start(timer, on_item_expiry, EXPIRY_EVERY_MS, EXPIRY_EVERY_MS);
    for (size_t i = 0; i < h->list.count; i++) {
        struct item_record *r = h->list.records[i];
        if (r->attempt != 0) {
            continue;
        }
        r->is_on_disk = true;
        if (admit_item(h, r, 0)) {
            prepare_item(h, r, (struct hearsay_bytes){NULL, 0}, 0);
        }
    }
}

void item_host_start(struct item_host *h)
{
    if (h != NULL) {
        uv_timer_init(h->uv->door.loop, &h->expiry);
        h->expiry.data = h;
        door_hold(&h->uv->door);
        uv_timer_start(&h->expiry, resume_items, 0, 0);
    }
}

static void on_expiry_closed(uv_handle_t *handle)
{
    const struct item_host *h = handle->data;
    door_release(&h->uv->door);
}

void item_host_stop(struct item_host *h)
{
    if (h != NULL) {
        h->files.is_cancelled = true;
        uv_close((uv_handle_t *)&h->expiry, on_expiry_closed);
    }
}

void item_host_free(struct item_host *h)
{
    if (h != NULL) {
        item_list_deinit(&h->list);
        item_files_close(&h->files);
        free(h);
    }
}
