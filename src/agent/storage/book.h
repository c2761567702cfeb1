/* SPDX-License-Identifier: MIT
 *
 * The address book on disk: every member known lately, so that healing finds the cluster even after everybody restarted.
 * A text file of lines "ADDR:PORT UNIX-SECONDS NAME", rewritten as a whole.
 */
#ifndef HEARSAY_AGENT_BOOK_H
#define HEARSAY_AGENT_BOOK_H

#include "agent/base/places.h"
#include "common/input/lines.h"

/* Members not seen for longer are left out. */
#define BOOK_SECONDS (30 * 86400u)

/* Reads lines into places (not alive). */
void book_replay(const char *data, size_t size, uint64_t now_s, struct places *places, struct lines_skipped *skipped);
/* A missing file is an empty book. */
bool book_read(const char *path, uint64_t now_s, struct places *places, struct lines_skipped *skipped, char *error, size_t size);
/* The content of the file. Those alive are written as seen now; own is left out. */
void book_write(struct text *out, uint64_t now_s, const struct places *places, const char *own);

#endif
