/* SPDX-License-Identifier: MIT
 *
 * See item_steps.h.
 */
#include "driver/items/item_steps.h"

#include "driver/cipher_bulk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STARTS_MAX 10
#define BULK_FROM_BYTES (8u << 20)
#define FALLBACK_MAX ((size_t)1 << 20)
#define REPLACED "a newer item has this name"

/* ---- giving up ---- */

static void run_remove(void *task)
{
    const struct item_task *t = task;
    (t->facts.is_published ? item_files_evict : item_files_remove)(&t->host->files, &t->manifest);
}

void item_remove(struct item_host *h, struct item_record *r, bool forgets)
{
    bool has_files = r->is_on_disk || (forgets && (r->is_published || r->is_noted));
    r->is_on_disk = r->lone.is_set = r->lone.is_wrong = false;
    r->is_published = r->is_published && !forgets;
    r->is_noted = r->is_noted && !forgets;
    r->is_refused = r->is_refused && !forgets;
    struct item_task *t = has_files ? item_task_create(h, r, 0, run_remove, NULL) : NULL;
    if (t != NULL) {
        worker_put(&h->wholes, &t->work);
    }
}

void item_give_up(struct item_host *h, struct item_record *r, enum hearsay_item_state state, const char *problem)
{
    bool was_active = r->state < HEARSAY_ITEM_IS_WAITING || (r->is_on_disk && state != HEARSAY_ITEM_IS_WAITING);
    bool is_replaced = item_list_is_replaced(&h->list, r);
    /* Our clock may be ahead, so an expired item gets another look while members offer it. */
    bool may_return = state == HEARSAY_ITEM_IS_WAITING || (!is_replaced && item_is_expired(h, r));
    if (state != HEARSAY_ITEM_IS_WAITING) {
        item_remove(h, r, is_replaced);
    }
    r->is_accepted = r->is_queued = false;
    r->state = state;
    r->attempt = ++h->attempts;
    item_record_set_text(&r->problem, problem);
    item_drop_in_node(h, r->manifest.id,
                      state == HEARSAY_ITEM_IS_REJECTED ? HEARSAY_DROP_INVALID
                      : may_return                      ? HEARSAY_DROP_FOR_NOW
                                                        : HEARSAY_DROP_UNWANTED);
    if (was_active) {
        item_tell_change(h, r, state == HEARSAY_ITEM_IS_REJECTED ? "a judge rejected it" : r->problem);
    }
}

static void describe_error(char *problem, size_t size, int error)
{
    const char *cause = error == EEXIST             ? "another file has its name; move that file away"
                        : error == ITEM_FILES_WRONG ? "its manifest is damaged"
                                                    : strerror(error);
    snprintf(problem, size, "cannot store it in items_dir: %s%s", cause, error == ENOSPC ? "; free some space" : "");
}

void item_fail(struct item_host *h, struct item_record *r, uint32_t ticket, int error)
{
    char problem[ITEM_PROBLEM_BYTES];
    describe_error(problem, sizeof problem, error);
    item_give_up(h, r, ticket == 0 ? HEARSAY_ITEM_IS_WAITING : HEARSAY_ITEM_IS_DROPPED, problem);
    item_report_failure(h, &r->manifest, ticket, r->problem);
}

static void run_load_cipher(void *task)
{
    (void)task;
    (void)cipher_bulk_load();
}

static void load_bulk_cipher(struct item_host *h, const struct item_record *r)
{
    struct hearsay_key key;
    bool is_worth_it = r->manifest.size >= BULK_FROM_BYTES && hearsay_key_at(h->uv->door.node, 0, &key);
    struct item_task *t = is_worth_it ? item_task_create(h, NULL, 0, run_load_cipher, NULL) : NULL;
    explicit_bzero(&key, sizeof key);
    if (t != NULL) {
        worker_put(&h->wholes, &t->work);
    }
}

