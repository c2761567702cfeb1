/* SPDX-License-Identifier: MIT
 *
 * Serf's snapshot: a text file of lines that says who was alive and how far the clocks were, so that a restarted agent
 * finds its cluster and does not deliver old events again. Lines are appended; now and then the file is rewritten.
 */
#ifndef HEARSAY_AGENT_SNAPSHOT_H
#define HEARSAY_AGENT_SNAPSHOT_H

#include "agent/base/places.h"
#include "common/input/lines.h"

struct snapshot_clocks {
    uint64_t member, event, query; /* last seen Lamport times, 0 = none */
    uint64_t sealed, key;          /* messages that we sealed with the key in use, and its mark; a comment to Serf */
    uint64_t foreign_event;        /* the last event clock, unless the comment "# journaled" follows it */
    bool is_journaled;             /* for snapshot_clocks: this agent keeps an event journal */
};

struct snapshot {
    char *path;
    int fd;         /* locked while open; -1 = no snapshot is kept */
    size_t written; /* bytes in the file */
    struct text pending;
    struct snapshot_clocks clocks; /* as last written */
    bool has_left, rejoins;
    bool is_behind; /* something could not be written: the file is written anew as soon as there is room */
    const struct places *places;   /* whose alive ones are written on compaction */
    struct lines_skipped skipped;  /* at opening */
};

/* One step of writing. It owns what it needs, so that another thread can do it while the snapshot notes further lines. */
struct snapshot_write {
    const char *path; /* of the snapshot, which must stay open */
    int fd;
    size_t written;
    struct text lines;
    bool is_whole;    /* they replace the file */
    bool is_last;     /* the agent leaves: wait for the disk */
    bool is_fine, is_missing; /* missing: somebody tidied up, or put another disk in its place */
    char error[400];
};

/* Replays size bytes of lines into places (alive ones) and clocks. A last line without an end is incomplete and not used. False when no line
 * can be appended to these: an editor saved them in another way, or the last one has no end. */
bool snapshot_replay(const char *data, size_t size, bool rejoins, struct places *places, struct snapshot_clocks *clocks,
                     struct lines_skipped *skipped);

/* Reads path if it exists and keeps it open. places is borrowed until snapshot_close. */
bool snapshot_open(struct snapshot *s, const char *path, bool rejoins, struct places *places, char *error, size_t size);
void snapshot_alive(struct snapshot *s, const char *name, const struct hearsay_address *address);
void snapshot_gone(struct snapshot *s, const char *name);
/* Notes clocks that grew. */
void snapshot_clocks(struct snapshot *s, const struct snapshot_clocks *clocks);
/* We left: later members are of no interest. */
void snapshot_leave(struct snapshot *s);
/* Takes what is pending, or everything when the file has grown large or is behind. False when no snapshot is kept. */
bool snapshot_begin(struct snapshot *s, struct snapshot_write *write);
/* Writes it: the only part that may wait for the disk. */
void snapshot_run(struct snapshot_write *write);
/* Notes how it went. True when another step is due at once. */
bool snapshot_end(struct snapshot *s, struct snapshot_write *write);
/* All steps. False with a line in error if that failed: call it again later, also with nothing pending, and the file catches up. */
bool snapshot_flush(struct snapshot *s, char *error, size_t size);
void snapshot_close(struct snapshot *s);

#endif
