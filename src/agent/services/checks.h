/* SPDX-License-Identifier: MIT
 *
 * Checks, one by one: when they are run, what their results mean, when the state changes. Scripts are processes of their own, looks at the
 * network wait in the loop; how many of each run at once is limited, the others stand in line. Slow checks have lines of their own,
 * so those that hang delay no quick ones. A result that differs counts only when it comes so many times in a row as the definition
 * says, so a check that flaps changes nothing. A run that fails for lack of this host's resources has no result.
 */
#ifndef HEARSAY_AGENT_CHECKS_H
#define HEARSAY_AGENT_CHECKS_H

#include "agent/base/slice.h"
#include "agent/config/definition.h"
#include "agent/services/flapping.h"
#include "core/base/rng.h"

#include <uv.h>

#define CHECKS_OUTPUT_BYTES 4096 /* the last of what a check said */
#define CHECKS_TEXT_BYTES 512    /* the first of those, which are published and saved */
#define CHECKS_SCRIPTS 16        /* at once; HTTPS counts as a script */
#define CHECKS_LOOKS 128
#define CHECKS_SLOW_SCRIPTS 128
#define CHECKS_SLOW_LOOKS 512
#define CHECKS_SLOW_MS 500 /* a check that runs for longer is slow, until it is quick again */

struct check;

struct checks {
    uv_loop_t *loop;
    struct rng rng;
    struct check_line {
        struct check *oldest;
        uint32_t running, most;
    } scripts, looks, slow_scripts, slow_looks;
    struct slice slice; /* of the checks that are due in the turn of the loop at turn_ms */
    uint64_t runs, turn_ms;
    uint32_t http_count, https_count; /* the first includes the second, and gRPC */
    void (*on_result)(void *user, struct check *check); /* of any check, when it changes nothing; may be NULL */
    bool is_over; /* the agent leaves or stops: none begins any more */
};

struct check {
    struct checks *checks;
    const struct check_definition *definition;
    const struct words *variables; /* for scripts */
    uv_timer_t timer;
    struct check *previous, *next; /* in its line */
    void *running; /* struct script or struct check_net */
    struct check_net *draining; /* its last run, while that reads the rest of an answer */
    bool is_waiting, has_result;
    bool is_slow;
    uint64_t due_ms;   /* when it should have begun, or its heartbeat ends */
    uint64_t begun_ms; /* of its last run */
    uint64_t seen_ms;  /* when the agent last looked at this run */
    bool was_paused;   /* the agent, during this run */
    uint64_t blocked_ms; /* since when it cannot run; 0 = it can */
    uint64_t renew_ms;   /* when it closes its kept connection; 0 = it keeps none */
    uint32_t streak; /* results in a row that differ from the state, all good or all bad */
    bool is_streak_good;
    int32_t row; /* as Consul counts: successes in a row, or below 0 failures; 0 = it has not run yet */
    enum hearsay_service_state state;
    enum hearsay_service_state last_result; /* before any threshold */
    bool is_run_stale, is_result_fresh;     /* the run began before check_doubt; that of the last result after it */
    bool passed_before_drain;               /* for its user */
    struct flapping flapping;               /* likewise */
    int64_t since_ms;  /* when the state changed, on the loop's clock */
    int64_t result_ms; /* when the last result came */
    int64_t kept_ms;   /* for its user: result_ms as it was last written down */
    bool has_new_reason; /* for its user to clear: its state is the same, with a new reason or note */
    char *output;      /* of the last result */
    size_t output_size;
    void (*on_change)(void *user, struct check *check);
    void *user;
};

void checks_init(struct checks *checks, uv_loop_t *loop);
/* Runs those that wait in line, after is_over was set for a while. */
void checks_go_on(struct checks *checks);

/* The check that has waited longest in a line, or NULL. */
const struct check *checks_latest(const struct checks *checks);

/* What is pointed to must outlive the check. The first run is soon. */
struct check *check_start(struct checks *checks, const struct check_definition *definition, const struct words *variables,
                          void (*on_change)(void *user, struct check *check), void *user);
/* Goes on with a result from before a restart. A heartbeat lasts for the rest of its time. on_change is not called. */
void check_resume(struct check *check, enum hearsay_service_state state, struct hearsay_bytes output, int64_t since_ms, int64_t result_ms);
/* The check goes on under a definition with the same digest. */
void check_redefine(struct check *check, const struct check_definition *definition, const struct words *variables, void *user);
/* A heartbeat, or anybody's word about it. */
void check_report(struct check *check, enum hearsay_service_state state, struct hearsay_bytes output);
/* From now on check_has_succeeded waits for a run that begins later, or for a later heartbeat. Its state stays. */
void check_doubt(struct check *check);
/* Is its state healthy, and has the last such run passed or warned? */
bool check_has_succeeded(const struct check *check);
/* Runs it without waiting for its interval: at once after check_doubt, and otherwise once a second at most. */
void check_hasten(struct check *check);
/* Its output for the store and the disk, with a space for each NUL. The reader of saved results refuses that byte. */
struct hearsay_bytes check_output_text(const struct check *check, uint8_t room[CHECKS_TEXT_BYTES]);
/* Forgets it; a script that runs is stopped. */
void check_stop(struct check *check);

#endif
