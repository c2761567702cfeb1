/* SPDX-License-Identifier: MIT
 *
 * Who has a member's address now? Addresses change hands, above all among pods. So what comes from an address counts for its former
 * member only if a stranger would not have sent it. The wrong answer is harmful: one label or key for both merges two clusters.
 */
#include "common/explain/incident_rules.h"

#define SIDE_BY_SIDE_MS 10000 /* a replaced member shows no sign of life so long after its successor has started */
#define BURIED_MS 30000       /* nor does it count as alive so long */
#define LATELY_MS 60000
#define REFUSED_HOSTS_MAX 256
#define REFUSERS_MAX 4 /* of one host, whose other refusals are examined */

/* ---- two members at one address ---- */

struct resident {
    const char *address;
    uint32_t party;
};

static int by_address(const void *left, const void *right)
{
    const struct resident *a = left, *b = right;
    int order = strcmp(a->address, b->address);
    return order != 0 ? order : (a->party > b->party) - (a->party < b->party);
}

/* ANY_TIME if that is unknown, because the member has come and gone since. */
static int64_t arrived_at(const struct evidence *e, uint32_t p)
{
    int64_t started_ms = party_started_at(e, p);
    if (started_ms != ANY_TIME || tally_of(e, p, FACTS(FAILED) | FACTS(SILENT) | FACTS(REFUTED), ANY_TIME).facts > 0) {
        int64_t moved_ms = tally_of(e, p, FACTS(MOVED), ANY_TIME).last_ms;
        return moved_ms > started_ms ? moved_ms : started_ms;
    }
    return e->parties[p].status == HEARSAY_ALIVE ? e->parties[p].since_ms : ANY_TIME;
}

static int64_t last_sign_of_life(const struct evidence *e, uint32_t p, int64_t arrival_ms)
{
    bool has_answered = party_started_at(e, p) != ANY_TIME || e->parties[p].reply == REPLY_GIVEN;
    bool has_outlived_probes = e->parties[p].status == HEARSAY_ALIVE && arrival_ms != ANY_TIME && arrival_ms < e->now_ms - BURIED_MS;
    if (has_answered || has_outlived_probes) {
        return e->now_ms;
    }
    return tally_of(e, p, FACTS(BACK) | FACTS(REFUTED) | FACTS(ADDRESS), ANY_TIME).last_ms;
}

static bool lives_beside(const struct evidence *e, uint32_t p, int64_t arrival_ms)
{
    int64_t sign_ms = last_sign_of_life(e, p, arrival_ms);
    return sign_ms > arrival_ms + SIDE_BY_SIDE_MS && sign_ms > e->now_ms - LATELY_MS;
}

static void judge_address(struct incidents *all, const struct resident *residents, size_t count)
{
    const struct evidence *e = all->evidence;
    int64_t arrival_ms = ANY_TIME; /* of the last one */
    uint32_t heir = NOBODY, living = 0;
    for (const struct resident *r = residents; r < residents + count; r++) {
        int64_t at_ms = arrived_at(e, r->party);
        arrival_ms = at_ms > arrival_ms ? at_ms : arrival_ms;
        heir = party_is_listed(&e->parties[r->party]) && !party_is_absent(e, r->party) ? r->party : heir;
    }
    for (const struct resident *r = residents; r < residents + count; r++) {
        living += lives_beside(e, r->party, arrival_ms);
    }

    struct incident *conflict = living > 1 ? incidents_open(all, CAUSE_ADDRESS_CONFLICT) : NULL;
    incident_prove(conflict, "They run at the same time, and each advertises %s.", residents->address);
    for (const struct resident *r = residents; r < residents + count; r++) {
        if (living > 1 && lives_beside(e, r->party, arrival_ms)) {
            incident_add(conflict, r->party, ROLE_MEMBER, arrival_ms == ANY_TIME ? e->now_ms : arrival_ms);
        } else if (heir != NOBODY && party_is_absent(e, r->party) && party_is_unexplained(all, r->party)) {
            incident_prove(incidents_blame(all, CAUSE_ADDRESS_REUSED, r->party, party_silent_since(e, r->party)),
                           "The member %s has %s now, where %s was.", e->parties[heir].shown, r->address, e->parties[r->party].shown);
        }
    }
}

