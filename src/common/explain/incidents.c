/* SPDX-License-Identifier: MIT
 *
 * The order of the rules, and those that look at one member. Each rule sees only what the earlier ones have not explained.
 */
#include "common/explain/incident_rules.h"

#define BACKLOG_MS 20000 /* the kernel of a frozen process stops accepting when its queue is full */
#define ORDER_MS 60000   /* an evicted member leaves within this time */
#define REFUSED_HOSTS_MAX 256

/* Adds the member to the incident of this cause. Returns that incident if it needs a proof, which its first member gives. What is over
 * happened to each member at its own time, so the member in focus gets an incident of its own. */
static struct incident *blame(struct incidents *all, enum cause cause, uint32_t party, int64_t since_ms)
{
    bool is_own = causes[cause].is_over && party == all->evidence->focus;
    struct incident *incident = is_own ? incidents_open(all, cause) : incidents_share(all, cause);
    incident_add(incident, party, ROLE_MEMBER, since_ms);
    return incident != NULL && incident->proof.size == 0 ? incident : NULL;
}

static bool is_unexplained(const struct incidents *all, uint32_t party)
{
    return !incidents_cover(all, FACT_ABSENCE, NOBODY, party);
}

static void quote(const struct evidence *e, struct incident *incident, const struct fact *f)
{
    if (f->text != NULL) {
        incident_prove(incident, "%s reports: %s", e->parties[f->observer].shown, f->text);
    }
}

/* Causes that a node recognises by itself. */
static void find_reported(struct incidents *all, enum cause cause, enum fact_kind kind)
{
    const struct evidence *e = all->evidence;
    for (uint32_t p = 0; p < e->party_count; p++) {
        struct tally reports = tally_of(e, p, UINT64_C(1) << kind, ANY_TIME);
        if (reports.newest != NULL && e->parties[p].status != HEARSAY_NONE && !incidents_cover(all, kind, NOBODY, p)) {
            quote(e, blame(all, cause, p, reports.first_ms), reports.newest);
        }
    }
}

/* ---- members that are out on purpose, or by their settings ---- */

static void rule_evicted(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    int64_t back_ms = tally_of(e, p, FACTS(BACK) | FACTS(RESTARTED), ANY_TIME).last_ms;
    const struct fact *order = tally_of(e, p, FACTS(EVICTED), back_ms).newest, *own = tally_of(e, p, FACTS(OUSTED), ANY_TIME).newest;
    bool has_obeyed = order != NULL && !party_is_listed(&e->parties[p]) && e->parties[p].status != HEARSAY_FAILED &&
                      tally_of(e, p, FACTS(GOODBYE), ANY_TIME).last_ms < order->last_ms + ORDER_MS;
    if (has_obeyed && own == NULL) {
        incident_prove(blame(all, CAUSE_EVICTED, p, order->last_ms), "Somebody ran `hearsay evict` on %s.",
                       order->text == NULL ? "another member" : order->text);
    } else if (own != NULL) {
        quote(e, blame(all, CAUSE_EVICTED, p, own->first_ms), own);
    }
}

static void rule_left(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    if ((e->parties[p].status != HEARSAY_LEFT && e->parties[p].status != HEARSAY_NONE) || !is_unexplained(all, p)) {
        return;
    }
    int64_t back_ms = tally_of(e, p, FACTS(BACK), ANY_TIME).last_ms;
    struct tally goodbye = tally_of(e, p, FACTS(GOODBYE), back_ms), order = tally_of(e, p, FACTS(REMOVED), back_ms);
    if (goodbye.facts > 0) {
        (void)blame(all, CAUSE_LEFT, p, goodbye.first_ms);
    } else if (order.facts > 0) {
        (void)blame(all, CAUSE_REMOVED, p, order.first_ms);
    }
}

/* The member on this host, or NOBODY if that is not clear. Members that have left count only if there is no other. */
static uint32_t tenant_of(const struct evidence *e, uint32_t host)
{
    uint32_t found[2] = {NOBODY, NOBODY}, counts[2] = {0};
    for (uint32_t p = 0; p < e->party_count; p++) {
        const struct party *party = &e->parties[p];
        if (party->status != HEARSAY_NONE && party->host != NULL && strcmp(party->host, e->parties[host].name) == 0) {
            found[party->status == HEARSAY_LEFT] = p;
            counts[party->status == HEARSAY_LEFT]++;
        }
    }
    size_t which = counts[0] == 0;
    return counts[which] == 1 ? found[which] : NOBODY;
}

