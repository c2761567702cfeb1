/* SPDX-License-Identifier: MIT
 *
 * Keeps a bad row from holding up the others. A program fails a whole request, so a *trial* repeats the request in halves until one row is
 * left. That row becomes a *fault*: later requests leave it out, and it is tried alone after a pause that doubles.
 *
 * A listing is halved by position. If many positions in a row fail, the storage is down, and no row is blamed.
 */
#ifndef HEARSAY_SETS_FAULTS_H
#define HEARSAY_SETS_FAULTS_H

#include "core/turn/turn.h"
#include <hearsay/sets.h>

#define FAULTS_MAX 32             /* further bad rows are searched anew in each sync */
#define FAULTS_REPORT_US 20000000 /* between two events about one cause */

struct set_fault {
    enum hearsay_set_request_type type;
    uint64_t position;
    uint64_t content; /* of a merge: a hash, so that another version of the row need not wait */
    uint64_t pause_us, retry_at, report_at;
};

struct set_faults {
    const char *set_name, *own_name;
    uint64_t first_pause_us;
    struct set_fault all[FAULTS_MAX];
    uint32_t count;
    uint32_t unlisted;  /* faults of listings: the sums may lack these rows */
    uint64_t report_at; /* for a listing that fails as a whole */
};

/* The search of one asker. */
struct trial {
    const char *peer; /* NULL = none */
    size_t batch;     /* rows of the next read or merge; 0 = no limit */
    bool is_searching;
    uint64_t suspect_last; /* a listing up to here has failed */
    uint64_t run_first;    /* `run` positions from here have failed one by one, and are no faults yet */
    uint32_t run;
    bool has_reported; /* the last answer caused an event about this position */
    uint64_t reported;
};

enum trial_result {
    TRIAL_DONE,
    TRIAL_AGAIN,   /* ask again; the request will be smaller */
    TRIAL_SKIPPED, /* go on without the one row of this request */
    TRIAL_FAILED   /* the program cannot list at present */
};

/* Shortens a request to what the program should get next. Returns false if that is one fault, which the asker must skip for now. */
bool faults_narrow(const struct set_faults *faults, struct trial *trial, const struct turn *turn, struct hearsay_set_request *request);
/* Takes the answer to a narrowed request. scan_last: where the scan of a listing ends. */
enum trial_result faults_on_answer(struct set_faults *faults, struct trial *trial, struct turn *turn,
                                   const struct hearsay_set_request *request, bool is_ok, uint64_t scan_last);

/* The row has changed, so it is tried again at once. */
void faults_on_change(struct set_faults *faults, const struct turn *turn, uint64_t position);
/* Forgets the rows that no sync has needed for a minute. */
void faults_expire(struct set_faults *faults, const struct turn *turn);
/* Emits HEARSAY_SET_ROW_FAILED. `failing` is the member whose program has failed. */
void faults_report(const struct set_faults *faults, struct turn *turn, enum hearsay_set_request_type type, uint64_t position,
                   const char *failing, const char *peer);
/* Emits HEARSAY_SET_SLOW if the wait that began at `since` is long and *report_at has come. */
void faults_check_wait(const struct set_faults *faults, struct turn *turn, const char *member, uint64_t since, uint64_t *report_at);

#endif