bool item_admit(struct item_host *h, struct item_record *r, uint32_t ticket)
{
    uint64_t now_ms = item_steady_ms(h);
    r->is_staged = !r->is_published && !item_is_for_us(h, &r->manifest);
    const char *end = item_list_is_replaced(&h->list, r) ? REPLACED : item_is_expired(h, r) ? ITEM_EXPIRED : NULL;
    bool is_for_now = false;
    const char *refusal = end != NULL ? end : item_list_refusal(&h->list, r, now_ms, &is_for_now);
    if (refusal != NULL) {
        bool waits = ticket == 0 && (is_for_now || (r->is_staged && end == NULL && !r->is_on_disk));
        item_give_up(h, r, waits ? HEARSAY_ITEM_IS_WAITING : HEARSAY_ITEM_IS_DROPPED, refusal);
        r->is_queued = waits && is_for_now;
        if (ticket != 0 || (end == NULL && !r->is_published && !r->is_staged)) {
            item_report_failure(h, &r->manifest, ticket, refusal);
        }
        return false;
    }
    for (struct item_record *victim; (victim = item_list_victim(&h->list, r, now_ms)) != NULL;) {
        char problem[ITEM_PROBLEM_BYTES];
        snprintf(problem, sizeof problem, "it made room for %.80s (items_max_mib, or 1024 items)", r->manifest.name);
        item_give_up(h, victim, HEARSAY_ITEM_IS_DROPPED, problem);
    }
    r->state = HEARSAY_ITEM_IS_FETCHING;
    r->attempt = ++h->attempts;
    r->active_ms = now_ms;
    r->is_on_disk = true;
    r->is_queued = r->is_noted = r->is_listed = false;
    item_record_set_text(&r->problem, "");
    load_bulk_cipher(h, r);
    return true;
}

static void run_remember(void *task)
{
    const struct item_task *t = task;
    (void)item_files_remember(&t->host->files, bytes_of(t->bytes, t->size)); /* after a failure each item keeps its own files */
}

static bool is_remembered_item(const struct item_record *r)
{
    return r->is_published && !r->is_on_disk;
}

void item_list_remembered(struct item_host *h)
{
    size_t size = 0;
    bool has_news = false;
    for (size_t i = 0; i < h->list.count; i++) {
        const struct item_record *r = h->list.records[i];
        size += is_remembered_item(r) ? HEARSAY_ITEM_ID_DIGITS + manifest_hash_at(&r->manifest, 0) : 0;
        has_news = has_news || (is_remembered_item(r) && !r->is_listed);
    }
    struct item_task *t = has_news ? item_task_create(h, NULL, size, run_remember, NULL) : NULL;
    if (t == NULL) {
        return;
    }
    struct writer w = writer_of(t->bytes, size);
    for (size_t i = 0; i < h->list.count; i++) {
        struct item_record *r = h->list.records[i];
        r->is_listed = is_remembered_item(r);
        if (r->is_listed) {
            writer_put(&w, r->manifest.id, HEARSAY_ITEM_ID_DIGITS);
            manifest_put_head(&w, &r->manifest);
        }
    }
    worker_put(&h->wholes, &t->work);
}

/* ---- installing ---- */

static void run_note_installed(void *task)
{
    const struct item_task *t = task;
    item_files_note_installed(&t->host->files, &t->manifest);
}

static void on_installed_noted(void *task)
{
    struct item_record *r = item_task_record(task);
    if (r != NULL) {
        r->is_marked = false;
    }
}

static void end_install(struct item_host *h, const struct item_record *r)
{
    bool is_over = r->install == HEARSAY_INSTALL_DONE || r->install == HEARSAY_INSTALL_NO_HANDLER;
    struct item_task *t = is_over ? item_task_create(h, r, 0, run_note_installed, on_installed_noted) : NULL;
    if (t != NULL) {
        worker_put(&h->pieces, &t->work);
    }
}

static void begin_install(struct item_host *h, struct item_record *r, uint32_t ticket)
{
    char path[PATH_MAX];
    item_files_public_path(&h->files, &r->manifest, path);
    if (h->uv->door.is_stopping) {
        return;
    }
    r->install = HEARSAY_INSTALL_DONE; /* unless the program reports something else; is_due allows that */
    item_report(h, &r->manifest, (struct hearsay_event){.type = HEARSAY_ITEM, .ticket = ticket, .path = path});
    r->is_due = false;
    end_install(h, r);
}

