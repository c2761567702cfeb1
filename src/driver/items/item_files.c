/* SPDX-License-Identifier: MIT
 *
 * See item_files.h. No descriptor stays open between calls, so the number of items does not count against the process.
 */
#include "driver/items/item_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- paths and plain files ---- */

static const char *work_path(const struct item_files *f, const char *id, const char *ending, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s/" HEARSAY_ITEMS_WORK_DIR "/%.64s%.16s", f->folder, id, ending);
    return path;
}

const char *item_files_data_path(const struct item_files *f, const struct manifest *m, char path[PATH_MAX])
{
    return work_path(f, m->id, ".data", path);
}

const char *item_files_public_path(const struct item_files *f, const struct manifest *m, char path[PATH_MAX])
{
    snprintf(path, PATH_MAX, "%s/%s", f->folder, m->name);
    return path;
}

static int open_work_file(const struct item_files *f, const char *id, const char *ending, int flags)
{
    char path[PATH_MAX];
    return open(work_path(f, id, ending, path), flags | O_CLOEXEC | O_NOFOLLOW, 0640);
}

static bool has_work_file(const struct item_files *f, const char *id, const char *ending)
{
    char path[PATH_MAX];
    return access(work_path(f, id, ending, path), F_OK) == 0;
}

static int read_fully(int fd, uint8_t *bytes, size_t size, size_t at)
{
    for (ssize_t n; size > 0; bytes += n, at += (size_t)n, size -= (size_t)n) {
        if ((n = pread(fd, bytes, size, (off_t)at)) <= 0) {
            return n == 0 ? ENODATA : errno;
        }
    }
    return 0;
}

static int write_fully(int fd, const uint8_t *bytes, size_t size, size_t at)
{
    for (ssize_t n; size > 0; bytes += n, at += (size_t)n, size -= (size_t)n) {
        if ((n = pwrite(fd, bytes, size, (off_t)at)) <= 0) {
            return n == 0 ? ENOSPC : errno;
        }
    }
    return 0;
}

static int close_after(int fd, int error)
{
    return close(fd) != 0 && error == 0 ? errno : error;
}

static int read_work_file(const struct item_files *f, const char *id, const char *ending, uint8_t *bytes, size_t size, size_t at)
{
    int fd = open_work_file(f, id, ending, O_RDONLY);
    return fd < 0 ? errno : close_after(fd, read_fully(fd, bytes, size, at));
}

static int save_work_file(const struct item_files *f, const char *id, const char *ending, const uint8_t *bytes, size_t size)
{
    int fd = open_work_file(f, id, ending, O_WRONLY | O_CREAT);
    return fd < 0 ? errno : close_after(fd, ftruncate(fd, (off_t)size) == 0 ? write_fully(fd, bytes, size, 0) : errno);
}

static int sync_path(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    return fd < 0 ? errno : close_after(fd, fsync(fd) == 0 ? 0 : errno);
}

/* Creates each folder in the path that ends with a slash. */
static int make_folders(char *path)
{
    for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
        *slash = '\0';
        if (access(path, F_OK) != 0 && mkdir(path, 0750) != 0 && errno != EEXIST) {
            return errno;
        }
    }
    return 0;
}

static int make_work_folder(const struct item_files *f)
{
    char path[PATH_MAX];
    work_path(f, "", "", path);
    return make_folders(path);
}

int item_files_open(struct item_files *f, const char *folder)
{
    char path[PATH_MAX] = "";
    if (folder[0] == '\0' || (folder[0] != '/' && getcwd(path, sizeof path) == NULL)) {
        return ENOENT;
    }
    if ((size_t)snprintf(f->folder, sizeof f->folder, "%s%s%s", path, folder[0] == '/' ? "" : "/", folder) >= sizeof f->folder) {
        return ENAMETOOLONG;
    }
    int error = make_work_folder(f);
    if (error != 0 || access(work_path(f, "", "", path), W_OK) != 0 || (f->lock = open(path, O_RDONLY | O_CLOEXEC)) < 0) {
        return error != 0 ? error : errno;
    }
    return flock(f->lock, LOCK_EX | LOCK_NB) == 0 || errno != EWOULDBLOCK ? 0 : close_after(f->lock, EWOULDBLOCK);
}

