/* SPDX-License-Identifier: MIT
 *
 * See store_files.h. Nobody can remove or replace the files while SQLite has them open.
 */
#include "driver/storage/store_files.h"

#ifdef _WIN32

struct store_files *store_files_open(const char *)
{
    return nullptr;
}

void store_files_close(struct store_files *)
{
}

const char *store_files_find_lost(const struct store_files *)
{
    return nullptr;
}

#endif