void item_await_install(struct item_record *r)
{
    r->is_due = r->is_marked = true;
    r->install = HEARSAY_INSTALL_RUNNING;
    item_record_set_text(&r->failure, "");
}

struct item_record *item_find(struct hearsay_uv *uv, const char *id)
{
    return uv->items == NULL || id == NULL ? NULL : item_list_find(&uv->items->list, id);
}

bool hearsay_uv_report_item(struct hearsay_uv *uv, const char *id, enum hearsay_install install, const char *failure)
{
    struct item_record *r = item_find(uv, id);
    if (r != NULL && r->state == HEARSAY_ITEM_IS_CHECKING && !r->is_accepted && install == HEARSAY_INSTALL_FAILED) {
        item_give_up(uv->items, r, HEARSAY_ITEM_IS_REJECTED, failure != NULL ? failure : "");
        return true;
    }
    if (r == NULL || (!r->is_due && r->install != HEARSAY_INSTALL_RUNNING) || (unsigned)install > HEARSAY_INSTALL_NO_HANDLER) {
        return false;
    }
    r->install = install;
    item_record_set_text(&r->failure, install == HEARSAY_INSTALL_FAILED && failure != NULL ? failure : "");
    if (!r->is_due) {
        end_install(uv->items, r);
    }
    return true;
}

/* The task has found the item whole, and has tried to give it its name. */
static void on_item_kept(struct item_host *h, struct item_record *r, const struct item_task *t, uint32_t ticket)
{
    bool was_blocked = r->problem[0] != '\0';
    r->verified_ms = r->modified_ns != t->facts.modified_ns ? item_steady_ms(h) : r->verified_ms;
    r->modified_ns = t->facts.modified_ns;
    item_record_set_text(&r->problem, "");
    if (t->facts.name_error != 0) {
        char problem[ITEM_PROBLEM_BYTES];
        describe_error(problem, sizeof problem, t->facts.name_error);
        item_record_set_text(&r->problem, problem);
        if (!was_blocked || r->active_ms + ITEM_REMINDER_MS < item_steady_ms(h)) {
            r->active_ms = item_steady_ms(h);
            item_report_failure(h, &r->manifest, 0, r->problem);
        }
        return;
    }
    if (t->facts.is_restored) {
        item_tell_change(h, r, "its file was missing, and is restored");
    }
    if (r->is_due) {
        begin_install(h, r, ticket);
    }
}

/* ---- publishing ---- */

static void run_publish(void *task)
{
    struct item_task *t = task;
    for (uint32_t piece = 0; (size_t)piece * HEARSAY_PIECE_BYTES < t->size && t->error == 0; piece++) {
        t->error = item_files_read(&t->host->files, &t->manifest, piece, t->bytes + (size_t)piece * HEARSAY_PIECE_BYTES, 0);
    }
    t->error = t->error != 0 ? t->error : item_files_publish(&t->host->files, &t->manifest, &t->facts);
}

static bool offer_own_item(struct item_host *h, const struct item_record *r, const struct item_task *t)
{
    uint8_t all[ITEM_FILES_BITMAP_BYTES];
    memset(all, 0xff, sizeof all);
    if (t->size == r->manifest.size && !manifest_is_extended(&r->manifest)) {
        (void)item_input(h, (struct input){.kind = INPUT_ITEM_FALLBACK, .text = r->manifest.name, .bytes = {t->bytes, t->size}});
    }
    return item_add_to_node(h, r, all);
}

static void drop_older_versions(struct item_host *h, const struct item_record *newer)
{
    for (size_t i = 0; i < h->list.count; i++) {
        struct item_record *r = h->list.records[i];
        if ((r->is_on_disk || r->is_published || r->is_noted || r->state == HEARSAY_ITEM_IS_WAITING) && item_record_replaces(newer, r)) {
            item_give_up(h, r, HEARSAY_ITEM_IS_DROPPED, manifest_has(&newer->manifest, MANIFEST_WITHDRAWS) ? "it was withdrawn" : REPLACED);
        }
    }
}

