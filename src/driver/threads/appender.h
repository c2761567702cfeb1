/* SPDX-License-Identifier: MIT
 *
 * Appends to a file on a thread of its own. A write to a file or a terminal can hang although poll calls it writable, so the loop only
 * queues the bytes. A write that fails is repeated until it works. The caller limits the queue with appender_waiting.
 */
#ifndef HEARSAY_DRIVER_APPENDER_H
#define HEARSAY_DRIVER_APPENDER_H

#include <stddef.h>

struct appender;

/* Takes over fd; the standard streams are never closed. Returns NULL with errno, and then leaves fd open. */
[[nodiscard]] struct appender *appender_open(int fd);
/* Returns false if memory is out. */
[[nodiscard]] bool appender_put(struct appender *a, const void *data, size_t size);
/* Bytes that are not written yet. */
size_t appender_waiting(struct appender *a);
/* The errno of the last write, or 0. */
int appender_error(struct appender *a);
/* For other threads: waits up to half a second until the bytes so far are written. A file that hangs costs that time only once. */
void appender_catch_up(struct appender *a);
/* Waits until all is written, a write fails, or the file takes nothing for two seconds. */
void appender_finish(struct appender *a);
/* Does not wait. The thread ends when all is written or a write fails. */
void appender_close(struct appender *a);

#endif
