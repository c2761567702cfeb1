/* SPDX-License-Identifier: MIT
 *
 * What the kernel knows about a TCP connection.
 */
#ifndef HEARSAY_AGENT_TCP_FACTS_H
#define HEARSAY_AGENT_TCP_FACTS_H

#include <stdint.h>

/* All zero if the kernel does not tell. */
struct tcp_facts {
    uint64_t received; /* bytes */
    uint64_t acked;    /* bytes that have reached the client's kernel */
    uint32_t unsent;   /* bytes that the client does not take yet */
    bool has_ended;    /* the client sends no more */
};

struct tcp_facts tcp_facts_of(int fd);

#endif
