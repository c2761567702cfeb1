/* SPDX-License-Identifier: MIT
 *
 * The order of the rules, and those that look at one member. Each rule sees only what the earlier ones have not explained.
 */
#include "common/explain/incident_rules.h"

#define BACKLOG_MS 20000 /* the kernel of a frozen process stops accepting when its queue is full */
#define ORDER_MS 60000   /* an evicted member leaves within this time */

/* A member that stalls reads the clocks of the others late. */
static bool may_be_feigned(const struct evidence *e, const struct fact *f)
{
    return f->kind == FACT_SKEW && tally_of(e, f->subject, FACTS(STARVED), ANY_TIME).facts > 0;
}

/* Causes that a node recognises by itself. */
static void find_reported(struct incidents *all, enum cause cause, uint64_t kinds)
{
    const struct evidence *e = all->evidence;
    for (uint32_t p = 0; p < e->party_count; p++) {
        struct tally reports = tally_of(e, p, kinds, ANY_TIME);
        bool is_credible = reports.newest != NULL && e->parties[p].status != HEARSAY_NONE && !may_be_feigned(e, reports.newest);
        if (is_credible && !incidents_cover(all, reports.newest->kind, NOBODY, p)) {
            incident_quote(e, incidents_blame(all, cause, p, reports.first_ms), reports.newest);
        }
    }
}

/* The proof quotes each such note of the first member. */
static void find_notes(struct incidents *all, enum cause cause, uint64_t kinds)
{
    const struct evidence *e = all->evidence;
    for (uint32_t p = 0; p < e->party_count; p++) {
        struct incident *quoting = nullptr;
        EACH_FACT (f, e, p) {
            if ((kinds >> f->kind & 1) == 0 || f->cause != cause) {
                continue;
            }

            struct incident *unproven = incidents_blame(all, cause, p, f->first_ms);
            quoting = unproven != nullptr ? unproven : quoting;
            if (quoting != nullptr) {
                quoting->weight = WEIGHT_NOTE;
                incident_quote(e, quoting, f);
            }
        }
    }
}