static void on_published(void *task)
{
    const struct item_task *t = task;
    struct item_host *h = t->host;
    struct item_record *r = item_task_record(t);
    if (r == NULL) {
        if (t->ticket != 0) {
            item_report_failure(h, &t->manifest, t->ticket, "a newer item or the limits of items_dir removed it at once");
        }
        return;
    }
    if (t->error != 0 || (t->ticket != 0 && !offer_own_item(h, r, t))) {
        item_fail(h, r, t->ticket, t->error != 0 ? t->error : ENOMEM);
        return;
    }
    bool is_repair = r->is_published;
    r->state = HEARSAY_ITEM_IS_KEPT;
    r->is_published = !r->is_staged;
    drop_older_versions(h, r);
    if (r->is_staged) {
        if (t->ticket != 0) {
            item_report(h, &r->manifest, (struct hearsay_event){.type = HEARSAY_ITEM, .ticket = t->ticket});
        }
        return;
    }
    if (t->facts.is_pending && !r->is_marked) {
        item_await_install(r);
    }
    if (is_repair || manifest_has(&r->manifest, MANIFEST_WITHDRAWS)) {
        item_tell_change(h, r, is_repair ? "it is whole again" : "its name is withdrawn");
    }
    on_item_kept(h, r, t, t->ticket);
}

void item_run_nothing(void *task)
{
    (void)task;
}

bool item_publish(struct item_host *h, struct item_record *r, const struct item_task *sent)
{
    uint32_t ticket = sent != NULL ? sent->ticket : 0;
    if (item_list_is_replaced(&h->list, r)) {
        item_give_up(h, r, HEARSAY_ITEM_IS_DROPPED, REPLACED);
        return false;
    }
    size_t size = sent != NULL && !sent->is_private && r->manifest.size <= FALLBACK_MAX ? (size_t)r->manifest.size : 0;
    struct item_task *t = item_task_create(h, r, size, r->is_staged ? item_run_nothing : run_publish, on_published);
    if (t == NULL) {
        item_give_up(h, r, HEARSAY_ITEM_IS_WAITING, strerror(ENOMEM));
        return false;
    }
    r->is_accepted = true;
    t->ticket = ticket;
    worker_put(&h->wholes, &t->work);
    if (!r->lone.is_set) {
        (void)item_input(h, (struct input){.kind = INPUT_ITEM_ACCEPT, .text = r->manifest.id});
    }
    return true;
}

void item_on_whole(struct item_host *h, struct item_record *r)
{
    char path[PATH_MAX];
    if (r->is_accepted) {
        return;
    }
    if (!r->is_withheld) {
        (void)item_publish(h, r, NULL);
        return;
    }
    r->state = HEARSAY_ITEM_IS_CHECKING;
    item_report(h, &r->manifest,
                (struct hearsay_event){.type = HEARSAY_ITEM_CHECK, .path = item_files_data_path(&h->files, &r->manifest, path)});
}

bool hearsay_uv_judge_item(struct hearsay_uv *uv, const char *id, bool is_valid)
{
    struct item_record *r = item_find(uv, id);
    if (r == NULL || r->state != HEARSAY_ITEM_IS_CHECKING || r->is_accepted) {
        return false;
    }
    if (is_valid) {
        (void)item_publish(uv->items, r, NULL);
    } else {
        item_give_up(uv->items, r, HEARSAY_ITEM_IS_REJECTED, "");
    }
    return true;
}

/* ---- preparing: the task's bytes are a bitmap, then the encoded manifest ---- */

static void run_prepare(void *task)
{
    struct item_task *t = task;
    struct hearsay_bytes encoded = {t->bytes + ITEM_FILES_BITMAP_BYTES, t->size - ITEM_FILES_BITMAP_BYTES};
    memset(t->bytes, 0, ITEM_FILES_BITMAP_BYTES);
    t->error = item_files_prepare(&t->host->files, &t->manifest, encoded, t->bytes, &t->facts);
}

