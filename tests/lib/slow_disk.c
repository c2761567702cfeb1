/* SPDX-License-Identifier: MIT
 *
 * A disk whose speed the test controls, for LD_PRELOAD. Each pread waits for a byte from the FIFO that SLOW_DISK names. Once the FIFO has
 * no writer, the disk is fast.
 */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif

#include <dlfcn.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

static int gate = -1;

__attribute__((constructor)) static void open_gate(void)
{
    const char *path = getenv("SLOW_DISK");
    if (path != NULL) {
        gate = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        (void)fcntl(gate, F_SETFL, 0);
    }
}

ssize_t pread64(int fd, void *data, size_t size, off64_t at)
{
    ssize_t (*real)(int, void *, size_t, off64_t);
    *(void **)&real = dlsym(RTLD_NEXT, "pread64");

    (void)!read(gate, &(char){0}, 1);
    return real(fd, data, size, at);
}
