/* SPDX-License-Identifier: MIT
 *
 * Members that answer on no path, now or earlier. Silences belong together if each begins before the verdict on the one before. The times
 * of the verdicts alone would mislead, since they can lie far apart within one partition.
 */
#include "common/explain/incident_rules.h"

#include "core/base/virtual_address.h"

#define TOGETHER_MS 5000 /* until the next member is probed */
#define HEALED_CUTS_MAX 8

struct silence {
    uint32_t party;
    int64_t began_ms, verdict_ms;
};

static int by_beginning(const void *left, const void *right)
{
    const struct silence *a = left, *b = right;
    if (a->began_ms != b->began_ms) {
        return a->began_ms < b->began_ms ? -1 : 1;
    }
    return (a->party > b->party) - (a->party < b->party);
}

static uint32_t count_present(const struct evidence *e)
{
    uint32_t present = 0;
    for (uint32_t p = 0; p < e->party_count; p++) {
        present += party_is_listed(&e->parties[p]) && !party_is_absent(e, p);
    }
    return present;
}

/* Then nothing shows that the asker's own network works. */
static bool is_asker_alone(const struct evidence *e, uint32_t present)
{
    return present == 1 && party_is_listed(&e->parties[e->asker]);
}

/* Without its address the asker reaches nobody, so the absence of the others says nothing about them. */
void find_lost_address(struct incidents *all)
{
    const struct evidence *e = all->evidence;
    const struct fact *report = tally_of(e, e->asker, FACTS(ADDRESS_LOST), ANY_TIME).newest;
    if (report == NULL) {
        return;
    }

    struct incident *incident = incidents_blame(all, CAUSE_ADDRESS_LOST, e->asker, report->first_ms);
    incident_quote(e, incident, report);
    for (uint32_t p = 0; p < e->party_count; p++) {
        if (party_is_absent(e, p)) {
            incident_add(incident, p, ROLE_AFFECTED, e->now_ms);
        }
    }
}

void find_no_route(struct incidents *all)
{
    const struct evidence *e = all->evidence;
    bool is_alone = is_asker_alone(e, count_present(e)) && !incidents_cover(all, FACT_ADDRESS_LOST, NOBODY, e->asker);
    for (uint32_t p = 0; p < e->party_count && is_alone; p++) {
        const struct fact *fault = tally_of(e, p, FACTS(NO_ROUTE), ANY_TIME).newest;
        if (fault != NULL && party_is_absent(e, p)) {
            incident_quote(e, incidents_blame(all, CAUSE_NO_ROUTE, e->asker, e->now_ms), fault);
            incident_add(incidents_share(all, CAUSE_NO_ROUTE), p, ROLE_AFFECTED, party_silent_since(e, p));
        }
    }
}

static bool has_virtual_address(const struct party *party)
{
    struct hearsay_address address;
    return party->address != NULL && hearsay_address_parse(party->address, 0, &address) && address_is_virtual(&address);
}

/* Only hubs lead to virtual addresses. So if the asker has none, the silence of such members says nothing about them. */
void rule_no_hub(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    const struct fact *report = tally_of(e, p, FACTS(NO_HUB), ANY_TIME).newest;
    if (report == NULL) {
        return;
    }

    incident_quote(e, incidents_blame(all, CAUSE_NO_HUB, p, report->first_ms), report);
    for (uint32_t other = 0; other < e->party_count && p == e->asker; other++) {
        if (party_is_absent(e, other) && has_virtual_address(&e->parties[other]) && party_is_unexplained(all, other)) {
            incident_add(incidents_share(all, CAUSE_NO_HUB), other, ROLE_AFFECTED, e->now_ms);
        }
    }
}

/* A partition breaks paths that have worked. Behind NAT only the joins work, because they go to other addresses than the advertised ones.
 * Each join revives the members for a while, so those that count as alive again belong here too. */
void find_never_answered(struct incidents *all)
{
    const struct evidence *e = all->evidence;
    for (uint32_t p = 0; p < e->party_count && e->is_unanswered; p++) {
        const struct party *party = &e->parties[p];
        struct tally misses = tally_of(e, p, FACTS(SILENT) | FACTS(FAILED) | FACTS(TIMED_OUT), ANY_TIME);
        bool is_missed = party_is_absent(e, p) || (party_is_listed(party) && misses.facts > 0);
        bool is_reached = tally_of(e, p, FACTS(MUTE) | SIGNS_OF_A_PROCESS, ANY_TIME).facts > 0;
        if (p == e->asker || !is_missed || is_reached || has_virtual_address(party) || !party_is_unexplained(all, p)) {
            continue;
        }

        int64_t since_ms = misses.facts > 0 ? misses.first_ms : party_silent_since(e, p);
        incident_prove(incidents_blame(all, CAUSE_NEVER_ANSWERED, p, since_ms),
                       "%s has joined, but has reached no member since. %s advertises %s.", e->parties[e->asker].shown, party->shown,
                       party->address == NULL ? "an unknown address" : party->address);
        incident_add(incidents_share(all, CAUSE_NEVER_ANSWERED), e->asker, ROLE_AFFECTED, e->now_ms);
    }
}

