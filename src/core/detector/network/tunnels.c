/* SPDX-License-Identifier: MIT
 *
 * Opens, accepts and closes tunnels, and copies datagrams into them, so that gossip still reaches members where UDP is blocked. The
 * tunnels form a list in the order of their last use.
 */
#include "core/detector/network/tunnels.h"

#include "core/membership/abilities.h"
#include "core/spread/links.h"
#include "core/wire/packet.h"
#include "core/wire/tunnel_message.h"
#include "core/detector/detector.h"

/* This much may wait for a tunnel's connection. Further datagrams get no copy in the tunnel, and leave only over UDP. A much smaller queue
 * would lose the copies of a burst, and a much larger one would hold stale ones for a stalled tunnel. */
#define TUNNEL_QUEUE_BYTES 16384

/* A member that does not support tunnels is asked again after this long. Much sooner would waste connections on it, and much later would be
 * slow to notice its upgrade. */
#define TUNNEL_UNABLE_US 30000000u

/* A tunnel that ends sooner than this was refused, and is not opened again in this probe interval. With much less, every datagram could
 * dial a member that refuses. */
#define TUNNEL_YOUNG_US 200000u

/* ASKING: a TCP ping finds out whether the member accepts tunnels. RESTING: there is no connection, and the entry delays the next
 * attempt. */
enum tunnel_stage { TUNNEL_ASKING, TUNNEL_CONNECTING, TUNNEL_OPEN, TUNNEL_RESTING };

struct tunnel {
    struct tunnel *next;
    struct hearsay_address address;
    enum tunnel_stage stage;
    uint32_t slot, stream;    /* stream 0 = none */
    uint64_t began_at, until; /* until: when the stage ends; TUNNEL_OPEN has no end */
    struct buffer message;    /* the datagrams that wait for the connection */
    bool is_inbound;
};

/* ---- the list ---- */

void tunnels_deinit(struct tunnels *all, const struct hearsay_allocator *memory)
{
    for (struct tunnel *t = all->first, *next; t != NULL; t = next) {
        next = t->next;
        buffer_deinit(&t->message);
        memory_free(memory, t);
    }
}

static void tunnel_remove(struct tunnels *all, struct turn *turn, struct tunnel **at)
{
    struct tunnel *t = *at;
    if (t->stream != 0) {
        links_close(turn, t->stream);
    }

    *at = t->next;
    all->count--;
    buffer_deinit(&t->message);
    memory_free(turn->memory, t);
}

/* Finds a tunnel by address or, without one, by stream, and moves it to the front. */
static struct tunnel *tunnel_use(struct tunnels *all, const struct hearsay_address *address, uint32_t stream)
{
    for (struct tunnel **at = &all->first; *at != NULL; at = &(*at)->next) {
        struct tunnel *t = *at;
        if (address != NULL ? address_same_place(&t->address, address) : t->stream == stream) {
            *at = t->next;
            t->next = all->first;
            return all->first = t;
        }
    }
    return NULL;
}

/* Adds a tunnel. If tunnels have five eighths of streams_max, it closes the least recently used. Joins, syncs and repairs need the rest. */
static struct tunnel *tunnel_add(struct detector *d, struct turn *turn, uint32_t slot)
{
    struct tunnels *all = &d->tunnels;
    if (all->count >= turn->options->streams_max * 5 / 8) {
        struct tunnel **last = &all->first;
        while ((*last)->next != NULL) {
            last = &(*last)->next;
        }
        tunnel_remove(all, turn, last);
    }

    struct tunnel *t = memory_zeros(turn->memory, sizeof *t);
    if (t == NULL) {
        turn->counters->drop_no_memory++;
        return NULL;
    }

    *t = (struct tunnel){.next = all->first, .address = *members_address(d->members, slot), .slot = slot, .began_at = turn->now};
    buffer_init(&t->message, turn->memory);
    all->count++;
    return all->first = t;
}

static bool lives_at(const struct members *m, uint32_t slot, const struct hearsay_address *address)
{
    return slot != m->self && members_at(m, slot)->identity != NULL && address_same_place(members_address(m, slot), address);
}

/* ---- sending ---- */

