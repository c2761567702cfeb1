/* SPDX-License-Identifier: MIT
 *
 * A file descriptor that takes whole lines and never makes the agent wait: what a pipe, socket or file does not take is kept up
 * to a limit, later lines are dropped and counted, and a line in their place may say so.
 */
#ifndef HEARSAY_AGENT_SINK_H
#define HEARSAY_AGENT_SINK_H

#include "agent/base/text.h"

#define SINK_BYTES_MAX ((size_t)4 << 20) /* about 10,000 lines of the event log */

struct sink {
    int fd; /* -1 = closed: lines vanish */
    bool is_socket, is_broken; /* broken: the reader is gone for good */
    struct appender *appender; /* writes instead of us, after sink_detach */
    struct text rest; /* what was not taken yet, from `taken` on */
    size_t taken;
    size_t most;      /* bytes that may wait; 0 = only the rest of a line that was begun */
    uint64_t dropped; /* lines */
    uint64_t said;    /* of these, the log itself tells */
    /* Appends a line that says how many are missing in this place; NULL = nothing is said. */
    void (*put_gap)(struct text *out, uint64_t lines);
};

void sink_init(struct sink *sink, int fd);
/* Appends to path (created 0640), or to what path names: a pipe, a device. */
bool sink_open(struct sink *sink, const char *path, char *error, size_t size);
/* Points the descriptor at the file that path names now. This may wait for a disk, and any thread may call it. */
bool sink_reopen(const struct sink *sink, const char *path, char *error, size_t size);
/* From now on a thread writes, if the descriptor is a file or a terminal. SINK_BYTES_MAX may wait for it. */
void sink_detach(struct sink *sink);
/* Why lines are dropped. */
const char *sink_trouble(const struct sink *sink);
/* Has the last write to its file failed? The lines wait until one succeeds. */
bool sink_is_stuck(const struct sink *sink);
void sink_deinit(struct sink *sink);
/* line ends with '\n'. Answers whether something is left over: call sink_retry later. */
bool sink_put(struct sink *sink, const char *line, size_t size);
bool sink_retry(struct sink *sink);
/* Waits for a slow reader as long as it goes on reading, and at most so long for its next byte. */
void sink_finish(struct sink *sink, int patience_ms);

#endif
