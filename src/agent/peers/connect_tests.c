/* SPDX-License-Identifier: MIT
 *
 * See connect_tests.h. A task looks at the sockets a few times, so they need no handles. The connect test closes its half of the connection
 * at once; a running process then closes the other, and a frozen one does not.
 */
#include "agent/peers/connect_tests.h"

#include "common/address.h"
#include "core/turn/hub_view.h"

#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#define LOOK_EVERY_MS 25
#define STATE_WAIT_US 1300000 /* the system repeats a lost SYN after a second */
#define DELAY_WAIT_US 3500000
#define ANSWER_WAIT_US 1000000 /* also lets a process that has just started join */
#define KEPT_US 300000000
#define UNWANTED_US 20000000
#define REPEATED_MS 900
#define TRIES 2

static uint64_t now_of(const struct connect_tests *k)
{
    return hearsay_uv_now(k->agent->uv);
}

static void hang_up(struct connect_test *one)
{
    if (one->fd >= 0) {
        close(one->fd);
    }
    one->fd = -1;
}

/* The queue of a frozen process takes only so many connections. So that one stays open, and serves the next connect test too. */
static void end_connect_test(const struct connect_tests *k, struct connect_test *one, enum fact_kind outcome)
{
    if (outcome != FACT_MUTE) {
        hang_up(one);
    }
    one->stage = CONNECT_TEST_OVER;
    one->outcome = outcome;
    one->ended_at = now_of(k);
}

/* ---- this host ---- */

/* Has the interface with our address lost its link? */
static bool has_lost_link(const struct agent *agent)
{
    struct hearsay_address bound, advertised, address;
    struct ifaddrs *all;
    bool is_lost = false;
    hearsay_uv_bound(agent->uv, &bound, &advertised);
    if (getifaddrs(&all) != 0) {
        return false;
    }

    for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next) {
        if (i->ifa_addr != NULL && (i->ifa_flags & IFF_RUNNING) == 0) {
            address_from_system(i->ifa_addr, &address);
            address.port = advertised.port;
            is_lost |= address.size > 0 && address_same_place(&address, &advertised);
        }
    }
    freeifaddrs(all);
    return is_lost;
}

/* From the address that members know, since firewalls go by that. */
static void bind_like_node(const struct agent *agent, int fd, int family)
{
    struct hearsay_address bound, advertised;
    struct sockaddr_storage own;
    hearsay_uv_bound(agent->uv, &bound, &advertised);
    bound.port = 0;
    if (!address_is_any(&bound) && address_family(&bound) == family) {
        socklen_t size = address_to_system(&bound, family, &own);
        (void)bind(fd, (const struct sockaddr *)&own, size);
    }
}

static void set_option(int fd, int level, int name, int value)
{
    (void)setsockopt(fd, level, name, &value, sizeof value);
}

/* ---- one connect test ---- */

static void on_error(const struct connect_tests *k, struct connect_test *one, int error)
{
    if (error == ECONNREFUSED) {
        end_connect_test(k, one, FACT_REFUSED);
    } else if (error == ETIMEDOUT || error == EHOSTUNREACH || error == ENETUNREACH) {
        end_connect_test(k, one, FACT_TIMED_OUT);
    } else {
        end_connect_test(k, one, FACT_OTHER);
    }
    one->round_trip_ms = 0;
    one->own_fault = one->outcome == FACT_TIMED_OUT && has_lost_link(k->agent) ? "Its network interface has no link." : NULL;
}

static void dial(const struct connect_tests *k, struct connect_test *one)
{
    struct sockaddr_storage to;
    int family = address_family(&one->address);
    socklen_t size = address_to_system(&one->address, family, &to);
    one->stage = CONNECT_TEST_CONNECTING;
    one->until_at = now_of(k) + (one->aim == CONNECT_TEST_STATE ? STATE_WAIT_US : DELAY_WAIT_US);
    one->fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (one->fd < 0) {
        on_error(k, one, errno);
        return;
    }

    bind_like_node(k->agent, one->fd, family);
    if (connect(one->fd, (const struct sockaddr *)&to, size) != 0 && errno != EINPROGRESS) {
        int error = errno;
        on_error(k, one, error);
        if (error == ENETUNREACH && one->own_fault == NULL) {
            one->own_fault = "Its system has no route to the other members.";
        }
    }
}

