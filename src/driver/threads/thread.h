/* SPDX-License-Identifier: MIT
 *
 * Threads for calls that may never return. Nobody joins them, and they receive no signals.
 */
#ifndef HEARSAY_DRIVER_THREAD_H
#define HEARSAY_DRIVER_THREAD_H

#include <pthread.h>
#include <signal.h>

/* Returns 0 or an errno. */
static inline int thread_start(void *(*run)(void *argument), void *argument)
{
    sigset_t all, before;
    pthread_t thread;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int err = pthread_create(&thread, NULL, run, argument);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (err == 0) {
        pthread_detach(thread);
    }
    return err;
}

#endif
