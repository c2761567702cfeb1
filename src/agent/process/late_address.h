/* SPDX-License-Identifier: MIT
 *
 * At boot an interface or an address may come after the agent. The agent waits for it for up to 60 s if it has --retry-join, if the setting
 * is a network, or if the interface exists. Any other unknown name or address is more likely a mistake, and the start fails at once.
 */
#ifndef HEARSAY_AGENT_LATE_ADDRESS_H
#define HEARSAY_AGENT_LATE_ADDRESS_H

#include "agent/config/config.h"

/* Call it before the loop runs. Returns false if SIGINT or SIGTERM ended the wait. Whoever opens the address reports that it is missing. */
bool late_address_await(const struct config *config);

#endif
