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
};

/* Opens the netlink socket that all lookups share. */
void socket_owner_prepare(void);
/* Fills in the owner if it returns PEER_KNOWN. It never returns PEER_UNMAPPED. */
enum peer_state socket_owner_find(int fd, struct socket_owner *owner);

#endif
