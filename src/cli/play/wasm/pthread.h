/* SPDX-License-Identifier: MIT
 *
 * Stands in for threads in the WebAssembly module, which has none. No thread starts, so the spread model runs all trials on the caller's.
 */
#ifndef HEARSAY_CLI_PLAY_WASM_PTHREAD_H
#define HEARSAY_CLI_PLAY_WASM_PTHREAD_H

#include <errno.h>
#include <sys/types.h>

#define PTHREAD_MUTEX_INITIALIZER                                                                                                          \
    {                                                                                                                                      \
    }

#define pthread_create(thread, attributes, function, argument) ((void)(function), ENOSYS)
#define pthread_join(thread, result) (void)(thread)
#define pthread_mutex_lock(mutex) (void)(mutex)
#define pthread_mutex_unlock(mutex) (void)(mutex)

#endif
