/* SPDX-License-Identifier: MIT
 *
 * A preloaded library that caps receive buffers as net.core.rmem_max does, whatever this machine allows. $RMEM_MAX is the limit in bytes,
 * by default that of Debian 12 and 13.
 */
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define STOCK_BYTES 212992

#pragma GCC visibility push(default)

int setsockopt(int fd, int level, int optname, const void *optval, socklen_t optlen)
{
    const char *limit = getenv("RMEM_MAX");
    int most = limit == NULL ? STOCK_BYTES : (int)strtol(limit, NULL, 10);

    if (level == SOL_SOCKET && optname == SO_RCVBUF && *(const int *)optval > most) {
        optval = &most;
    }
    return (int)syscall(SYS_setsockopt, fd, level, optname, optval, optlen);
}
