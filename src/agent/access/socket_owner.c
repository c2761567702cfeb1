/* SPDX-License-Identifier: MIT
 *
 * See socket_owner.h.
 */
#include "agent/access/socket_owner.h"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <net/if.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define END_TEXT 40

/* An IPv4 address is in its mapped form. */
struct end {
    struct in6_addr address;
    in_port_t port;
};

static int kernel = -1;

static struct end end_of(const struct sockaddr_storage *place)
{
    if (place->ss_family == AF_INET6) {
        const struct sockaddr_in6 *six = (const void *)place;
        return (struct end){six->sin6_addr, six->sin6_port};
    }

    const struct sockaddr_in *four = (const void *)place;
    return (struct end){{.s6_addr32 = {0, 0, htonl(0xffff), four->sin_addr.s_addr}}, four->sin_port};
}

static bool is_ipv4(const struct end *end)
{
    return IN6_IS_ADDR_V4MAPPED(&end->address);
}

/* The kernel says that a closed socket, which has no inode, is root's. */
static enum peer_state judge(const struct socket_owner *owner)
{
    return owner->inode != 0 ? PEER_KNOWN : PEER_GONE;
}

/* ---- sock_diag ---- */

void socket_owner_prepare(void)
{
    if (kernel < 0) {
        kernel = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    }
}

static void put_address(__be32 to[4], const struct end *end)
{
    memcpy(to, &end->address.s6_addr32[is_ipv4(end) ? 3 : 0], is_ipv4(end) ? 4 : 16);
}

static bool ask_kernel(const struct end *local, const struct end *remote, unsigned interface, struct socket_owner *owner)
{
    static unsigned number;
    struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 body;
    } question = {{.nlmsg_len = sizeof question, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST, .nlmsg_seq = ++number},
                  {.sdiag_family = is_ipv4(local) ? AF_INET : AF_INET6, .sdiag_protocol = IPPROTO_TCP, .idiag_states = ~0u}};
    struct inet_diag_sockid *id = &question.body.id;
    *id = (struct inet_diag_sockid){local->port, remote->port, .idiag_if = interface,
                                    .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
    put_address(id->idiag_src, local);
    put_address(id->idiag_dst, remote);
    if (kernel < 0 || send(kernel, &question, sizeof question, 0) != (ssize_t)sizeof question) {
        return false;
    }

    /* The answer is there when send returns. One that an earlier call has failed to read is about somebody else. */
    _Alignas(struct nlmsghdr) char answer[1024];
    const struct nlmsghdr *header = (const void *)answer;
    ssize_t size;
    do {
        size = recv(kernel, answer, sizeof answer, MSG_DONTWAIT);
    } while (size >= (ssize_t)sizeof *header && header->nlmsg_seq != number);
    if (size < (ssize_t)NLMSG_LENGTH(sizeof(struct inet_diag_msg)) || header->nlmsg_type != SOCK_DIAG_BY_FAMILY) {
        return false;
    }

    const struct inet_diag_msg *found = NLMSG_DATA(header);
    *owner = (struct socket_owner){found->idiag_uid, found->idiag_inode, found->idiag_rqueue};
    return found->id.idiag_dport == remote->port; /* for want of a connection, the kernel names a listener on that port */
}

/* The kernel finds a socket that is bound to an interface only if the question names that interface. */
static bool ask_at_each_interface(const struct end *local, const struct end *remote, struct socket_owner *owner)
{
    struct if_nameindex *interfaces = if_nameindex();
    if (interfaces == NULL) {
        return false;
    }

    bool is_found = false;
    for (const struct if_nameindex *at = interfaces; at->if_index != 0 && !is_found; at++) {
        is_found = ask_kernel(local, remote, at->if_index, owner);
    }
    if_freenameindex(interfaces);
    return is_found;
}

/* ---- /proc/net/tcp ---- */

