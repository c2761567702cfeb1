/* SPDX-License-Identifier: MIT
 *
 * A relative path must keep its meaning when the program changes its working directory. The driver's own files are therefore opened
 * relative to a descriptor. Unlike an absolute path, that also works after a server has lost the right to search the folders above.
 */
#ifndef HEARSAY_DRIVER_WORKING_DIR_H
#define HEARSAY_DRIVER_WORKING_DIR_H

#include "common/text.h"

#include <hearsay/hearsay_uv.h>

/* Returns the descriptor for openat. It is AT_FDCWD if no folder of the options is relative, or if the directory cannot be opened. */
int working_dir_open(const struct hearsay_uv_options *options);
void working_dir_close(int dir);
/* Appends the absolute form of a path, for those who cannot take a descriptor. It ends with the path as it was given. */
void working_dir_resolve(struct text *out, const char *path);

#endif
