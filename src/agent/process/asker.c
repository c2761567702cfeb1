/* SPDX-License-Identifier: MIT
 *
 * See asker.h.
 */
#include "agent/process/asker.h"

#include <errno.h>
#include <signal.h>
#include <unistd.h>

static void (*libuv_handler)(int number);
static volatile sig_atomic_t sender_session;

/* libuv does not tell who sent a signal. Each script leads a session, so the sender's session names the script. */
static void note_sender(int number, siginfo_t *signal, void *context)
{
    int former_errno = errno;
    (void)context;
    sender_session = signal->si_pid > 0 ? getsid(signal->si_pid) : 0;
    errno = former_errno;
    libuv_handler(number);
}

static void watch_sender(int number)
{
    struct sigaction action;
    if (sigaction(number, NULL, &action) == 0 && action.sa_handler != SIG_DFL && action.sa_handler != SIG_IGN) {
        libuv_handler = action.sa_handler;
        action.sa_sigaction = note_sender;
        action.sa_flags |= SA_SIGINFO;
        sigaction(number, &action, NULL);
    }
}

void asker_watch_signals(void)
{
    watch_sender(SIGINT);
    watch_sender(SIGTERM);
}

int asker_session(void)
{
    return sender_session;
}
