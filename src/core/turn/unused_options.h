/* SPDX-License-Identifier: MIT
 *
 * The options that a node was given, but cannot honour together with its other options. They do no harm, so the node still
 * starts, and reports them as problems.
 */
#ifndef HEARSAY_TURN_UNUSED_OPTIONS_H
#define HEARSAY_TURN_UNUSED_OPTIONS_H

#include "core/base/bytes.h"

#include <hearsay/hearsay.h>

struct unused_options {
    bool has_tags, has_site_tag, has_meta; /* they belong to the other protocol */
    bool has_local_store;                  /* no member learns of it */
};

static inline struct unused_options unused_options_of(const struct hearsay_options *o)
{
    bool is_serf = o->personality == HEARSAY_SERF;
    return (struct unused_options){.has_tags = !is_serf && o->tag_count > 0,
                                   .has_site_tag = !is_serf && bytes_of_string(o->site_tag).size > 0,
                                   .has_meta = is_serf && o->meta.size > 0,
                                   .has_local_store = o->store && !o->announce_abilities};
}

struct unused_options views_unused_options(const struct hearsay_node *node);

#endif
