/* SPDX-License-Identifier: MIT
 *
 * What hearsay does beyond memberlist and has no switch of its own. The option `extensions` switches all of it.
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

/* A member is told what is held against it, and old claims do not revive it. */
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

/* News about members and writes travels on the rings. */
static inline bool features_rings(const struct hearsay_options *o)
{
    return features_repair(o) && o->eager && o->rings;
}

#endif
