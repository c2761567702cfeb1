/* SPDX-License-Identifier: MIT
 *
 * See clients.h. Addresses of packets can be forged, so memory is fixed and all clients share one problem.
 */
#include "agent/dns/clients.h"

#include "agent/base/places.h"
#include "agent/log/problems.h"
#include "common/address.h"
#include "core/base/bytes.h"

#define TURNED_AWAY_TIMES 3
#define TURNED_AWAY_MS 3000 /* time enough to come back by TCP */
#define FORGET_MS 120000

static bool read_network(const char *text, struct dns_network *network)
{
    char host[ADDRESS_TEXT_MAX];
    const char *slash = text + strcspn(text, "/"), *digits = slash + (*slash == '/');
    int length = snprintf(host, sizeof host, "%.*s", (int)(slash - text), text);
    if (length >= (int)sizeof host || !address_from_host(host, &network->address)) {
        return false;
    }
    unsigned long most = strchr(host, ':') != NULL ? 128 : 32, bits = *slash == '/' ? strtoul(digits, NULL, 10) : most;
    address_map(&network->address);
    network->bits = (unsigned)(bits + 128 - most);
    return bits <= most && strspn(digits, "0123456789") == strlen(digits) && (*slash != '/' || *digits != '\0');
}

bool dns_clients_init(struct dns_clients *clients, const struct words *networks, char *error, size_t size)
{
    *clients = (struct dns_clients){.trusted = must(calloc(networks->count + 1, sizeof *clients->trusted))};
    for (; clients->trusted_count < networks->count; clients->trusted_count++) {
        const char *text = networks->at[clients->trusted_count];
        if (!read_network(text, &clients->trusted[clients->trusted_count])) {
            snprintf(error, size, "--dns-trust: '%s' is no network: give one such as 172.17.0.0/16, or an address, for each flag", text);
            return false;
        }
    }
    return true;
}

void dns_clients_deinit(struct dns_clients *clients)
{
    free(clients->trusted);
    *clients = (struct dns_clients){.trusted = NULL};
}

bool dns_clients_trust(const struct dns_clients *clients, const struct hearsay_address *address)
{
    bool is_trusted = address_is_loopback(address);
    struct hearsay_address mapped = *address;
    address_map(&mapped);
    for (size_t i = 0; i < clients->trusted_count && !is_trusted; i++) {
        const uint8_t *network = clients->trusted[i].address.bytes;
        unsigned whole = clients->trusted[i].bits / 8, rest = clients->trusted[i].bits % 8;
        is_trusted = memcmp(network, mapped.bytes, whole) == 0 && (rest == 0 || (network[whole] ^ mapped.bytes[whole]) >> (8 - rest) == 0);
    }
    return is_trusted;
}

void dns_clients_note(struct dns_clients *clients, const struct hearsay_address *address, bool is_proven, uint64_t now_ms)
{
    static const struct hearsay_problem_kind turned_away = {
        "dns-client-turned-away", HEARSAY_WARNING, false,
        "If nobody can forge addresses in its network, name that network with --dns-trust (\"dns_trust\") and restart."};
    struct dns_client *client = &clients->watched[bytes_hash(bytes_of(address->bytes, address->size), 0) % CLIENTS_WATCHED];
    bool is_known = address_same_host(&client->address, address) && now_ms - client->last_ms < FORGET_MS;
    if (is_proven) {
        client->count = is_known ? 0 : client->count;
        return;
    }
    if (!is_known || client->count == 0) {
        *client = (struct dns_client){.address = *address, .first_ms = now_ms};
    }
    client->last_ms = now_ms;
    if (++client->count >= TURNED_AWAY_TIMES && now_ms - client->first_ms >= TURNED_AWAY_MS && now_ms >= clients->report_ms) {
        clients->report_ms = now_ms + TURNED_AWAY_MS;
        problem_seen(&turned_away, "", FORGET_MS, "The DNS client %s gets only empty, truncated answers: it uses neither cookies nor TCP.",
                     HOST_TEXT(address));
    }
}
