/* SPDX-License-Identifier: MIT
 *
 * See reach.h.
 */
#include "agent/join/reach.h"

#include "agent/config/exposure.h"
#include "common/address.h"
#include "driver/net/machine.h"
#include "driver/net/names.h"
#include "driver/net/own_place.h"

/* The setting or member that points beyond this host. */
struct sign {
    const char *source; /* NULL = there is none */
    const char *value;
};

struct member_search {
    const char *own_name;
    const struct hearsay_address *own_bind;
    struct sign sign;
};

/* ---- signs of other hosts ---- */

/* A seed is [NAME/]HOST[:PORT], or srv:NAME. A name that does not resolve yet may stand for any host. */
static bool is_seed_on_loopback(const char *seed)
{
    char host[ADDRESS_HOST_MAX];
    uint16_t port;
    const char *slash = strrchr(seed, '/');
    if (!address_split(slash == NULL ? seed : slash + 1, ADDRESS_DEFAULT_PORT, host, &port)) {
        return false;
    }

    struct names_found found = {0};
    names_of_host(&found, host, port);
    bool is_on_loopback = found.count > 0;
    for (size_t i = 0; i < found.count; i++) {
        is_on_loopback &= address_is_loopback(&found.addresses[i]);
    }
    names_free(&found);
    return is_on_loopback;
}

static bool is_loopback_network(const char *text)
{
    struct network network;
    return network_parse(text, &network) && address_is_loopback(&network.address);
}

static const char *first_beyond(const struct words *entries, bool (*is_on_loopback)(const char *entry))
{
    for (size_t i = 0; i < entries->count; i++) {
        if (!is_on_loopback(entries->at[i])) {
            return entries->at[i];
        }
    }
    return NULL;
}

/* A service has the address of its node. Clients on other hosts must not be told that it is at 127.0.0.1. */
static const char *catalog_beyond(const char *address, bool has_store)
{
    return has_store && exposure_is_beyond_loopback(address) ? address : NULL;
}

static struct sign find_in_settings(const struct config *config, bool has_store)
{
    const struct sign signs[] = {
        {"discover is", config->discover},
        {"start_join has", first_beyond(&config->start_join, is_seed_on_loopback)},
        {"retry_join has", first_beyond(&config->retry_join, is_seed_on_loopback)},
        {"allowed_networks has", first_beyond(&config->allowed_networks, is_loopback_network)},
        {"services need an address that other hosts can use, since dns_addr is", catalog_beyond(config->dns_addr, has_store)},
        {"services need an address that other hosts can use, since http_addr is", catalog_beyond(config->http_addr, has_store)},
        {"services need an address that other hosts can use, since consul_addr is", catalog_beyond(config->consul_addr, has_store)},
    };

    for (size_t i = 0; i < sizeof signs / sizeof signs[0]; i++) {
        if (signs[i].value != NULL) {
            return signs[i];
        }
    }
    return (struct sign){0};
}

/* An agent is in its own snapshot, perhaps with a former address or a former name. */
static void note_member(void *context, void *item)
{
    struct member_search *search = context;
    const struct place *member = item;
    if (search->sign.source == NULL && !address_is_loopback(&member->address) && strcmp(member->name, search->own_name) != 0 &&
        !machine_is_here(search->own_bind, &member->address)) {
        search->sign = (struct sign){"the last run knew the member", member->name};
    }
}

static struct sign find_other_host(const struct config *config, const struct places *known, const struct own_place *place, bool has_store)
{
    struct member_search search = {config->node_name, &place->bind, find_in_settings(config, has_store)};
    places_visit(known, note_member, &search);
    return search.sign;
}

/* ---- the decision ---- */

/* A bind such as ":7947" chooses only the port. */
static bool has_chosen_address(const struct config *config)
{
    char host[ADDRESS_HOST_MAX];
    uint16_t port;
    bool is_only_port = address_split(config->bind, 0, host, &port) && host[0] == '\0';
    return config->interface != NULL || !(config->has_default_bind || is_only_port);
}

static struct sign chosen_address(const struct config *config)
{
    return config->interface != NULL ? (struct sign){"interface is", config->interface} : (struct sign){"bind is", config->bind};
}

static bool refuse(struct sign sign, char *error, size_t size)
{
    return TEXT_FAIL(error, size, "gossip with other hosts needs a key (%s %.100s): " EXPOSURE_KEY_ADVICE, sign.source, sign.value);
}

bool reach_limit(struct config *config, const struct places *known, struct hearsay_uv_options *options, char *error, size_t size)
{
    if (options->node.key_count > 0 || config->is_gossip_open != 0) {
        return true;
    }

    /* The driver says what the names, networks and interfaces stand for. */
    struct own_place place;
    char fault[300];
    if (!own_place_find(&place, options, fault, sizeof fault)) {
        return TEXT_FAIL(error, size, "%s. Beyond loopback, the agent also needs a key or --gossip-open", fault);
    }
    if (has_chosen_address(config)) {
        return address_is_loopback(&place.bind) || refuse(chosen_address(config), error, size);
    }

    struct sign sign = find_other_host(config, known, &place, options->node.store != 0);
    if (sign.source != NULL) {
        return refuse(sign, error, size);
    }
    if (!own_place_confine(&place)) {
        return refuse((struct sign){"advertise is", config->advertise}, error, size);
    }

    hearsay_address_text(&place.bind, config->loopback, sizeof config->loopback);
    options->bind = config->loopback;
    return true;
}

const char *reach_advice(const struct config *config)
{
    if (config->loopback[0] != '\0') {
        return "without a key, this agent gossips only on loopback: " EXPOSURE_KEY_ADVICE ", and restart it";
    }
    if (config_has_key(config) || config->is_gossip_open != 0) {
        return "this agent gossips only on loopback: restart it with --bind and an address that other hosts can reach";
    }
    return "this agent gossips only on loopback, and other hosts need a key: " EXPOSURE_KEY_ADVICE "; then restart it with another --bind";
}
