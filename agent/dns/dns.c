/* SPDX-License-Identifier: MIT
 *
 * See dns.h: the address, and the responder's life. Packets are in dns_udp.c, connections in dns_tcp.c.
 */
#include "agent/dns/dns.h"

#include "agent/base/places.h"
#include "agent/base/turn_clock.h"
#include "agent/log/log.h"
#include "driver/address.h"

struct hearsay_bytes dns_answer(struct dns *dns, struct hearsay_bytes question, const struct sockaddr *from, bool is_stream)
{
    const struct agent *agent = dns->agent;
    struct responder_asker asker = {.is_stream = is_stream};
    address_from_system(from, &asker.address);
    asker.is_local = address_is_loopback(&asker.address);
    uint64_t begun = turn_clock();
    struct hearsay_bytes answer = responder_answer(dns->responder, question, &asker, (uint32_t)(agent_unix_ms(agent) / 1000),
                                                   dns->room + DNS_QUESTION_BYTES, UINT16_MAX);
    turn_clock_check(begun);
    return answer;
}

/* ---- life ---- */

static bool read_address(const char *text, struct hearsay_address *address, char *error, size_t size)
{
    if (!address_listen(text, "127.0.0.1", DNS_PORT, address)) {
        const char *fault = address_fault(text);
        snprintf(error, size, "cannot serve DNS at '%s': %s", text,
                 fault != NULL ? fault : "it must be a numeric address, such as 127.0.0.1:8600");
        return false;
    }
    return true;
}

static int listen_on(struct dns *dns, uv_loop_t *loop)
{
    struct sockaddr_storage place;
    uv_tcp_init(loop, &dns->listener);
    uv_timer_init(loop, &dns->idle);
    uv_idle_init(loop, &dns->again);
    dns->listener.data = dns->idle.data = dns->again.data = dns;
    (void)address_to_system(&dns->bound, address_family(&dns->bound), &place);
    int problem = uv_tcp_bind(&dns->listener, (struct sockaddr *)&place, 0);
    problem = problem != 0 ? problem : uv_listen((uv_stream_t *)&dns->listener, 128, dns_on_connection);
    return problem != 0 ? problem : dns_udp_open(dns, loop);
}

static bool open_responder(struct dns *dns, const struct dns_settings *settings, char *error, size_t size)
{
    uint8_t secret[16];
    struct dns_zone zone = dns_zone_of(dns);
    dns->room = must(malloc(DNS_QUESTION_BYTES + UINT16_MAX));
    dns->responder = must(malloc(sizeof *dns->responder));
    if (uv_random(NULL, NULL, secret, sizeof secret, 0, NULL) != 0) {
        snprintf(error, size, "cannot serve DNS: the system has no random numbers");
        return false;
    }
    bool is_name = responder_init(dns->responder, &zone, settings->domain, (uint32_t)(settings->ttl_ms / 1000), secret);
    explicit_bzero(secret, sizeof secret);
    if (!is_name || dns->responder->domain.size == 1) {
        snprintf(error, size, "'%s' cannot be a DNS domain: it must have labels of 1 to 63 bytes, such as hearsay. or cluster.example.com.",
                 settings->domain);
        return false;
    }
    return true;
}

bool dns_open(struct dns *dns, uv_loop_t *loop, struct agent *agent, const struct dns_settings *settings, char *error, size_t size)
{
    char place[56];
    *dns = (struct dns){.agent = agent};
    if (settings->address == NULL) {
        return true;
    }
    if (!read_address(settings->address, &dns->bound, error, size)) {
        return false;
    }
    if (!open_responder(dns, settings, error, size)) {
        dns_deinit(dns);
        return false;
    }
    int problem = listen_on(dns, loop);
    hearsay_address_text(&dns->bound, place, sizeof place);
    if (problem != 0) {
        snprintf(error, size, "cannot listen for DNS on %s: %s%s", place, uv_strerror(problem),
                 problem == UV_EADDRINUSE ? "; another server is there: choose another --dns-addr"
                 : problem == UV_EACCES   ? "; ports below 1024 need the right to: choose another, such as 8600"
                                          : "");
        return false; /* dns_close follows */
    }
    if (!address_is_loopback(&dns->bound)) {
        log_put(LOG_WARN, "agent: DNS at %s ANSWERS ANYBODY who can reach it about services and nodes; use a loopback address unless you want that",
                place);
    }
    return true;
}

void dns_close(struct dns *dns)
{
    if (dns->responder == NULL || dns->listener.data == NULL || uv_is_closing((uv_handle_t *)&dns->listener)) {
        return;
    }
    dns_udp_close(dns);
    uv_close((uv_handle_t *)&dns->listener, NULL);
    uv_close((uv_handle_t *)&dns->idle, NULL);
    uv_close((uv_handle_t *)&dns->again, NULL);
    dns_end_connections(dns);
}

void dns_deinit(struct dns *dns)
{
    dns_zone_deinit(dns);
    if (dns->responder != NULL) {
        explicit_bzero(&dns->responder->secret, sizeof dns->responder->secret);
    }
    free(dns->responder);
    free(dns->room);
    dns->responder = NULL;
    dns->room = NULL;
}