static void blame_settings(struct incidents *all, enum cause cause, uint64_t kinds, uint32_t host, uint32_t member)
{
    const struct evidence *e = all->evidence;
    struct tally refusals = tally_of(e, host, kinds, ANY_TIME);
    if (refusals.newest != NULL && incidents_cover(all, refusals.newest->kind, refusals.newest->observer, NOBODY)) {
        incident_add(incidents_share(all, cause), member, ROLE_AFFECTED, refusals.first_ms); /* the refuser is the one that differs */
    } else if (refusals.newest != NULL && (party_is_absent(e, member) || e->parties[member].status == HEARSAY_LEFT) &&
               is_unexplained(all, member)) {
        quote(e, blame(all, cause, member, refusals.first_ms), refusals.newest);
        incident_add(incidents_share(all, cause), host, ROLE_AFFECTED, refusals.first_ms);
    }
}

static void blame_refusers(struct incidents *all, uint32_t host, uint32_t member)
{
    const struct evidence *e = all->evidence;
    EACH_FACT (f, e, host) {
        if (f->kind == FACT_OUTSIDE && e->parties[member].status != HEARSAY_LEFT) {
            incident_prove(blame(all, CAUSE_NETWORK_REFUSED, f->observer, f->first_ms), "%s drops all that %s sends from %s.",
                           e->parties[f->observer].shown, e->parties[member].shown, e->parties[host].name);
            incident_add(incidents_share(all, CAUSE_NETWORK_REFUSED), host, ROLE_AFFECTED, f->first_ms);
            incident_add(incidents_share(all, CAUSE_NETWORK_REFUSED), member, ROLE_AFFECTED, f->first_ms);
        }
    }
}

/* An asker that cannot join, and refuses several hosts, is the one that differs. */
static void blame_own_settings(struct incidents *all, enum cause cause, enum fact_kind kind)
{
    const struct evidence *e = all->evidence;
    struct tally unjoined = tally_of(e, e->asker, FACTS(UNJOINED), ANY_TIME);
    for (uint32_t i = 0, hosts = 0; i < e->fact_count && unjoined.facts > 0; i++) {
        if (e->facts[i].kind == kind && e->facts[i].observer == e->asker && ++hosts == 2) {
            quote(e, blame(all, cause, e->asker, unjoined.first_ms), &e->facts[i]);
        }
    }
}

/* A refused stranger is no incident. */
static void find_refusals(struct incidents *all)
{
    const struct evidence *e = all->evidence;
    blame_own_settings(all, CAUSE_WRONG_LABEL, FACT_WRONG_LABEL);
    blame_own_settings(all, CAUSE_WRONG_KEY, FACT_WRONG_KEY);
    for (uint32_t host = 0, count = 0; host < e->party_count && count < REFUSED_HOSTS_MAX; host++) {
        bool is_refused = tally_of(e, host, FACTS(WRONG_KEY) | FACTS(WRONG_LABEL) | FACTS(OUTSIDE), ANY_TIME).facts > 0;
        uint32_t member = is_refused ? tenant_of(e, host) : NOBODY;
        count += is_refused;
        if (member != NOBODY) {
            blame_settings(all, CAUSE_WRONG_LABEL, FACTS(WRONG_LABEL), host, member);
            blame_settings(all, CAUSE_WRONG_KEY, FACTS(WRONG_KEY), host, member);
            blame_refusers(all, host, member);
        }
    }
}

/* One report of another member may be about its own path. */
static void rule_address(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    struct tally reports = tally_of(e, p, FACTS(ADDRESS), ANY_TIME);
    if (reports.newest != NULL && is_unexplained(all, p) && (reports.facts > 1 || reports.newest->observer == p || party_is_absent(e, p))) {
        quote(e, blame(all, CAUSE_ADDRESS_UNREACHABLE, p, reports.first_ms), reports.newest);
    }
}

/* ---- processes ---- */

static void rule_restart_loop(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    const struct fact *most = NULL;
    EACH_FACT (f, e, p) {
        uint64_t calm_ms = f->last_ms < e->now_ms ? (uint64_t)(e->now_ms - f->last_ms) : 0;
        if (f->kind == FACT_RESTARTED && sightings_loop_goes_on((uint64_t)(f->last_ms - f->first_ms), f->count, calm_ms)) {
            most = most == NULL || f->count > most->count ? f : most;
        }
    }
    if (most != NULL && is_unexplained(all, p) && !incidents_cover(all, FACT_RESTARTED, NOBODY, p)) {
        incident_prove(blame(all, CAUSE_RESTART_LOOP, p, most->first_ms), "%s has started %u times within %s, without a leave in between.",
                       e->parties[p].shown, most->count, SPAN_WORDS(most->last_ms - most->first_ms));
    }
}

