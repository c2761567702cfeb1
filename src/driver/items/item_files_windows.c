/* SPDX-License-Identifier: MIT
 *
 * See item_files.h. hearsay_uv_start refuses items_dir on Windows, so these only let the rest of the driver link.
 */
#include "driver/items/item_files.h"

#ifdef _WIN32

#define REFUSE(function, ...)                                                                                                              \
    int function(__VA_ARGS__)                                                                                                              \
    {                                                                                                                                      \
        return ENOTSUP;                                                                                                                    \
    }

REFUSE(item_files_open, struct item_files *, const char *)
REFUSE(item_files_list, const struct item_files *, item_files_visitor, void *, char[PATH_MAX])
REFUSE(item_files_import, struct item_files *, struct manifest *, const char *, bool, uint64_t, bool *)
REFUSE(item_files_prepare, struct item_files *, const struct manifest *, struct hearsay_bytes, uint8_t *, struct item_facts *)
REFUSE(item_files_check, struct item_files *, const struct manifest *, struct item_facts *)
REFUSE(item_files_read, const struct item_files *, const struct manifest *, uint32_t, uint8_t *, int64_t)
REFUSE(item_files_write, const struct item_files *, const struct manifest *, uint32_t, const uint8_t *)
REFUSE(item_files_publish, struct item_files *, const struct manifest *, struct item_facts *)
REFUSE(item_files_refuse, const struct item_files *, const struct manifest *, struct hearsay_bytes, bool)
REFUSE(item_files_note_lone, const struct item_files *, const struct manifest *, const struct lone_date *)
REFUSE(item_files_read_created, const struct item_files *, uint64_t *)
REFUSE(item_files_note_created, const struct item_files *, uint64_t)
REFUSE(item_files_remember, struct item_files *, struct hearsay_bytes)

void item_files_close(struct item_files *)
{
}

const char *item_files_data_path(const struct item_files *, const struct manifest *, char[PATH_MAX])
{
    return "";
}

const char *item_files_public_path(const struct item_files *, const struct manifest *, char[PATH_MAX])
{
    return "";
}

void item_files_move_mark(const struct item_files *, const struct manifest *, const char *, const char *)
{
}

bool item_files_migrate(struct item_files *, const struct manifest *, const struct lone_date *)
{
    return false;
}

void item_files_evict(struct item_files *, const struct manifest *, const char *)
{
}

void item_files_remove(struct item_files *, const struct manifest *, const char *)
{
}

#endif
