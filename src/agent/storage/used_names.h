/* SPDX-License-Identifier: MIT
 *
 * The file `names` of the data directory: a line for each node name that has used the directory, the oldest first. It has the present name
 * too, so a successor that ends early cannot lose it. agent/join/turnover.h removes the former names.
 */
#ifndef HEARSAY_AGENT_USED_NAMES_H
#define HEARSAY_AGENT_USED_NAMES_H

#include "agent/agent.h"

#define USED_NAMES_MAX 16

struct used_names {
    size_t count;
    char at[USED_NAMES_MAX][HEARSAY_NAME_MAX + 1];
};

/* Adds the names of a file's content, which it overwrites. */
void used_names_parse(struct used_names *names, char *content, size_t length);
/* Adds the names of the file. It waits for the disk, and skips what is damaged or barred. False after a read error. */
bool used_names_read(struct used_names *names, const char *data_dir, char *error, size_t size);
/* Returns false if the list has the name already, or if no line can hold it. */
bool used_names_add(struct used_names *names, const char *name);
void used_names_remove(struct used_names *names, size_t index);
/* Writes off the loop, if the agent has a data directory. */
void used_names_save(const struct used_names *names, struct agent *agent);

#endif
