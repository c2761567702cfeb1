/* SPDX-License-Identifier: MIT
 *
 * The loop's thread answers pings, so it may not wait for a disk. The tests preload a library that ends the agent at a sync on that thread
 * (tests/lib/sync_guard.c). In builds for developers, HEARSAY_STRICT turns that check on, and its value "time" also limits each input.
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
