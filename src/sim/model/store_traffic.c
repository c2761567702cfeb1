/* SPDX-License-Identifier: MIT
 *
 * See store_traffic.h. A call is one meeting of a round. An entry is hot while gossip spreads it.
 */
#include "sim/model/store_traffic.h"

#include "sim/world/cipher.h"
#include "sim/world/warm.h"

/* Sizes in bytes. */
enum {
    HEAD = 14 + 3, /* of a message, and of its list */
    CHECKSUM = 5,
    ENCRYPTION = 29,
    BEACON = 15,
    RIDER = 36, /* a beacon on a ping */
    ID = 8,
    ROW = 12,
    ENTRY = 20, /* without key and value */
    OFFER = 32,
    FETCH = 700, /* a connection for one value */
    STANDING = 70,
    ROOM = 1350 /* for entries in one datagram */
};

/* The core's limits. */
enum { IDS_MAX = 150, PACKETS_MAX = 16, ROWS_MAX = 60, ROWS_EVERY = 8, STANDING_EVERY = 64, HOT_MAX = 8192, EAGER_PER_SECOND = 2000 };

#define SITE_REPEATS 0.15 /* share of the repeats between sites that each node sees again */
#define SAMPLE_NODES 32
#define SAMPLE_SETTLE_US 30000000u
#define SAMPLE_US 60000000u

struct prices {
    double packet, entry; /* bytes */
    double gap_s;         /* between two calls */
    double opening;       /* bytes of a call without entries and ids */
    double arrives;       /* share of the packets */
};

bool store_traffic_is_fetched(const struct spread_need *need)
{
    return need->rumor_bytes + ENTRY > ROOM;
}

/* Share of the calls that carry something, if they carry so many on average. Writes come neither like clockwork nor wholly at random. */
static double busy_share(double load)
{
    return load / sqrt(1 + load * load);
}

/* Datagrams per call for so many entries on average. */
static double packets_for(const struct prices *p, double entries)
{
    double fit = floor(ROOM / p->entry);
    return fmax(busy_share(entries), entries / fit + (entries > fit ? (1 - 1 / fit) / 2 : 0));
}

/* Each call carries all hot entries. An entry cools with the first round that begins after its last copy. */
static struct store_traffic push(const struct prices *p, const struct spread_advice *a, double rate)
{
    double hot = rate * (a->copies + (a->fanout - 1) / 2.0) * p->gap_s, packets = packets_for(p, hot);
    double call = busy_share(hot) * p->opening + packets * p->packet + hot * p->entry;
    return (struct store_traffic){call / p->gap_s + (1 - busy_share(hot)) * RIDER, 0, packets > PACKETS_MAX * 0.8 || hot > HOT_MAX};
}

/* An entry is hot for a number of rounds, and until its epoch is sealed. */
static double hot_seconds(const struct spread_need *need, const struct spread_advice *a)
{
    double interval_s = a->interval_ms / 1000, n = need->nodes, rounds = 24 - 3 * a->fanout;
    double sealed_s = fmax(floor(log(n) / log(a->fanout + 1) + log(n) / a->fanout + 3) * interval_s, 2) + 0.5;
    return fmax((rounds - 0.5) * interval_s, sealed_s - (a->is_eager ? 0 : a->periods * interval_s / 3));
}

/* Each call lists the ids of the hot entries, and the answer has all hot entries that the list lacks. So an entry comes again if the list
 * is full, if it has cooled here but not there, and while its first copy is on the way. */