static void tunnel_rest(struct tunnel *t, uint64_t until)
{
    t->stage = TUNNEL_RESTING;
    t->stream = 0;
    t->until = until;
    buffer_deinit(&t->message);
}

static void tunnel_connect(struct detector *d, struct turn *turn, struct tunnel *t)
{
    const struct member *member = members_at(d->members, t->slot);
    t->until = turn->now + 2 * round_trips_timeout_us(d, turn, t->slot);

    if (member->can_tunnel) {
        t->stage = TUNNEL_CONNECTING;
        t->stream = links_open(turn, MESSAGE_TUNNEL, member->identity);
    } else {
        t->stage = TUNNEL_ASKING;
        survey_connect(d, turn, t->slot, t->until);
    }
}

/* Returns the member at this address if it needs a tunnel. Several members may have had the address, and a living one is preferred. */
static uint32_t member_in_need(const struct detector *d, const struct hearsay_address *address)
{
    const struct members *m = d->members;
    bool is_anybody = d->surveys.has_no_udp;
    if (!is_anybody && !d->paths.may_need_tunnel) {
        return MEMBERS_NONE;
    }

    uint32_t found = MEMBERS_NONE, count = is_anybody ? m->used : d->paths.count;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t slot = is_anybody ? i : d->paths.list[i].slot;
        if ((is_anybody || d->paths.list[i].survey.needs_tunnel) && lives_at(m, slot, address)) {
            found = slot;
            if (members_is_living(m, slot)) {
                break;
            }
        }
    }
    return found;
}

static struct tunnel *tunnel_to(struct detector *d, struct turn *turn, const struct hearsay_address *address)
{
    struct tunnel *t = tunnel_use(&d->tunnels, address, 0);
    if (t != NULL) {
        return t;
    }

    uint32_t slot = member_in_need(d, address);
    if (slot == MEMBERS_NONE) {
        return NULL;
    }

    t = tunnel_add(d, turn, slot);
    if (t != NULL) {
        tunnel_connect(d, turn, t);
    }
    return t;
}

static void tunnel_flush(struct turn *turn, struct tunnel *t)
{
    if (t->stage != TUNNEL_OPEN) {
        return;
    }

    if (t->message.size > 0 && links_have_room(turn, t->stream)) {
        links_send(turn, t->stream, buffer_bytes(&t->message));
    }
    buffer_deinit(&t->message);
}

static void copy_packet(void *context, struct turn *turn, const struct hearsay_address *to, const struct hearsay_bytes *parts,
                        unsigned count)
{
    struct tunnel *t = tunnel_to(context, turn, to);
    struct buffer packet = {.memory = turn->memory};
    if (t == NULL || t->stage == TUNNEL_RESTING || t->message.size > TUNNEL_QUEUE_BYTES) {
        return;
    }

    if (packet_seal(turn->envelope, parts, count, false, turn->scratch, &packet) &&
        tunnel_message_add(&t->message, buffer_bytes(&packet))) {
        turn->counters->packets_tunnelled++;
        tunnel_flush(turn, t);
    }
    buffer_deinit(&packet);
}

void tunnels_keep_warm(struct detector *d, struct turn *turn, uint32_t slot)
{
    /* Any datagram opens the tunnel, through copy_packet. */
    if (!abilities_is_go(members_at(d->members, slot))) {
        (void)ping_table_send(d, turn, PING_PATH, slot, 0);
    }
}

void tunnels_on_tcp_ack(struct detector *d, struct turn *turn, uint32_t slot)
{
    struct tunnel *t = tunnel_use(&d->tunnels, members_address(d->members, slot), 0);
    if (t == NULL || t->slot != slot || t->stream != 0) {
        return;
    }

    if (members_at(d->members, slot)->can_tunnel) {
        tunnel_connect(d, turn, t);
    } else {
        tunnel_rest(t, turn->now + TUNNEL_UNABLE_US);
    }
}

/* ---- what the links report ---- */

static void on_tunnel_connected(void *context, struct turn *turn, uint32_t stream)
{
    struct detector *d = context;
    const struct members *m = d->members;
    struct tunnel *t = tunnel_use(&d->tunnels, NULL, stream);
    uint8_t bytes[TUNNEL_HELLO_BYTES];
    if (t != NULL && lives_at(m, t->slot, &t->address)) {
        struct tunnel_hello hello = {pool_name(members_at(m, m->self)->identity), pool_name(members_at(m, t->slot)->identity)};
        links_send(turn, stream, tunnel_message_write_hello(&hello, bytes));
        t->stage = TUNNEL_OPEN;
        tunnel_flush(turn, t);
    }
}

