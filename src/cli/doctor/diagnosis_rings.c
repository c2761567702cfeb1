/* SPDX-License-Identifier: MIT
 *
 * What the rings of Loki, Mimir and Tempo show: unhealthy and inactive instances, members with stale copies, and products that have merged.
 * An old heartbeat can also mean a wrong clock or failing gossip, so these are ruled out first. See rings.h.
 */
#include "cli/doctor/ring_states.h"
#include "common/explain/incidents.h"

/* Neither the period of the heartbeats nor their timeout is on the wire. */
#define TIMEOUT_S 60       /* dskit's default */
#define FRESH_S 20         /* the default periods are 5 s and 15 s */
#define SHORT_STEP_S 50    /* with Mimir's Helm chart, two heartbeats lie at least a minute apart */
#define LONG_PERIOD_S 135  /* that chart gives ingesters 2 min, and gossip takes some seconds */
#define LONG_TIMEOUT_S 600 /* that chart's timeout */

enum { LOKI, MIMIR, TEMPO, OWNERS };

/* No field names the product. Each has rings of its own, and instances are usually named after it. */
static const struct {
    const char *title, *rings, *words;
} owners[OWNERS] = {
    [LOKI] = {"Loki", "scheduler,index-gateway,pattern-ring", "loki"},
    [MIMIR] = {"Mimir", "store-gateway", "mimir,cortex,pyroscope"},
    [TEMPO] = {"Tempo", "metrics-generator,backend-worker,livestore-partitions", "tempo"},
};

struct judge {
    const struct rings *rings;
    int64_t timeout_s; /* the user's, or 0 */
    unsigned owner;    /* OWNERS if unknown */
    json_t *votes;     /* by ring: its running instances with a fresh heartbeat, minus the other running ones */
    json_t *steps;     /* the same for a heartbeat that has made a short step since an earlier look */
    int64_t offset_s;  /* by which this computer's clock seems to be ahead of the instances' */
};

static bool is_fresh(const struct judge *j, const struct ring_entry *e)
{
    return rings_age_s(e) - j->offset_s <= FRESH_S;
}

/* Fresh heartbeats of most instances show a short period. For Mimir they may also mean that the pods started together, so there
 * the others must have sent further heartbeats while this instance sent none. */
static int64_t timeout_of(const struct judge *j, const struct ring_entry *e)
{
    if (j->timeout_s > 0) {
        return j->timeout_s;
    }
    if (j->owner == LOKI || !rings_is_running(j->rings, e)) {
        return TIMEOUT_S;
    }
    if (json_integer_value(json_object_get(j->votes, e->ring)) < 0) {
        return LONG_TIMEOUT_S;
    }

    bool is_left_behind = e->earlier_s == e->instance.heartbeat_s && json_integer_value(json_object_get(j->steps, e->ring)) >= 0;
    return j->owner == MIMIR && !is_left_behind ? LONG_PERIOD_S : TIMEOUT_S;
}

static void vote(json_t *votes, const char *ring, bool is_for)
{
    json_object_set_new_nocheck(votes, ring, json_integer(json_integer_value(json_object_get(votes, ring)) + (is_for ? 1 : -1)));
}

static void count_votes(struct judge *j)
{
    for (size_t i = 0; i < j->rings->count; i++) {
        const struct ring_entry *e = &j->rings->at[i];
        if (e->instance.state != DSKIT_LEFT && rings_is_running(j->rings, e)) {
            int64_t step_s = e->instance.heartbeat_s - e->earlier_s;
            vote(j->votes, e->ring, is_fresh(j, e));
            vote(j->steps, e->ring, step_s > 0 && step_s <= SHORT_STEP_S);
        }
    }
}

static bool is_stale(const struct judge *j, const struct ring_entry *e)
{
    return e->instance.state != DSKIT_LEFT && rings_age_s(e) - j->offset_s > timeout_of(j, e);
}

static bool is_live(const struct judge *j, const struct ring_entry *e)
{
    return e->instance.state != DSKIT_LEFT && !is_stale(j, e);
}

/* ---- heartbeats ---- */