void item_files_close(struct item_files *f)
{
    close(f->lock);
}

/* ---- pieces ---- */

static int check_piece(const struct item_files *f, const struct manifest *m, uint32_t piece, const uint8_t *bytes)
{
    uint8_t expected[MANIFEST_HASH_BYTES], actual[MANIFEST_HASH_BYTES];
    int error = read_work_file(f, m->id, ".manifest", expected, sizeof expected, manifest_hash_at(m, piece));
    manifest_hash((struct hearsay_bytes){bytes, manifest_piece_size(m, piece)}, actual);
    return error == 0 && memcmp(expected, actual, sizeof actual) != 0 ? ITEM_FILES_WRONG : error;
}

static int read_manifest(const struct item_files *f, const char *id, uint8_t *bytes, size_t size, struct manifest *m)
{
    int error = read_work_file(f, id, ".manifest", bytes, size, 0);
    if (error != 0) {
        return error;
    }
    return manifest_decode((struct hearsay_bytes){bytes, size}, m) && strncmp(m->id, id, HEARSAY_ITEM_ID_DIGITS) == 0 ? 0
                                                                                                                      : ITEM_FILES_WRONG;
}

static int load_manifest(const struct item_files *f, const char *id, struct manifest *m)
{
    char path[PATH_MAX];
    struct stat status;
    if (stat(work_path(f, id, ".manifest", path), &status) != 0 || status.st_size > HEARSAY_MANIFEST_MAX) {
        return ITEM_FILES_WRONG;
    }
    uint8_t *bytes = malloc((size_t)status.st_size + 1);
    int error = bytes == NULL ? ENOMEM : read_manifest(f, id, bytes, (size_t)status.st_size, m);
    free(bytes);
    return error;
}

int item_files_read_fresh(const struct item_files *f, const struct manifest *m, uint32_t piece, uint8_t *bytes)
{
    struct manifest found;
    if (piece == HEARSAY_PIECE_MANIFEST) {
        return read_manifest(f, m->id, bytes, manifest_size(m), &found);
    }
    return read_work_file(f, m->id, ".data", bytes, manifest_piece_size(m, piece), (size_t)piece * HEARSAY_PIECE_BYTES);
}

int item_files_read(const struct item_files *f, const struct manifest *m, uint32_t piece, uint8_t *bytes)
{
    int error = item_files_read_fresh(f, m, piece, bytes);
    return error != 0 || piece == HEARSAY_PIECE_MANIFEST ? error : check_piece(f, m, piece, bytes);
}

int item_files_write(const struct item_files *f, const struct manifest *m, uint32_t piece, const uint8_t *bytes)
{
    int error = check_piece(f, m, piece, bytes);
    if (error != 0) {
        return error;
    }
    int fd = open_work_file(f, m->id, ".data", O_WRONLY);
    return fd < 0 ? errno : close_after(fd, write_fully(fd, bytes, manifest_piece_size(m, piece), (size_t)piece * HEARSAY_PIECE_BYTES));
}

/* ---- publishing and removing ---- */

int item_files_publish(const struct item_files *f, const struct manifest *m)
{
    char data[PATH_MAX], name[PATH_MAX], path[PATH_MAX];
    struct stat there;
    if (lstat(item_files_public_path(f, m, name), &there) == 0 && (!S_ISREG(there.st_mode) || there.st_nlink < 2)) {
        return EEXIST;
    }
    int error = sync_path(item_files_data_path(f, m, data));
    error = error != 0 ? error : sync_path(work_path(f, m->id, ".manifest", path));
    unlink(work_path(f, "link", "", path));
    if (error == 0 && (link(data, path) != 0 || rename(path, name) != 0)) {
        error = errno;
    }
    unlink(path); /* rename leaves it if both are the same file */
    error = error != 0 ? error : save_work_file(f, m->id, ".accepted", NULL, 0);
    error = error != 0 ? error : sync_path(f->folder);
    return error != 0 ? error : sync_path(work_path(f, "", "", path));
}

