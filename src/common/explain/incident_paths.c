/* SPDX-License-Identifier: MIT
 *
 * A bad path has two ends. The blame goes to the members that many such paths have in common. A path without one names both ends.
 */
#include "common/explain/incident_rules.h"

#define LOSS_COUNTS_MS 60000
#define LOSS_EXCUSES_MS 20000 /* a member behind a lossy link returns within this time */
#define LOSS_PINGS 30
#define LOSS_LOST 7
#define LOSS_PERCENT 15 /* of pings, which cross the link twice */
#define HEAVY_WRITES 500

struct bad_path {
    uint32_t ends[2]; /* equal if a member has the trouble with nearly all others */
    const struct fact *fact;
};

struct end {
    uint32_t paths;
    uint64_t lost, sent;
};

struct bad_paths {
    struct bad_path *at;
    size_t count;
    struct end *ends; /* by party */
    uint32_t most;    /* paths of one end */
    uint32_t selves;  /* members that have the trouble with nearly all others */
};

static int by_ends(const void *left, const void *right)
{
    const struct bad_path *a = left, *b = right;
    int order = memcmp(a->ends, b->ends, sizeof a->ends);
    return order != 0 ? order : (a->fact > b->fact) - (a->fact < b->fact);
}

static bool is_current(const struct incidents *all, const struct fact *f)
{
    const struct evidence *e = all->evidence;
    const struct party *subject = &e->parties[f->subject];
    bool is_there = party_is_listed(subject) || (subject->status == HEARSAY_FAILED && subject->since_ms > e->now_ms - LOSS_EXCUSES_MS);
    return is_there && f->last_ms > e->now_ms - LOSS_COUNTS_MS && !incidents_cover(all, f->kind, f->observer, f->subject);
}

static bool is_lossy(const struct end *end)
{
    return end->sent >= LOSS_PINGS && end->lost >= LOSS_LOST && 100 * end->lost >= LOSS_PERCENT * end->sent;
}

static void collect(const struct incidents *all, uint64_t kinds, struct bad_paths *paths)
{
    const struct evidence *e = all->evidence;
    for (uint32_t i = 0; i < e->fact_count; i++) {
        const struct fact *f = &e->facts[i];
        if ((kinds >> f->kind & 1) == 0 || !is_current(all, f)) {
            continue;
        }

        uint32_t other = e->parties[f->observer].status == HEARSAY_NONE ? f->subject : f->observer; /* doctor looks from outside */
        struct bad_path path = {{other < f->subject ? other : f->subject, other < f->subject ? f->subject : other}, f};
        for (size_t side = other == f->subject; side < 2 && f->kind == FACT_PINGS; side++) {
            paths->ends[path.ends[side]].lost += f->count;
            paths->ends[path.ends[side]].sent += f->total;
        }

        paths->at[paths->count++] = path;
    }
}

/* Leaves each path once, and drops those that have only lost a few pings. */
static void count_ends(struct bad_paths *paths)
{
    size_t kept = 0;
    qsort(paths->at, paths->count, sizeof *paths->at, by_ends);

    for (size_t i = 0; i < paths->count; i++) {
        struct bad_path path = paths->at[i];
        bool is_proven = path.fact->kind != FACT_PINGS || is_lossy(&paths->ends[path.ends[0]]) || is_lossy(&paths->ends[path.ends[1]]);
        if (!is_proven || (kept > 0 && memcmp(path.ends, paths->at[kept - 1].ends, sizeof path.ends) == 0)) {
            continue;
        }

        paths->at[kept++] = path;
        paths->selves += path.fact->observer == path.fact->subject;
        for (size_t side = path.ends[0] == path.ends[1]; side < 2; side++) {
            uint32_t count = ++paths->ends[path.ends[side]].paths;
            paths->most = count > paths->most ? count : paths->most;
        }
    }

    paths->count = kept;
}

static bool is_common(const struct bad_paths *paths, uint32_t party)
{
    return paths->ends[party].paths >= 2 && 3 * paths->ends[party].paths > 2 * paths->most;
}

static bool is_only_witness(const struct evidence *e, uint32_t party)
{
    for (uint32_t i = 0; i < e->fact_count; i++) {
        if (e->facts[i].observer != party) {
            return false;
        }
    }
    return true;
}

static bool are_all_from_outside(const struct evidence *e, const struct bad_paths *paths)
{
    for (size_t i = 0; i < paths->count; i++) {
        if (paths->at[i].fact->observer != e->asker) {
            return false;
        }
    }
    return e->parties[e->asker].status == HEARSAY_NONE;
}

static void prove(const struct evidence *e, struct incident *incident, const struct bad_paths *paths, const struct fact *example)
{
    uint32_t first = incident_first(e, incident), listed = parties_listed(e);
    const struct end *end = &paths->ends[first];

    if (end->sent > 0) {
        incident_prove(incident, "%llu of %llu pings to or from %s got no answer.", (unsigned long long)end->lost,
                       (unsigned long long)end->sent, e->parties[first].shown);
    } else {
        incident_quote(e, incident, example);
    }

    if (2 * incident->member_count >= listed && are_all_from_outside(e, paths)) {
        incident_prove(incident,
                       "Only paths from this host were tested, so the fault may be its own. Run doctor on a member's host first.");
    } else if (incident->member_count == 1 && is_only_witness(e, first)) {
        incident_prove(incident, "Only the paths of %s were tested, so other members may have the same fault.", e->parties[first].shown);
    } else if (incident->member_count == 1 && paths->count > 1) {
        incident_prove(incident, "The bad paths have %s in common.", e->parties[first].shown);
    } else if (incident->member_count == 2 && paths->count == 1) {
        incident_prove(incident, "Only this path is known to be bad.");
    } else if (incident->member_count > 2 && 2 * incident->member_count >= listed) {
        incident_prove(incident, "The bad paths have no member in common, so look at the network.");
    }

    if (incident->cause == CAUSE_PACKET_LOSS && e->writes >= HEAVY_WRITES) {
        incident_prove(incident, "The store took %u writes in the last seconds, which may overload the link.", e->writes);
    }
}

void find_bad_paths(struct incidents *all, enum cause cause, uint64_t kinds)
{
    const struct evidence *e = all->evidence;
    struct bad_paths paths = {.at = must(calloc((size_t)e->fact_count + 1, sizeof *paths.at)),
                              .ends = must(calloc(e->party_count, sizeof *paths.ends))};

    collect(all, kinds, &paths);
    count_ends(&paths);

    bool is_everywhere = paths.selves > 2 && 2 * paths.selves > parties_listed(e); /* although all of doctor's paths share its host */
    struct incident *incident = paths.count > 0 ? incidents_open(all, cause) : NULL;
    for (const struct bad_path *path = paths.at; path < paths.at + paths.count; path++) {
        bool is_chance = path->fact->kind == FACT_PINGS && paths.most > 1; /* a path beside the common end, which no node reports */
        for (size_t side = 0; side < 2; side++) {
            uint32_t end = path->ends[side], other = path->ends[1 - side];
            uint32_t own = paths.ends[end].paths; /* a member whose one path is bad may take that for its own fault */
            bool is_worse_end = !is_chance && (end == other ? own != 2 : own >= paths.ends[other].paths);
            if (is_everywhere || is_common(&paths, end) || is_worse_end) {
                incident_add(incident, end, ROLE_MEMBER, path->fact->first_ms);
            }
        }
    }

    if (incident != NULL) {
        prove(e, incident, &paths, paths.at[0].fact);
    }

    free(paths.at);
    free(paths.ends);
}
