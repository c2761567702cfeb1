/* SPDX-License-Identifier: MIT
 *
 * Questions to name servers: the addresses of a host, and the hosts and ports that the SRV records of a service name (RFC 2782). They block
 * until there is an answer, so lookup.c asks them on threads. c-ares asks for SRV records; it is looked for when the first question is
 * asked, so that whoever asks none pays nothing.
 */
#ifndef HEARSAY_DRIVER_NAMES_H
#define HEARSAY_DRIVER_NAMES_H

#include <hearsay/types.h>

#define NAMES_ADDRESSES_MAX 4096

/* The canonical name of a host, up to its first dot. */
struct host_label {
    char text[64];
};

/* Addresses in the order in which to try them. Begins with zeros. */
struct names_found {
    struct hearsay_address *addresses;
    struct host_label *labels; /* one for each address */
    size_t count, capacity;
    bool is_shortage; /* this host lacked the memory, descriptors or thread to ask */
    char error[340];  /* what went wrong last, or ""; it may quote a name of 253 bytes */
};

struct addrinfo;

/* As getaddrinfo, but "localhost" also works on a minimal system without /etc/hosts (RFC 6761). */
int names_resolve(const char *host, const char *port, struct addrinfo **list);
void names_free(struct names_found *found);
void names_of_host(struct names_found *found, const char *host, uint16_t port);
void names_of_service(struct names_found *found, const char *service);

#endif
