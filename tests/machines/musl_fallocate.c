/* SPDX-License-Identifier: MIT
 *
 * A preloaded library with which posix_fallocate acts as in musl: it passes on the kernel's error, and emulates nothing.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>

int posix_fallocate64(int fd, off64_t offset, off64_t len)
{
    return fallocate64(fd, 0, offset, len) == 0 ? 0 : errno;
}

int posix_fallocate(int fd, off_t offset, off_t len)
{
    return posix_fallocate64(fd, offset, len);
}
