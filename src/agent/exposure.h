/* SPDX-License-Identifier: MIT
 *
 * Reports what the agent exposes: secrets that other users can read, and ports on which strangers can write.
 */
#ifndef HEARSAY_AGENT_EXPOSURE_H
#define HEARSAY_AGENT_EXPOSURE_H

#include "agent/config/config.h"

void exposure_report(const struct config *config);
/* After a reload: the readable secrets of fresh replace those of config. */
void exposure_update(struct config *config, struct config *fresh);

#endif
