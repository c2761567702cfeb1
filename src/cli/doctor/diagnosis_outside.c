/* SPDX-License-Identifier: MIT
 *
 * What a host can tell that reaches the members only through a port forward or a load balancer. It has their views, and often does not
 * know whose they are. Its own failure to reach a member says nothing about that member. See diagnosis.h.
 */
#include "agent/base/text.h"
#include "cli/doctor/diagnosis.h"

#define VIEWS_SHOWN 4

/* A lone member that answers pings looks just like one whose advertised address is wrong, and nobody else shows that it works. */
static bool is_address_in_doubt(const struct census *c)
{
    bool is_pinged = false;
    for (uint32_t i = 0; i < c->view_count; i++) {
        if (census_count_up(c, i) > 1) {
            return false;
        }
        is_pinged |= c->observations[i].is_seen && c->looks[i].inspection.acks > 0;
    }
    return is_pinged;
}

static void say_outside(const struct census *c, struct findings *f)
{
    bool is_in_doubt = is_address_in_doubt(c);
    struct finding *one = findings_add(
        f, is_in_doubt ? FINDING_WARNING : FINDING_NOTE, "outside",
        "Run doctor inside the members' network: on a member's host, or in a pod that their network policy admits. If it fails there "
        "too, correct --advertise.",
        "this host reaches no member at its advertised address, %s",
        is_in_doubt ? "and no other member shows that it works"
                    : "as is usual with a port forward, so their hosts and UDP were not checked");

    for (const struct subject *s = c->subjects; s < c->subjects + c->subject_count; s++) {
        if (s->advertised != CENSUS_NONE && s->look != CENSUS_NONE) {
            const char *advertised = ADDRESS_TEXT(&c->addresses[s->advertised]);
            finding_show(one, "%s answers at %s, and advertises %s", s->name, c->observations[s->look].address, advertised);
        }
    }
}

/* A member that has failed or is suspected in a view. diagnosis_addresses.c reports those that have no address any more. */
static void say_doubts(const struct census *c, uint32_t subject, struct findings *f)
{
    const struct subject *s = &c->subjects[subject];
    uint32_t views = 0, up = 0, suspect = 0;
    for (uint32_t i = 0; i < c->view_count; i++) {
        struct claim claim = census_claim(c, i, subject);
        views += c->observations[i].is_seen;
        up += claim_is_up(claim);
        suspect += claim.status == HEARSAY_SUSPECT && !census_observes(c, i);
    }

    size_t from = f->count;
    bool is_silent = s->look != CENSUS_NONE && c->observations[s->look].is_advertised;
    if (up == 0 && is_silent && !s->has_left && s->successor == NULL) {
        struct text next = {0};
        text_remedy(&next,
                    "Run doctor inside the members' network to learn whether it is down or cut off. If it is gone for good, run "
                    "`hearsay force-leave NAME`.",
                    s->key);
        findings_add(f, FINDING_PROBLEM, "down", next.data, "the members that were asked consider %s failed", s->name);
        text_deinit(&next);
    } else if (suspect > 0) {
        findings_observe(f, FINDING_WARNING, "suspected", "%s is currently suspected in %u of %u views", s->name, suspect, views);
    }
    findings_about(f, from, s->key);
}

void diagnosis_of_outside(const struct census *c, struct findings *f)
{
    if (!c->is_outside) {
        return;
    }

    say_outside(c, f);
    for (uint32_t s = 0; s < c->subject_count; s++) {
        say_doubts(c, s, f);
    }
}

/* ---- views of unknown members ---- */

/* How many members are alive in both views. */
static uint32_t count_shared(const struct census *c, uint32_t look, uint32_t other)
{
    uint32_t count = 0;
    for (uint32_t s = 0; s < c->subject_count; s++) {
        count += claim_is_up(census_claim(c, look, s)) && claim_is_up(census_claim(c, other, s));
    }
    return count;
}

static void put_view(const struct census *c, uint32_t look, struct text *out)
{
    uint32_t *alive = must(calloc((size_t)c->subject_count + 1, sizeof *alive));
    size_t count = 0;
    for (uint32_t s = 0; s < c->subject_count; s++) {
        alive[count] = s;
        count += claim_is_up(census_claim(c, look, s));
    }

    text_printf(out, " {%s}", census_list(c, alive, count, (char[CENSUS_LIST]){0}));
    free(alive);
}

bool diagnosis_of_unknown_views(const struct census *c, struct findings *f)
{
    struct text views = {0};
    uint32_t count = 0;
    bool is_split = false;

    for (uint32_t i = 0; i < c->view_count; i++) {
        uint32_t size = census_count_up(c, i);
        bool is_new = size > 0;
        for (uint32_t j = 0; is_new && j < i; j++) {
            uint32_t shared = count_shared(c, i, j), other_size = census_count_up(c, j);
            is_new = shared < size || shared < other_size;
            is_split |= shared == 0 && other_size > 0;
        }

        count += is_new;
        if (is_new && count <= VIEWS_SHOWN) {
            put_view(c, i, &views);
        }
    }

    if (is_split) {
        findings_add(f, FINDING_PROBLEM, "split-brain",
                     "If they should be one cluster, run doctor inside the members' network, with a headless Service or their own "
                     "addresses.",
                     "split brain, %u views:%s. Either a partition separates them, or they have not joined each other", count, views.data);
    } else if (count > 1) {
        findings_observe(f, FINDING_PROBLEM, "views", "%u views of who is alive:%s", count, views.data);
    }
    text_deinit(&views);
    return is_split;
}
