/* SPDX-License-Identifier: MIT
 *
 * Turns evidence into conditions. Each piece of evidence counts for a while, because nobody tells a node that a condition has ended.
 */
#include "core/spread/conditions.h"

#include "core/wire/ability_bits.h"

/* After an older or foreign member has spoken, the node gossips in a way that suits it for this long. With much less, such a member would
 * miss news between its packets; with much more, the extra traffic would outlast an upgrade. */
#define OLDER_PEER_US 60000000U

/* After a member had to ask for events, packets repeat recent events for this long. With much less, the repeats would stop while loss goes
 * on; with much more, one loss would keep packets large. */
#define MISSED_US 60000000U

/* A lost probe makes the network count as lossy for this many probe intervals, which adds random copies. With far fewer, they would stop
 * between two losses; with many more, one loss would raise the traffic for long. */
#define LOSSY_PROBES 10

/* An eager_packets_per_second below this sets WHEN_LOW_RATE, so that this rate paces events too. A threshold above the option's default
 * would slow down the events of every cluster. */
#define USUAL_PACKET_RATE 200

/* Above this size, a mass join spreads by state syncs instead of gossip. A smaller cluster converges sooner if it gossips all joins, while
 * in a much larger one that gossip overloads the nodes. */
#define LARGE_CLUSTER 200

/* When this many claims wait for random gossip, each gets fewer copies. With a much higher threshold, a newcomer to a large cluster would
 * send far more; with a much lower one, ordinary news would lose its redundancy. */
#define BACKLOG_RUMORS 24

/* Joins are counted over this time to recognise a mass join. With much more, steady growth would pass for one; with much less, only the
 * fastest would be recognised. */
#define CROWD_WINDOW_US 1000000U

/* A mass join is over when nobody has joined for this long. With much less, a short gap would end it too early; with much more, news would
 * stay off the rings for longer. */
#define CROWD_CALM_US 400000U

/* Joins prolong a mass join for at most this long, though further joins may then start a new one. Without a limit, a steady trickle of
 * joins would keep it going for ever. */
#define CROWD_MOST_US 10000000U

static unsigned conditions_of_options(const struct hearsay_options *options)
{
    unsigned present = WHEN_ALWAYS;
    if (!options->eager) {
        present |= WHEN_EAGER_OFF;
    }
    if (!features_rings(options)) {
        present |= WHEN_RINGS_OFF;
    }
    if (options->eager_packets_per_second < USUAL_PACKET_RATE) {
        present |= WHEN_LOW_RATE;
    }
    return present;
}

static unsigned conditions_of_network(const struct turn *turn)
{
    const struct conditions *c = turn->conditions;
    unsigned present = 0;
    if (turn->now < c->lossy_until) {
        present |= WHEN_LOSSY;
    }
    if (turn->now < c->missed_until) {
        present |= WHEN_MISSED;
    }
    if (turn->far_us > 0 && !c->has_sites) {
        present |= WHEN_FAR;
    }
    if (c->has_backlog) {
        present |= WHEN_BACKLOG;
    }
    return present;
}

static unsigned conditions_of_peers(const struct turn *turn)
{
    unsigned present = 0;
    if (conditions_peer_lacks(turn, LACKS_OFFERS)) {
        present |= WHEN_OTHER_PROGRAM;
    }
    if (conditions_peer_lacks(turn, LACKS_NUMBERS) || !features_repair(turn->options)) {
        present |= WHEN_WITHOUT_NUMBERS;
    }
    if (conditions_peer_lacks(turn, LACKS_RINGS)) {
        present |= WHEN_WITHOUT_RINGS;
    }
    if (conditions_peer_lacks(turn, LACKS_FEEDS)) {
        present |= WHEN_WITHOUT_FEEDS;
        if (turn->population <= CONDITIONS_SMALL_CLUSTER) {
            present |= WHEN_RANDOM_HOLDER;
        }
    }
    return present;
}

static bool is_crowd_coming(const struct turn *turn)
{
    return turn->now < turn->conditions->calm_at && turn->population > CONDITIONS_SMALL_CLUSTER && features_adapt_to_load(turn->options);
}

