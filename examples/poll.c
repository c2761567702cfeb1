/* SPDX-License-Identifier: MIT
 *
 * A complete host of the core, on poll and IPv4 sockets, to be ported to other systems. It needs neither libuv nor threads.
 * The member prints what it hears, answers the query "ping", and leaves at SIGTERM or SIGINT. It stores nothing, not even a rotated key.
 *
 *     ./dev amalgamate --small "$DIR" && cc -std=gnu23 -I"$DIR" examples/poll.c "$DIR"/hearsay.c -lnettle -lm -o poll
 *     export CLUSTER_KEY=$(hearsay keygen)
 *     ./poll NAME IP[:PORT] SEED…        ./poll n1 127.0.0.1:7951 127.0.0.1:7951 127.0.0.1:7952
 */
#include "nettle_cipher.h"
#include "plain_sockets.h"

#include <hearsay/lifecycle.h>

#include <errno.h>
#include <poll.h>
#include <signal.h>

constexpr int CONNECTIONS_MAX = 32;
constexpr int READS_MAX = 256; /* from one socket in one turn, so that a flood cannot stop the timers */
constexpr uint64_t LINGER_US = 10'000'000;

struct connection {
    uint32_t stream;   /* 0 = this slot is free */
    uint64_t close_at; /* 0 until the node closes the stream */
    bool is_connecting;
    int fd;
    uint8_t *unsent;
    size_t unsent_size;
};

static struct hearsay_node *node;
static struct hearsay_address own;
static char **seeds;
static int udp, listener;
static struct connection connections[CONNECTIONS_MAX];
static uint8_t buffer[65536]; /* a device needs only room for the largest datagram of its cluster, by default 1,400 bytes */
static volatile sig_atomic_t is_asked_to_leave;

/* ---- connections ---- */

static struct connection *find_stream(uint32_t stream)
{
    for (struct connection *c = connections; c < connections + CONNECTIONS_MAX; c++) {
        if (c->stream == stream) {
            return c;
        }
    }
    return nullptr;
}

/* The node takes a refusal as a sign that the peer's process has ended, so no other error may be reported as one. */
static void drop(struct connection *c, int error)
{
    enum hearsay_close how = HEARSAY_CLOSE_RESET;
    if (error == 0) {
        how = HEARSAY_CLOSE_END;
    } else if (error == ECONNREFUSED) {
        how = HEARSAY_CLOSE_REFUSED;
    } else if (error == ENETUNREACH || error == EHOSTUNREACH) {
        how = HEARSAY_CLOSE_UNREACHABLE;
    }

    hearsay_stream_closed(node, now(), c->stream, how);
    close(c->fd);
    free(c->unsent);
    *c = (struct connection){};
}

static void open_stream(uint32_t stream, const struct hearsay_address *address)
{
    struct sockaddr_in in;
    struct connection *c = find_stream(0);
    int fd = -1;
    if (c == nullptr || !to_system(address, &in) || (fd = open_socket(SOCK_STREAM, &own, 0)) < 0) {
        hearsay_stream_closed(node, now(), stream, HEARSAY_CLOSE_RESET);
        return;
    }

    *c = (struct connection){.is_connecting = true, .fd = fd, .stream = stream};
    if (connect(fd, (struct sockaddr *)&in, sizeof in) != 0 && errno != EINPROGRESS) {
        drop(c, errno);
    }
}

static void queue(struct connection *c, struct hearsay_bytes bytes)
{
    uint8_t *grown = realloc(c->unsent, c->unsent_size + bytes.size);
    if (grown == nullptr) {
        drop(c, ENOMEM);
        return;
    }

    memcpy(grown + c->unsent_size, bytes.data, bytes.size);
    c->unsent = grown;
    c->unsent_size += bytes.size;
}

/* ---- the node's outputs ---- */

/* The node asks for each seed in every round of joins. A host with a resolver would look up names here. */
static void resolve_seed(const struct hearsay_event *event)
{
    struct hearsay_target target = {.address = parse_address(seeds[event->number])};
    struct hearsay_resolved_seed seed = {.ticket = event->ticket, .number = (uint32_t)event->number, .targets = &target};

    seed.has_own = target.address.port == own.port && memcmp(target.address.bytes, own.bytes, 4) == 0;
    seed.target_count = seed.has_own ? 0 : 1;
    hearsay_seed_resolved(node, now(), &seed);
}

