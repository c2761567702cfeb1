/* SPDX-License-Identifier: MIT
 *
 * See working_dir.h.
 */
#include "driver/storage/working_dir.h"

#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

#if defined(O_PATH) && !defined(HEARSAY_POSIX)
#define ONLY_TO_SEARCH O_PATH /* needs no right to read */
#else
#define ONLY_TO_SEARCH O_RDONLY
#endif

static bool is_relative_path(const char *path)
{
    return path != NULL && path[0] != '\0' && path[0] != '/';
}

int working_dir_open(const struct hearsay_uv_options *options)
{
    bool is_needed = is_relative_path(options->data_dir) || is_relative_path(options->events_dir) || is_relative_path(options->items_dir);
    int dir = is_needed ? open(".", ONLY_TO_SEARCH | O_DIRECTORY | O_CLOEXEC) : -1;
    return dir >= 0 ? dir : AT_FDCWD;
}

void working_dir_close(int dir)
{
    if (dir != AT_FDCWD) {
        close(dir);
    }
}

void working_dir_resolve(struct text *out, const char *path)
{
    char dir[PATH_MAX];
    if (is_relative_path(path) && getcwd(dir, sizeof dir) != NULL) {
        text_printf(out, "%s/", strcmp(dir, "/") == 0 ? "" : dir);
    }
    text_puts(out, path);
}
