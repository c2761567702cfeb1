/* SPDX-License-Identifier: MIT
 *
 * Writes regular files into a gzipped tar archive, in the ustar format of POSIX.
 */
#ifndef HEARSAY_CLI_TAR_H
#define HEARSAY_CLI_TAR_H

#include <hearsay/types.h>
#include <zlib.h>

#define TAR_FOLDER_SIZE 155

/* name has fewer than 100 bytes. tar_close reports errors. */
void tar_add(gzFile tar, const char *folder, const char *name, struct hearsay_bytes content);
/* Returns false if anything could not be written. */
bool tar_close(gzFile tar);

#endif