/* Your program goes here. */
static void on_event(const struct hearsay_event *event)
{
    const char *type = hearsay_event_text(event->type);

    if (event->type == HEARSAY_MEMBER_JOIN || event->type == HEARSAY_MEMBER_LEAVE || event->type == HEARSAY_MEMBER_FAILED) {
        printf("%s %s\n", type, event->member.name);
    } else if (event->type == HEARSAY_USER_EVENT) {
        printf("%s %s\n", type, event->name);
    } else if (event->type == HEARSAY_QUERY && strcmp(event->name, "ping") == 0) {
        hearsay_err err = hearsay_respond(node, now(), event->query, "pong", 4);
        printf("%s ping: %s\n", type, hearsay_err_text(err));
    } else if (event->type == HEARSAY_RESOLVE_SEED) {
        resolve_seed(event);
    } else if (event->type == HEARSAY_ROUND_DONE && event->text != nullptr) {
        fprintf(stderr, "%s\n", event->text);
    } else if (event->type == HEARSAY_CONFLICT_RESOLVED && !event->is_ok) {
        die("another member has this name", "choose a different one");
    } else if (event->type == HEARSAY_LEAVE_DONE) {
        exit(0);
    }
}

static void carry_out()
{
    for (struct hearsay_output out; hearsay_next_output(node, &out);) {
        struct connection *c = find_stream(out.stream);
        struct sockaddr_in in;

        if (out.type == HEARSAY_SEND_PACKET && to_system(&out.address, &in)) {
            sendto(udp, out.bytes.data, out.bytes.size, 0, (struct sockaddr *)&in, sizeof in); /* the protocol copes with loss */
        } else if (out.type == HEARSAY_OPEN_STREAM) {
            open_stream(out.stream, &out.address);
        } else if (out.type == HEARSAY_SEND_STREAM && c != nullptr) {
            queue(c, out.bytes);
        } else if (out.type == HEARSAY_CLOSE_STREAM && c != nullptr) {
            c->close_at = now() + LINGER_US;
        } else if (out.type == HEARSAY_NOTIFY) {
            on_event(&out.event);
        }
    }
}

/* ---- the node's inputs ---- */

static void receive_packets()
{
    for (int i = 0; i < READS_MAX; i++) {
        struct sockaddr_in in = {};
        ssize_t size = recvfrom(udp, buffer, sizeof buffer, 0, (struct sockaddr *)&in, &(socklen_t){sizeof in});
        if (size < 0) {
            return;
        }

        struct hearsay_address from = from_system(&in);
        hearsay_receive_packet(node, now(), &from, buffer, size);
        carry_out();
    }
}

static void accept_stream()
{
    struct sockaddr_in in = {};
    int fd = accept(listener, (struct sockaddr *)&in, &(socklen_t){sizeof in});
    struct hearsay_address from = from_system(&in);
    struct connection *c = find_stream(0);

    uint32_t stream = 0;
    if (fd >= 0 && c != nullptr && fcntl(fd, F_SETFL, O_NONBLOCK) == 0) {
        stream = hearsay_stream_accepted(node, now(), &from);
    }

    if (stream != 0) {
        *c = (struct connection){.fd = fd, .stream = stream};
    } else if (fd >= 0) {
        close(fd);
    }
    carry_out();
}