static struct store_traffic pull(const struct spread_need *need, const struct prices *p, const struct spread_advice *a, double rate)
{
    double hot = rate * hot_seconds(need, a), fresh = rate * p->gap_s, both = a->mode == SPREAD_PUSH_PULL;
    double on_the_way = 2 * spread_need_latency_ms(need) / 1000 / p->gap_s;
    double copies = a->is_eager ? (spread_need_has_rings(need) ? 0.3 * a->fanout : 0.2)
                                : 1 / p->arrives + (both > 0 ? 0.6 : 0.9) + on_the_way * (both > 0 ? 1 : 0.7);
    double entries = fmin(fresh * copies + fmax(hot - IDS_MAX, 0) * p->arrives, PACKETS_MAX * floor(ROOM / p->entry));
    double packets = packets_for(p, entries);
    bool is_carrier = !a->is_eager || !spread_need_has_rings(need);
    double wishes = both * !a->is_eager * busy_share(fresh / 2); /* and the entries that are wished for travel in a packet of their own */
    double call =
        p->packet + p->opening + fmin(hot, IDS_MAX) * ID + (packets + wishes) * p->packet + entries * p->entry + both * fresh * ID / 2;
    return (struct store_traffic){call / p->gap_s + (1 - busy_share(hot)) * RIDER, 0,
                                  (is_carrier && packets > PACKETS_MAX * 0.8) || hot > HOT_MAX};
}

struct store_traffic store_traffic_of(const struct spread_need *need, const struct spread_advice *a, double rate)
{
    bool is_fetched = store_traffic_is_fetched(need);
    struct prices p = {.packet = SITES_UDP_HEADER + (need->is_encrypted ? ENCRYPTION : CHECKSUM) + HEAD,
                       .entry = is_fetched ? OFFER : ENTRY + need->rumor_bytes,
                       .gap_s = a->interval_ms / 1000 / a->fanout,
                       .opening = BEACON + fmin(need->nodes, ROWS_MAX) * ROW / ROWS_EVERY,
                       .arrives = 1 - spread_need_loss(need)};
    struct store_traffic traffic = a->mode == SPREAD_PUSH ? push(&p, a, rate) : pull(need, &p, a, rate);
    traffic.bytes_per_s += 2 * (p.packet + STANDING) * 1000 / a->interval_ms / STANDING_EVERY;
    double copy = rate * (p.packet + p.entry), copies = fmin(a->random_copies, need->nodes - 2 + 1.0 / need->nodes);
    double ring_copies = a->is_eager && spread_need_has_rings(need) ? SPREAD_RINGS : 0;
    double crossing = spread_need_crossing(need, SPREAD_GOSSIP_BUDGET);
    double fetches = is_fetched ? rate * (FETCH + need->rumor_bytes * 1.055) : 0;
    traffic.bytes_per_s += copies * copy;
    traffic.is_overloaded |= rate * (copies + ring_copies) > EAGER_PER_SECOND;
    if (need->sites > 1) {
        /* A site that hears late cools late, and repeats its entries to the others meanwhile. Each ring enters each site once. A site
         * fetches a large value from outside two or three times. */
        double repeats = a->is_eager || a->mode == SPREAD_PUSH ? 0 : fmax(-log(2 * crossing), 0);
        traffic.site_bytes_per_s = traffic.bytes_per_s * need->nodes * crossing + (need->sites - 1) * need->sites * repeats * copy +
                                   ring_copies * need->sites * copy +
                                   fmin((ring_copies > 0 ? 2 : 3) * (need->sites - 1), need->nodes - 1) * fetches;
        traffic.bytes_per_s += SITE_REPEATS * repeats * rate * p.entry;
    }
    traffic.bytes_per_s += ring_copies * copy + fetches * (need->nodes - 1) / need->nodes;
    return traffic;
}

double store_traffic_of_membership(const struct spread_need *need)
{
    struct cluster_options options = {.world = world_options_quiet(need->seed)};
    uint32_t count = need->nodes < SAMPLE_NODES ? need->nodes : SAMPLE_NODES;
    uint64_t nonces = 0;
    hearsay_options_lan(&options.node);
    options.node.cipher = cipher_toy(&nonces);
    options.node.keys[0].size = 16;
    options.node.key_count = need->is_encrypted;
    options.world.link.loss = spread_need_loss(need);
    struct cluster *cluster = cluster_create(&options);
    struct world *world = cluster->world;
    (void)warm_start(cluster, count);
    world_run(world, world->now + SAMPLE_SETTLE_US);
    uint64_t before = world->wire_bytes[0][0];
    world_run(world, world->now + SAMPLE_US);
    double bytes = (double)(world->wire_bytes[0][0] - before);
    cluster_destroy(cluster);
    return bytes / count / (SAMPLE_US / 1e6);
}
