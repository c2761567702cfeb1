/* SPDX-License-Identifier: MIT
 *
 * The records of the event journal, and their encoding. Numbers are big-endian, and texts end with a NUL:
 *     size 4 | checksum 8 | kind 1 | flags 1 | reader 8 | time 8 | life 8 | number 8 | last number 8 | ltime 8 | from | name | payload
 * The size and the checksum are those of what follows them. All kinds share these slots; only ledger_record.c knows how they use them.
 * Times are in ms since 1970, by the clock at the start of the run that wrote the file.
 */
#ifndef HEARSAY_COMMON_LEDGER_RECORD_H
#define HEARSAY_COMMON_LEDGER_RECORD_H

#include "common/text.h"

#define LEDGER_FRAME 12  /* bytes of size and checksum */
#define LEDGER_FIXED 50  /* bytes from the kind to the ltime */
#define LEDGER_CLUSTER 1 /* the reader of this node's own events */

enum ledger_kind {
    LEDGER_UNKNOWN, /* a later version wrote it */
    LEDGER_JOINED,
    LEDGER_POSITION,
    LEDGER_LARGE,
    LEDGER_MEMBER,
    LEDGER_MEMBER_GONE,
    LEDGER_KEEP,
    LEDGER_RELEASE,
    LEDGER_RUN,
    LEDGER_RENAME,
    LEDGER_FOREIGN
};

/* The node became a member. */
struct ledger_joined {
    uint64_t started_ms;    /* of the first run with this journal since a foreign one */
    uint64_t foreign_clock; /* with which that run began; 0 = none */
};

/* The node has passed a sender's events below next_number. */
struct ledger_position {
    uint64_t life, next_number, ltime;
    uint64_t confirmed; /* of our own life: the events up to this number have reached another member */
    const char *from;
    bool is_own;
};

/* The host has had this large event. */
struct ledger_large {
    uint64_t id;
};

/* Handlers know of this member. LEDGER_MEMBER_GONE has only the id. */
struct ledger_member {
    uint64_t id;
    const char *name;
    struct hearsay_bytes line;
};

/* The event waits for its reader. */
struct ledger_keep {
    enum hearsay_event_type type; /* HEARSAY_USER_EVENT, HEARSAY_LARGE_EVENT or HEARSAY_EVENTS_MISSED */
    uint64_t reader, life, number, last_number, ltime;
    uint32_t copies; /* events that were coalesced into it */
    bool coalesce;
    const char *from, *name;
    struct hearsay_bytes payload;
};

/* The reader is done with this event. */
struct ledger_release {
    uint64_t reader, life, number;
};

/* The node was running. */
struct ledger_run {
    uint64_t forgotten_ms; /* it has forgotten senders up to this time */
    uint64_t boot_ms;      /* when its monotonic clock began; 0 = not told */
    uint64_t clock;        /* the highest Lamport time of its events */
};

/* The events of one reader now wait for another. */
struct ledger_rename {
    uint64_t reader, next_reader;
};

/* A program that may keep no journal has had the events up to this Lamport time. */
struct ledger_foreign {
    uint64_t clock;
};

struct ledger_record {
    enum ledger_kind kind;
    uint64_t at_ms; /* when it happened; 0 = not told */
    union {
        struct ledger_joined joined;
        struct ledger_position position;
        struct ledger_large large;
        struct ledger_member member;
        struct ledger_keep keep;
        struct ledger_release release;
        struct ledger_run run;
        struct ledger_rename rename;
        struct ledger_foreign foreign;
    };
};

/* Appends the record with its size and checksum. */
void ledger_record_encode(const struct ledger_record *record, struct text *out);
/* body is what follows the checksum, and the record points into it. False if it is cut short. */
bool ledger_record_decode(struct hearsay_bytes body, struct ledger_record *record);
/* A cheap test before the checksum. It is stricter after damage, where any byte may begin a record. */
bool ledger_record_is_plausible(const uint8_t body[LEDGER_FIXED], bool is_after_damage);

#endif
