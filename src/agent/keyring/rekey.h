/* SPDX-License-Identifier: MIT
 *
 * Rotates the cluster to the key of a changed key file, as `hearsay keys rotate` would: install, use, remove the others. All members get
 * that file, but at different times. The first to see it rotates for all, and the others find the work done.
 */
#ifndef HEARSAY_AGENT_REKEY_H
#define HEARSAY_AGENT_REKEY_H

#include "agent/peers/query.h"

struct rekey {
    struct query query; /* first */
    struct agent *agent;
    struct hearsay_key key;
    enum hearsay_key_wish step;
    bool is_asking, is_overtaken; /* the key changed again while a query was under way */
    uint32_t answers, attempts;
    char refusal[300]; /* of this query; "" = none */
};

/* From now on, a reload that brings another encrypt_key starts a rotation. */
void rekey_open(struct rekey *r, struct agent *agent);

#endif