/* Only a member gets a tunnel, and only from its own host. */
static struct tunnel *tunnel_accept(struct detector *d, struct turn *turn, const struct hearsay_address *from, struct hearsay_bytes message)
{
    struct members *m = d->members;
    struct tunnel_hello hello;
    bool is_for_us = tunnel_message_read_hello(message, &hello) && members_find(m, hello.to) == m->self;
    uint32_t slot = is_for_us ? members_find(m, hello.from) : MEMBERS_NONE;
    if (slot == MEMBERS_NONE || slot == m->self || !address_same_host(members_address(m, slot), from)) {
        turn->counters->drop_not_for_us++;
        return NULL;
    }

    abilities_set_tunnel(m, slot, true);
    troubles_on_tcp_ping(&d->troubles, slot);
    survey_begin(d, turn, slot);
    return tunnel_add(d, turn, slot);
}

static bool on_tunnel_frame(void *context, struct turn *turn, uint32_t stream, const struct identity **who,
                            const struct hearsay_address *from, struct hearsay_bytes message)
{
    struct detector *d = context;
    struct tunnel *t = tunnel_use(&d->tunnels, NULL, stream);
    if (t == NULL) {
        t = tunnel_accept(d, turn, from, message);
        if (t != NULL) {
            t->stage = TUNNEL_OPEN;
            t->stream = stream;
            t->is_inbound = true;
            *who = pool_hold(members_at(d->members, t->slot)->identity);
        }
        return t != NULL;
    }

    struct hearsay_address sender = t->address; /* a copy, since handling a packet may close this tunnel */
    struct reader r = tunnel_message_open(message);
    struct hearsay_bytes packet;
    while (tunnel_message_next(&r, &packet)) {
        d->receive(d->context, turn, &sender, packet);
    }

    if (r.is_bad) {
        turn->counters->drop_malformed++;
    }
    return !r.is_bad;
}

static void on_tunnel_closed(void *context, struct turn *turn, uint32_t stream)
{
    struct tunnels *all = &((struct detector *)context)->tunnels;
    struct tunnel *t = tunnel_use(all, NULL, stream);
    if (t != NULL) {
        tunnel_rest(t, turn->now);
        if (t->is_inbound || turn->now - t->began_at > TUNNEL_YOUNG_US) {
            tunnel_remove(all, turn, &all->first);
        }
    }
}

void tunnels_init(struct detector *d, struct turn *turn)
{
    if ((abilities_own(turn) & HEARSAY_CAN_TUNNEL) != 0) {
        links_listen(turn, &(struct link_listener){.type = MESSAGE_TUNNEL,
                                                   .context = d,
                                                   .on_connected = on_tunnel_connected,
                                                   .on_frame = on_tunnel_frame,
                                                   .on_closed = on_tunnel_closed});
        turn->copy_packet = copy_packet;
        turn->copier = d;
    }
}

/* ---- closing ---- */

void tunnels_reset(struct detector *d, struct turn *turn, uint32_t slot)
{
    for (struct tunnel **at = &d->tunnels.first; *at != NULL;) {
        if ((*at)->slot == slot && (*at)->stage == TUNNEL_OPEN) {
            tunnel_remove(&d->tunnels, turn, at);
        } else {
            at = &(*at)->next;
        }
    }
}

void tunnels_on_round(struct detector *d, struct turn *turn)
{
    for (struct tunnel **at = &d->tunnels.first; *at != NULL;) {
        const struct tunnel *t = *at;
        bool is_needed = lives_at(d->members, t->slot, &t->address) && (t->is_inbound || survey_needs_tunnel(d, t->slot));
        bool has_timed_out = t->stage != TUNNEL_OPEN && t->until <= turn->now;
        if (!is_needed || has_timed_out) {
            tunnel_remove(&d->tunnels, turn, at);
        } else {
            at = &(*at)->next;
        }
    }
}