void find_shared_addresses(struct incidents *all)
{
    const struct evidence *e = all->evidence;
    struct resident *residents = must(calloc(e->party_count, sizeof *residents));
    size_t count = 0;
    for (uint32_t p = 0; p < e->party_count; p++) {
        const struct party *party = &e->parties[p];
        if (party->address != NULL && (party_is_listed(party) || party->status == HEARSAY_FAILED)) {
            residents[count++] = (struct resident){party->address, p};
        }
    }

    qsort(residents, count, sizeof *residents, by_address);
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && strcmp(residents[end].address, residents[first].address) == 0) {
            end++;
        }
        if (end - first > 1) {
            judge_address(all, residents + first, end - first);
        }
    }
    free(residents);

    for (uint32_t p = 0; p < e->party_count; p++) {
        const struct fact *stranger = tally_of(e, p, FACTS(REUSED), ANY_TIME).newest;
        if (stranger != NULL && party_is_absent(e, p) && party_is_unexplained(all, p)) {
            incident_quote(e, incidents_blame(all, CAUSE_ADDRESS_REUSED, p, party_silent_since(e, p)), stranger);
        }
    }
}

/* ---- hosts whose traffic is refused ---- */

struct tenants {
    uint32_t all, staying; /* with and without those that have left */
    uint32_t one;          /* one that stays, if there is any */
};

static struct tenants count_tenants(const struct evidence *e, uint32_t host)
{
    struct tenants t = {.one = NOBODY};
    for (uint32_t p = 0; p < e->party_count; p++) {
        const struct party *party = &e->parties[p];
        if (party->status == HEARSAY_NONE || party->host == NULL || strcmp(party->host, e->parties[host].name) != 0) {
            continue;
        }

        t.all++;
        t.staying += party->status != HEARSAY_LEFT;
        if (party->status != HEARSAY_LEFT || t.staying == 0) {
            t.one = p;
        }
    }
    return t;
}

/* The member on this host, or NOBODY if that is not clear. Members that have left count only if there is no other. */
static uint32_t tenant_of(const struct evidence *e, uint32_t host)
{
    struct tenants t = count_tenants(e, host);
    return t.staying == 1 || t.all == 1 ? t.one : NOBODY;
}

/* Has this member come to its address since that time? Then another cluster may have had a member there. */
static bool is_new_at_address(const struct evidence *e, uint32_t party, int64_t since_ms)
{
    bool has_stayed = tally_of(e, party, FACTS(RESTARTED), ANY_TIME).facts > 0 && tally_of(e, party, FACTS(MOVED), ANY_TIME).facts == 0;
    return party_started_at(e, party) > since_ms && !has_stayed;
}

/* Does it refuse a host that has never had one of our members? */
static bool refuses_strangers(const struct evidence *e, uint32_t refuser, enum fact_kind kind)
{
    uint32_t hosts = 0;
    for (const struct fact *f = e->facts; f < e->facts + e->fact_count && hosts <= HEARSAY_PROBLEMS_OF_A_KIND; f++) {
        if (f->kind == kind && f->observer == refuser) {
            hosts++;
            if (count_tenants(e, f->subject).all == 0) {
                return true;
            }
        }
    }
    return false;
}

/* By party: whether it refuses this host, although the host has opened no connection to it. The caller frees the array. */
static bool *mark_uncalled(const struct evidence *e, uint32_t host)
{
    bool *is_uncalled = must(calloc(e->party_count, sizeof *is_uncalled));
    EACH_FACT (f, e, host) {
        is_uncalled[f->observer] |= f->kind == FACT_PASSIVE;
    }
    return is_uncalled;
}

/* A member with wrong settings calls on the members that it knows. A node of another cluster calls only where its own cluster has lost
 * one, and its fellows call there too. Returns a refusal that such a stranger does not explain, or NULL. */
static const struct fact *find_refusal_of_member(const struct evidence *e, enum fact_kind kind, uint32_t host, uint32_t member)
{
    int64_t gone_ms = party_silent_since(e, member);
    bool *is_uncalled = mark_uncalled(e, host);
    const struct fact *refusal = NULL;
    uint32_t tried = 0;

    EACH_FACT (f, e, host) {
        bool is_candidate = f->kind == kind && !is_uncalled[f->observer] && !is_new_at_address(e, f->observer, gone_ms);
        if (!is_candidate) {
            continue;
        }

        tried++;
        if (tried <= REFUSERS_MAX && !refuses_strangers(e, f->observer, kind)) {
            refusal = f;
            break;
        }
    }

    free(is_uncalled);
    return refusal;
}

