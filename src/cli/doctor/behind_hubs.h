/* SPDX-License-Identifier: MIT
 *
 * doctor is no member, so hubs carry nothing for it. It never tries a virtual address, and it expects no answer from another segment. The
 * views and reports of the other members still show if such a member is in trouble.
 */
#ifndef HEARSAY_DOCTOR_BEHIND_HUBS_H
#define HEARSAY_DOCTOR_BEHIND_HUBS_H

#include "cli/doctor/census.h"

/* Takes what a view says about the subject's tags and address. */
void behind_hubs_note(struct subject *subject, const struct hearsay_member *member, bool has_tags);
/* Withdraws the looks that failed only because this host is in another segment. */
void behind_hubs_excuse(struct census *c);
/* Is it a member with a virtual address that all views list as failed? */
bool behind_hubs_has_failed(const struct census *c, uint32_t subject);
/* How many members could not be asked because they are behind hubs. */
uint32_t behind_hubs_count(const struct census *c);

#endif