static bool needs_judge(struct item_host *h, const struct item_record *r)
{
    if (r->is_published || manifest_has(&r->manifest, MANIFEST_WITHDRAWS)) {
        return false;
    }
    return h->judges_item == NULL ? h->judges_all : h->judges_item(h->uv, r->manifest.name, h->uv->user);
}

/* A handler that ends the node would otherwise do so after every start. */
static void resume_install(struct item_host *h, struct item_record *r, uint32_t starts)
{
    if (starts <= STARTS_MAX) {
        item_await_install(r);
        return;
    }
    r->is_due = false;
    r->install = HEARSAY_INSTALL_FAILED;
    char failure[ITEM_TEXT_BYTES];
    snprintf(failure, sizeof failure, "the install did not succeed in %d starts of the node", STARTS_MAX);
    item_record_set_text(&r->failure, failure);
    item_tell_change(h, r, r->failure);
}

static void on_prepared(void *task)
{
    const struct item_task *t = task;
    struct item_host *h = t->host;
    struct item_record *r = item_task_record(t);
    if (r != NULL && t->error == 0) {
        r->is_accepted = t->facts.is_whole;
        r->state = r->is_accepted ? HEARSAY_ITEM_IS_KEPT : HEARSAY_ITEM_IS_FETCHING;
        r->is_withheld = needs_judge(h, r);
    }
    if (r != NULL && (t->error != 0 || !item_add_to_node(h, r, t->bytes))) {
        item_fail(h, r, 0, t->error != 0 ? t->error : ENOMEM);
    } else if (r != NULL && t->facts.is_whole) {
        r->is_published = true;
        if (t->facts.is_pending && (r->is_due || !r->is_marked)) {
            resume_install(h, r, t->facts.starts);
        }
        on_item_kept(h, r, t, 0);
    }
    if (t->ticket != 0) {
        item_end_job(h, t->ticket, true);
    }
}

void item_prepare(struct item_host *h, struct item_record *r, struct hearsay_bytes encoded, uint32_t ticket)
{
    struct item_task *t = item_task_create(h, r, ITEM_FILES_BITMAP_BYTES + encoded.size, run_prepare, on_prepared);
    if (t == NULL) {
        item_fail(h, r, 0, ENOMEM);
        item_end_job(h, ticket, true);
        return;
    }
    if (encoded.size > 0) {
        memcpy(t->bytes + ITEM_FILES_BITMAP_BYTES, encoded.data, encoded.size);
    }
    t->ticket = ticket;
    worker_put(&h->wholes, &t->work);
}

void item_resume(struct item_host *h, struct item_record *r)
{
    r->is_accepted = r->is_published;
    if (item_admit(h, r, 0)) {
        item_prepare(h, r, (struct hearsay_bytes){NULL, 0}, 0);
    }
}

/* ---- repairing ---- */

bool item_is_damage(int error)
{
    return error == ITEM_FILES_WRONG || error == ENOENT || error == ENODATA;
}

void item_fetch_again(struct item_host *h, struct item_record *r)
{
    item_give_up(h, r, HEARSAY_ITEM_IS_WAITING, "its file was changed or damaged, so the node fetches it again");
    item_report_failure(h, &r->manifest, 0, r->problem);
    item_record_set_text(&r->problem, "");
    r->modified_ns = 0;
    r->active_ms = item_steady_ms(h);
    item_prepare(h, r, (struct hearsay_bytes){NULL, 0}, 0);
}

static void run_check(void *task)
{
    struct item_task *t = task;
    t->error = item_files_check(&t->host->files, &t->manifest, &t->facts);
}

static void on_checked(void *task)
{
    const struct item_task *t = task;
    struct item_record *r = item_task_record(t);
    if (r != NULL && item_is_damage(t->error)) {
        item_fetch_again(t->host, r);
    } else if (r != NULL && t->error == 0) {
        on_item_kept(t->host, r, t, 0);
    }
}

void item_check(struct item_host *h, const struct item_record *r)
{
    struct item_task *t = item_task_create(h, r, 0, run_check, on_checked);
    if (t != NULL) {
        worker_put(&h->wholes, &t->work);
    }
}
