/* SPDX-License-Identifier: MIT
 *
 * The network of a crowd. It loses nothing. Between stand-ins, each datagram or piece of a stream is a job on the agenda. For real
 * processes, one UDP socket and one listener serve all addresses of 127.64.0.0/16.
 */
#include "crowd.h"

#include <err.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <unistd.h>

#define PORT 7947
#define HOSTS_PER_NET 250
#define OUTSIDE UINT32_MAX
#define DATAGRAM_LEAST_US 100
#define DATAGRAM_MOST_US 400
#define STREAM_US 250
#define HEADER_BYTES 28
#define READ_BYTES 65536
#define EVENTS_AT_ONCE 256
#define NO_BYTES bytes_of(NULL, 0)

/* One end of a connection. The other is a socket, or the end `peer_end` of the stand-in `peer`. */
struct end {
    struct end *next;
    uint32_t member, serial;
    uint32_t stream; /* 0: the node has closed it, and only `unsent` is left */
    uint32_t peer, peer_end;
    int fd;
    bool is_connecting;
    struct buffer unsent;
};

union packet_info {
    struct cmsghdr header;
    char room[CMSG_SPACE(sizeof(struct in_pktinfo))];
};

static int datagrams, listener, poller;

/* ---- addresses ---- */

struct hearsay_address wires_address_of(uint32_t member)
{
    uint8_t net = (uint8_t)(member / HOSTS_PER_NET), host = (uint8_t)(member % HOSTS_PER_NET + 1);
    return (struct hearsay_address){.bytes = {127, 64, net, host}, .port = PORT, .size = 4};
}

static uint32_t member_at(const void *ip)
{
    const uint8_t *bytes = ip;
    uint32_t member = bytes[2] * HOSTS_PER_NET + bytes[3] - 1U;
    return bytes[0] == 127 && bytes[1] == 64 && member < crowd.size ? member : OUTSIDE;
}

static struct sockaddr_in socket_address(struct hearsay_address address)
{
    struct sockaddr_in result = {.sin_family = AF_INET, .sin_port = htons(address.port)};
    memcpy(&result.sin_addr, address.bytes, 4);
    return result;
}

static struct hearsay_address node_address(struct sockaddr_in address)
{
    struct hearsay_address result = {.port = ntohs(address.sin_port), .size = 4};
    memcpy(result.bytes, &address.sin_addr, 4);
    return result;
}

/* ---- datagrams ---- */

static void deliver_datagram(const struct job *job)
{
    hearsay_receive_packet(crowd.members[job->member].node, crowd.now, &job->address, job->bytes, job->size);
}

static void send_datagram_out(const struct job *job)
{
    struct in_pktinfo source = {.ipi_spec_dst = socket_address(wires_address_of(job->member)).sin_addr};
    union packet_info info = {.header = {.cmsg_len = CMSG_LEN(sizeof source), .cmsg_level = IPPROTO_IP, .cmsg_type = IP_PKTINFO}};
    memcpy(CMSG_DATA(&info.header), &source, sizeof source);

    struct sockaddr_in to = socket_address(job->address);
    struct iovec data = {(void *)(uintptr_t)job->bytes, job->size};
    (void)sendmsg(datagrams, &(struct msghdr){&to, sizeof to, &data, 1, &info, sizeof info, 0}, 0);
    crowd.has_sent_out = true;
}

static void send_datagram(uint32_t member, struct hearsay_address to, struct hearsay_bytes bytes)
{
    uint32_t receiver = member_at(to.bytes);
    uint64_t delay_us = crowd.members[member].delay_us + crowd_draw(DATAGRAM_LEAST_US, DATAGRAM_MOST_US);
    if (receiver == OUTSIDE) {
        agenda_add(delay_us, &(struct job){.run = send_datagram_out, .member = member, .address = to}, bytes);
    } else {
        agenda_add(delay_us, &(struct job){.run = deliver_datagram, .member = receiver, .address = wires_address_of(member)}, bytes);
    }
}

static bool receive_datagram(void)
{
    static uint8_t room[READ_BYTES];
    union packet_info info;
    struct sockaddr_in from;
    struct iovec data = {room, sizeof room};
    ssize_t size = recvmsg(datagrams, &(struct msghdr){&from, sizeof from, &data, 1, &info, sizeof info, 0}, 0);
    if (size < 0) {
        return false;
    }

    struct in_pktinfo target;
    memcpy(&target, CMSG_DATA(&info.header), sizeof target);
    struct job job = {.run = deliver_datagram, .member = member_at(&target.ipi_addr), .address = node_address(from)};
    if (job.member != OUTSIDE) {
        agenda_add(crowd_draw(DATAGRAM_LEAST_US, DATAGRAM_MOST_US), &job, bytes_of(room, (size_t)size));
    }
    return true;
}

