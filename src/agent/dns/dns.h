/* SPDX-License-Identifier: MIT
 *
 * DNS of the agent: UDP and TCP on one address, from which questions go to the responder (src/agent/dns/responder.h) and answers come back. It keeps
 * the limits: on connections, on silence, on what waits to be sent. What there is to answer dns_zone.c takes from node and catalog.
 */
#ifndef HEARSAY_AGENT_DNS_H
#define HEARSAY_AGENT_DNS_H

#include "agent/agent.h"

#include "agent/base/acceptor.h"
#include "agent/base/slice.h"
#include "agent/dns/clients.h"
#include "agent/dns/responder.h"
#include "driver/net/receiver.h"

#include <hearsay/services.h>
#include <uv.h>

#define DNS_PORT 8600
#define DNS_CONNECTIONS 128           /* one more makes room for itself: who was silent for longest goes */
#define DNS_IDLE_MS 10000             /* without a whole question */
#define DNS_REJOIN_MS 1000            /* after a restart, questions wait at most so long for the members and their services */
#define DNS_QUESTION_BYTES 4096       /* longer ones are not read */
#define DNS_WAITING_BYTES (64u << 10) /* no further question of a connection is answered above this */

struct dns_settings {
    const char *address; /* NULL = no DNS; "127.0.0.1:8600", or ":8600" for this machine only */
    const char *domain;  /* "hearsay." */
    int64_t ttl_ms;
    struct words trusted; /* networks */
    bool skips_suspects;
};

/* Names of members that have capital letters or dots: DNS forgets case, the node does not; and resolvers may ask for their last part alone. */
struct dns_special {
    struct words names;
    bool is_known; /* nobody came or went since they were gathered */
};

struct dns {
    struct agent *agent;
    struct responder *responder; /* NULL = DNS is off */
    struct dns_special special;
    struct dns_clients clients;
    struct hearsay_address bound;
    struct receiver udp;
    int udp_socket;
    struct acceptor *acceptor;
    uv_timer_t idle;
    uv_idle_t again; /* runs while questions of connections wait for their turn */
    struct dns_connection *connections;
    uint32_t count;
    uint64_t accepted, evicted, unsent; /* connections; those that made room or were silent; answers that did not leave */
    uint32_t turn;
    struct slice slice; /* for answers by TCP; on_turn renews it */
    bool skips_suspects;
    bool is_held; /* questions and connections wait for the list of members */
    uint8_t *room; /* a question by UDP, then an answer */
};

/* Listens, if an address is set. What settings point to is copied. */
bool dns_open(struct dns *dns, uv_loop_t *loop, struct agent *agent, const struct dns_settings *settings, char *error, size_t size);
/* Checks the settings without listening. */
bool dns_check(const struct dns_settings *settings, char *error, size_t size);
/* Stops at once; the loop must run once more. */
void dns_close(struct dns *dns);
/* After the loop has run. */
void dns_deinit(struct dns *dns);

/* dns_zone.c: what the responder asks. dns is its context. */
struct dns_zone dns_zone_of(struct dns *dns);
/* dns_tcp.c: connections. */
void dns_on_connection(void *user, int fd, const struct sockaddr_storage *from);
void dns_end_connections(struct dns *dns);
/* dns_udp.c: 0 or an error of libuv's. */
int dns_udp_open(struct dns *dns, uv_loop_t *loop);
/* dns_zone.c: asks the responder; the answer stands in dns->room. */
struct hearsay_bytes dns_answer(struct dns *dns, struct hearsay_bytes question, const struct sockaddr *from, bool is_stream);

#endif
