/* SPDX-License-Identifier: MIT
 *
 * What a node knows about one item. A record has three states, and the table in item_record.c has all their transitions.
 */
#ifndef HEARSAY_DRIVER_ITEM_RECORD_H
#define HEARSAY_DRIVER_ITEM_RECORD_H

#include "driver/items/lone_date.h"
#include "driver/items/manifest.h"

#define ITEM_TEXT_BYTES 300

/* Within `stage` and `memory`, the order counts. */
enum item_state {
    STAGE_OBSOLETE, /* nobody needs it any more */
    STAGE_DROPPED,
    STAGE_REJECTED,
    STAGE_WAITING,
    STAGE_QUEUED, /* it waits only for other transfers or installs */
    STAGE_PAUSED, /* from here on it has files, and counts against the limits */
    STAGE_FETCHING,
    STAGE_WITHHELD, /* it is fetched for a judge */
    STAGE_CHECKING,
    STAGE_ACCEPTED, /* a worker verifies or publishes it */
    STAGE_KEPT,

    MEMORY_NONE,      /* all others outlive the item's data, until a newer item replaces it */
    MEMORY_AHEAD,     /* it was dated ahead, and the next version must get a later date */
    MEMORY_REFUSED,   /* the same, and it is not taken even when its date has come */
    MEMORY_KNOWN,     /* it was a version in the cluster, so older ones are out of date */
    MEMORY_PUBLISHED, /* and it has had its name here */

    INSTALL_IDLE, /* the folder has no mark */
    INSTALL_DUE,
    INSTALL_TOLD, /* the application is handling HEARSAY_ITEM */
    INSTALL_RUNNING,
    INSTALL_FAILED,
    INSTALL_MISSED, /* its file went before it was installed */
    INSTALL_NO_HANDLER,
    INSTALL_DONE /* a worker removes the mark */
};

// clang-format off
enum item_step {
    STEP_ADMIT, STEP_PREPARE, STEP_WITHHOLD, STEP_COMPLETE, STEP_ACCEPT, STEP_KEEP, STEP_PUBLISH, STEP_DEMOTE,
    STEP_POSTPONE, STEP_QUEUE, STEP_REJECT, STEP_DROP, STEP_RETIRE, STEP_LEARN, STEP_DEFER, STEP_REFUSE,
    STEP_AWAIT, STEP_RETRY, STEP_TELL, STEP_RETURN, STEP_RUN, STEP_SUCCEED, STEP_FAIL, STEP_SKIP, STEP_UNMARK
};
// clang-format on

struct item_record {
    struct manifest manifest;
    uint32_t name_hash; /* item_list.c compares this first, since each new version looks through all records for its name */
    enum item_state stage, memory, install;
    bool is_for_others; /* this node passes it on without publishing it: its tags do not match, or a newer version is for this node */
    bool replaces_kept; /* MANIFEST_REPLACES_KEPT applies, even if the sender did not know that */
    struct lone_date lone;
    uint64_t attempt; /* work for an earlier attempt is ignored */
    uint64_t seen_ms; /* an item that is dated later ranks as if it had been sent then */
    uint64_t active_ms, verified_ms, reminded_ms;
    int64_t modified_ns;           /* of its file when it was verified */
    const char *problem, *failure; /* never NULL; see item_record_set_text */
};

/* False if the step applies to none of the record's states. */
bool item_record_step(struct item_record *r, enum item_step step);
/* Replaces the problem or the failure of a record by a copy of text. Most records have neither, and thousands are kept. */
void item_record_set_text(const char **field, const char *text);

static inline bool item_record_has_files(const struct item_record *r)
{
    return r->stage >= STAGE_PAUSED;
}

/* True if only the file of remembered items can keep replaces_kept across a restart. */
static inline bool item_record_adds_mark(const struct item_record *r)
{
    return r->replaces_kept && !manifest_has(&r->manifest, MANIFEST_REPLACES_KEPT);
}

#endif
