/* SPDX-License-Identifier: MIT
 *
 * Looks up the other end of a TCP connection in the kernel's table of sockets. It asks for that one socket over netlink, so the cost does
 * not depend on how many the machine has. Only kernels without sock_diag, such as OpenWrt's and gVisor, make it read /proc/net/tcp.
 */
#ifndef HEARSAY_AGENT_SOCKET_OWNER_H
#define HEARSAY_AGENT_SOCKET_OWNER_H

#include "agent/access/peer.h"

struct socket_owner {
    uid_t user;
    unsigned inode;
    uint32_t unread; /* bytes in its receive buffer */
};

/* Opens the netlink socket that all lookups share. */
void socket_owner_prepare(void);
/* Fills in the owner if it returns PEER_KNOWN. It never returns PEER_UNMAPPED. */
enum peer_state socket_owner_find(int fd, struct socket_owner *owner);
/* The bytes that wait in the buffer of the other end. It asks only once, so 0 also stands for a socket that is not found at once. */
uint32_t socket_owner_unread(int fd);

#endif
