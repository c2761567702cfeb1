/* SPDX-License-Identifier: MIT
 *
 * What each symptom means. A symptom is a problem that a member reports, a finding of `hearsay doctor`, or a sighting. A problem and a
 * finding with the same id share a row. tests/lint/symptoms.sh requires a row for each id in the source.
 */
#ifndef HEARSAY_EXPLAIN_SYMPTOMS_H
#define HEARSAY_EXPLAIN_SYMPTOMS_H

#include "common/explain/evidence.h"

struct symptom {
    const char *id;
    enum fact_kind kind;    /* FACT_OTHER if no incident explains it */
    bool is_about_reporter; /* its `about` names a file or a handler of the member that reports it */
    bool is_about_service;  /* so `why` shows it for no member */

    /* For doctor: */
    bool may_pass;         /* an update that is still spreading looks like this, so doctor looks again */
    bool is_no_proof;      /* as doctor's own finding, it may be due to doctor's host or to a mere restart */
    bool is_note;          /* as a member's report, it may be intended, or doctor measures whether it still holds */
    bool is_in_headline;   /* even as a note, it means that not all members may be well */
    const char *next_step; /* what tells its possible causes apart, or NULL */
};

/* Never NULL. An unknown id, as from a newer member, has the kind FACT_OTHER. */
const struct symptom *symptom_of(const char *id);
/* The party that it is about: `about`, or else its reporter. */
const char *symptom_subject(const struct symptom *symptom, const char *reporter, const char *about);

#endif
