/* SPDX-License-Identifier: MIT
 *
 * Tests paths with padded pings and lowers the packet size, because a path that drops large packets passes probes but loses gossip and
 * streams. One test runs at a time, and the probe round drives it.
 */
#include "core/detector/network/packet_size.h"

#include "core/spread/rumors.h"
#include "core/detector/detector.h"
#include "core/spread/packing.h"

/* A test has up to TEST_ROUNDS rounds, and each but the first sends PAIRS large and small pings. A path with 20 % loss drops all the large
 * ones once in 500,000 tests; with fewer, plain loss would pass for a size limit. */
#define PAIRS 4
#define TEST_ROUNDS 4

/* A node that has lowered its packet size tries the full size again this often. Much more often would waste padded pings, and much less
 * often would keep packets small long after the path is mended. */
#define RETRY_US 60000000u

/* A tested path is not tested again for up to this long. With much less, a busy node would send padded pings all the time; with much more,
 * it would notice a new size limit late. */
#define KNOWN_US 20000000u

/* The sizes of UDP payloads that we try, largest first. The first fills an Ethernet frame over IPv6, so it also tests whether full TCP
 * segments pass. */
static const uint16_t sizes[] = {1452, 1400, 1200, 1000, 548};
#define SIZES (sizeof sizes / sizeof sizes[0])

uint32_t packet_size_limit(const struct packet_size *p)
{
    return p->limit == 0 ? 0 : sizes[p->limit];
}

/* Sends a ping that is padded to the tested size. Decoders ignore the padding. It is random, so that compression cannot shrink it. */
static void send_large(struct detector *d, struct turn *turn, struct packet_size *p)
{
    uint8_t bytes[1500];
    const struct identity *to = members_at(d->members, p->slot)->identity;
    struct message m = ping_table_message(d->members, turn, pool_name(to), ping_table_add(&d->pings, turn, PING_LARGE, p->slot));
    size_t spare_header = p->size == 0 && address_normal(&to->address).size == 4 ? 20u : 0u; /* IPv4's header is shorter */
    size_t whole = sizes[p->size] + spare_header - envelope_overhead(turn->envelope);
    m.ping.abilities |= SURVEY_UDP_ONLY;

    size_t size = message_bytes(&m, bytes).size;
    for (; size < whole; size += 8) {
        bytes_put_u64(bytes + size, rng_next(turn->rng));
    }

    packing_send_datagram(turn, &to->address, &(struct hearsay_bytes){bytes, size < whole + 8 ? whole : size}, 1, false);
}

static void send_round(struct detector *d, struct turn *turn, struct packet_size *p)
{
    if (p->rounds == 0) {
        p->first_sequence = d->pings.next_sequence + 1;
    }

    for (unsigned i = 0; i < (p->rounds == 0 ? 1 : PAIRS); i++) {
        send_large(d, turn, p);
        if (p->rounds > 0) {
            (void)ping_table_send(d, turn, PING_SMALL, p->slot, SURVEY_UDP_ONLY);
        }
    }

    p->rounds++;
    p->due_at = turn->now + round_trips_timeout_us(d, turn, p->slot);
}

static void begin_test(struct detector *d, struct turn *turn, uint32_t slot, uint8_t size)
{
    struct packet_size *p = &d->packet_size;
    p->slot = slot;
    p->size = size;
    p->large = p->small = p->rounds = 0;
    send_round(d, turn, p);
}

void packet_size_on_ack(struct packet_size *p, bool is_large, uint32_t sequence)
{
    bool is_of_this_test = p->rounds > 0 && sequence - p->first_sequence < UINT32_MAX / 2;
    if (!is_of_this_test) {
        return;
    }

    if (is_large) {
        p->large++;
    } else {
        p->small++;
    }
}

static void set_limit(struct packet_size *p, struct turn *turn, uint8_t limit)
{
    uint32_t most = turn->options->packet_bytes_max;
    if (p->limit == 0) {
        p->since = turn->host_now;
    }

    p->limit = limit;
    p->limited_by = p->slot;
    p->retry_at = turn->now + RETRY_US;
    turn->packet_bytes = limit == 0 || most < sizes[limit] ? most : sizes[limit];
}

static void continue_test(struct detector *d, struct turn *turn, struct packet_size *p)
{
    if (p->large == 0 && p->rounds < TEST_ROUNDS) {
        send_round(d, turn, p);
        return;
    }

    p->rounds = 0;
    bool drops_only_large = p->large == 0 && p->small >= (TEST_ROUNDS - 1) * PAIRS * 3 / 4;
    if (p->large > 0 && p->size < p->limit) {
        set_limit(p, turn, p->size);
    } else if (drops_only_large && p->size == p->limit && p->size + 1u < SIZES) {
        set_limit(p, turn, (uint8_t)(p->size + 1));
        begin_test(d, turn, p->slot, p->limit);
    }
}

/* Returns the live member at the address that last got a large packet, or one on the same host. Returns MEMBERS_NONE if that member was
 * tested lately. */
static uint32_t choose_member(struct detector *d, const struct turn *turn, struct packet_size *p)
{
    const struct members *m = d->members;
    uint32_t found = MEMBERS_NONE;

    for (uint32_t i = 0; i < m->listed; i++) {
        const struct hearsay_address *address = members_address(m, m->list[i]);
        bool is_on_host = address_same_host(address, &turn->large_to) && members_is_other_alive(m, m->list[i], NULL);
        if (is_on_host && (found == MEMBERS_NONE || address->port == turn->large_to.port)) {
            found = m->list[i];
        }
    }

    if (found == MEMBERS_NONE || is_among(p->known, p->known_count, found)) {
        return MEMBERS_NONE;
    }
    p->known[p->known_count++] = found;
    return found;
}

static bool wants_new_test(const struct packet_size *p, const struct turn *turn)
{
    bool has_sent_large = turn->large_to.size > 0;
    return has_sent_large && p->known_count < PACKET_SIZE_KNOWN && detection_surveys(turn->options) && !conditions_hold(turn, WHEN_CROWD);
}

void packet_size_on_round(struct detector *d, struct turn *turn)
{
    struct packet_size *p = &d->packet_size;
    if (p->limit > 0 && !members_is_living(d->members, p->limited_by)) {
        set_limit(p, turn, 0);
    }
    if (turn->now >= p->known_until) {
        p->known_count = 0;
        p->known_until = turn->now + KNOWN_US;
    }

    if (p->rounds > 0 && !members_is_living(d->members, p->slot)) {
        p->rounds = 0;
    } else if (p->rounds > 0 && turn->now >= p->due_at) {
        continue_test(d, turn, p);
    } else if (p->rounds == 0 && p->limit > 0 && turn->now >= p->retry_at) {
        p->retry_at = turn->now + RETRY_US;
        begin_test(d, turn, p->limited_by, 0);
    } else if (p->rounds == 0 && wants_new_test(p, turn)) {
        uint32_t slot = choose_member(d, turn, p);
        if (slot != MEMBERS_NONE) {
            begin_test(d, turn, slot, p->limit);
        }
    }

    turn->large_to.size = 0;
}