static struct tcp_info info_of(int fd)
{
    struct tcp_info info = {0};
    (void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &(socklen_t){sizeof info});
    return info;
}

static void take_round_trip(struct connect_test *one, uint32_t ms)
{
    one->round_trip_ms = ms;
    one->doubtful_ms = 0;
    if (ms < EVIDENCE_LATE_MS) {
        one->late_since = 0;
    } else if (one->late_since == 0) {
        one->late_since = one->began_at;
    }
}

/* The system repeats our FIN only after three round trips, so an earlier acknowledgement answers the first one. */
static void confirm_round_trip(const struct connect_tests *k, struct connect_test *one)
{
    uint64_t waited_ms = agent_ago_ms(k->agent, one->connected_at);
    if (info_of(one->fd).tcpi_state != TCP_FIN_WAIT1) {
        take_round_trip(one, waited_ms < one->doubtful_ms ? (uint32_t)waited_ms : one->doubtful_ms);
    } else if (now_of(k) >= one->until_at) {
        take_round_trip(one, 0);
    }
}

/* A handshake that was repeated after a loss looks like a long one. */
static void on_connected(const struct connect_tests *k, struct connect_test *one)
{
    one->own_fault = NULL;
    one->doubtful_ms = info_of(one->fd).tcpi_rtt / 1000;
    if (one->doubtful_ms < REPEATED_MS) {
        take_round_trip(one, one->doubtful_ms);
    }

    set_option(one->fd, SOL_SOCKET, SO_KEEPALIVE, 1); /* notices if the host of a frozen process goes down */
    set_option(one->fd, IPPROTO_TCP, TCP_KEEPIDLE, 5);
    set_option(one->fd, IPPROTO_TCP, TCP_KEEPINTVL, 1);
    (void)shutdown(one->fd, SHUT_WR);
    one->stage = CONNECT_TEST_CONNECTED;
    one->connected_at = now_of(k);
    one->until_at = now_of(k) + ANSWER_WAIT_US + one->doubtful_ms * UINT64_C(1000);
}

static bool is_ready(int fd, short events)
{
    return poll(&(struct pollfd){.fd = fd, .events = events}, 1, 0) > 0;
}

