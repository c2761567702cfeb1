/* SPDX-License-Identifier: MIT
 *
 * For preloaded libraries: REAL(name) is the function that the library has replaced. Define _GNU_SOURCE before any include.
 */
#ifndef HEARSAY_TESTS_REAL_CALL_H
#define HEARSAY_TESTS_REAL_CALL_H

#include <dlfcn.h>
#include <stddef.h>

/* Each place looks its function up only once. libuv's signal handler calls read and write, and dlsym deadlocks there if the signal has
 * interrupted another dlsym. libuv has called both before it installs the handler. */
#define REAL(name)                                                                                                                         \
    __extension__({                                                                                                                        \
        static void *_Atomic found;                                                                                                        \
        if (found == NULL) {                                                                                                               \
            found = dlsym(RTLD_NEXT, #name);                                                                                               \
        }                                                                                                                                  \
        (__typeof__(&(name)))(void *)found;                                                                                                \
    })

#endif
