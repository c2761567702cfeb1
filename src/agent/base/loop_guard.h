/* SPDX-License-Identifier: MIT
 *
 * The loop's thread answers pings, so it may not wait for a disk. In debug builds, and in those for developers with HEARSAY_STRICT=1 in the
 * environment, a sync on that thread ends the agent, whoever called it: SQLite, too.
 */
#ifndef HEARSAY_AGENT_LOOP_GUARD_H
#define HEARSAY_AGENT_LOOP_GUARD_H

#ifdef HEARSAY_GUARD
/* The loop runs on this thread from here on, and no longer from there on. */
void loop_guard_begin(void);
void loop_guard_end(void);
#else
static inline void loop_guard_begin(void)
{
}
static inline void loop_guard_end(void)
{
}
#endif

#endif