static void advance(const struct connect_tests *k, struct connect_test *one)
{
    if (one->stage == CONNECT_TEST_CONNECTING && is_ready(one->fd, POLLOUT)) {
        int error = 0;
        (void)getsockopt(one->fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
        if (error == 0 || error == ECONNRESET) {
            on_connected(k, one);
        } else {
            on_error(k, one, error);
        }
    } else if (one->stage == CONNECT_TEST_CONNECTED && is_ready(one->fd, POLLIN)) {
        one->stage = CONNECT_TEST_CLOSED;
    }

    bool is_connected = one->stage == CONNECT_TEST_CONNECTED || one->stage == CONNECT_TEST_CLOSED;
    if (is_connected && one->doubtful_ms > 0) {
        confirm_round_trip(k, one);
    }
    if (is_connected && one->doubtful_ms == 0 && one->aim == CONNECT_TEST_DELAY) {
        end_connect_test(k, one, FACT_OTHER);
    }

    if (one->stage == CONNECT_TEST_OVER || now_of(k) < one->until_at) {
        return;
    }
    if (one->stage == CONNECT_TEST_CONNECTING) {
        on_error(k, one, ETIMEDOUT);
    } else {
        end_connect_test(k, one, one->stage == CONNECT_TEST_CLOSED ? FACT_OCCUPIED : FACT_MUTE);
    }
}

/* ---- all connect tests ---- */

static void drop_older_than(struct connect_tests *k, uint64_t age_us)
{
    for (size_t i = k->count; i-- > 0;) {
        if (k->at[i].stage == CONNECT_TEST_OVER && now_of(k) - k->at[i].began_at >= age_us) {
            hang_up(&k->at[i]);
            k->at[i] = k->at[--k->count];
        }
    }
}

static void look_at_sockets(void *part)
{
    struct connect_tests *k = part;
    bool was_waiting = connect_tests_are_waiting(k, k->round);
    for (struct connect_test *one = k->at; one < k->at + k->count; one++) {
        advance(k, one);
    }
    drop_older_than(k, KEPT_US);

    if (k->count > 0) {
        agent_later(k->agent, connect_tests_are_waiting(k, k->round) ? LOOK_EVERY_MS : KEPT_US / 1000, look_at_sockets, k);
    }
    if (was_waiting && !connect_tests_are_waiting(k, k->round)) {
        agent_changed(k->agent);
    }
}

/* NULL if there is no room. */
static struct connect_test *find_connect_test(struct connect_tests *k, const char *name, const struct hearsay_address *address,
                                              enum connect_test_aim aim)
{
    struct connect_test *one = k->at;
    while (one < k->at + k->count && strcmp(one->name, name) != 0) {
        one++;
    }
    if (one < k->at + k->count && one->aim == aim && address_same_place(&one->address, address)) {
        return one;
    }

    if (one < k->at + k->count) {
        hang_up(one);
    } else {
        drop_older_than(k, k->count == CONNECT_TESTS_MAX ? UNWANTED_US : KEPT_US);
        if (k->count == CONNECT_TESTS_MAX) {
            return NULL;
        }
        one = &k->at[k->count++];
    }
    *one = (struct connect_test){.address = *address, .aim = aim, .fd = -1, .outcome = FACT_OTHER};
    snprintf(one->name, sizeof one->name, "%s", name);
    return one;
}

void connect_tests_begin(struct connect_tests *k, const char *name, const struct hearsay_address *address, enum connect_test_aim aim)
{
    bool can_dial = k->agent->loop != NULL && !views_is_behind_hubs(k->agent->node, address);
    struct connect_test *one = can_dial ? find_connect_test(k, name, address, aim) : NULL;
    if (one == NULL || one->stage != CONNECT_TEST_OVER) {
        return;
    }

    one->began_at = now_of(k);
    one->round = k->round;
    if (one->fd >= 0 && !is_ready(one->fd, POLLIN)) {
        end_connect_test(k, one, FACT_MUTE);
    } else {
        hang_up(one);
        dial(k, one);
    }
    agent_later(k->agent, LOOK_EVERY_MS, look_at_sockets, k);
}

bool connect_tests_are_waiting(const struct connect_tests *k, uint32_t round)
{
    for (const struct connect_test *one = k->at; one < k->at + k->count; one++) {
        if (one->stage != CONNECT_TEST_OVER && one->round <= round) {
            return true;
        }
    }
    return false;
}

void connect_tests_forget_delays(struct connect_tests *k, uint64_t before)
{
    for (struct connect_test *one = k->at; one < k->at + k->count; one++) {
        if (one->began_at < before) {
            one->round_trip_ms = 0;
            one->own_fault = NULL;
        }
    }
}

void connect_tests_report(const struct connect_tests *k, struct evidence *e)
{
    for (const struct connect_test *one = k->at; one < k->at + k->count; one++) {
        int64_t at_ms = e->now_ms - (int64_t)agent_ago_ms(k->agent, one->ended_at);
        struct fact fact = {one->outcome, e->asker, evidence_find(e, one->name), at_ms, at_ms, TRIES, .total = TRIES};
        if (one->aim == CONNECT_TEST_STATE) {
            evidence_add(e, fact);
        }

        if (one->own_fault != NULL) {
            evidence_add(e, (struct fact){FACT_NO_ROUTE, e->asker, fact.subject, at_ms, at_ms, 1, 1, .text = one->own_fault});
        }
        if (one->round_trip_ms >= EVIDENCE_LATE_MS) {
            int64_t since_ms = e->now_ms - (int64_t)agent_ago_ms(k->agent, one->late_since);
            evidence_add(e, (struct fact){FACT_LATE, e->asker, fact.subject, since_ms, at_ms, one->round_trip_ms, .total = k->punctual});
        }
    }
}

void connect_tests_deinit(struct connect_tests *k)
{
    while (k->count > 0) {
        hang_up(&k->at[--k->count]);
    }
}