static void blame_host(struct incidents *all, const struct silence *one, uint32_t present)
{
    const struct evidence *e = all->evidence;
    enum cause cause = is_asker_alone(e, present) ? CAUSE_EITHER_SILENT : CAUSE_HOST_SILENT;
    struct incident *incident = incidents_blame(all, cause, one->party, one->began_ms);

    incident_prove(incident, "Pings got no answer, and connections timed out.");
    if (has_virtual_address(&e->parties[one->party])) {
        incident_prove(incident, "It is behind a hub, where a crashed process looks the same.");
    }

    if (cause == CAUSE_EITHER_SILENT) {
        incident_prove(incident, "%s reaches no other member either, so nothing shows that its own network works.",
                       e->parties[e->asker].shown);
        incident_add(incident, e->asker, ROLE_AFFECTED, e->now_ms);
    }
}

static void prove_partition(const struct evidence *e, struct incident *incident, const struct silence *group, size_t count, uint32_t here)
{
    incident_prove(incident, "They were first missed within %s, and connections to them time out.",
                   SPAN_WORDS(group[count - 1].began_ms - group[0].began_ms));
    if (is_asker_alone(e, here)) {
        incident_prove(incident, "%s reaches nobody, so check its own network first.", e->parties[e->asker].shown);
        incident_add(incident, e->asker, ROLE_AFFECTED, e->now_ms);
    } else {
        incident_prove(incident, "This side has %u of %zu members.", here, here + count);
    }
}

/* Without connections that timed out, the processes may as well have crashed or frozen. A single one may be a lost packet. */
static void judge_group(struct incidents *all, const struct silence *group, size_t count, uint32_t present)
{
    const struct evidence *e = all->evidence;
    size_t proven = 0, failed = 0;
    for (size_t i = 0; i < count; i++) {
        uint64_t timeouts = tally_of(e, group[i].party, FACTS(TIMED_OUT), group[i].began_ms - NEWS_MS).count;
        proven += timeouts > (count == 1 ? 1 : 0);
        failed += e->parties[group[i].party].status == HEARSAY_FAILED;
    }

    if (count == 1 && proven == 1 && failed == 1) {
        blame_host(all, group, present);
    } else if (proven > 1) {
        struct incident *incident = incidents_open(all, CAUSE_PARTITION);
        for (size_t i = 0; i < count; i++) {
            incident_add(incident, group[i].party, ROLE_MEMBER, group[i].began_ms);
        }
        prove_partition(e, incident, group, count, present);
    }
}

/* Who reaches both sides sees disjoint views. */
static void find_split(struct incidents *all)
{
    const struct evidence *e = all->evidence;
    struct incident *incident = NULL;
    for (uint32_t p = 0; p < e->party_count; p++) {
        if (tally_of(e, p, FACTS(SPLIT), ANY_TIME).facts > 0 && !incidents_cover(all, FACT_ABSENCE, NOBODY, p)) {
            incident = incidents_share(all, CAUSE_SPLIT);
            incident_add(incident, p, ROLE_MEMBER, party_silent_since(e, p));
        }
    }
    incident_prove(incident, "Both sides answer this host, but neither counts the other as alive.");
}

void find_silences(struct incidents *all)
{
    const struct evidence *e = all->evidence;
    struct silence *silences = must(calloc(e->party_count, sizeof *silences));
    size_t count = 0;
    uint32_t present = count_present(e);

    find_split(all);
    for (uint32_t p = 0; p < e->party_count; p++) {
        if (!party_is_absent(e, p) || !party_is_unexplained(all, p)) {
            continue;
        }

        const struct party *party = &e->parties[p];
        struct silence one = {p, party_silent_since(e, p), party->status == HEARSAY_FAILED ? party->since_ms : e->now_ms};
        if (party_connections(e, p, FACTS(REFUSED)).facts > 0) {
            judge_group(all, &one, 1, present); /* its process had ended, so no partition took it */
        } else {
            silences[count++] = one;
        }
    }

    qsort(silences, count, sizeof *silences, by_beginning);
    for (size_t first = 0, end = 0; first < count; first = end) {
        for (int64_t until_ms = silences[first].began_ms; end < count && silences[end].began_ms <= until_ms + TOGETHER_MS; end++) {
            until_ms = silences[end].verdict_ms > until_ms ? silences[end].verdict_ms : until_ms;
        }
        judge_group(all, silences + first, end - first, present);
    }
    free(silences);
}