/* ---- the ends of connections ---- */

static uint64_t handle_of(const struct end *end)
{
    return (uint64_t)end->member << 32 | end->serial;
}

static struct end *add_end(uint32_t member, uint32_t stream, int fd)
{
    static uint32_t serial;
    struct end *end = must(calloc(1, sizeof *end));
    *end = (struct end){.next = crowd.members[member].ends, .member = member, .serial = ++serial, .stream = stream, .fd = fd};
    end->unsent.memory = &memory_system;
    crowd.members[member].ends = end;

    if (fd >= 0) {
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
        epoll_ctl(poller, EPOLL_CTL_ADD, fd, &(struct epoll_event){EPOLLIN | EPOLLOUT | EPOLLET, {.u64 = handle_of(end)}});
    }
    return end;
}

static void remove_end(struct end *end)
{
    struct end **link = &crowd.members[end->member].ends;
    while (*link != end) {
        link = &(*link)->next;
    }
    *link = end->next;

    if (end->fd >= 0) {
        close(end->fd);
    }
    buffer_deinit(&end->unsent);
    free(end);
}

static struct end *find_end(uint32_t member, uint32_t serial)
{
    struct end *end = crowd.members[member].ends;
    while (end != NULL && end->serial != serial) {
        end = end->next;
    }
    return end;
}

static struct end *find_stream(uint32_t member, uint32_t stream)
{
    struct end *end = crowd.members[member].ends;
    while (end != NULL && end->stream != stream) {
        end = end->next;
    }
    return end;
}

/* Frees the end if it is closed and has nothing more to send. */
static void flush_socket(struct end *end)
{
    ssize_t sent = end->unsent.size == 0 ? 0 : send(end->fd, end->unsent.data, end->unsent.size, MSG_NOSIGNAL);
    bool is_broken = sent < 0 && errno != EAGAIN;
    if (sent > 0) {
        end->unsent.size -= (size_t)sent;
        memmove(end->unsent.data, end->unsent.data + sent, end->unsent.size);
    }

    crowd.has_sent_out = true;
    if (end->stream == 0 && (end->unsent.size == 0 || is_broken)) {
        remove_end(end);
    }
}

/* ---- streams ---- */

enum happening { CONNECTED, DATA, ENDED, REFUSED, RESET };

static void close_end(struct end *end);

static void deliver_happening(const struct job *job)
{
    static const enum hearsay_close reasons[] = {[ENDED] = HEARSAY_CLOSE_END, HEARSAY_CLOSE_REFUSED, HEARSAY_CLOSE_RESET};
    struct hearsay_node *node = crowd.members[job->member].node;
    struct end *end = find_end(job->member, job->end);
    if (end == NULL || end->stream == 0) {
        return;
    }

    if (job->number == CONNECTED) {
        hearsay_stream_connected(node, crowd.now, end->stream);
    } else if (job->number == DATA) {
        hearsay_receive_stream(node, crowd.now, end->stream, job->bytes, job->size);
    } else {
        hearsay_stream_closed(node, crowd.now, end->stream, reasons[job->number]);
        close_end(end);
    }
}

static void tell_end(uint32_t member, uint32_t serial, enum happening happening, struct hearsay_bytes bytes)
{
    agenda_add(STREAM_US, &(struct job){.run = deliver_happening, .member = member, .end = serial, .number = happening}, bytes);
}

static void close_end(struct end *end)
{
    end->stream = 0;
    if (end->fd >= 0) {
        flush_socket(end);
        return;
    }

    tell_end(end->peer, end->peer_end, ENDED, NO_BYTES);
    remove_end(end);
}

static void send_on_stream(struct end *end, struct hearsay_bytes bytes)
{
    if (end->fd < 0) {
        tell_end(end->peer, end->peer_end, DATA, bytes);
    } else if (buffer_append(&end->unsent, bytes.data, bytes.size)) {
        flush_socket(end);
    } else {
        errx(1, "out of memory");
    }
}

/* The job's number is the handle of the caller's end. */
static void accept_stand_in(const struct job *job)
{
    struct end *caller = find_end((uint32_t)(job->number >> 32), (uint32_t)job->number);
    if (caller == NULL) {
        return;
    }

    struct hearsay_address from = wires_address_of(caller->member);
    uint32_t stream = hearsay_stream_accepted(crowd.members[job->member].node, crowd.now, &from);
    tell_end(caller->member, caller->serial, CONNECTED, NO_BYTES);
    if (stream == 0) {
        tell_end(caller->member, caller->serial, ENDED, NO_BYTES);
        return;
    }

    struct end *end = add_end(job->member, stream, -1);
    end->peer = caller->member;
    end->peer_end = caller->serial;
    caller->peer = end->member;
    caller->peer_end = end->serial;
}