static void blame_settings(struct incidents *all, enum cause cause, enum fact_kind kind, uint32_t host, uint32_t member)
{
    const struct evidence *e = all->evidence;
    struct tally refusals = tally_of(e, host, UINT64_C(1) << kind, ANY_TIME);
    if (refusals.newest == NULL) {
        return;
    }
    if (incidents_cover(all, kind, refusals.newest->observer, NOBODY)) {
        incident_add(incidents_share(all, cause), member, ROLE_AFFECTED, refusals.first_ms); /* the refuser is the one that differs */
        return;
    }
    bool has_left = e->parties[member].status == HEARSAY_LEFT;
    if ((!party_is_absent(e, member) && !has_left) || !party_is_unexplained(all, member)) {
        return;
    }

    const struct fact *proof = find_refusal_of_member(e, kind, host, member);
    bool is_port_closed = party_connections(e, member, FACTS(REFUSED)).last_ms > refusals.first_ms + NEWS_MS &&
                          party_connections(e, member, SIGNS_OF_A_PROCESS).facts == 0;
    if (proof != NULL) {
        incident_quote(e, incidents_blame(all, cause, member, refusals.first_ms), proof);
        incident_add(incidents_share(all, cause), host, ROLE_AFFECTED, refusals.first_ms);
    } else if (!has_left && !is_port_closed) {
        incident_prove(incidents_blame(all, CAUSE_ADDRESS_IN_USE, member, party_silent_since(e, member)),
                       "%s refuses traffic from %s, which has another %s. A node of another cluster would send the same.",
                       e->parties[refusals.newest->observer].shown, e->parties[host].name, kind == FACT_WRONG_KEY ? "key" : "label");
        incident_add(incidents_share(all, CAUSE_ADDRESS_IN_USE), host, ROLE_AFFECTED, refusals.first_ms);
    }
}

static void blame_refusers(struct incidents *all, uint32_t host, uint32_t member)
{
    const struct evidence *e = all->evidence;
    EACH_FACT (f, e, host) {
        if (f->kind == FACT_OUTSIDE && e->parties[member].status != HEARSAY_LEFT) {
            incident_prove(incidents_blame(all, CAUSE_NETWORK_REFUSED, f->observer, f->first_ms), "%s drops all that %s sends from %s.",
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
        bool is_own_refusal = e->facts[i].kind == kind && e->facts[i].observer == e->asker;
        hosts += is_own_refusal;
        if (is_own_refusal && hosts == 2) {
            incident_quote(e, incidents_blame(all, cause, e->asker, unjoined.first_ms), &e->facts[i]);
        }
    }
}

/* A refused stranger is no incident. */
void find_refusals(struct incidents *all)
{
    const struct evidence *e = all->evidence;

    blame_own_settings(all, CAUSE_WRONG_LABEL, FACT_WRONG_LABEL);
    blame_own_settings(all, CAUSE_WRONG_KEY, FACT_WRONG_KEY);

    for (uint32_t host = 0, count = 0; host < e->party_count && count < REFUSED_HOSTS_MAX; host++) {
        bool is_refused = tally_of(e, host, FACTS(WRONG_KEY) | FACTS(WRONG_LABEL) | FACTS(OUTSIDE), ANY_TIME).facts > 0;
        uint32_t member = is_refused ? tenant_of(e, host) : NOBODY;
        count += is_refused;
        if (member != NOBODY) {
            blame_settings(all, CAUSE_WRONG_LABEL, FACT_WRONG_LABEL, host, member);
            blame_settings(all, CAUSE_WRONG_KEY, FACT_WRONG_KEY, host, member);
            blame_refusers(all, host, member);
        }
    }
}

/* ---- a process that does not join ---- */

/* After a refusal, even a mute process is another one than that which failed. */
void rule_address_in_use(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    if (e->parties[p].status != HEARSAY_FAILED || !party_is_absent(e, p) || !party_is_unexplained(all, p)) {
        return;
    }
    uint64_t signs = SIGNS_OF_A_PROCESS;
    if (party_connections(e, p, FACTS(REFUSED)).facts > 0) {
        signs |= FACTS(MUTE);
    }
    struct tally process = party_connections(e, p, signs);
    if (process.newest == NULL || process.last_ms < party_connections(e, p, FACTS(TIMED_OUT) | FACTS(MUTE)).last_ms) {
        return;
    }

    struct incident *incident = incidents_blame(all, CAUSE_ADDRESS_IN_USE, p, party_silent_since(e, p));
    incident_prove(incident, "A process accepts connections at %s, but does not answer as %s.",
                   e->parties[p].address == NULL ? "its address" : e->parties[p].address, e->parties[p].shown);
    incident_quote(e, incident, process.newest);
}