/* Instances that run have fresh heartbeats. If none of them has, this computer's clock is no measure. */
static void find_offset(struct judge *j, struct findings *f)
{
    int64_t least_s = INT64_MAX, most_s = INT64_MIN, newest_s = INT64_MAX;
    for (size_t i = 0; i < j->rings->count; i++) {
        const struct ring_entry *e = &j->rings->at[i];
        if (e->instance.state == DSKIT_LEFT) {
            continue;
        }
        int64_t age_s = rings_age_s(e);
        newest_s = age_s < newest_s ? age_s : newest_s;
        if (rings_member(j->rings, e) != NULL) {
            least_s = age_s < least_s ? age_s : least_s;
            most_s = age_s > most_s ? age_s : most_s;
        }
    }

    int64_t timeout_s = j->timeout_s > 0 ? j->timeout_s : TIMEOUT_S;
    int64_t period_s = j->timeout_s > 0 || j->owner == LOKI ? timeout_s : LONG_PERIOD_S;
    bool has_members = least_s != INT64_MAX;
    bool are_old = has_members && newest_s > period_s, are_ahead = has_members && most_s < -timeout_s;
    if (are_old || are_ahead) {
        j->offset_s = are_old ? least_s : most_s;
        findings_add(f, are_old ? FINDING_WARNING : FINDING_NOTE, "ring-clock",
                     "Compare this computer's clock with theirs. If it is right, look at the product's ring page, and at heartbeat_period.",
                     "the heartbeats of all running instances lie at least %s %s", SPAN_WORDS(llabs(j->offset_s) * 1000),
                     are_old ? "back: this computer's clock is ahead, or the instances send none"
                             : "ahead: this computer's clock is behind");
    }
}

static bool may_one_hang(const struct judge *j)
{
    for (size_t i = 0; i < j->rings->count && j->timeout_s == 0; i++) {
        const struct ring_entry *e = &j->rings->at[i];
        if (is_live(j, e) && timeout_of(j, e) == LONG_PERIOD_S && rings_age_s(e) - j->offset_s > TIMEOUT_S) {
            return true;
        }
    }
    return false;
}

static const char *remedy_for(const struct rings *rings, const struct ring_entry *e)
{
    static const char hangs[] =
        "Its process runs, so keep it in the ring. Read its log, and compare its clock with the others'. Restart it if it hangs.";
    static const char runs[] = "Read the instance's log, and compare its clock with the others'. Restart it if it hangs. If the member at "
                               "that address is another pod, the instance is gone: press Forget on the product's ring page.";
    static const char gone[] = "Start the instance again. If it runs, the ring may be split: give doctor its address as a further seed. If "
                               "it is gone for good, press Forget on the product's ring page.";
    if (rings_has_own_member(rings, e)) {
        return hangs;
    }
    return rings_is_running(rings, e) ? runs : gone;
}

static struct finding *say_unhealthy(const struct judge *j, const struct ring_entry *e, struct findings *f)
{
    const struct dskit_instance *instance = &e->instance;
    const char *member = rings_member(j->rings, e);
    struct finding *one = findings_add(f, FINDING_PROBLEM, "ring-unhealthy", remedy_for(j->rings, e),
                                       "%s is unhealthy in the ring %s: its last heartbeat was %s ago", instance->name, e->ring,
                                       SPAN_WORDS((rings_age_s(e) - j->offset_s) * 1000));

    finding_show(one, "it is %s at %s with %u tokens%s%s", dskit_state_text(instance->state), instance->address, instance->tokens,
                 instance->zone[0] != '\0' ? ", in zone " : "", instance->zone);
    if (instance->state == DSKIT_ACTIVE) {
        finding_show(one, "the ring still assigns writes to it");
    }
    if (member != NULL) {
        finding_show(one, "the living member %s has that IP address", member);
    } else {
        finding_show(one, "no living member has that IP address");
    }
    if (j->timeout_s == 0) {
        finding_show(one, "this assumes a timeout of %lld s; give the product's own with --heartbeat-timeout", (long long)timeout_of(j, e));
    }
    return one;
}

/* A pod is in several rings, and people read one paragraph about it. Programs get a finding for each ring. */
static void say_all_unhealthy(const struct judge *j, struct findings *f)
{
    json_t *findings = must(json_object()); /* their indexes, by instance */
    for (size_t i = 0; i < j->rings->count; i++) {
        const struct ring_entry *e = &j->rings->at[i];
        if (!is_stale(j, e)) {
            continue;
        }

        const json_t *index = json_object_get(findings, e->instance.name);
        if (index == NULL) {
            json_object_set_new_nocheck(findings, e->instance.name, json_integer((json_int_t)f->count));
        } else {
            finding_show(&f->at[json_integer_value(index)], "%s is unhealthy in the ring %s too", e->instance.name, e->ring);
        }
        say_unhealthy(j, e, f)->is_repeat = index != NULL;
    }
    json_decref(findings);
}

