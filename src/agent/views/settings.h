/* SPDX-License-Identifier: MIT
 *
 * Reports settings that are valid, but cannot work on this host or in this cluster: the problem setting-ineffective. Each rule needs a
 * proof, since a false report makes `hearsay status` fail.
 */
#ifndef HEARSAY_AGENT_SETTINGS_H
#define HEARSAY_AGENT_SETTINGS_H

#include "agent/agent.h"

/* Checks handlers and scripts at the start, after each reload, and for as long as one of them is reported. */
void settings_open(struct agent *agent);
/* The same check without an agent. It looks at the disk on the caller's thread. services is the first of a list. */
struct own;
void settings_check_scripts(const struct config *config, const struct handlers *handlers, const struct own *services);
/* Reports config->ineffective. An agent does that by itself, at the start and after each reload. */
void settings_report(const struct config *config);
/* Checks the settings that depend on the members. */
void settings_check(const struct agent *agent);

#endif