/* ---- when the same process returns without a pause, it was the network ---- */

enum side { SIDE_UNKNOWN, SIDE_NEAR, SIDE_FAR };

static int newest_first(const void *left, const void *right)
{
    const struct fact *a = left, *b = right;
    return (a->last_ms < b->last_ms) - (a->last_ms > b->last_ms);
}

/* Fills in the verdicts on members that ran all the time, and returns their number. */
static size_t collect_false_verdicts(const struct incidents *all, struct fact *verdicts)
{
    const struct evidence *e = all->evidence;
    size_t count = 0;
    for (uint32_t p = 0; p < e->party_count; p++) {
        if (!party_is_listed(&e->parties[p]) || tally_of(e, p, FACTS(STARTED), ANY_TIME).facts == 0 || party_is_absent(e, p)) {
            continue;
        }

        int64_t running_ms = tally_of(e, p, FACTS(STARTED) | FACTS(PAUSED) | FACTS(STARVED), ANY_TIME).last_ms + NEWS_MS / 4;
        EACH_FACT (f, e, p) {
            if (f->kind == FACT_FAILED && f->first_ms > running_ms && !incidents_cover(all, FACT_NO_PATH, f->observer, p)) {
                verdicts[count++] = *f;
            }
        }
    }

    qsort(verdicts, count, sizeof *verdicts, newest_first);
    return count;
}

/* Who has judged a member of this side, or was judged by one, belongs to the other. Returns how many those are. */
static uint32_t mark_opposite(const struct fact *verdicts, size_t count, uint8_t *sides, enum side side)
{
    uint32_t marked = 0;
    for (const struct fact *f = verdicts; f < verdicts + count; f++) {
        uint32_t other = sides[f->observer] == side ? f->subject : f->observer;
        if ((sides[f->observer] == side || sides[f->subject] == side) && sides[other] == SIDE_UNKNOWN) {
            sides[other] = side == SIDE_NEAR ? SIDE_FAR : SIDE_NEAR;
            marked++;
        }
    }
    return marked;
}

static void judge_healed_cut(struct incidents *all, const struct fact *verdicts, size_t count, int64_t began_ms)
{
    const struct evidence *e = all->evidence;
    uint8_t *sides = must(calloc(e->party_count, 1));
    uint32_t origin = verdicts[0].observer;

    for (size_t i = 0; i < count; i++) {
        origin = verdicts[i].observer == e->asker || verdicts[i].subject == e->asker ? e->asker : origin;
    }

    sides[origin] = SIDE_NEAR;
    uint32_t far = mark_opposite(verdicts, count, sides, SIDE_NEAR);
    uint32_t near = 1 + mark_opposite(verdicts, count, sides, SIDE_FAR);
    far += mark_opposite(verdicts, count, sides, SIDE_NEAR);

    enum side cut_off = near == 1 && far != 1 ? SIDE_NEAR : SIDE_FAR;
    bool is_one = (near == 1) != (far == 1);
    struct incident *incident = incidents_open(all, is_one ? CAUSE_WAS_SILENT : CAUSE_WAS_PARTITION);

    for (uint32_t p = 0; p < e->party_count; p++) {
        if (sides[p] == cut_off || (sides[p] != SIDE_UNKNOWN && !is_one)) {
            incident_add(incident, p, sides[p] == cut_off ? ROLE_MEMBER : ROLE_AFFECTED, began_ms);
        }
    }

    incident_prove(incident, "No process that was declared failed had ended or paused.");
    free(sides);
}

void find_healed_cuts(struct incidents *all)
{
    struct fact *verdicts = must(calloc((size_t)all->evidence->fact_count + 1, sizeof *verdicts));
    size_t count = all->evidence->focus == NOBODY ? 0 : collect_false_verdicts(all, verdicts);
    for (size_t first = 0, end = 0, cuts = 0; first < count && cuts < HEALED_CUTS_MAX; first = end, cuts++) {
        int64_t began_ms = verdicts[first].last_ms;
        for (; end < count && verdicts[end].last_ms + TOGETHER_MS >= began_ms; end++) {
            began_ms = verdicts[end].first_ms < began_ms ? verdicts[end].first_ms : began_ms;
        }
        judge_healed_cut(all, verdicts + first, end - first, began_ms);
    }
    free(verdicts);
}