static unsigned conditions_of_size(const struct turn *turn)
{
    bool may_rely_on_lists = !conditions_peer_lacks(turn, LACKS_OFFERS);
    unsigned present = 0;
    if (turn->population <= CONDITIONS_SMALL_CLUSTER) {
        present |= WHEN_SMALL;
    }
    if (turn->population <= CONDITIONS_TINY_CLUSTER) {
        present |= WHEN_TINY;
    }

    if (is_crowd_coming(turn)) {
        present |= WHEN_CROWD;
        if (turn->population > LARGE_CLUSTER && may_rely_on_lists) {
            present |= WHEN_MASS_START;
        }
    }
    if (turn->now < turn->conditions->lull_until && may_rely_on_lists) {
        present |= WHEN_LULL;
    }
    return present;
}

unsigned conditions_present(const struct turn *turn)
{
    return conditions_of_options(turn->options) | conditions_of_network(turn) | conditions_of_peers(turn) | conditions_of_size(turn);
}

/* Each probe asks about the size, so that question skips the rest. */
bool conditions_hold(const struct turn *turn, unsigned conditions)
{
    bool is_about_size = (conditions & ~(unsigned)(WHEN_SMALL | WHEN_CROWD | WHEN_LULL)) == 0;
    return ((is_about_size ? conditions_of_size(turn) : conditions_present(turn)) & conditions) != 0;
}

/* ---- evidence ---- */

void conditions_on_abilities(struct turn *turn, uint32_t abilities)
{
    struct conditions *c = turn->conditions;
    uint64_t until = turn->now + OLDER_PEER_US;
    bool knows_sites = (abilities & HEARSAY_KNOWS_SITES) != 0;

    /* Tell hearsay nodes from other programs. In Serf's personality they take offers of events. memberlist's personality has no events, so
     * there we go by the ability to repair. */
    uint32_t sign_of_hearsay = turn->options->personality == HEARSAY_SERF ? HEARSAY_TAKES_OFFERS : HEARSAY_CAN_REPAIR;
    if ((abilities & sign_of_hearsay) == 0) {
        c->lacks_until[LACKS_OFFERS] = until;
    }
    if ((abilities & HEARSAY_CAN_REPAIR) == 0) {
        c->lacks_until[LACKS_NUMBERS] = until;
    }
    if ((abilities & HEARSAY_CAN_RINGS) == 0 || knows_sites != c->has_sites) {
        c->lacks_until[LACKS_RINGS] = until;
    }
    if ((abilities & (HEARSAY_CAN_STORE | HEARSAY_FEEDS_WRITES)) == HEARSAY_CAN_STORE) {
        c->lacks_until[LACKS_FEEDS] = until;
    }
}

void conditions_on_census(struct turn *turn, bool lacks_life, uint64_t until)
{
    turn->conditions->lacks_until[LACKS_LIVES] = lacks_life ? until : 0;
}

void conditions_on_loss(struct turn *turn)
{
    turn->conditions->lossy_until = turn->now + LOSSY_PROBES * turn_ms(turn->options->probe_interval_ms);
}

void conditions_on_missed(struct turn *turn)
{
    turn->conditions->missed_until = turn->now + MISSED_US;
}

void conditions_on_queue(struct turn *turn, uint32_t waiting)
{
    turn->conditions->has_backlog = waiting >= BACKLOG_RUMORS && features_adapt_to_load(turn->options);
}

void conditions_on_join(struct turn *turn)
{
    struct conditions *c = turn->conditions;
    if (turn->now - c->counted_since > CROWD_WINDOW_US) {
        c->counted_since = turn->now;
        c->joins = 0;
    }

    c->joins++;
    if (c->joins < CONDITIONS_CROWD_JOINS && !is_crowd_coming(turn)) {
        return;
    }

    if (turn->now >= c->calm_at) {
        c->crowded_since = turn->now;
    }
    if (turn->now - c->crowded_since < CROWD_MOST_US) {
        c->calm_at = turn->now + CROWD_CALM_US;
    }
}

void conditions_keep_lull(struct turn *turn, uint64_t until)
{
    turn->conditions->lull_until = until;
}
