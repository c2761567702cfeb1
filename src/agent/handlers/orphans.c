/* SPDX-License-Identifier: MIT
 *
 * See orphans.h. libuv waits for the processes that it started, each by its number, and so must find them as they died. A dead script may
 * hide others from us: once libuv has buried it, script.c calls again.
 */
#include "agent/handlers/orphans.h"

#include "agent/handlers/script.h"

#include <unistd.h>

static void on_signal(uv_signal_t *signal, int number)
{
    (void)signal;
    (void)number;
    script_bury_orphans();
}

void orphans_open(struct orphans *orphans, uv_loop_t *loop)
{
    orphans->is_open = getpid() == 1 && uv_signal_init(loop, &orphans->signal) == 0;
    if (orphans->is_open) {
        uv_signal_start(&orphans->signal, on_signal, SIGCHLD);
        uv_unref((uv_handle_t *)&orphans->signal);
    }
}

void orphans_close(struct orphans *orphans)
{
    if (orphans->is_open) {
        orphans->is_open = false;
        uv_close((uv_handle_t *)&orphans->signal, NULL);
    }
}
