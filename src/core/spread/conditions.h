/* SPDX-License-Identifier: MIT
 *
 * Observes what decides how messages travel: the size of the cluster, loss, distance, mass joins and peers such as Serf. The other parts
 * report their evidence here, and route.h draws the conclusions.
 */
#ifndef HEARSAY_SPREAD_CONDITIONS_H
#define HEARSAY_SPREAD_CONDITIONS_H

#include "core/turn/turn.h"

/* Up to this many members, random gossip costs little, so news does not take the rings and mass joins get no special treatment. With a much
 * higher limit, clusters of medium size would send many redundant copies. */
#define CONDITIONS_SMALL_CLUSTER 32

/* Up to this many members, writes go to random members, which reaches everybody. In a larger cluster, random copies often miss a member,
 * which then has to wait for a round. */
#define CONDITIONS_TINY_CLUSTER 4

/* This many joins within a second make a mass join, called a crowd here. With far fewer, ordinary growth would take news off the rings and
 * delay crash detection; with many more, a mass start would flood the cluster with gossip. */
#define CONDITIONS_CROWD_JOINS 24

enum condition {
    WHEN_ALWAYS = 1 << 0,
    WHEN_SMALL = 1 << 1, /* at most CONDITIONS_SMALL_CLUSTER members */

    WHEN_EAGER_OFF = 1 << 2, /* this node's options set this condition and the next two */
    WHEN_RINGS_OFF = 1 << 3,
    WHEN_LOW_RATE = 1 << 4, /* eager_packets_per_second is too low for a flow of events */

    WHEN_LOSSY = 1 << 5,  /* a recent probe lost a datagram */
    WHEN_MISSED = 1 << 6, /* a member had to ask for events lately */
    WHEN_FAR = 1 << 7,    /* some members are far away, and no site tag orders the rings */

    WHEN_OTHER_PROGRAM = 1 << 8,   /* Serf or memberlist has spoken lately; they depend on repeated gossip */
    WHEN_WITHOUT_NUMBERS = 1 << 9, /* this node, or a member that has spoken lately, cannot ask for what it has missed */
    WHEN_WITHOUT_RINGS = 1 << 10,  /* a member that has spoken lately lacks our rings, or orders them otherwise */

    WHEN_CROWD = 1 << 11,      /* many are joining a cluster that is not small */
    WHEN_MASS_START = 1 << 12, /* a crowd joins a large cluster of hearsay nodes, where state syncs cost less than gossip */
    WHEN_LULL = 1 << 13,       /* this node is one of the crowd, and waits for its seed's list: see streams/mass_join.h */

    WHEN_TINY = 1 << 14,          /* at most CONDITIONS_TINY_CLUSTER members */
    WHEN_WITHOUT_FEEDS = 1 << 15, /* a member that holds the store and has spoken lately does not pass bursts on */
    WHEN_RANDOM_HOLDER = 1 << 16, /* WHEN_WITHOUT_FEEDS in a small cluster, where that member gossips all writes at random */

    WHEN_BACKLOG = 1 << 17, /* many claims wait for random gossip, as after a join or a healed partition */

    WHEN_LAST = WHEN_BACKLOG
};

/* What Serf, memberlist or a member with other options can lack: offers of events by id, numbered events, the rings, generations, or the
 * relaying of bursts of writes. wire/ability_bits.h has the matching bits. */
enum peer_lack { LACKS_OFFERS, LACKS_NUMBERS, LACKS_RINGS, LACKS_LIVES, LACKS_FEEDS, PEER_LACKS };

struct conditions {
    uint64_t lacks_until[PEER_LACKS]; /* until then, some member counts as lacking this */
    uint64_t lossy_until, missed_until, lull_until;
    uint64_t counted_since; /* the start of the window in which `joins` are counted */
    uint32_t joins;
    uint64_t crowded_since, calm_at; /* the crowd ends at calm_at, unless more join; 0 = there was none */
    bool has_sites, has_backlog;
};

/* Returns the bits of all conditions that hold now. */
unsigned conditions_present(const struct turn *turn);

/* Does any of these conditions hold? */
bool conditions_hold(const struct turn *turn, unsigned conditions);

/* A ping or an ack of a member has shown these abilities. */
void conditions_on_abilities(struct turn *turn, uint32_t abilities);
/* A pass over all members has shown whether one of them announces no generation (lives.h). The result holds until this time. */
void conditions_on_census(struct turn *turn, bool lacks_life, uint64_t until);
/* A datagram to or from a living member was lost. */
void conditions_on_loss(struct turn *turn);
/* A member has asked for events that it missed. */
void conditions_on_missed(struct turn *turn);
/* So many claims and intents did not fit into the last packet. */
void conditions_on_queue(struct turn *turn, uint32_t waiting);
/* A member has joined. */
void conditions_on_join(struct turn *turn);
/* Sets the end of this node's quiet period (streams/mass_join.h). */
void conditions_keep_lull(struct turn *turn, uint64_t until);

static inline bool conditions_peer_lacks(const struct turn *turn, enum peer_lack lack)
{
    return turn->now < turn->conditions->lacks_until[lack];
}

#endif
