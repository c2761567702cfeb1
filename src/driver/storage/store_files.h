/* SPDX-License-Identifier: MIT
 *
 * Notices when the files of an open store are removed or replaced. SQLite would go on writing to them, and the next start would not find
 * those writes. Paths are not looked up again, because a program may change its working directory, and folders may be renamed.
 * Whatever cannot be examined counts as being in place.
 */
#ifndef HEARSAY_DRIVER_STORAGE_STORE_FILES_H
#define HEARSAY_DRIVER_STORAGE_STORE_FILES_H

#define STORE_FILE_NAME "store.db"
#define STORE_FILE_IS_LOST " was removed or replaced while in use" /* follows the path in an error */

struct store_files;

/* Call this after SQLite has opened both files for writing, since overlayfs copies them up at that moment. May return NULL. */
struct store_files *store_files_open(const char *folder);
/* Call this after SQLite has closed them: on some systems, closing any descriptor of a file drops the process's lock. */
void store_files_close(struct store_files *files);
/* The name of a file that is no longer in place, or NULL. */
const char *store_files_find_lost(const struct store_files *files);

#endif
