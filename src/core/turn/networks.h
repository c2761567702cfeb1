/* SPDX-License-Identifier: MIT
 *
 * Lists of networks in CIDR notation (RFC 4632, RFC 4291), for the option allowed_networks. An address without a length is a network of
 * one host.
 */
#ifndef HEARSAY_TURN_NETWORKS_H
#define HEARSAY_TURN_NETWORKS_H

#include "core/base/memory.h"

/* Reads "10.0.0.0/8,fd00::/8" and appends it to `list`, which may be NULL. Fails if the text is malformed or memory is out. */
bool networks_read(const char *text, struct buffer *list);
/* Does one of the networks contain the address? An IPv4 network matches only addresses of 4 bytes, and an IPv6 network only those of 16. */
bool networks_contain(const struct buffer *list, const struct hearsay_address *address);

#endif
