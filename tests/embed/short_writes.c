/* SPDX-License-Identifier: MIT
 *
 * For a program that is linked with --wrap=send: sockets with tiny buffers. Every other call takes nothing, and the rest take 7 bytes.
 */
#include <errno.h>
#include <sys/socket.h>

ssize_t __real_send(int fd, const void *bytes, size_t size, int flags);
ssize_t __wrap_send(int fd, const void *bytes, size_t size, int flags);

ssize_t __wrap_send(int fd, const void *bytes, size_t size, int flags)
{
    static unsigned calls;
    if (calls++ % 2 == 0) {
        errno = EAGAIN;
        return -1;
    }
    return __real_send(fd, bytes, size < 7 ? size : 7, flags);
}