/* Of two clocks, neither is the measure of the other. */
static void find_wrong_clocks(struct incidents *all)
{
    const struct evidence *e = all->evidence;
    size_t count = all->count;
    bool is_pair = parties_listed(e) == 2;
    find_reported(all, is_pair ? CAUSE_EITHER_CLOCK : CAUSE_CLOCK_WRONG, FACTS(CLOCK) | FACTS(SKEW));

    for (uint32_t p = 0; p < e->party_count && is_pair && all->count > count; p++) {
        if (party_is_listed(&e->parties[p])) {
            incident_add(&all->at[count], p, ROLE_MEMBER, e->now_ms);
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
        incident_prove(incidents_blame(all, CAUSE_EVICTED, p, order->last_ms), "Somebody ran `hearsay evict` on %s.",
                       order->text == NULL ? "another member" : order->text);
    } else if (own != NULL) {
        incident_quote(e, incidents_blame(all, CAUSE_EVICTED, p, own->first_ms), own);
    }
}

/* Members pass on a force-leave in the form of a goodbye. So a goodbye is the member's own only if nobody had missed it before. */
static bool may_be_forced(const struct evidence *e, uint32_t p, int64_t goodbye_ms)
{
    int64_t well_ms = tally_of(e, p, FACTS(BACK) | FACTS(REFUTED) | FACTS(RESTARTED), ANY_TIME).last_ms;
    struct tally doubts = tally_of(e, p, FACTS(SILENT) | FACTS(REMOVED), well_ms);
    return doubts.facts > 0 && doubts.first_ms < goodbye_ms + NEWS_MS;
}

static void rule_left(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    bool is_gone = e->parties[p].status == HEARSAY_LEFT || e->parties[p].status == HEARSAY_NONE;
    if (!is_gone || !party_is_unexplained(all, p)) {
        return;
    }

    int64_t back_ms = tally_of(e, p, FACTS(BACK), ANY_TIME).last_ms;
    struct tally goodbye = tally_of(e, p, FACTS(GOODBYE), back_ms), order = tally_of(e, p, FACTS(REMOVED), back_ms);
    if (goodbye.facts > 0) {
        (void)incidents_blame(all, may_be_forced(e, p, goodbye.first_ms) ? CAUSE_LEFT_OR_REMOVED : CAUSE_LEFT, p, goodbye.first_ms);
    } else if (order.facts > 0) {
        (void)incidents_blame(all, CAUSE_REMOVED, p, order.first_ms);
    }
}

/* One report of another member may be about its own path. */
static void rule_address(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    struct tally reports = tally_of(e, p, FACTS(ADDRESS), ANY_TIME);
    if (reports.newest == NULL || !party_is_unexplained(all, p)) {
        return;
    }

    bool is_confirmed = reports.facts > 1 || reports.newest->observer == p || party_is_absent(e, p);
    if (is_confirmed) {
        incident_quote(e, incidents_blame(all, CAUSE_ADDRESS_UNREACHABLE, p, reports.first_ms), reports.newest);
    }
}

/* ---- processes ---- */

static void rule_process_gone(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    if (!party_is_absent(e, p) || !party_is_unexplained(all, p)) {
        return;
    }
    struct tally refused = party_connections(e, p, FACTS(REFUSED));
    bool is_outdated = refused.last_ms + BACKLOG_MS <= party_connections(e, p, FACTS(MUTE) | FACTS(TIMED_OUT)).last_ms ||
                       refused.last_ms < party_connections(e, p, SIGNS_OF_A_PROCESS).last_ms;
    if (refused.facts > 0 && !is_outdated) {
        incident_prove(incidents_blame(all, CAUSE_PROCESS_GONE, p, party_silent_since(e, p)),
                       "The host answered, but refused connections. A firewall that rejects them looks the same.");
    }
}

/* One mute connection among timeouts may have been cut in the middle. */
static void rule_frozen(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    if (!party_is_absent(e, p) || !party_is_unexplained(all, p)) {
        return;
    }

    struct tally mute = party_connections(e, p, FACTS(MUTE)), lost = party_connections(e, p, FACTS(TIMED_OUT));
    bool was_mute_enough = mute.count > (lost.facts > 0 ? 1 : 0);
    if (was_mute_enough && mute.last_ms + BACKLOG_MS > lost.last_ms) {
        incident_prove(incidents_blame(all, CAUSE_FROZEN, p, party_silent_since(e, p)),
                       "The host accepted connections, but the process answered nobody.");
    }
}

/* Without descriptors, a process neither opens nor accepts connections, as if a firewall blocked them. */
static void rule_descriptors(struct incidents *all, uint32_t p)
{
    const struct evidence *e = all->evidence;
    const struct fact *shortage = tally_of(e, p, FACTS(DESCRIPTORS), ANY_TIME).newest;
    for (const struct fact *f = e->facts; shortage != NULL && f < e->facts + e->fact_count; f++) {
        if (f->kind == FACT_NO_TCP && (f->subject == p || f->observer == p)) {
            incident_quote(e, incidents_blame(all, CAUSE_FEW_DESCRIPTORS, p, shortage->first_ms), shortage);
            return;
        }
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
    bool is_still_slow = incidents_cover(all, FACT_STARVED, NOBODY, p);
    if (starved.newest != NULL && !is_still_slow) {
        incident_quote(e, incidents_blame(all, CAUSE_WAS_FROZEN, p, starved.first_ms), starved.newest);
    } else if (pause.newest != NULL && !is_still_slow && p == e->focus) {
        incident_prove(incidents_blame(all, CAUSE_WAS_FROZEN, p, pause.newest->first_ms), "Its own timers fired %s late.",
                       SPAN_WORDS(pause.last_ms - pause.newest->first_ms));
    }

    if (incidents_cover(all, FACT_RESTARTED, NOBODY, p)) {
        return;
    }
    if (move.facts > 0) {
        (void)incidents_blame(all, CAUSE_MOVED, p, move.last_ms);
    } else if (restart.facts > 0) {
        (void)incidents_blame(all, CAUSE_RESTARTED, p, restart.last_ms);
    }
}

/* The member in focus comes last, so that nobody joins its own incidents. */
static void apply_to_members(struct incidents *all, void (*rule)(struct incidents *all, uint32_t party))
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

const struct incident_rule incident_rules[] = {
    {"evicted", .of_member = rule_evicted},
    {"name-conflict", .of_facts = find_reported, CAUSE_NAME_CONFLICT, FACTS(CONFLICT)},
    {"address-lost", .of_cluster = find_lost_address},
    {"no-route", .of_cluster = find_no_route},
    {"shared-addresses", .of_cluster = find_shared_addresses},
    {"refusals", .of_cluster = find_refusals},
    {"restart-loop", .of_member = rule_restart_loop},
    {"orderly-cycles", .of_member = rule_orderly_cycles},
    {"left", .of_member = rule_left},
    {"address-lost-elsewhere", .of_facts = find_reported, CAUSE_ADDRESS_LOST, FACTS(ADDRESS_LOST)},
    {"send-refused", .of_facts = find_reported, CAUSE_SEND_REFUSED, FACTS(SEND_REFUSED)},
    {"process-gone", .of_member = rule_process_gone},
    {"own-stalls", .of_member = rule_own_stalls},
    {"slow-links", .of_cluster = find_slow_links},
    {"packet-loss", .of_facts = find_bad_paths, CAUSE_PACKET_LOSS, FACTS(LOSS) | FACTS(PINGS)},
    {"no-hub", .of_member = rule_no_hub},
    {"address", .of_member = rule_address},
    {"seen-stalls", .of_member = rule_seen_stalls},
    {"never-answered", .of_cluster = find_never_answered},
    {"flapping", .of_member = rule_flapping},
    {"address-in-use", .of_member = rule_address_in_use},
    {"frozen", .of_member = rule_frozen},
    {"silences", .of_cluster = find_silences},
    {"missing", .of_cluster = find_missing},

    {"udp-blocked", .of_facts = find_bad_paths, CAUSE_UDP_BLOCKED, FACTS(NO_UDP)},
    {"descriptors", .of_member = rule_descriptors},
    {"tcp-blocked", .of_facts = find_bad_paths, CAUSE_TCP_BLOCKED, FACTS(NO_TCP)},
    {"large-packets-lost", .of_facts = find_bad_paths, CAUSE_LARGE_PACKETS_LOST, FACTS(NO_LARGE)},
    {"no-direct-path", .of_facts = find_bad_paths, CAUSE_NO_DIRECT_PATH, FACTS(NO_PATH)},
    {"disk-full", .of_facts = find_reported, CAUSE_DISK_FULL, FACTS(DISK_FULL)},
    {"wrong-clocks", .of_cluster = find_wrong_clocks},
    {"service-vanished", .of_facts = find_notes, CAUSE_SERVICE_VANISHED, FACTS(NOTE)},
    {"check-flapping", .of_facts = find_notes, CAUSE_CHECK_FLAPPING, FACTS(NOTE)},
    {"handler-failing", .of_facts = find_reported, CAUSE_HANDLER_FAILING, FACTS(HANDLER)},
    {"failed-watch", .of_facts = find_reported, CAUSE_WATCH_FAILED, FACTS(WATCH_FAILED)},
    {"orphan", .of_facts = find_notes, CAUSE_ORPHAN, FACTS(NOTE)},
    {"handler-timeout", .of_facts = find_notes, CAUSE_HANDLER_TIMEOUT, FACTS(NOTE)},
    {"handler-failed", .of_facts = find_notes, CAUSE_HANDLER_FAILED, FACTS(NOTE)},
    {"handler-busy", .of_facts = find_notes, CAUSE_HANDLER_BUSY, FACTS(NOTE)},

    {"past", .of_member = rule_past},
    {"healed-cuts", .of_cluster = find_healed_cuts},
    {"histories", .of_cluster = add_histories},
    {.name = NULL},
};

void incidents_apply(struct incidents *all, const struct incident_rule *rule)
{
    if (rule->of_member != NULL) {
        apply_to_members(all, rule->of_member);
    } else if (rule->of_cluster != NULL) {
        rule->of_cluster(all);
    } else {
        rule->of_facts(all, rule->cause, rule->kinds);
    }
}

void incidents_find(const struct evidence *e, struct incidents *out)
{
    *out = (struct incidents){.evidence = e};
    for (const struct incident_rule *rule = incident_rules; rule->name != NULL; rule++) {
        incidents_apply(out, rule);
    }
}