static void serve(struct connection *c)
{
    int error = 0;
    if (c->is_connecting) {
        getsockopt(c->fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
        if (error != 0) {
            drop(c, error);
            return;
        }
        c->is_connecting = false;
        hearsay_stream_connected(node, now(), c->stream);
    }

    /* The socket may take only a part, and the rest waits for the next turn. If sending fails for good, so does recv below. */
    ssize_t sent = c->unsent_size > 0 ? send(c->fd, c->unsent, c->unsent_size, 0) : 0;
    if (sent > 0) {
        c->unsent_size -= sent;
        memmove(c->unsent, c->unsent + sent, c->unsent_size);
    }

    ssize_t size = recv(c->fd, buffer, sizeof buffer, 0);
    if (size > 0) {
        hearsay_receive_stream(node, now(), c->stream, buffer, size);
    } else if (size == 0 || errno != EAGAIN) {
        drop(c, size == 0 ? 0 : errno);
    }
}

/* Waits for input or the node's deadline. It reads before the timers run, so that an answer that has arrived is not taken for silence. */
static void turn()
{
    uint32_t polled[CONNECTIONS_MAX]; /* a slot may get another stream before it is served */
    struct pollfd fds[CONNECTIONS_MAX + 2] = {[CONNECTIONS_MAX] = {.fd = udp, .events = POLLIN}, {.fd = listener, .events = POLLIN}};
    for (int i = 0; i < CONNECTIONS_MAX; i++) {
        struct connection *c = &connections[i];
        if (c->close_at != 0 && (c->is_connecting || c->close_at < now())) {
            drop(c, ETIMEDOUT);
        } else if (c->close_at != 0 && c->unsent_size == 0) {
            shutdown(c->fd, SHUT_WR); /* a close with unread input would reset the connection, and might destroy what was sent */
        }
        polled[i] = c->stream;
        fds[i].fd = c->stream != 0 ? c->fd : -1;
        fds[i].events = c->is_connecting || c->unsent_size > 0 ? POLLIN | POLLOUT : POLLIN;
    }

    uint64_t start = now(), deadline = hearsay_next_deadline(node);
    uint64_t wait_ms = deadline > start ? (deadline - start) / 1000 + 1 : 0;
    poll(fds, CONNECTIONS_MAX + 2, wait_ms < 1000 ? (int)wait_ms : 1000);

    for (int i = 0; i < CONNECTIONS_MAX; i++) {
        if (fds[i].revents != 0 && connections[i].stream == polled[i]) {
            serve(&connections[i]);
            carry_out();
        }
    }
    accept_stream();
    receive_packets();
    hearsay_tick(node, now());
    carry_out();
}

static void on_signal(int)
{
    is_asked_to_leave = true;
}

int main(int argc, char **argv)
{
    struct hearsay_options options;
    hearsay_options_lan(&options);
    if (argc < 4 || !parse_key(getenv("CLUSTER_KEY"), &options.keys[0])) {
        die("usage", "CLUSTER_KEY=KEY poll NAME IP[:PORT] SEED..., with a key from `hearsay keygen`");
    }

    options.name = argv[1];
    options.advertise = own = parse_address(argv[2]);
    options.key_count = 1;
    options.cipher = (struct hearsay_cipher){.seal = seal, .open = unseal, .nonce = draw_nonce};
    options.streams_max = CONNECTIONS_MAX / 2;       /* the other slots are for connections that are closing */
    fill_random(&options.seed, sizeof options.seed); /* a clock would be the same on devices that boot together */

    udp = open_socket(SOCK_DGRAM, &own, own.port);
    listener = open_socket(SOCK_STREAM, &own, own.port);
    if (udp < 0 || listener < 0 || listen(listener, 64) != 0) {
        die(argv[2], strerror(errno));
    }

    node = hearsay_create(&options, now(), nullptr);
    if (node == nullptr) {
        die("cannot create the node", hearsay_options_error(&options, (char *)buffer, sizeof buffer));
    }

    seeds = argv + 3;
    hearsay_set_join_interval(node, 5000);
    hearsay_err err = hearsay_add_seeds(node, now(), HEARSAY_SEEDS_REPEATED, argc - 3, false, false, nullptr);

    setvbuf(stdout, nullptr, _IOLBF, 0);
    signal(SIGPIPE, SIG_IGN);
    signal(SIGINT, on_signal);
    signal(SIGTERM, on_signal);
    while (err == HEARSAY_OK) {
        carry_out();
        turn();
        if (is_asked_to_leave && hearsay_get_state(node) != HEARSAY_STATE_LEAVING) {
            err = hearsay_leave(node, now());
        }
    }
    die("the node has stopped", hearsay_last_error(node, err));
}
