/* SPDX-License-Identifier: MIT
 *
 * See reaper.h. libuv waits for the processes that it started, each by its number, and so must find them as they died. A dead script may
 * hide others from us: once libuv has buried it, script.c calls again.
 */
#include "agent/handlers/reaper.h"

#include "agent/handlers/script.h"

#include <unistd.h>

static void on_signal(uv_signal_t *signal, int number)
{
    (void)signal;
    (void)number;
    script_bury_orphans();
}

void reaper_open(struct reaper *reaper, uv_loop_t *loop)
{
    reaper->is_open = getpid() == 1 && uv_signal_init(loop, &reaper->signal) == 0;
    if (reaper->is_open) {
        uv_signal_start(&reaper->signal, on_signal, SIGCHLD);
        uv_unref((uv_handle_t *)&reaper->signal);
    }
}

void reaper_close(struct reaper *reaper)
{
    if (reaper->is_open) {
        reaper->is_open = false;
        uv_close((uv_handle_t *)&reaper->signal, NULL);
    }
}
