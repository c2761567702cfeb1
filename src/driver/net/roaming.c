/* SPDX-License-Identifier: MIT
 *
 * See roaming.h.
 */
#include "driver/net/roaming.h"

#include "common/address.h"
#include "driver/net/machine.h"
#include "driver/net/sockets.h"

#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <unistd.h>

#define NEVER UINT64_MAX
#define SETTLE_US 300000u   /* news come in groups */
#define GOODBYE_US 1000000u /* for the goodbye to spread, see hearsay_remember */
#define LOOK_US 5000000u    /* without news from the kernel */

static void on_news(uv_poll_t *poll, int status, int events)
{
    struct roaming *r = poll->data;
    char news[8192];
    (void)events;
    while (recv(r->fd, news, sizeof news, MSG_DONTWAIT) > 0) {
    }
    if (status < 0) { /* more news came than the socket holds. libuv stops polling after that; reading has cleared the error */
        uv_poll_start(poll, UV_READABLE, on_news);
    }
    uint64_t soon = door_now() + SETTLE_US;
    r->deadline = r->deadline < soon ? r->deadline : soon;
    r->door->settle(r->door->owner);
}

static void on_closed(uv_handle_t *handle)
{
    struct roaming *r = handle->data;
    close(r->fd);
    door_release(r->door);
}

static bool listen_to_kernel(struct roaming *r)
{
    struct sockaddr_nl all = {.nl_family = AF_NETLINK, .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR};
    r->fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (r->fd < 0) {
        return false;
    }
    if (bind(r->fd, (struct sockaddr *)&all, sizeof all) != 0 || uv_poll_init(r->door->loop, &r->poll, r->fd) != 0) {
        close(r->fd);
        r->fd = -1;
        return false;
    }
    door_hold(r->door);
    r->poll.data = r;
    uv_poll_start(&r->poll, UV_READABLE, on_news);
    uv_unref((uv_handle_t *)&r->poll);
    return true;
}

void roaming_start(struct roaming *r)
{
    bool can_move = r->interface[0] != '\0' || (!r->is_chosen && address_is_any(r->bound));
    r->fd = -1;
    r->deadline = can_move && !listen_to_kernel(r) ? door_now() + LOOK_US : NEVER;
}

void roaming_stop(struct roaming *r)
{
    r->deadline = NEVER;
    if (r->fd >= 0) {
        uv_close((uv_handle_t *)&r->poll, on_closed);
    }
}

/* True when the sockets are where they belong. An address that is new may not serve yet. */
static bool follow_interface(struct roaming *r, uint64_t now)
{
    struct hearsay_address current = *r->bound;
    if (r->interface[0] == '\0' || machine_has(r->bound)) {
        return true;
    }
    bool is_known = sockets_interface_address(r->interface, &current), is_open = is_known && r->rebind(r->door->owner, &current);
    r->deadline = is_known && !is_open ? now + SETTLE_US : r->deadline;
    return is_open;
}

/* Whoever has a good address keeps it while it exists, whatever else comes. */
static bool has_moved(const struct roaming *r, const struct hearsay_address *current)
{
    bool is_good = !address_is_loopback(r->advertised) && machine_has(r->advertised);
    return r->is_between || (!is_good && !address_is_loopback(current)); /* without a network nobody can be told */
}

void roaming_expire(struct roaming *r, uint64_t now)
{
    struct hearsay_address current;
    struct hearsay_member self;
    size_t position = 0;
    if (now < r->deadline) {
        return;
    }
    r->deadline = r->fd < 0 ? now + LOOK_US : NEVER;
    if (!follow_interface(r, now) || r->is_chosen) {
        return;
    }
    sockets_advertise(r->bound, r->family, &current);
    current.port = r->advertised->port;
    if (!has_moved(r, &current)) {
        return;
    }
    while (hearsay_next_member(r->door->node, &position, &self) && !self.is_self) {
    }
    hearsay_err err = door_call(r->door, &(struct input){.kind = INPUT_REMEMBER, .text = self.name, .address = current}, NULL);
    r->is_between = err == HEARSAY_ERR_BUSY;
    if (r->is_between) {
        r->deadline = now + GOODBYE_US;
    } else if (err == HEARSAY_OK) {
        *r->advertised = current;
    }
}
