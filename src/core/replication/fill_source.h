/* SPDX-License-Identifier: MIT
 *
 * Decides whether an almost empty node can fill its store from its own site.
 */
#ifndef HEARSAY_REPLICATION_FILL_SOURCE_H
#define HEARSAY_REPLICATION_FILL_SOURCE_H

#include "core/replication/exchange.h"

/* May a member of our site still deliver so many keys? waited_us: since another site first offered them. */
bool fill_source_is_near(const struct exchange *e, struct turn *turn, uint64_t keys, uint64_t waited_us, bool is_under_way);

#endif
