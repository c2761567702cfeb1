/* SPDX-License-Identifier: MIT
 *
 * See late_address.h.
 */
#include "agent/process/late_address.h"

#include "agent/log/log.h"
#include "common/address.h"
#include "driver/net/machine.h"
#include "driver/net/sockets.h"

#include <net/if.h>
#include <signal.h>

#define WAIT_S 60
#define LOOK_EVERY_NS 250000000

/* A new IPv6 address is listed a moment before a socket can have it. */
static bool is_scope_empty(const struct host_scope *scope)
{
    struct host_addresses host = machine_list();
    const struct host_address *best = host_best_in(&host, scope);
    bool is_empty = best == NULL || sockets_lack_address(&best->address);
    free(host.at);
    return is_empty;
}

/* interface: NULL = any. */
static bool lacks_network(const char *setting, const char *interface)
{
    struct host_scope scope = {0};
    snprintf(scope.interface, sizeof scope.interface, "%s", interface == NULL ? "" : interface);
    return network_parse(setting, &scope.network) && is_scope_empty(&scope);
}

static bool lacks_interface(const char *interface)
{
    struct host_scope scope = {0};
    snprintf(scope.interface, sizeof scope.interface, "%s", interface);
    return is_scope_empty(&scope);
}

static bool lacks_address(const char *setting)
{
    struct hearsay_address address;
    return setting != NULL && address_listen(setting, "0.0.0.0", 0, &address) && sockets_lack_address(&address);
}

/* Returns the first setting that is worth a wait, or NULL. */
static const char *find_late(const struct config *c)
{
    bool is_patient = c->retry_join.count > 0;
    const char *interface = c->interface != NULL && (is_patient || if_nametoindex(c->interface) != 0) ? c->interface : NULL;
    if (interface != NULL && lacks_interface(interface)) {
        return interface;
    }
    if (lacks_network(c->bind, interface)) {
        return c->bind;
    }
    if (lacks_network(c->advertise, NULL)) {
        return c->advertise;
    }

    const char *const listeners[] = {c->bind, c->rpc_addr, c->http_addr, c->consul_addr, c->dns_addr};
    for (size_t i = 0; is_patient && i < sizeof listeners / sizeof listeners[0]; i++) {
        if (lacks_address(listeners[i])) {
            return listeners[i];
        }
    }
    return NULL;
}

/* Another card may have an address in the network of --bind. The line then names the card that lacks one. */
static void log_wait(const struct config *c, const char *late)
{
    bool is_on_other_card = late == c->bind && c->interface != NULL && lacks_network(late, c->interface) && !lacks_network(late, NULL);
    if (is_on_other_card) {
        log_put(LOG_WARN, "agent: interface \"%s\" has no address in %s yet, but another one has; waiting for up to %d s", c->interface,
                late, WAIT_S);
    } else {
        log_put(LOG_WARN, "agent: this machine has no address for %s yet; waiting for up to %d s", late, WAIT_S);
    }
}

bool late_address_await(const struct config *config)
{
    const char *late = find_late(config);
    if (late == NULL) {
        return true;
    }

    sigset_t stops, before;
    sigemptyset(&stops);
    sigaddset(&stops, SIGINT);
    sigaddset(&stops, SIGTERM);
    signal(SIGHUP, SIG_IGN); /* it would end the process before the loop takes it */
    pthread_sigmask(SIG_BLOCK, &stops, &before);
    log_wait(config, late);

    bool is_stopped = false;
    for (uint64_t end = uv_hrtime() + WAIT_S * UINT64_C(1000000000); late != NULL && !is_stopped && uv_hrtime() < end;) {
        is_stopped = sigtimedwait(&stops, NULL, &(struct timespec){.tv_nsec = LOOK_EVERY_NS}) > 0;
        late = find_late(config);
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return !is_stopped;
}
