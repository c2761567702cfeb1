/* SPDX-License-Identifier: MIT
 *
 * See tcp_facts.h. glibc's struct tcp_info lacks the count of bytes, and the kernel's header clashes with those that libuv includes.
 */
#include "agent/base/tcp_facts.h"

#include <netinet/in.h>
#include <sys/socket.h>
#ifdef __GLIBC__
#include <linux/tcp.h>
#define TCP_ESTABLISHED 1
#else
#include <netinet/tcp.h>
#endif

struct tcp_facts tcp_facts_of(int fd)
{
    struct tcp_info info = {.tcpi_state = TCP_ESTABLISHED};
    (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
    return (struct tcp_facts){.received = info.tcpi_bytes_received,
                              .acked = info.tcpi_bytes_acked,
                              .unsent = info.tcpi_notsent_bytes,
                              .has_ended = info.tcpi_state != TCP_ESTABLISHED};
}
