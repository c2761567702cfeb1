/* SPDX-License-Identifier: MIT
 *
 * See ring_states.h.
 */
#include "cli/doctor/ring_states.h"

#include "common/rpc/json.h"

#define USUAL_COPIES 3 /* the replication factor is not on the wire */

static void note_zone(const char **first, bool *has_several, const char *zone)
{
    *first = *first == NULL ? zone : *first;
    *has_several |= strcmp(*first, zone) != 0;
}

static size_t index_of(struct ring_states *states, const char *ring)
{
    const json_t *index = json_object_get(states->by_ring, ring);
    if (index != NULL) {
        return (size_t)json_integer_value(index);
    }

    if (states->by_ring == NULL) {
        states->by_ring = must(json_object());
    }
    json_object_set_new_nocheck(states->by_ring, ring, json_integer((json_int_t)states->count));
    states->at = must(reallocarray(states->at, states->count + 1, sizeof *states->at));
    states->at[states->count] = (struct ring_tally){.ring = ring};
    return states->count++;
}

size_t ring_states_add(struct ring_states *states, const struct ring_entry *entry)
{
    size_t index = index_of(states, entry->ring);
    struct ring_tally *tally = &states->at[index];
    const struct dskit_instance *instance = &entry->instance;
    if (instance->state == DSKIT_LEFT) {
        return index;
    }

    tally->in_state[instance->state]++;
    if (instance->state == DSKIT_ACTIVE) {
        note_zone(&tally->active_zone, &tally->has_active_zones, instance->zone);
    } else {
        tally->inactive++;
        note_zone(&tally->inactive_zone, &tally->has_inactive_zones, instance->zone);
    }
    return index;
}

void ring_states_deinit(struct ring_states *states)
{
    free(states->at);
    json_decref(states->by_ring);
}

/* Mimir restarts a whole zone at once, while the other zones take the writes. */
static bool is_one_zone(const struct ring_tally *t)
{
    return !t->has_inactive_zones && t->active_zone != NULL && (t->has_active_zones || strcmp(t->active_zone, t->inactive_zone) != 0);
}

/* Distributors use their ring only to count each other, and a Deployment replaces many of them at once. */
static bool routes_requests(const char *ring)
{
    const char *slash = strrchr(ring, '/');
    return strcmp(slash == NULL ? ring : slash + 1, "distributor") != 0;
}

bool ring_tally_is_fault(const struct ring_tally *t)
{
    uint32_t active = t->in_state[DSKIT_ACTIVE];
    if (t->inactive < 2 || t->inactive < active || is_one_zone(t) || !routes_requests(t->ring)) {
        return false;
    }

    bool is_growing = active >= USUAL_COPIES && t->in_state[DSKIT_LEAVING] < 2;
    return !is_growing;
}

/* ---- for the answer of doctor ---- */

static struct ring_states count_all(const struct rings *rings)
{
    struct ring_states states = {0};
    for (size_t i = 0; i < rings->count; i++) {
        (void)ring_states_add(&states, &rings->at[i]);
    }
    return states;
}

void ring_states_print(const struct rings *rings)
{
    struct ring_states states = count_all(rings);
    if (states.count == 0) {
        puts("no ring has an instance");
    }

    for (size_t i = 0; i < states.count; i++) {
        const struct ring_tally *t = &states.at[i];
        printf("ring %s: %u ACTIVE", t->ring, t->in_state[DSKIT_ACTIVE]);
        for (enum dskit_state state = DSKIT_ACTIVE + 1; state <= DSKIT_UNKNOWN; state++) {
            if (t->in_state[state] > 0) {
                printf(", %u %s", t->in_state[state], dskit_state_text(state));
            }
        }
        putchar('\n');
    }
    ring_states_deinit(&states);
}

void ring_states_json(const struct rings *rings, struct text *items)
{
    struct ring_states states = count_all(rings);
    for (size_t i = 0; i < states.count; i++) {
        const uint32_t *counts = states.at[i].in_state;
        json_item(items, FIELDS(field_str("ring", states.at[i].ring), field_uint("active", counts[DSKIT_ACTIVE]),
                                field_uint("leaving", counts[DSKIT_LEAVING]), field_uint("pending", counts[DSKIT_PENDING]),
                                field_uint("joining", counts[DSKIT_JOINING])));
    }
    ring_states_deinit(&states);
}
