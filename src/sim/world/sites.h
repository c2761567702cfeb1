/* SPDX-License-Identifier: MIT
 *
 * Sites: groups of hosts, such as data centres. Each site holds a range of host numbers. What travels from one site to another suffers the
 * latency and the loss of their route, in addition to those of its link.
 */
#ifndef HEARSAY_SIM_SITES_H
#define HEARSAY_SIM_SITES_H

#include <stddef.h>
#include <stdint.h>

#define SITES_MAX 16

/* What the wire adds to the bytes that a node sends, with IPv4. */
#define SITES_UDP_HEADER 28
#define SITES_TCP_HEADER 52

struct site {
    char name[32];
    uint32_t first, count; /* of its hosts; numbers begin with 0 */
};

struct site_route {
    uint32_t latency_us, jitter_us; /* one way */
    double loss;
    uint32_t bytes_per_second; /* that all hosts share, with headers; 0 = no cap. It replaces the caps of their own links */
};

struct sites {
    uint32_t count;
    struct site list[SITES_MAX];
    struct site_route routes[SITES_MAX][SITES_MAX];
};

/* The site of a host; 0 if there are no sites. Hosts that join later go to each site in turn. */
static inline uint32_t sites_of(const struct sites *sites, uint32_t host)
{
    if (sites == NULL || sites->count == 0) {
        return 0;
    }
    for (uint32_t i = 0; i < sites->count; i++) {
        if (host < sites->list[i].first + sites->list[i].count) {
            return i;
        }
    }
    return host % sites->count;
}

#endif
