/* SPDX-License-Identifier: MIT
 *
 * As process 1 of a container the agent inherits whatever loses its parent there, and nobody else can bury it. Elsewhere this does nothing.
 */
#ifndef HEARSAY_AGENT_ORPHANS_H
#define HEARSAY_AGENT_ORPHANS_H

#include <stdbool.h>
#include <uv.h>

struct orphans {
    uv_signal_t signal;
    bool is_open;
};

void orphans_open(struct orphans *orphans, uv_loop_t *loop);
void orphans_close(struct orphans *orphans);

#endif