/* The instance is well, but its heartbeats do not reach every member. Each such member gets one line. */
static void say_stale_copies(const struct judge *j, struct findings *f)
{
    json_t *named = must(json_object());
    struct finding *one = NULL;
    for (size_t i = 0; i < j->rings->count; i++) {
        const struct ring_entry *e = &j->rings->at[i];
        int64_t behind_s = e->instance.heartbeat_s - e->oldest_s;
        if (!is_live(j, e) || behind_s <= timeout_of(j, e) || json_object_get(named, e->oldest_at) != NULL) {
            continue;
        }

        if (one == NULL) {
            one = findings_add(f, FINDING_PROBLEM, "ring-stale",
                               "Check TCP to the gossip port of these members, and their CPU. Do not forget the instances: they run.",
                               "gossip fails: the member at %s has an old copy of the ring, and takes running instances for unhealthy",
                               e->oldest_at);
        }
        finding_show(one, "at %s, the heartbeat of %s in %s is %s behind", e->oldest_at, e->instance.name, e->ring,
                     SPAN_WORDS(behind_s * 1000));
        json_object_set_new_nocheck(named, e->oldest_at, json_true());
    }
    json_decref(named);
}

/* ---- states ---- */

static void say_ring_state(const struct ring_tally *t, struct findings *f)
{
    uint32_t all = t->inactive + t->in_state[DSKIT_ACTIVE];
    if (ring_tally_is_fault(t)) {
        findings_add(f, FINDING_PROBLEM, "ring-inactive",
                     "Read the logs of these instances: LEAVING ones may hang in their shutdown, and the others in their start. Stop any "
                     "rollout until they are ACTIVE again.",
                     "%u of %u instances of the ring %s are not ACTIVE, so requests that need a quorum of them fail", t->inactive, all,
                     t->ring);
    } else {
        findings_add(f, FINDING_NOTE, "ring-changing", "Nothing during a restart or while the ring is resized. If it lasts, read the log.",
                     "%u of %u instances of the ring %s %s not ACTIVE", t->inactive, all, t->ring, t->inactive == 1 ? "is" : "are");
    }
}

/* Instances with an old heartbeat have findings of their own. */
static void say_states(const struct judge *j, struct findings *f)
{
    struct ring_states states = {0};
    size_t *ring_of = must(calloc(j->rings->count + 1, sizeof *ring_of));
    for (size_t i = 0; i < j->rings->count; i++) {
        ring_of[i] = is_live(j, &j->rings->at[i]) ? ring_states_add(&states, &j->rings->at[i]) : SIZE_MAX;
    }

    size_t *finding_of = must(calloc(states.count + 1, sizeof *finding_of));
    for (size_t ring = 0; ring < states.count; ring++) {
        finding_of[ring] = f->count;
        if (states.at[ring].inactive > 0) {
            say_ring_state(&states.at[ring], f);
        }
    }

    for (size_t i = 0; i < j->rings->count; i++) {
        const struct dskit_instance *instance = &j->rings->at[i].instance;
        if (ring_of[i] != SIZE_MAX && instance->state != DSKIT_ACTIVE) {
            finding_show(&f->at[finding_of[ring_of[i]]], "%s is %s at %s%s%s", instance->name, dskit_state_text(instance->state),
                         instance->address, instance->zone[0] != '\0' ? ", in zone " : "", instance->zone);
        }
    }

    free(finding_of);
    free(ring_of);
    ring_states_deinit(&states);
}

/* ---- addresses ---- */

/* A dead pod's address may have gone to its successor. Tempo's compactors take no requests, and have port 0. */
static bool takes_requests(const struct judge *j, const struct ring_entry *e)
{
    const char *port = strrchr(e->instance.address, ':');
    bool is_replaced = rings_member(j->rings, e) != NULL && !rings_is_running(j->rings, e);
    bool is_there = rings_has_own_member(j->rings, e) || (is_fresh(j, e) && !is_replaced);
    return is_live(j, e) && is_there && port != NULL && strcmp(port, ":0") != 0;
}

static void say_shared_addresses(const struct judge *j, struct findings *f)
{
    json_t *holders = must(json_object()); /* by ring and address: the name of the first instance */
    struct finding *one = NULL;
    for (size_t i = 0; i < j->rings->count; i++) {
        const struct ring_entry *e = &j->rings->at[i];
        if (!takes_requests(j, e)) {
            continue;
        }

        char key[2 * DSKIT_TEXT];
        snprintf(key, sizeof key, "%s\n%s", e->ring, e->instance.address);
        const char *holder = json_string_value(json_object_get(holders, key));
        if (holder == NULL) {
            json_object_set_new_nocheck(holders, key, json_string_nocheck(e->instance.name));
            continue;
        }

        if (one == NULL) {
            one = findings_add(
                f, FINDING_PROBLEM, "ring-address",
                "Give each instance an address at which the others reach it (instance_addr or instance_interface_names), and restart it.",
                "several instances have the address %s, so copies that are meant for different hosts go to one", e->instance.address);
        }
        finding_show(one, "%s and %s have %s in the ring %s", holder, e->instance.name, e->instance.address, e->ring);
    }
    json_decref(holders);
}

