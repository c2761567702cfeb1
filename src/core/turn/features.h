/* SPDX-License-Identifier: MIT
 *
 * The switches for hearsay's extensions to memberlist that have no option of their own. The option `extensions` controls all of them.
 * Each has a name here, so that a caller shows which extension it means.
 */
#ifndef HEARSAY_TURN_FEATURES_H
#define HEARSAY_TURN_FEATURES_H

#include <hearsay/options.h>

/* A packet of rumours names its sender and its receiver. */
static inline bool features_mark_recipient(const struct hearsay_options *o)
{
    return o->extensions;
}

/* Rumours and lists are believed only if they come from our own cluster. */
static inline bool features_check_cluster(const struct hearsay_options *o)
{
    return o->extensions;
}

/* The node tells a member of accusations against it, and old claims do not revive a dead member. */
static inline bool features_correct_claims(const struct hearsay_options *o)
{
    return o->extensions;
}

/* Many joins at once, or a slow machine, change how often a node sends. */
static inline bool features_adapt_to_load(const struct hearsay_options *o)
{
    return o->extensions;
}

/* Members find out what they lack and ask for it. */
static inline bool features_repair(const struct hearsay_options *o)
{
    return o->extensions && o->announce_abilities;
}

/* The rings carry writes, and news about members. */
static inline bool features_rings(const struct hearsay_options *o)
{
    return features_repair(o) && o->eager && o->rings;
}

#endif
