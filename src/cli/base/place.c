/* SPDX-License-Identifier: MIT
 *
 * See place.h.
 */
#include "cli/base/place.h"

#include "cli/base/command.h"
#include "common/address.h"
#include "driver/net/names.h"
#include "common/input/blanks.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static bool refuse(const char *text, const char *fault)
{
    const char *colon = strrchr(text, ':');
    if (colon != NULL && strcmp(fault, ADDRESS_PORT_FAULT) == 0) {
        return COMMAND_FAIL_FALSE("%s: '%s' is no port; %s", text, colon + 1, fault);
    }
    return COMMAND_FAIL_FALSE("%s: not an address; %s", text, fault);
}

bool place_resolve(const char *text, const char *default_port, struct places *places)
{
    char plain[ADDRESS_HOST_MAX + 16], host[ADDRESS_HOST_MAX], port[16];
    uint16_t number;
    places->count = 0;
    if (strlen(text) < sizeof plain) {
        text = blanks_cut(strcpy(plain, text));
    }
    bool is_split = address_split(text, (uint16_t)strtoul(default_port, NULL, 10), host, &number);
    if (is_split && host[0] == '\0' && text[0] == ':') {
        strcpy(host, "127.0.0.1"); /* ":7373" is this host, as for Serf's commands */
    }
    if (!is_split || host[0] == '\0' || number == 0) {
        const char *fault = address_fault(text);
        return refuse(text, fault != NULL ? fault : host[0] == '\0' ? "write HOST, HOST:PORT or [IPV6]:PORT" : ADDRESS_PORT_FAULT);
    }
    snprintf(port, sizeof port, "%u", number);
    struct addrinfo *found = NULL;
    int err = names_resolve(host, port, &found);
    if (err != 0) {
        return COMMAND_FAIL_FALSE("cannot resolve %s: %s", text, gai_strerror(err));
    }
    for (struct addrinfo *i = found; i != NULL && places->count < sizeof places->at / sizeof places->at[0]; i = i->ai_next) {
        struct place *place = &places->at[places->count++];
        memcpy(&place->address, i->ai_addr, i->ai_addrlen);
        place->size = i->ai_addrlen;
    }
    freeaddrinfo(found);
    return true;
}

int place_connect(const struct place *place, int wait_ms, int *why)
{
    int fd = socket(place->address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    *why = fd < 0 ? errno : 0;
    if (fd >= 0 && connect(fd, (const struct sockaddr *)&place->address, place->size) != 0) {
        *why = errno;
    }
    if (*why == EINPROGRESS) {
        struct pollfd p = {.fd = fd, .events = POLLOUT};
        socklen_t size = sizeof *why;
        *why = ETIMEDOUT;
        if (poll(&p, 1, wait_ms) > 0) {
            getsockopt(fd, SOL_SOCKET, SO_ERROR, why, &size);
        }
    }
    if (*why != 0 && fd >= 0) {
        close(fd);
        fd = -1;
    }
    return fd;
}

bool place_of(const struct hearsay_address *address, struct place *place)
{
    *place = (struct place){.size = 0};
    place->size = address_to_system(address, address_family(address), &place->address);
    return place->size > 0 && address->port != 0;
}

struct hearsay_address place_address(const struct place *place)
{
    struct hearsay_address address;
    address_from_system((const struct sockaddr *)&place->address, &address);
    return address;
}
