/* SPDX-License-Identifier: MIT
 *
 * Turns evidence into incidents. `status`, `doctor`, `why`, `top` and the page all show this result. An incident absorbs the symptoms that
 * it explains; what has no proof stays a symptom. The rules have no clock, socket or JSON. doc/problems.md lists the causes, and
 * tests/sim/incidents_test.c scores them.
 */
#ifndef HEARSAY_EXPLAIN_INCIDENTS_H
#define HEARSAY_EXPLAIN_INCIDENTS_H

#include "common/explain/symptoms.h"

#define INCIDENTS_MAX 64 /* the symptoms of further ones stay */

enum cause {
    CAUSE_EVICTED,
    CAUSE_NAME_CONFLICT,
    CAUSE_ADDRESS_CONFLICT,
    CAUSE_ADDRESS_REUSED,
    CAUSE_ADDRESS_IN_USE, /* by the member or by a stranger */
    CAUSE_WRONG_KEY,
    CAUSE_WRONG_LABEL,
    CAUSE_REMOVED,
    CAUSE_LEFT,
    CAUSE_LEFT_OR_REMOVED,
    CAUSE_NETWORK_REFUSED,
    CAUSE_ADDRESS_LOST,
    CAUSE_NO_ROUTE,
    CAUSE_SEND_REFUSED,
    CAUSE_RESTART_LOOP,
    CAUSE_ORDERLY_CYCLES,
    CAUSE_PROCESS_GONE,
    CAUSE_SLOW_PROCESS,
    CAUSE_SLOW_LINK,
    CAUSE_PACKET_LOSS,
    CAUSE_NO_HUB,
    CAUSE_ADDRESS_UNREACHABLE,
    CAUSE_NEVER_ANSWERED,
    CAUSE_FROZEN,
    CAUSE_FLAPPING,
    CAUSE_SPLIT, /* a partition, seen from both sides */
    CAUSE_PARTITION,
    CAUSE_HOST_SILENT,
    CAUSE_EITHER_SILENT, /* the asker has no third member to compare with */
    CAUSE_MISSING,
    CAUSE_HOST_HAS_OTHER_KEY, /* that of a missing member */
    CAUSE_HOST_HAS_OTHER_LABEL,
    CAUSE_UDP_BLOCKED,
    CAUSE_FEW_DESCRIPTORS,
    CAUSE_TCP_BLOCKED,
    CAUSE_LARGE_PACKETS_LOST,
    CAUSE_NO_DIRECT_PATH,
    CAUSE_DISK_FULL,
    CAUSE_CLOCK_WRONG,
    CAUSE_EITHER_CLOCK,
    CAUSE_SERVICE_VANISHED,
    CAUSE_CHECK_FLAPPING,
    CAUSE_HANDLER_FAILING,
    CAUSE_WATCH_FAILED,
    CAUSE_ORPHAN,
    CAUSE_HANDLER_TIMEOUT,
    CAUSE_HANDLER_FAILED,
    CAUSE_HANDLER_BUSY,
    /* These are over. */
    CAUSE_MOVED,
    CAUSE_RESTARTED,
    CAUSE_WAS_FROZEN,
    CAUSE_WAS_PARTITION,
    CAUSE_WAS_SILENT,
    CAUSES
};

struct cause_row {
    const char *id;
    const char *one, *many; /* its sentence; @ stands for the members */
    const char *remedy;     /* NAME stands for the member, if there is only one */
    uint64_t absorbs;       /* facts about its members */
    uint64_t of_witness;    /* facts that its members report about others */
    uint64_t anywhere;      /* facts about anybody */
    bool is_over;
};
extern const struct cause_row causes[CAUSES];

enum role { ROLE_NONE, ROLE_AFFECTED /* such as the other side of a partition */, ROLE_MEMBER };
enum weight { WEIGHT_NOTE, WEIGHT_WARNING, WEIGHT_CRITICAL };

struct incident {
    enum cause cause;
    uint8_t *roles; /* enum role, by party */
    uint32_t member_count;
    int64_t since_ms;
    struct text proof;  /* sentences */
    enum weight weight; /* at least that of its worst symptom; a note raises no alarm */
    bool has_symptoms;
};

struct incidents {
    const struct evidence *evidence; /* borrowed */
    struct incident at[INCIDENTS_MAX];
    size_t count;
};

/* Has one of the three functions. */
struct incident_rule {
    const char *name;
    void (*of_member)(struct incidents *all, uint32_t party);
    void (*of_cluster)(struct incidents *all);
    void (*of_facts)(struct incidents *all, enum cause cause, uint64_t kinds);
    enum cause cause; /* the arguments for of_facts */
    uint64_t kinds;
};
/* In their order, up to a row without a name. */
extern const struct incident_rule incident_rules[];

/* Applies all rules. */
void incidents_find(const struct evidence *e, struct incidents *out);
void incidents_apply(struct incidents *all, const struct incident_rule *rule);
void incidents_deinit(struct incidents *all);
/* The index of the incident that explains this problem or finding, or -1. */
int incidents_explain(const struct incidents *all, const char *id, const char *reporter, const char *about);
/* Notes that the incident with this index, which may be -1, stands for such a symptom. */
void incidents_absorb(struct incidents *all, int index, enum weight weight);
/* Keeps those of the member in focus, or else those that go on or still have symptoms. Critical ones come first. Indexes change. */
void incidents_select(struct incidents *all);
/* After incidents_select, which puts the notes last. */
void incidents_drop_notes(struct incidents *all);

/* ---- incident_words.c ---- */

/* The site whose members are exactly those of the incident, or NULL. */
const char *incident_site(const struct evidence *e, const struct incident *incident);
void incident_sentence(const struct evidence *e, const struct incident *incident, struct text *out);
void incident_remedy(const struct evidence *e, const struct incident *incident, struct text *out);
/* The conclusion about the member in focus, as lines. symptoms: the lines of its problems that none explains. */
void incidents_conclusion(const struct incidents *all, const struct text *symptoms, struct text *out);
/* Appends a line unless it is empty. No name in it can begin another line. */
void conclusion_add(struct text *lines, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* "12 s", "5 min" */
#define SPAN_WORDS(ms) span_words((char[32]){0}, ms)
const char *span_words(char out[32], int64_t ms);

#endif
