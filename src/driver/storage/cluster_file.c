/* SPDX-License-Identifier: MIT
 *
 * See cluster_file.h.
 */
#include "driver/storage/cluster_file.h"

#include "common/nettle_digest.h"
#include "core/base/bytes.h"
#include "driver/system.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <nettle/sha2.h>
#include <time.h>
#include <unistd.h>

#define CLUSTER_FILE_BYTES 1024
#define CLUSTER_FILE_RETRY_US 10000000u
#define CLUSTER_FILE_EARLIEST_S 1700000000 /* a host that boots in 1970 must not have the oldest id */

static uint64_t cluster_digest(const char *text, const void *more, size_t size)
{
    struct sha256_ctx context;
    uint8_t digest[SHA256_DIGEST_SIZE];
    sha256_init(&context);
    sha256_update(&context, strlen(text) + 1, (const uint8_t *)text);
    sha256_update(&context, size, more);
    WHOLE_DIGEST(sha256, &context, sizeof digest, digest);
    system_wipe(&context, sizeof context);
    return (uint64_t)bytes_get_u32(digest) << 32 | bytes_get_u32(digest + 4);
}

static size_t cluster_print(const struct cluster_record *r, char out[CLUSTER_FILE_BYTES])
{
    int size = snprintf(out, CLUSTER_FILE_BYTES, "format=1\nid=%" PRIx64 "\nfounded=%" PRIu64 "\nsettings=%" PRIx64 "\nlabel=%s\nnode=%s\n",
                        r->id.number, r->id.founded_ms, r->settings, r->label, r->node);
    return (size_t)size + (size_t)snprintf(out + size, CLUSTER_FILE_BYTES - (size_t)size, "sum=%" PRIx64 "\n", cluster_digest(out, "", 0));
}

static void cluster_copy_line(char out[HEARSAY_NAME_MAX + 1], const char *text)
{
    snprintf(out, HEARSAY_NAME_MAX + 1, "%.*s", text == NULL ? 0 : (int)strcspn(text, "\n"), text == NULL ? "" : text);
}

static const char *cluster_value(const char *content, const char *key)
{
    const char *at = strstr(content, key);
    return at == NULL ? "" : at + strlen(key);
}

/* The file is sound if its values give the same text again, with the same sum. */
static bool cluster_read(int folder, struct cluster_record *r)
{
    char content[CLUSTER_FILE_BYTES] = "", again[CLUSTER_FILE_BYTES];
    int fd = openat(folder, "cluster", O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return false;
    }
    ssize_t size = read(fd, content, sizeof content - 1);
    close(fd);
    r->id.number = strtoull(cluster_value(content, "\nid="), NULL, 16);
    r->id.founded_ms = strtoull(cluster_value(content, "\nfounded="), NULL, 10);
    r->settings = strtoull(cluster_value(content, "\nsettings="), NULL, 16);
    cluster_copy_line(r->label, cluster_value(content, "\nlabel="));
    cluster_copy_line(r->node, cluster_value(content, "\nnode="));
    return size == (ssize_t)cluster_print(r, again) && strcmp(content, again) == 0 && r->id.number != 0;
}

static bool cluster_write(const char *path, const char *content, size_t size)
{
    int folder = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) {
        return false;
    }
    int fd = openat(folder, "cluster.new", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, 0600);
    bool is_written = fd >= 0 && write(fd, content, size) == (ssize_t)size && system_sync(fd) == 0 &&
                      renameat(folder, "cluster.new", folder, "cluster") == 0 && system_sync(folder) == 0;
    if (fd >= 0) {
        close(fd);
    }
    close(folder);
    return is_written;
}

static void cluster_write_all(void *task)
{
    struct cluster_file *f = task;
    char content[CLUSTER_FILE_BYTES];
    size_t size = cluster_print(&f->record, content);
    f->has_failed = false;
    for (size_t i = 0; i < f->count; i++) {
        f->has_failed |= !cluster_write(f->folders[i].data, content, size);
    }
}

static void cluster_on_written(void *task)
{
    struct cluster_file *f = task;
    f->is_writing = false;
    f->due_us = f->has_failed ? door_now() + CLUSTER_FILE_RETRY_US : UINT64_MAX;
    cluster_file_settle(f, HEARSAY_CLUSTER_KNOWN); /* the id or the key may have changed meanwhile */
}

static bool cluster_has_data(DIR *folder, const struct hearsay_node *node)
{
    struct hearsay_store_stats store;
    hearsay_get_store_stats(node, &store);
    for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
        const char *name = entry->d_name;
        if (strcmp(name, "events.journal") == 0 || strncmp(name, "services.", strlen("services.")) == 0 ||
            strstr(name, ".manifest") != NULL || (strcmp(name, "store.db") == 0 && store.entries + store.tombstones > 0)) {
            return true;
        }
    }
    return false;
}

/* What a folder says about the id. A stronger claim replaces a weaker one. */
enum cluster_claim { CLUSTER_UNKNOWN, CLUSTER_CHANGED_EMPTY, CLUSTER_UNCHANGED, CLUSTER_CHANGED };

