/* SPDX-License-Identifier: MIT
 *
 * Reports what the agent exposes: secrets that other users can read, and ports on which strangers can write.
 */
#ifndef HEARSAY_AGENT_EXPOSURE_H
#define HEARSAY_AGENT_EXPOSURE_H

#include "agent/config/config.h"

#define EXPOSURE_KEY_ADVICE                                                                                                                \
    "make one with `hearsay keygen` and give it to all agents with --encrypt @FILE (package: /etc/hearsay/cluster.key), or let anybody"    \
    " join with --gossip-open"

/* Does a listener with this setting serve other hosts? text may be NULL. */
bool exposure_is_beyond_loopback(const char *text);
/* Looks on the disk. Logs the readable secrets that lie in a private folder, and removes them from the list. */
void exposure_sift(struct config *config);
/* bound is the address for gossip. */
void exposure_warn_of_no_key(const struct config *config, const char *bound);
/* After exposure_sift. rpc is the address at which RPC listens. */
void exposure_report(const struct config *config, const struct hearsay_address *rpc);
/* After a reload: the readable secrets of fresh replace those of config. */
void exposure_update(struct config *config, struct config *fresh);

#endif
