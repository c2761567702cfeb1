/* SPDX-License-Identifier: MIT
 *
 * See credential.h. While the agent is down, any user can listen on its port. So the token goes only to a process of root, of a service, or
 * of somebody who has it anyway.
 */
#include "cli/base/credential.h"

#include "agent/access/peer.h"
#include "common/address.h"
#include "common/input/secret.h"

#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEFAULT_ADDRESS "127.0.0.1:7373"
#define BY_HAND "give the agent's token with --rpc-auth @FILE or HEARSAY_RPC_AUTH"

/* User ids of services: those of Debian's system users, and those that systemd hands out. */
enum { SYSTEM_LAST = 999, DYNAMIC_FIRST = 61184, DYNAMIC_LAST = 65519 };

static bool read_end(int fd, bool is_peer, struct hearsay_address *address)
{
    struct sockaddr_storage storage;
    struct sockaddr *end = (struct sockaddr *)&storage;
    socklen_t size = sizeof storage;
    char host[NI_MAXHOST], port[NI_MAXSERV];
    return (is_peer ? getpeername(fd, end, &size) : getsockname(fd, end, &size)) == 0 &&
           getnameinfo(end, size, host, sizeof host, port, sizeof port, NI_NUMERICHOST | NI_NUMERICSERV) == 0 &&
           hearsay_address_parse(host, (uint16_t)strtoul(port, NULL, 10), address);
}

static bool is_same_host(const struct hearsay_address *a, const struct hearsay_address *b)
{
    return a->size == b->size && memcmp(a->bytes, b->bytes, a->size) == 0;
}

/* Does the socket lead to the listener at this address? One on all addresses is reached at any address of this host. */
static bool leads_to(int fd, const char *text)
{
    struct hearsay_address wanted, peer, own;
    if (text == NULL || !hearsay_address_parse(text, 0, &wanted) || !read_end(fd, true, &peer) || !read_end(fd, false, &own)) {
        return false;
    }

    bool is_everywhere = is_same_host(&wanted, &(struct hearsay_address){.size = wanted.size});
    bool is_local = address_is_loopback(&peer) || is_same_host(&peer, &own);
    return peer.port == wanted.port && (is_same_host(&peer, &wanted) || (is_everywhere && is_local));
}

/* NULL if no file is meant for this agent. */
static const char *find_file(int fd)
{
    if (leads_to(fd, getenv("HEARSAY_SELF_RPC_ADDR"))) {
        return getenv("HEARSAY_SELF_TOKEN_FILE");
    }
    return leads_to(fd, DEFAULT_ADDRESS) ? CREDENTIAL_FILE : NULL;
}

static bool is_trusted(int fd, const struct stat *file)
{
    uid_t user;
    if (!peer_find_user(fd, &user)) { /* some sandboxes do not tell */
        return true;
    }
    bool is_service = user <= SYSTEM_LAST || (user >= DYNAMIC_FIRST && user <= DYNAMIC_LAST);
    return is_service || user == geteuid() || user == file->st_uid;
}

static bool is_filled(const char *path, struct stat *facts)
{
    return path != NULL && stat(path, facts) == 0 && S_ISREG(facts->st_mode) && facts->st_size > 0;
}

char *credential_find(int fd)
{
    const char *path = find_file(fd);
    struct stat facts;
    if (!is_filled(path, &facts) || !is_trusted(fd, &facts)) {
        return NULL;
    }

    char value[PATH_MAX + sizeof "file:"], error[400];
    (void)snprintf(value, sizeof value, "file:%s", path);
    return secret_read(value, SECRET_TOKEN, path, error, sizeof error);
}

const char *credential_advice(int fd)
{
    struct stat facts;
    if (!leads_to(fd, DEFAULT_ADDRESS) || !is_filled(CREDENTIAL_FILE, &facts)) {
        return "; " BY_HAND " (package: @" CREDENTIAL_FILE ")";
    }
    if (access(CREDENTIAL_FILE, R_OK) != 0) {
        return "; run this command with sudo, or let a group of yours read " CREDENTIAL_FILE ", or " BY_HAND;
    }
    if (!is_trusted(fd, &facts)) {
        return "; " CREDENTIAL_FILE " was not sent, because an ordinary user runs this agent. If you trust it, " BY_HAND;
    }
    return "; if " CREDENTIAL_FILE " has changed, reload the agent, or " BY_HAND;
}
