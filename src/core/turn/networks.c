/* SPDX-License-Identifier: MIT
 *
 * Parses a list of networks once, so that the check of each packet only compares bytes. Each network is stored as a struct hearsay_address,
 * with the prefix length in the field `port`.
 */
#include "core/turn/networks.h"

#include <hearsay/hearsay.h>

/* Reads one network. Returns the rest of the text, or NULL if it is malformed. */
static const char *scan_network(const char *text, struct hearsay_address *network)
{
    char host[48] = "";
    for (size_t size = 0; *text != '\0' && *text != '/' && *text != ',' && size < sizeof host - 1; size++) {
        host[size] = *text++;
    }
    if (!hearsay_address_parse(host, 0, network) || network->port != 0) {
        return NULL;
    }

    unsigned most = network->size * 8u, bits = most;
    if (*text == '/' && text[1] >= '0' && text[1] <= '9') {
        for (text++, bits = 0; *text >= '0' && *text <= '9' && bits <= most; text++) {
            bits = bits * 10 + (unsigned)(*text - '0');
        }
    }

    if (bits >= 96) { /* an IPv4-mapped network becomes an IPv4 network */
        *network = address_normal(network);
    }
    network->port = (uint16_t)(bits - (most - network->size * 8u));

    return bits <= most && (*text == '\0' || *text == ',') ? text : NULL;
}

bool networks_read(const char *text, struct buffer *list)
{
    for (;;) {
        struct hearsay_address network;
        text = scan_network(text, &network);
        if (text == NULL || (list != NULL && !buffer_append(list, &network, sizeof network))) {
            return false;
        }
        if (*text == '\0') {
            return true;
        }
        text++;
    }
}

static bool network_contains(const struct hearsay_address *network, const struct hearsay_address *address)
{
    unsigned whole = network->port / 8u, rest = network->port % 8u;
    if (network->size != address->size || memcmp(network->bytes, address->bytes, whole) != 0) {
        return false;
    }
    return rest == 0 || (network->bytes[whole] ^ address->bytes[whole]) >> (8 - rest) == 0;
}

bool networks_contain(const struct buffer *list, const struct hearsay_address *address)
{
    struct hearsay_address n;
    for (size_t at = 0; at < list->size; at += sizeof n) {
        memcpy(&n, list->data + at, sizeof n);
        if (network_contains(&n, address)) {
            return true;
        }
    }
    return false;
}