static void dial(uint32_t member, uint32_t stream, struct hearsay_address to)
{
    uint32_t callee = member_at(to.bytes);
    if (callee != OUTSIDE) {
        uint64_t caller = handle_of(add_end(member, stream, -1));
        agenda_add(STREAM_US, &(struct job){.run = accept_stand_in, .member = callee, .number = caller}, NO_BYTES);
        return;
    }

    struct sockaddr_in here = socket_address(wires_address_of(member)), there = socket_address(to);
    here.sin_port = 0;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&here, sizeof here) != 0) {
        err(1, "cannot open a connection");
    }

    (void)!connect(fd, (struct sockaddr *)&there, sizeof there);
    add_end(member, stream, fd)->is_connecting = true;
    crowd.has_sent_out = true;
}

static bool accept_outsider(void)
{
    struct sockaddr_in from = {0}, to = {0};
    int fd = accept4(listener, (struct sockaddr *)&from, &(socklen_t){sizeof from}, SOCK_NONBLOCK);
    if (fd < 0) {
        return false;
    }

    getsockname(fd, (struct sockaddr *)&to, &(socklen_t){sizeof to});
    struct hearsay_address caller = node_address(from);
    uint32_t member = member_at(&to.sin_addr), stream = 0;
    if (member != OUTSIDE && !crowd.members[member].is_down) {
        stream = hearsay_stream_accepted(crowd.members[member].node, crowd.now, &caller);
    }

    if (stream == 0) {
        close(fd);
    } else {
        (void)add_end(member, stream, fd);
        stand_in_drain(member);
    }
    return true;
}

static void serve_socket(struct end *end)
{
    static uint8_t room[READ_BYTES];
    if (end->is_connecting) {
        int error = 0;
        getsockopt(end->fd, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
        tell_end(end->member, end->serial, error == 0 ? CONNECTED : error == ECONNREFUSED ? REFUSED : RESET, NO_BYTES);
        end->is_connecting = false;
    }

    ssize_t size;
    while ((size = recv(end->fd, room, sizeof room, 0)) > 0) {
        tell_end(end->member, end->serial, DATA, bytes_of(room, (size_t)size));
    }
    if (size == 0 || errno != EAGAIN) {
        tell_end(end->member, end->serial, size == 0 ? ENDED : RESET, NO_BYTES);
    }

    flush_socket(end);
}

/* ---- all of it ---- */

void wires_send(uint32_t member, const struct hearsay_output *output)
{
    if (output->type == HEARSAY_SEND_PACKET) {
        crowd.sent_bytes += output->bytes.size + HEADER_BYTES;
        send_datagram(member, output->address, output->bytes);
        return;
    }
    if (output->type == HEARSAY_OPEN_STREAM) {
        dial(member, output->stream, output->address);
        return;
    }

    struct end *end = find_stream(member, output->stream);
    if (end != NULL && output->type == HEARSAY_SEND_STREAM) {
        crowd.sent_bytes += output->bytes.size;
        send_on_stream(end, output->bytes);
    } else if (end != NULL && output->type == HEARSAY_CLOSE_STREAM) {
        close_end(end);
    }
}

void wires_receive(void)
{
    struct epoll_event events[EVENTS_AT_ONCE];
    for (int count = EVENTS_AT_ONCE; count == EVENTS_AT_ONCE;) {
        count = epoll_wait(poller, events, EVENTS_AT_ONCE, 0);
        for (int i = 0; i < count; i++) {
            uint64_t handle = events[i].data.u64;
            struct end *end = find_end((uint32_t)(handle >> 32), (uint32_t)handle);
            if (end != NULL) {
                serve_socket(end);
            }
            while (handle == 0 && (receive_datagram() || accept_outsider())) {
            }
        }
    }
}

/* Its handle is 0, which no end has. */
static int open_shared_socket(int type)
{
    struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    int fd = socket(AF_INET, type | SOCK_NONBLOCK, 0);
    bool is_open = fd >= 0 && setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, "lo", sizeof "lo") == 0 &&
                   setsockopt(fd, IPPROTO_IP, IP_PKTINFO, &(int){1}, sizeof(int)) == 0 &&
                   bind(fd, (struct sockaddr *)&any, sizeof any) == 0 && (type == SOCK_DGRAM || listen(fd, SOMAXCONN) == 0);
    if (!is_open) {
        err(1, "cannot listen on port %d of loopback", PORT);
    }

    epoll_ctl(poller, EPOLL_CTL_ADD, fd, &(struct epoll_event){EPOLLIN, {.u64 = 0}});
    return fd;
}

void wires_open(void)
{
    poller = epoll_create1(0);
    datagrams = open_shared_socket(SOCK_DGRAM);
    listener = open_shared_socket(SOCK_STREAM);
    setsockopt(datagrams, SOL_SOCKET, SO_RCVBUF, &(int){4 << 20}, sizeof(int));
}
