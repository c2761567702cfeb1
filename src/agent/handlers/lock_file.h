/* SPDX-License-Identifier: MIT
 *
 * The text of handlers.lock, in which agents and scripts tell the next agent what has become of an event. doc/reference/formats.md
 * describes it. Every release searches it for the lines that it knows, and ignores the others.
 */
#ifndef HEARSAY_AGENT_HANDLERS_LOCK_FILE_H
#define HEARSAY_AGENT_HANDLERS_LOCK_FILE_H

#include "agent/handlers/stop_rules.h"

#define LOCK_FILE_BYTES 32768       /* no release reads more */
#define LOCK_FILE_STOPPED "stopped" /* up to 0.5.0, only the scripts of an orderly stop were sure to get all their input */

/* One event at one handler. */
struct note_key {
    uint64_t reader, life, number;
};

/* Without its newline. */
struct note {
    char text[128];
};

struct note lock_file_line(struct note_key key, enum fate fate);
/* A reload has changed the handler's line. Its running script still writes under the former reader, `writer`. */
struct note lock_file_alias(struct note_key key, uint64_t writer);
/* The reader under which the event's script writes. */
uint64_t lock_file_writer(const char *notes, struct note_key key);
enum fate lock_file_fate(const char *notes, struct note_key key);

#endif
