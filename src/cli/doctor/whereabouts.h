/* SPDX-License-Identifier: MIT
 *
 * Where members are, as people know it: the address, and the name that DNS has for it. Name servers get two seconds in all, since the
 * network may be what is broken.
 */
#ifndef HEARSAY_CLI_WHEREABOUTS_H
#define HEARSAY_CLI_WHEREABOUTS_H

#include "cli/doctor/census.h"
#include "cli/doctor/findings.h"

/* From now on a name server gets one attempt of one second. */
void whereabouts_hurry(void);
/* Before the diagnosis: finds what it needs to know, and calls Alertmanagers, whose own names are random, by their hosts. */
void whereabouts_find(struct census *c);
/* After it: each finding gets a line of evidence for each member or address that it mentions. */
void whereabouts_show(struct census *c, struct findings *f);

#endif
