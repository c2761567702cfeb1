/* SPDX-License-Identifier: MIT
 *
 * A script may outlive its agent, for example because it restarts that agent. The next agent must neither run beside such a survivor nor
 * repeat its work:
 *  - Each handler has a claim: an abstract socket, which needs no file. The handler starts no script while a survivor holds it.
 *  - With a data directory, handlers.lock has notes on the events whose scripts were running when the agent ended.
 *  - A handler that has installed an item leaves a marker beside that item, until its agent has seen the result.
 *  - The keeper (keeper.h) ends a survivor at its time limit.
 *
 * A script whose end must be noted runs inside a small shell, which holds lock and claim. Any other script runs as under Serf, so that
 * `exec`, $$ and $PPID keep their meaning. A stopping agent hands the claim of such a script to a process (script_hand_over_claim).
 */
#ifndef HEARSAY_AGENT_HANDLERS_SURVIVORS_H
#define HEARSAY_AGENT_HANDLERS_SURVIVORS_H

#include "agent/handlers/keeper.h"
#include "agent/handlers/stop_rules.h"

#define SURVIVORS_POLL_MS 200

struct errand;
struct handler;
struct handlers;

/* The shell around a script keeps this descriptor open, and with it the lock of the agent that started it. */
struct survivor_lock {
    int fd;                 /* 0 = there is none */
    uint64_t held_until_ms; /* of uv_now: work waits for the lock until then; 0 = it does not wait */
    bool is_ours;
};

struct survivor_report {
    uint64_t until_ms; /* of uv_now */
    int pid;           /* 0 = unknown */
};

/* Only survivors.c uses the fields of these two structs. */
struct survivors {
    struct survivor_lock events, items;
    int synced_notes;              /* handlers.lock again; a write to this descriptor waits for the disk. 0 = there is none */
    struct lock_holder *holders;   /* of the lock of events, while work waits for it */
    struct survivor_report report; /* of a survivor whose handler is unknown */
    uint64_t opened_ms;
    struct keeper keeper;
    void (*on_items_free)(void);
    uint64_t scope;        /* names this agent among those of the host, also over a restart; 0 = handlers take no claims */
    uint64_t deadline_ms;  /* of uv_now: then the wait for claims ends; no reload moves it */
    uint32_t wrapped;      /* scripts that were started with the lock of events */
    bool holds_members;    /* a survivor may have a member event */
    bool are_notes_unread; /* the last attempt to read them has failed */
};

/* Of one handler. */
struct survivor_claim {
    int fd;           /* 0 = it has none */
    bool was_taken;   /* by a survivor */
    enum fate fate;   /* of the event that waits for the lock; kept here, since other scripts may empty the notes */
    uint64_t writer;  /* see lock_file_writer; 0 = no event waits */
    bool is_released; /* it no longer waits for the lock of events */
    struct survivor_report report;
};

/* data_dir may be NULL. User and member events wait until survivors_poll has looked at the lock. */
void survivors_open(struct handlers *h, const char *data_dir, uint64_t scope);
/* Calls on_free once, perhaps at once, when items no longer wait for the handlers of an earlier agent. */
void survivors_open_items(struct handlers *h, const char *items_dir, void (*on_free)(void));
/* Looks at both locks. Calls settle for each handler that no longer waits, with the fate of its oldest event. */
void survivors_poll(struct handlers *h, void (*settle)(struct handler *r, enum fate fate));
bool survivors_hold_events(const struct handlers *h);
bool survivors_hold_items(const struct handlers *h);
enum obstacle survivors_obstacle(const struct handler *r);
/* Appends the items of the field "orphaned_scripts" of the document "problems", unless items is NULL. Returns the number of survivors. */
unsigned survivors_list(const struct handlers *h, struct text *items);

/* May the handler start a script? Not while a survivor runs, until the time limit of scripts has passed since the agent's start. */
bool survivors_claim(struct handler *r);
void survivors_drop_claim(struct handler *r);
/* Writes the command that runs the handler's script for e, and sets the descriptors that it must inherit. Returns whether the
 * command marks its fork (script.h). */
bool survivors_wrap(struct handler *r, const struct errand *e, struct text *command, int *lock, int *claim, int *notes);
/* That command could not be started. */
void survivors_unwrap(struct handler *r, const struct errand *e);
/* The agent has seen the handler's script for this item end. */
void survivors_forget_install(const struct handler *r, const struct errand *e);
/* Tells the next agent the fate of e, unless its script still reaches its end. Returns that fate, or FATE_OPEN if e has no notes. */
enum fate survivors_note(const struct handler *r, const struct errand *e);
/* A reload has changed the handler's line. */
void survivors_rename(struct handler *r);
/* The agent ends. If the handler's script runs, it becomes a survivor. */
void survivors_leave_behind(struct handler *r);
/* A script has begun or ended, or its role has changed. */
void survivors_tell_keeper(struct handlers *h);
/* From now on the keeper watches the scripts. */
void survivors_hand_over(struct handlers *h);
/* Leaves the locks to the survivors. Call it when the disk queue is empty. */
void survivors_close(struct handlers *h);

#endif
