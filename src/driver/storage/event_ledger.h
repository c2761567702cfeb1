/* SPDX-License-Identifier: MIT
 *
 * The content of the event journal, and its format. This file does no I/O.
 * The format is the line "hearsay events 1", then records. Numbers are big-endian, and texts end with a NUL:
 *     size 4 | checksum 8 | kind 1 | flags 1 | reader 8 | time 8 | life 8 | number 8 | last number 8 | ltime 8 | from | name | payload
 * The size and the checksum are those of what follows them. The time is in ms since 1970.
 */
#ifndef HEARSAY_DRIVER_STORAGE_EVENT_LEDGER_H
#define HEARSAY_DRIVER_STORAGE_EVENT_LEDGER_H

#include "common/text.h"

#define LEDGER_CLUSTER 1 /* the reader of this node's own events */
#define LEDGER_LARGE 2   /* the reader in a position whose life is the id of a large event */

enum ledger_kind {
    LEDGER_JOINED = 1,   /* the node has been a member since at_ms */
    LEDGER_POSITION = 2, /* the host has had this life's events below `number`. Reader LEDGER_CLUSTER marks our own lives */
    LEDGER_KEEP = 3,     /* the event waits for its reader */
    LEDGER_RELEASE = 4   /* the reader is done with this life and number */
};

struct ledger_record {
    enum ledger_kind kind;
    bool coalesce, is_missed; /* flags 1 and 2 */
    uint64_t reader, at_ms, life, number, last_number, ltime;
    const char *from, *name;
    struct hearsay_bytes payload;
};

struct ledger_entry {
    struct ledger_record record; /* first; it points into bytes */
    struct ledger_entry *next, *previous;
    size_t size;
    uint8_t bytes[];
};

struct ledger_list {
    struct ledger_entry *first, *last;
    size_t bytes;
};

struct event_ledger {
    uint64_t own_ms, own_bytes; /* limits of our own events */
    uint64_t joined_ms;         /* 0 = not yet */
    uint64_t newest_ms;         /* ages count from here, so a downtime makes nothing expire */
    struct ledger_list positions, own, waiting;
    void *positions_by_life;
};

void event_ledger_deinit(struct event_ledger *l);
/* Reads records up to the first damaged one. Returns false if the content is in another format. */
bool event_ledger_read(struct event_ledger *l, struct hearsay_bytes content);
/* Applies the record, and appends it to out. */
void event_ledger_note(struct event_ledger *l, const struct ledger_record *record, struct text *out);
/* Forgets what is too old, and appends a whole file to out. */
void event_ledger_write(struct event_ledger *l, struct text *out);
/* NULL if there is none. */
const struct ledger_record *event_ledger_position(const struct event_ledger *l, uint64_t life);

#endif
