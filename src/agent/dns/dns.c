/* SPDX-License-Identifier: MIT
 *
 * See dns.h: the address, and the responder's life. Packets are in dns_udp.c, connections in dns_tcp.c.
 */
#include "agent/dns/dns.h"

#include "agent/ops/ops.h"
#include "common/address.h"

#include <errno.h>

/* ---- the first moments: an agent that restarted has the services of others, but would deny them until it knows their nodes ---- */

static void on_released(uv_timer_t *timer)
{
    struct dns *dns = timer->data;
    dns->is_held = false;
    receiver_start(&dns->udp);
    acceptor_resume(dns->acceptor);
}

/* Its stored instances may have moved or gone meanwhile, so the store must have been compared too. */
static void release_if_known(void *part)
{
    struct dns *dns = part;
    if (dns->is_held && !dns->agent->holds_reads && agent_stats(dns->agent).members > 1) {
        uv_timer_start(&dns->idle, on_released, 0, 0);
    }
}

static void on_member(void *part, const struct hearsay_event *event)
{
    struct dns *dns = part;
    if (event->type == HEARSAY_MEMBER_JOIN || event->type == HEARSAY_MEMBER_LEARNED || event->type == HEARSAY_MEMBER_REAP) {
        dns->special.is_known = false;
    }
    if (event->type == HEARSAY_MEMBER_JOIN) {
        release_if_known(dns);
    }
}

static void hold(struct dns *dns)
{
    dns->is_held = true;
    uv_update_time(dns->idle.loop); /* loading the store took time */
    uv_timer_start(&dns->idle, on_released, ops_hidden_instances(dns->agent) > 0 ? DNS_REJOIN_MS : 0, 0);
}

/* ---- life ---- */

static bool read_address(const char *text, struct hearsay_address *address, char *error, size_t size)
{
    if (!address_listen(text, "127.0.0.1", DNS_PORT, address)) {
        const char *fault = address_fault(text);
        return TEXT_FAIL(error, size, "cannot serve DNS at '%s': %s", text,
                         fault != NULL ? fault : "it must be a numeric address, such as 127.0.0.1:8600");
    }
    return true;
}

static int listen_on(struct dns *dns, uv_loop_t *loop)
{
    struct sockaddr_storage place;
    uv_timer_init(loop, &dns->idle);
    uv_idle_init(loop, &dns->again);
    dns->idle.data = dns->again.data = dns;
    (void)address_to_system(&dns->bound, address_family(&dns->bound), &place);
    dns->acceptor = acceptor_open(loop, &place, 128, dns_on_connection, dns);
    return dns->acceptor == NULL ? uv_translate_sys_error(errno) : dns_udp_open(dns, loop);
}

static bool open_responder(struct dns *dns, const struct dns_settings *settings, char *error, size_t size)
{
    uint8_t secret[16];
    struct dns_zone zone = dns_zone_of(dns);
    dns->room = must(malloc(DNS_QUESTION_BYTES + UINT16_MAX));
    dns->responder = must(malloc(sizeof *dns->responder));
    if (uv_random(NULL, NULL, secret, sizeof secret, 0, NULL) != 0) {
        return TEXT_FAIL(error, size, "cannot serve DNS: the system has no random numbers");
    }
    bool is_name = responder_init(dns->responder, &zone, settings->domain, (uint32_t)(settings->ttl_ms / 1000), secret);
    explicit_bzero(secret, sizeof secret);
    return is_name;
}

bool dns_check(const struct dns_settings *settings, char *error, size_t size)
{
    const char *address = settings->address, *domain = settings->domain;
    struct dns_clients clients;
    struct hearsay_address bound;
    struct dns_name name;
    if (address != NULL && (!dns_name_parse(&name, domain) || name.size == 1)) {
        return TEXT_FAIL(error, size, "'%s' cannot be a DNS domain: it must have labels of 1 to 63 bytes, such as hearsay. or cluster.example.com.",
                         domain);
    }
    bool has_networks = dns_clients_init(&clients, &settings->trusted, error, size);
    dns_clients_deinit(&clients);
    return has_networks && (address == NULL || read_address(address, &bound, error, size));
}

bool dns_open(struct dns *dns, uv_loop_t *loop, struct agent *agent, const struct dns_settings *settings, char *error, size_t size)
{
    *dns = (struct dns){.agent = agent, .skips_suspects = settings->skips_suspects};
    if (settings->address == NULL) {
        return true;
    }
    if (!dns_check(settings, error, size) || !read_address(settings->address, &dns->bound, error, size)) {
        return false;
    }
    if (!dns_clients_init(&dns->clients, &settings->trusted, error, size) || !open_responder(dns, settings, error, size)) {
        dns_deinit(dns);
        return false;
    }
    int problem = listen_on(dns, loop);
    if (problem != 0) {
        snprintf(error, size, "cannot listen for DNS on %s: %s%s", ADDRESS_TEXT(&dns->bound), uv_strerror(problem),
                 problem == UV_EADDRINUSE ? "; another server is there: choose another --dns-addr"
                 : problem == UV_EACCES   ? "; a port below 1024 needs the capability CAP_NET_BIND_SERVICE: grant it, or use port 8600"
                                          : "");
        return false; /* dns_close follows */
    }
    agent_listen(agent, EVENTS_MEMBER, on_member, dns);
    agent_on(agent, AGENT_GAP_CHANGED, release_if_known, dns);
    hold(dns);
    return true;
}

void dns_close(struct dns *dns)
{
    if (dns->responder == NULL || dns->idle.data == NULL || uv_is_closing((uv_handle_t *)&dns->idle)) {
        return;
    }
    receiver_close(&dns->udp);
    acceptor_close(dns->acceptor);
    uv_close((uv_handle_t *)&dns->idle, NULL);
    uv_close((uv_handle_t *)&dns->again, NULL);
    dns_end_connections(dns);
}

void dns_deinit(struct dns *dns)
{
    lists_free_words(&dns->special.names);
    dns_clients_deinit(&dns->clients);
    if (dns->responder != NULL) {
        explicit_bzero(&dns->responder->secret, sizeof dns->responder->secret);
    }
    free(dns->responder);
    free(dns->room);
    dns->responder = NULL;
    dns->room = NULL;
}