static void cluster_add_folder(struct cluster_file *f, const char *path, const char *inner, enum cluster_claim *best)
{
    struct cluster_record r;
    struct text *name = &f->folders[f->count++];
    text_printf(name, "%s%s", path, inner);
    DIR *folder = opendir(name->data);
    bool is_read = folder != NULL && cluster_read(dirfd(folder), &r);
    if (!is_read || r.settings != f->record.settings || strcmp(r.node, f->record.node) != 0 ||
        (*best != CLUSTER_UNKNOWN && r.id.number != f->record.id.number)) {
        f->due_us = 0;
    }
    if (is_read) {
        enum cluster_claim claim = r.settings == f->record.settings                 ? CLUSTER_UNCHANGED
                                   : cluster_has_data(folder, f->worker.door->node) ? CLUSTER_CHANGED
                                                                                    : CLUSTER_CHANGED_EMPTY;
        if (claim > *best) {
            *best = claim;
            f->record.id = r.id;
        } else if (claim == CLUSTER_CHANGED && r.id.number != f->record.id.number) {
            f->record.id.number = bytes_mix(f->record.id.number, r.id.number) | 1; /* data of two clusters belongs to neither */
        }
        if (claim == CLUSTER_CHANGED) {
            text_printf(&f->on_trial, "%s%s (%s%s)", f->on_trial.size > 0 ? " and " : "", path, r.label[0] ? "label " : "no label",
                        r.label);
        }
        if (strcmp(r.node, f->record.node) != 0 && inner[0] == '\0') {
            cluster_copy_line(f->former_node, r.node);
        }
    }
    if (folder != NULL) {
        closedir(folder);
    }
}

static void cluster_tell(struct cluster_file *f, enum hearsay_belonging belonging)
{
    struct input input = {.kind = INPUT_CLUSTER, .number = belonging, .cluster = {f->record.id, f->on_trial.data}};
    (void)door_apply(f->worker.door, &input, NULL);
}

static void cluster_take_key(struct cluster_file *f, const struct hearsay_key *key)
{
    f->key = *key;
    f->record.settings = cluster_digest(f->record.label, key->bytes, key->size);
}

void cluster_file_open(struct cluster_file *f, struct door *door, const struct hearsay_uv_options *options)
{
    enum cluster_claim best = CLUSTER_UNKNOWN;
    uint64_t now_s = (uint64_t)time(NULL), random = 0;
    *f = (struct cluster_file){.task = {.run = cluster_write_all, .finish = cluster_on_written},
                               .worker = {.loop = door->loop, .door = door},
                               .due_us = UINT64_MAX};
    (void)uv_random(NULL, NULL, &random, sizeof random, 0, NULL);
    f->record.id.founded_ms = now_s < CLUSTER_FILE_EARLIEST_S ? INT64_MAX : now_s * 1000;
    f->record.id.number = random | UINT64_C(1) << 63;
    cluster_copy_line(f->record.label, options->node.label);
    cluster_copy_line(f->record.node, options->node.name);
    cluster_take_key(f, options->node.key_count > 0 ? &options->node.keys[0] : &f->key);
    if (options->data_dir != NULL) {
        cluster_add_folder(f, options->data_dir, "", &best);
    }
    if (options->events_dir != NULL && (options->data_dir == NULL || strcmp(options->events_dir, options->data_dir) != 0)) {
        cluster_add_folder(f, options->events_dir, "", &best);
    }
    if (options->items_dir != NULL) {
        cluster_add_folder(f, options->items_dir, "/.hearsay", &best);
    }
    cluster_tell(f, best == CLUSTER_UNKNOWN     ? HEARSAY_CLUSTER_NEW
                    : best == CLUSTER_UNCHANGED ? HEARSAY_CLUSTER_KNOWN
                                                : HEARSAY_TRIAL_LOOKING);
}

void cluster_file_settle(struct cluster_file *f, enum hearsay_belonging step)
{
    const struct hearsay_node *node = f->worker.door->node;
    struct hearsay_cluster cluster = hearsay_get_cluster(node);
    struct hearsay_key key = {.size = 0};
    if (cluster.belonging >= HEARSAY_TRIAL_LOOKING && cluster.belonging != step) {
        cluster_tell(f, step);
    }
    if (cluster.belonging >= HEARSAY_TRIAL_LOOKING || f->count == 0 || f->is_writing) {
        return;
    }
    (void)hearsay_key_at(node, 0, &key);
    bool is_same_key = key.size == f->key.size && memcmp(key.bytes, f->key.bytes, key.size) == 0;
    if (!is_same_key || cluster.id.number != f->record.id.number || (f->due_us != UINT64_MAX && door_now() >= f->due_us)) {
        cluster_take_key(f, &key);
        f->record.id = cluster.id;
        f->is_writing = true;
        worker_put(&f->worker, &f->task);
    }
    system_wipe(&key, sizeof key);
}

void cluster_file_free(struct cluster_file *f)
{
    for (size_t i = 0; i < f->count; i++) {
        text_deinit(&f->folders[i]);
    }
    text_deinit(&f->on_trial);
    system_wipe(&f->key, sizeof f->key);
}
