/* SPDX-License-Identifier: MIT
 *
 * Reads and writes the names that a data directory has had, so that a recreated container can retire all its predecessors.
 */
#include "agent/storage/used_names.h"

#include "agent/base/disk_queue.h"
#include "agent/config/config.h"
#include "common/input/file.h"
#include "common/unread.h"

#define USED_NAMES_PATH "%s/names"
#define USED_NAMES_BYTES_MAX 65536

void used_names_remove(struct used_names *names, size_t index)
{
    names->count--;
    memmove(names->at + index, names->at + index + 1, (names->count - index) * sizeof names->at[0]);
}

bool used_names_add(struct used_names *names, const char *name)
{
    size_t length = strlen(name);
    if (length == 0 || length > HEARSAY_NAME_MAX || strchr(name, '\n') != NULL) {
        return false;
    }
    for (size_t i = 0; i < names->count; i++) {
        if (strcmp(names->at[i], name) == 0) {
            return false;
        }
    }

    /* Of a long crash loop, the cluster most likely lists the name before it and the latest ones. */
    if (names->count == USED_NAMES_MAX) {
        used_names_remove(names, USED_NAMES_MAX / 2);
    }
    memcpy(names->at[names->count++], name, length + 1);
    return true;
}

void used_names_parse(struct used_names *names, char *content, size_t length)
{
    /* A line without its end or with a NUL may look like the name of another member. */
    for (char *line = content, *end; (end = memchr(line, '\n', length - (size_t)(line - content))) != NULL; line = end + 1) {
        *end = '\0';
        if (line + strlen(line) == end) {
            (void)used_names_add(names, line);
        }
    }
}

bool used_names_read(struct used_names *names, const char *data_dir, char *error, size_t size)
{
    size_t length;
    char *path = text_format(USED_NAMES_PATH, data_dir);
    char *content = file_read(path, USED_NAMES_BYTES_MAX, &length, error, size);
    bool has_failed = content == NULL && unread_is_error(errno);
    if (content != NULL) {
        used_names_parse(names, content, length);
    }

    free(content);
    free(path);
    return !has_failed;
}

void used_names_save(const struct used_names *names, struct agent *agent)
{
    if (agent->config->data_dir == NULL) {
        return;
    }

    char *path = text_format(USED_NAMES_PATH, agent->config->data_dir);
    struct disk_file file = {.path = path, .mode = 0644, .may_merge = true};
    for (size_t i = 0; i < names->count; i++) {
        text_printf(&file.content, "%s\n", names->at[i]);
    }
    disk_queue_replace(agent->disk, &file, NULL, NULL);
    free(path);
}