/* ---- merged products ---- */

static unsigned owner_of_ring(const char *ring)
{
    const char *slash = strrchr(ring, '/');
    unsigned owner = 0;
    while (owner < OWNERS && !lists_has_name(owners[owner].rings, bytes_of_string(slash == NULL ? ring : slash + 1))) {
        owner++;
    }
    return owner;
}

/* A name with the words of two products, such as loki-mimir-0, says nothing. */
static unsigned owner_of_name(const char *name)
{
    unsigned found = OWNERS;

    for (const char *word = name; *word != '\0'; word += strspn(word, "-_.")) {
        size_t length = strcspn(word, "-_.");
        for (unsigned owner = 0; owner < OWNERS; owner++) {
            if (!lists_has_name(owners[owner].words, bytes_of(word, length))) {
                continue;
            }
            if (found != OWNERS && found != owner) {
                return OWNERS;
            }
            found = owner;
        }
        word += length;
    }
    return found;
}

/* Among merged products Mimir counts, because it needs the most patience. */
static unsigned owner_of_all(const struct rings *rings)
{
    unsigned found = OWNERS;
    for (size_t i = 0; i < rings->count && found != MIMIR; i++) {
        unsigned owner = owner_of_ring(rings->at[i].ring);
        owner = owner == OWNERS ? owner_of_name(rings->at[i].instance.name) : owner;
        found = owner == OWNERS ? found : owner;
    }
    return found;
}

static void say_merged(const struct judge *j, struct findings *f)
{
    const struct ring_entry *by_ring[OWNERS + 1] = {NULL}, *by_name[OWNERS + 1] = {NULL};
    for (size_t i = 0; i < j->rings->count; i++) {
        const struct ring_entry *e = &j->rings->at[i];
        if (is_live(j, e)) {
            unsigned owner = owner_of_ring(e->ring);
            by_ring[owner] = e;
            by_name[owner == OWNERS ? owner_of_name(e->instance.name) : owner] = e;
        }
    }

    unsigned found[OWNERS], count = 0, proven = 0;
    for (unsigned owner = 0; owner < OWNERS; owner++) {
        proven += by_ring[owner] != NULL;
        if (by_name[owner] != NULL) {
            found[count++] = owner;
        }
    }
    if (count < 2) {
        return;
    }

    struct finding *one = findings_add(
        f, proven > 1 ? FINDING_PROBLEM : FINDING_WARNING, "merged-products",
        "Give each product a different memberlist.cluster_label. Roll it out with cluster_label_verification_disabled, and then switch "
        "that off. Afterwards, forget the other product's instances on the ring pages.",
        "%s and %s %s one cluster, so one may send its data to the other's ingesters", owners[found[0]].title, owners[found[1]].title,
        proven > 1 ? "have merged into" : "seem, by the names of their instances, to share");
    for (unsigned i = 0; i < count; i++) {
        const struct ring_entry *e = by_ring[found[i]] != NULL ? by_ring[found[i]] : by_name[found[i]];
        finding_show(one, "%s: %s in the ring %s", owners[found[i]].title, e->instance.name, e->ring);
    }
}

bool diagnosis_of_rings(const struct rings *rings, int64_t timeout_s, struct findings *f)
{
    struct judge j = {
        .rings = rings, .timeout_s = timeout_s, .owner = owner_of_all(rings), .votes = must(json_object()), .steps = must(json_object())};
    find_offset(&j, f);
    count_votes(&j);

    say_merged(&j, f);
    say_shared_addresses(&j, f);
    say_all_unhealthy(&j, f);
    say_stale_copies(&j, f);
    say_states(&j, f);
    bool is_in_doubt = may_one_hang(&j);
    json_decref(j.votes);
    json_decref(j.steps);

    if (rings->is_partial) {
        findings_add(f, FINDING_NOTE, "ring-unread", "Look at the product's ring page.",
                     "some instances were not checked: a ring is damaged, has more than %u MiB, or the rings have more than %d instances",
                     DSKIT_RING_BYTES_MAX >> 20U, RINGS_INSTANCES_MAX);
    }
    return is_in_doubt;
}
