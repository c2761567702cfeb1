/* SPDX-License-Identifier: MIT
 *
 * The files of items. Every function waits for the disk, and returns 0 or an errno. ITEM_FILES_WRONG means that bytes do not match their
 * hash.
 *
 *     .hearsay/ID.manifest   the manifest
 *     .hearsay/ID.data       the item at its full size; the hashes show which pieces it has
 *     .hearsay/ID.accepted   an empty file
 *     NAME                   a hard link to the data of an accepted item
 */
#ifndef HEARSAY_DRIVER_ITEM_FILES_H
#define HEARSAY_DRIVER_ITEM_FILES_H

#include "driver/items/manifest.h"

#include <errno.h>
#include <limits.h>
#include <stdatomic.h>

#define ITEM_FILES_WRONG (-1)
#define ITEM_FILES_BITMAP_BYTES (HEARSAY_ITEM_MAX / HEARSAY_PIECE_BYTES / 8)

struct item_files {
    char folder[PATH_MAX - 300]; /* absolute */
    int lock;
    atomic_bool is_cancelled; /* long work ends early */
};

/* Creates and locks the folder. EWOULDBLOCK: another node uses it. */
int item_files_open(struct item_files *f, const char *folder);
void item_files_close(struct item_files *f);
const char *item_files_data_path(const struct item_files *f, const struct manifest *m, char path[PATH_MAX]);
const char *item_files_public_path(const struct item_files *f, const struct manifest *m, char path[PATH_MAX]);

/* Visits the items of an earlier run, and removes what belongs to none. */
void item_files_list(const struct item_files *f, void (*visit)(void *context, const struct manifest *m, bool is_accepted), void *context);
/* Makes an item of a file, and sets m->size and m->id. EFBIG: it is larger than `most`. EINVAL: it is not a regular file. */
int item_files_import(struct item_files *f, struct manifest *m, const char *source, bool takes_file, uint64_t most);
/* Saves the encoded manifest unless it is empty, reserves the space, and sets the bits of the pieces that are there. */
int item_files_prepare(struct item_files *f, const struct manifest *m, struct hearsay_bytes encoded, uint8_t *stored, bool *is_accepted);
int item_files_read(const struct item_files *f, const struct manifest *m, uint32_t piece, uint8_t *bytes);
/* Skips the hash, for pieces that were just verified and that no user can reach yet. */
int item_files_read_fresh(const struct item_files *f, const struct manifest *m, uint32_t piece, uint8_t *bytes);
int item_files_write(const struct item_files *f, const struct manifest *m, uint32_t piece, const uint8_t *bytes);
/* Makes the item durable and gives it its name. EEXIST: a file of that name is not an item. */
int item_files_publish(const struct item_files *f, const struct manifest *m);
void item_files_remove(const struct item_files *f, const struct manifest *m);

#endif
