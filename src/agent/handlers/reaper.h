/* SPDX-License-Identifier: MIT
 *
 * As process 1 of a container the agent inherits whatever loses its parent there, and nobody else can bury it. Elsewhere this does nothing.
 */
#ifndef HEARSAY_AGENT_REAPER_H
#define HEARSAY_AGENT_REAPER_H

#include <stdbool.h>
#include <uv.h>

struct reaper {
    uv_signal_t signal;
    bool is_open;
};

void reaper_open(struct reaper *reaper, uv_loop_t *loop);
void reaper_close(struct reaper *reaper);

#endif