static void unlink_if_same(int folder, const char *name, const struct stat *data)
{
    struct stat other;
    if (fstatat(folder, name, &other, AT_SYMLINK_NOFOLLOW) == 0 && other.st_ino == data->st_ino && other.st_dev == data->st_dev) {
        unlinkat(folder, name, 0);
    }
}

static void remove_data(const struct item_files *f, const struct manifest *m)
{
    char path[PATH_MAX], name[PATH_MAX];
    struct stat data;
    if (stat(item_files_data_path(f, m, path), &data) == 0) {
        unlink_if_same(AT_FDCWD, item_files_public_path(f, m, name), &data);
    }
    unlink(path);
    unlink(work_path(f, m->id, ".accepted", path));
}

void item_files_remove(const struct item_files *f, const struct manifest *m)
{
    char path[PATH_MAX];
    remove_data(f, m);
    unlink(work_path(f, m->id, ".manifest", path));
}

/* ---- what an earlier run left ---- */

/* Without the manifest, only the inode shows which name the item had. */
static void remove_leftover(const struct item_files *f, int work, const char *name)
{
    struct stat data;
    bool is_published = strstr(name, ".data") != NULL && fstatat(work, name, &data, 0) == 0 && data.st_nlink > 1;
    DIR *folder = is_published ? opendir(f->folder) : NULL;
    if (folder != NULL) {
        for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
            unlink_if_same(dirfd(folder), entry->d_name, &data);
        }
        closedir(folder);
    }
    unlinkat(work, name, 0);
}

void item_files_list(const struct item_files *f, void (*visit)(void *context, const struct manifest *m, bool is_accepted), void *context)
{
    char path[PATH_MAX];
    DIR *work = opendir(work_path(f, "", "", path));
    if (work == NULL) {
        return;
    }
    for (const struct dirent *entry; (entry = readdir(work)) != NULL;) {
        struct manifest m;
        int error = load_manifest(f, entry->d_name, &m);
        if (error == ITEM_FILES_WRONG) {
            remove_leftover(f, dirfd(work), entry->d_name);
        } else if (error == 0 && strcmp(entry->d_name + HEARSAY_ITEM_ID_DIGITS, ".manifest") == 0) {
            visit(context, &m, has_work_file(f, m.id, ".accepted"));
        }
    }
    closedir(work);
}

/* ITEM_FILES_WRONG unless the file is exactly the item. */
static int find_stored(struct item_files *f, const struct manifest *m, uint8_t *stored)
{
    char path[PATH_MAX];
    struct stat data;
    if (stat(item_files_data_path(f, m, path), &data) != 0 || (uint64_t)data.st_size != m->size) {
        return ITEM_FILES_WRONG;
    }
    uint8_t *bytes = malloc(HEARSAY_PIECE_BYTES);
    int result = bytes == NULL ? ENOMEM : 0;
    for (uint32_t piece = 0; piece < manifest_pieces(m) && result <= 0; piece++) {
        int error = f->is_cancelled ? ECANCELED : item_files_read(f, m, piece, bytes);
        stored[piece / 8] |= (uint8_t)((error == 0) << piece % 8);
        result = error != 0 ? error : result;
    }
    free(bytes);
    return result;
}