/* How connections to a member have ended since it fell silent. */
static struct tally connections(const struct evidence *e, uint32_t p, uint64_t kinds)
{
    int64_t from_ms = party_silent_since(e, p) - NEWS_MS, back_ms = tally_of(e, p, FACTS(BACK) | FACTS(RESTARTED), ANY_TIME).last_ms;
    return tally_of(e, p, kinds, from_ms > back_ms ? from_ms : back_ms);
}

static void rule_process_gone(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    if (!party_is_absent(e, p) || !is_unexplained(all, p)) {
        return;
    }
    struct tally refused = connections(e, p, FACTS(REFUSED));
    if (refused.facts > 0 && refused.last_ms + BACKLOG_MS > connections(e, p, FACTS(MUTE) | FACTS(TIMED_OUT)).last_ms) {
        incident_prove(blame(all, CAUSE_PROCESS_GONE, p, party_silent_since(e, p)),
                       "The host answered, but refused connections. A firewall that rejects them looks the same.");
    }
}

/* One mute connection among timeouts may have been cut in the middle. */
static void rule_frozen(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    if (!party_is_absent(e, p) || !is_unexplained(all, p)) {
        return;
    }
    struct tally mute = connections(e, p, FACTS(MUTE)), lost = connections(e, p, FACTS(TIMED_OUT));
    if (mute.count > (lost.facts > 0 ? 1 : 0) && mute.last_ms + BACKLOG_MS > lost.last_ms) {
        incident_prove(blame(all, CAUSE_FROZEN, p, party_silent_since(e, p)),
                       "The host accepted connections, but the process answered nobody.");
    }
}

/* What a member has behind it. */
static void rule_past(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    if (!party_is_listed(&e->parties[p]) || party_is_absent(e, p)) {
        return;
    }
    struct tally pause = tally_of(e, p, FACTS(PAUSED), ANY_TIME), starved = tally_of(e, p, FACTS(STARVED), ANY_TIME);
    struct tally restart = tally_of(e, p, FACTS(RESTARTED), ANY_TIME), move = tally_of(e, p, FACTS(MOVED), restart.last_ms - NEWS_MS);
    if (starved.newest != NULL) {
        quote(e, blame(all, CAUSE_WAS_FROZEN, p, starved.first_ms), starved.newest);
    } else if (pause.newest != NULL && p == e->focus) {
        incident_prove(blame(all, CAUSE_WAS_FROZEN, p, pause.newest->first_ms), "Its own timers fired %s late.",
                       SPAN_WORDS(pause.last_ms - pause.newest->first_ms));
    }
    if (incidents_cover(all, FACT_RESTARTED, NOBODY, p)) {
        return;
    }
    if (move.facts > 0) {
        (void)blame(all, CAUSE_MOVED, p, move.last_ms);
    } else if (restart.facts > 0) {
        (void)blame(all, CAUSE_RESTARTED, p, restart.last_ms);
    }
}

/* The member in focus comes last, so that nobody joins its own incidents. */
static void apply(struct incidents *all, void (*rule)(struct incidents *all, uint32_t party))
{
    const struct evidence *e = all->evidence;
    for (uint32_t p = 0; p < e->party_count; p++) {
        if (p != e->focus && e->parties[p].first_fact != NOBODY) {
            rule(all, p);
        }
    }
    if (e->focus != NOBODY) {
        rule(all, e->focus);
    }
}

void incidents_find(const struct evidence *e, struct incidents *out)
{
    *out = (struct incidents){.evidence = e};
    apply(out, rule_evicted);
    find_reported(out, CAUSE_NAME_CONFLICT, FACT_CONFLICT);
    find_refusals(out);
    apply(out, rule_left);
    find_reported(out, CAUSE_SEND_REFUSED, FACT_SEND_REFUSED);
    apply(out, rule_restart_loop);
    apply(out, rule_process_gone);
    find_bad_paths(out, CAUSE_PACKET_LOSS, FACTS(LOSS) | FACTS(PINGS));
    apply(out, rule_address);
    apply(out, rule_frozen);
    find_silences(out);
    find_bad_paths(out, CAUSE_UDP_BLOCKED, FACTS(NO_UDP));
    find_bad_paths(out, CAUSE_TCP_BLOCKED, FACTS(NO_TCP));
    find_bad_paths(out, CAUSE_LARGE_PACKETS_LOST, FACTS(NO_LARGE));
    find_bad_paths(out, CAUSE_NO_DIRECT_PATH, FACTS(NO_PATH));
    find_reported(out, CAUSE_DISK_FULL, FACT_DISK_FULL);
    find_reported(out, CAUSE_CLOCK_WRONG, FACT_CLOCK);
    find_reported(out, CAUSE_HANDLER_FAILING, FACT_HANDLER);
    apply(out, rule_past);
    find_healed_cuts(out);
}
