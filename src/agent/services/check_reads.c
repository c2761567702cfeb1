/* SPDX-License-Identifier: MIT
 *
 * See check_reads.h. Most readers return at the first refusal. The handshake with GnuTLS, before libcurl 8.13, tries again for as long as
 * the socket is readable. A reader that insists so gets enough reads for any handshake, and then an error.
 */
#include "agent/services/check_reads.h"

#include <errno.h>

#define REFUSALS 64
#define LATE_READS 1024

static _Thread_local struct reading {
    struct slice *slice; /* NULL outside libcurl */
    int fd;
    unsigned tries; /* of that socket, in a row, since the slice ended */
} reading;

void check_reads_limit(struct slice *slice)
{
    reading = (struct reading){.slice = slice};
}

/* It takes the place of the C library's function. */
__attribute__((visibility("default"))) ssize_t check_reads_recv(int fd, void *buffer, size_t size, int flags) __asm__("recv");
ssize_t check_reads_recv(int fd, void *buffer, size_t size, int flags)
{
    if (slice_is_over(reading.slice)) {
        reading.tries = fd == reading.fd ? reading.tries + 1 : 1;
        reading.fd = fd;
        if (reading.tries <= REFUSALS || reading.tries > REFUSALS + LATE_READS) {
            errno = reading.tries <= REFUSALS ? EAGAIN : ECONNABORTED;
            return -1;
        }
    }
    return recvfrom(fd, buffer, size, flags, NULL, NULL);
}
