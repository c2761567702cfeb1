/* SPDX-License-Identifier: MIT
 *
 * Lets a seed detect a mass join by counting requests, and bounds a newcomer's quiet period, so that no seed can silence it for long.
 */
#include "core/streams/mass_join.h"

#include "core/spread/conditions.h"

/* This many joins through this node within this time begin a mass join. With a much lower rate, ordinary newcomers would stop probing for
 * seconds; with a much higher one, the gossip of a mass start would overload the hosts. */
#define JOINS_ENOUGH 32u
#define JOINS_WINDOW_US 300000u

/* A mass join ends after this long without a join, plus a time for each member. With much less, newcomers would fetch a list that is still
 * growing; with much more, they would wait longer for it. */
#define JOINS_OVER_US 400000u
#define JOINS_MEMBER_US UINT64_C(1200)

/* A newcomer's quiet period lasts this long after the seed's last answer, so that the others can fetch the list too. With much less, it
 * would probe members that are still busy and suspect them; with much more, it would detect failures late. */
#define LULL_US 5000000u

/* A mass join and its quiet period last at most this long. Without a limit, a steady flow of joins would keep newcomers from ever probing;
 * with much less, a large start would outlast it. */
#define LULL_MOST_US 20000000u

void mass_join_on_request(struct mass_join *m, const struct turn *turn)
{
    if (!mass_join_is_under_way(m, turn) && turn->now - m->began_at > JOINS_WINDOW_US) {
        m->began_at = turn->now;
        m->joins = 0;
    }

    m->joins++;
    m->joined_at = turn->now;
}

bool mass_join_is_under_way(const struct mass_join *m, const struct turn *turn)
{
    if (m->joins < JOINS_ENOUGH) {
        return false;
    }

    bool has_recent_join = turn->now - m->joined_at < JOINS_OVER_US + turn->population * JOINS_MEMBER_US;
    return has_recent_join && turn->now - m->began_at < LULL_MOST_US && !conditions_hold(turn, WHEN_OTHER_PROGRAM);
}

static void extend_lull(const struct mass_join *m, struct turn *turn)
{
    uint64_t until = turn->now + LULL_US;
    conditions_keep_lull(turn, until < m->lull_limit_at ? until : m->lull_limit_at);
}

void mass_join_begin_lull(struct mass_join *m, struct turn *turn)
{
    const struct hearsay_options *o = turn->options;
    if (m->lull_limit_at == 0 && turn->population == 1 && features_repair(o) && o->push_pull_interval_ms > 0) {
        m->lull_limit_at = turn->now + LULL_MOST_US;
        extend_lull(m, turn);
    }
}

void mass_join_prolong_lull(const struct mass_join *m, struct turn *turn)
{
    if (conditions_hold(turn, WHEN_LULL)) {
        extend_lull(m, turn);
    }
}

bool mass_join_was_lately(const struct turn *turn)
{
    return turn->conditions->lull_until != 0 && turn->now < turn->conditions->lull_until + LULL_MOST_US;
}