static void spell_end(char text[END_TEXT], const struct end *end, bool is_long)
{
    const uint32_t *words = end->address.s6_addr32;
    if (is_long) {
        snprintf(text, END_TEXT, "%08X%08X%08X%08X:%04X", words[0], words[1], words[2], words[3], ntohs(end->port));
    } else {
        snprintf(text, END_TEXT, "%08X:%04X", words[3], ntohs(end->port));
    }
}

static enum peer_state read_table(bool is_long, const struct end *local, const struct end *remote, struct socket_owner *owner)
{
    FILE *table = fopen(is_long ? "/proc/net/tcp6" : "/proc/net/tcp", "re");
    if (table == NULL) {
        return PEER_UNTOLD;
    }

    char from[END_TEXT], to[END_TEXT], ends[2 * END_TEXT + 2], line[256], user[16], inode[16];
    spell_end(from, local, is_long);
    spell_end(to, remote, is_long);
    snprintf(ends, sizeof ends, " %s %s ", from, to);

    enum peer_state state = PEER_ELSEWHERE;
    while (state == PEER_ELSEWHERE && fgets(line, sizeof line, table) != NULL) {
        const char *at = strstr(line, ends);
        if (at != NULL && sscanf(at + strlen(ends), "%*s %*s %*s %*s %15s %*s %15s", user, inode) == 2) {
            *owner = (struct socket_owner){.user = (uid_t)strtoul(user, NULL, 10), .inode = (unsigned)strtoul(inode, NULL, 10)};
            state = judge(owner);
        }
    }
    fclose(table);
    return state;
}

/* An IPv6 socket can connect to an IPv4 address, as Java's do. */
static enum peer_state read_tables(const struct end *local, const struct end *remote, struct socket_owner *owner)
{
    enum peer_state state = read_table(!is_ipv4(local), local, remote, owner);
    if (state != PEER_ELSEWHERE || !is_ipv4(local)) {
        return state;
    }

    state = read_table(true, local, remote, owner);
    return state == PEER_UNTOLD ? PEER_ELSEWHERE : state; /* a kernel without IPv6 */
}

/* ---- either ---- */

static enum peer_state read_ends(int fd, struct end *ours, struct end *theirs)
{
    struct sockaddr_storage near = {0}, far = {0};
    bool is_named = getsockname(fd, (struct sockaddr *)&near, &(socklen_t){sizeof near}) == 0;
    if (!is_named || (near.ss_family != AF_INET && near.ss_family != AF_INET6)) {
        return PEER_UNTOLD;
    }
    if (getpeername(fd, (struct sockaddr *)&far, &(socklen_t){sizeof far}) != 0) {
        return PEER_GONE;
    }

    *ours = end_of(&near);
    *theirs = end_of(&far);
    return PEER_KNOWN;
}

uint32_t socket_owner_unread(int fd)
{
    struct end ours, theirs;
    struct socket_owner owner;
    socket_owner_prepare();
    return read_ends(fd, &ours, &theirs) == PEER_KNOWN && ask_kernel(&theirs, &ours, 0, &owner) ? owner.unread : 0;
}

enum peer_state socket_owner_find(int fd, struct socket_owner *owner)
{
    struct end ours, theirs;
    enum peer_state state = read_ends(fd, &ours, &theirs);
    if (state != PEER_KNOWN) {
        return state;
    }

    /* Their socket is ours seen from the other side. */
    socket_owner_prepare();
    if (ask_kernel(&theirs, &ours, 0, owner) || (kernel >= 0 && ask_at_each_interface(&theirs, &ours, owner))) {
        return judge(owner);
    }

    /* A kernel that lacks sock_diag for TCP gives the same error as for a missing socket, but it does not find ours either. */
    bool has_sock_diag = ask_kernel(&ours, &theirs, 0, owner);
    return has_sock_diag ? PEER_ELSEWHERE : read_tables(&theirs, &ours, owner);
}