static int reserve_space(const struct item_files *f, const struct manifest *m)
{
    bool is_new = !has_work_file(f, m->id, ".data");
    int fd = open_work_file(f, m->id, ".data", O_RDWR | O_CREAT);
    if (fd < 0) {
        return errno;
    }
    int error = m->size == 0 ? 0 : posix_fallocate(fd, 0, (off_t)m->size);
    error = close_after(fd, error == 0 && ftruncate(fd, (off_t)m->size) != 0 ? errno : error);
    if (error != 0 && is_new) {
        item_files_remove(f, m); /* a part of the space would keep the disk full */
    }
    return error;
}

int item_files_prepare(struct item_files *f, const struct manifest *m, struct hearsay_bytes encoded, uint8_t *stored, bool *is_accepted)
{
    struct manifest found;
    (void)make_work_folder(f);
    int error = encoded.size > 0 ? save_work_file(f, m->id, ".manifest", encoded.data, encoded.size) : load_manifest(f, m->id, &found);
    if (error != 0) {
        return error;
    }
    *is_accepted = has_work_file(f, m->id, ".accepted");
    error = find_stored(f, m, stored);
    if (error == ITEM_FILES_WRONG && *is_accepted) { /* a user may have moved and edited this file, so never write into it */
        remove_data(f, m);
        memset(stored, 0, ITEM_FILES_BITMAP_BYTES);
        *is_accepted = false;
    }
    return error == ITEM_FILES_WRONG ? reserve_space(f, m) : error;
}

/* ---- our own items ---- */

/* Hashes the file `from`, copies it to `to` unless that is -1, and saves the manifest. */
static int hash_and_copy(struct item_files *f, struct manifest *m, int from, int to)
{
    uint8_t *bytes = malloc(HEARSAY_PIECE_BYTES + manifest_size(m));
    if (bytes == NULL) {
        return ENOMEM;
    }
    uint8_t *encoded = bytes + HEARSAY_PIECE_BYTES;
    int error = 0;
    for (uint32_t piece = 0; piece < manifest_pieces(m) && error == 0; piece++) {
        size_t size = manifest_piece_size(m, piece), at = (size_t)piece * HEARSAY_PIECE_BYTES;
        error = f->is_cancelled ? ECANCELED : read_fully(from, bytes, size, at);
        if (error == 0) {
            manifest_hash((struct hearsay_bytes){bytes, size}, encoded + manifest_hash_at(m, piece));
            error = to < 0 ? 0 : write_fully(to, bytes, size, at);
        }
    }
    if (error == 0) {
        manifest_finish(m, encoded);
        error = save_work_file(f, m->id, ".manifest", encoded, manifest_size(m));
    }
    free(bytes);
    return error;
}

static int import_from(struct item_files *f, struct manifest *m, int from, bool takes_file, uint64_t most)
{
    struct stat status;
    if (fstat(from, &status) != 0 || !S_ISREG(status.st_mode)) {
        return EINVAL;
    }
    m->size = (uint64_t)status.st_size;
    if (m->size > most) {
        return EFBIG;
    }
    (void)make_work_folder(f);
    if (takes_file) {
        return hash_and_copy(f, m, from, -1);
    }
    int to = open_work_file(f, "copy", "", O_WRONLY | O_CREAT | O_TRUNC);
    return to < 0 ? errno : close_after(to, hash_and_copy(f, m, from, to));
}

int item_files_import(struct item_files *f, struct manifest *m, const char *source, bool takes_file, uint64_t most)
{
    char copy[PATH_MAX], data[PATH_MAX];
    const char *ours = takes_file ? source : work_path(f, "copy", "", copy);
    int from = open(source, O_RDONLY | O_CLOEXEC | O_NONBLOCK | (takes_file ? O_NOFOLLOW : 0));
    int error = from < 0 ? errno : close_after(from, import_from(f, m, from, takes_file, most));
    if (error == 0 && rename(ours, item_files_data_path(f, m, data)) != 0) {
        error = errno;
    }
    if (error != 0) {
        unlink(ours);
        item_files_remove(f, m);
    }
    return error;
}
