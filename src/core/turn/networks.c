/* SPDX-License-Identifier: MIT
 *
 * See networks.h. The list holds addresses whose port is the length of the prefix.
 */
#include "core/turn/networks.h"

#include <hearsay/hearsay.h>

/* Returns the rest of the text, or NULL. */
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
    *network = bits >= 96 ? address_normal(network) : *network;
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
        if (*text++ == '\0') {
            return true;
        }
    }
}

bool networks_contain(const struct buffer *list, const struct hearsay_address *address)
{
    struct hearsay_address n;
    for (size_t at = 0; at < list->size; at += sizeof n) {
        memcpy(&n, list->data + at, sizeof n);
        unsigned whole = n.port / 8u, rest = n.port % 8u;
        if (n.size == address->size && memcmp(n.bytes, address->bytes, whole) == 0 &&
            (rest == 0 || (n.bytes[whole] ^ address->bytes[whole]) >> (8 - rest) == 0)) {
            return true;
        }
    }
    return false;
}
