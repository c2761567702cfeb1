/* SPDX-License-Identifier: MIT
 *
 * Turns the recorder's events into sightings, and counts repeated ones as a series. The number of dossiers is bounded: the one that
 * changed longest ago makes room, but this node's own always stays.
 */
#include "core/turn/sightings.h"

#include <stdckdint.h>

#define SIGHTING_SERIES(kind, word, series_s) series_s,

/* Only a pause of at least this length is recorded as a possible cause of a failure, since a shorter one gets nobody declared failed. With
 * much more, pauses that did cause one would go unnamed. */
#define SIGHTED_PAUSE_MS 2000

/* At this count the earlier pings are halved, so that recent ones weigh more. With far fewer, the measured loss would be noisy; with many
 * more, it would follow a change slowly. */
#define SIGHTED_PINGS_MAX 128

static void free_dossier(struct sightings *s, struct dossier *dossier)
{
    memory_free(s->memory, dossier->evicted_by);
    memory_free(s->memory, dossier);
}

void sightings_deinit(struct sightings *s)
{
    while (s->count > 0) {
        free_dossier(s, s->places[--s->count].dossier);
    }
    memory_free(s->memory, s->places);
    s->places = NULL;
}

/* Moves a dossier to the end of the list, and returns its new entry. */
static struct dossier_place *renew_dossier(struct sightings *s, uint32_t index)
{
    struct dossier_place place = s->places[index];
    memmove(s->places + index, s->places + index + 1, (s->count - index - 1) * sizeof place);
    s->places[s->count - 1] = place;
    return &s->places[s->count - 1];
}

static struct dossier *find_dossier(struct sightings *s, const char *name)
{
    uint64_t hash = s->count == 0 ? 0 : bytes_hash(bytes_of_string(name), 0);
    for (uint32_t i = s->count; i-- > 0;) {
        if (s->places[i].hash == hash && bytes_equal(bytes_of_string(s->places[i].dossier->name), bytes_of_string(name))) {
            s->changes++;
            return i == 0 ? s->places[0].dossier : renew_dossier(s, i)->dossier;
        }
    }
    return NULL;
}

static struct dossier *open_dossier(struct sightings *s, const char *name)
{
    struct dossier *dossier = find_dossier(s, name);
    if (dossier != NULL || s->most < 2) {
        return dossier;
    }

    if (s->count == s->most) {
        free_dossier(s, renew_dossier(s, 1)->dossier);
        s->count--;
    }
    struct dossier_place *places = memory_resize(s->memory, s->places, (s->count + 1) * sizeof *places);
    if (places == NULL) {
        return NULL;
    }
    s->places = places;

    dossier = memory_zeros(s->memory, sizeof *dossier + strlen(name) + 1);
    if (dossier != NULL) {
        bytes_copy(dossier->name, name, strlen(name));
        places[s->count++] = (struct dossier_place){bytes_hash(bytes_of_string(name), 0), dossier};
        s->changes++;
    }
    return dossier;
}

static struct sighting *continue_series(struct dossier *dossier, uint64_t now, enum sighting_kind kind)
{
    static const uint16_t series_s[] = {SIGHTINGS(SIGHTING_SERIES)};
    struct sighting *seen = &dossier->seen[kind];
    if (seen->total == 0 || now - seen->last_us >= series_s[kind] * UINT64_C(1000000)) {
        *seen = (struct sighting){.first_us = now};
    }
    seen->last_us = now;
    return seen;
}

/* Returns the dossier, which may be NULL. */
static struct dossier *count_sighting(struct dossier *dossier, uint64_t now, enum sighting_kind kind)
{
    if (dossier != NULL) {
        struct sighting *seen = continue_series(dossier, now, kind);
        seen->total = ++seen->count;
    }
    return dossier;
}

static void forget_sighting(struct dossier *dossier, enum sighting_kind kind)
{
    if (dossier != NULL) {
        dossier->seen[kind].total = 0;
    }
}

/* A supervisor waits longer after each crash. So only the time that a process has lived can end the series. */
static void count_restart(struct dossier *dossier, uint64_t now, enum sighting_kind kind, enum sighting_kind end)
{
    struct sighting *restarts = &dossier->seen[kind];
    const struct sighting *ended = &dossier->seen[end];
    bool was_down = ended->total > 0 && ended->last_us > restarts->last_us;
    if (was_down && now - ended->last_us < SIGHTINGS_LOOP_WAIT_MS * UINT64_C(1000)) {
        restarts->last_us += now - ended->last_us;
    }

    (void)count_sighting(dossier, now, kind);
}

static void sight_restart(struct dossier *dossier, uint64_t now)
{
    bool follows_leave = dossier->seen[SIGHTING_GOODBYE].total > 0 && dossier->seen[SIGHTING_RESTARTED].total == 0;
    if (follows_leave) {
        count_restart(dossier, now, SIGHTING_CYCLED, SIGHTING_GOODBYE);
    }
    count_restart(dossier, now, SIGHTING_RESTARTED, SIGHTING_FAILED);
}

void sightings_add(struct sightings *s, uint64_t now, enum sighting_kind kind, const char *name)
{
    struct dossier *dossier = open_dossier(s, name);
    if (dossier != NULL && kind == SIGHTING_RESTARTED) {
        sight_restart(dossier, now);
    } else {
        (void)count_sighting(dossier, now, kind);
    }
}

static void sight_failure(struct sightings *s, uint64_t now, const char *name, const struct hearsay_cause *cause)
{
    struct dossier *dossier = count_sighting(open_dossier(s, name), now, SIGHTING_FAILED);
    if (dossier != NULL) {
        dossier->seen[SIGHTING_FAILED].first_us = continue_series(dossier, now, SIGHTING_SILENT)->first_us;
    }

    forget_sighting(dossier, SIGHTING_SILENT);
    forget_sighting(dossier, SIGHTING_RELAYED);
    if (cause->reason == HEARSAY_BECAUSE_GONE) {
        (void)count_sighting(dossier, now, SIGHTING_REFUSED);
    }
}

static void sight_pause(struct dossier *dossier, uint64_t now, uint32_t pause_ms)
{
    if (dossier == NULL) {
        return;
    }

    struct sighting *stalls = continue_series(dossier, now, SIGHTING_STALLED);
    if (stalls->count == 0) {
        stalls->first_us -= pause_ms * UINT64_C(1000);
    }
    stalls->count++;
    if (ckd_add(&stalls->total, stalls->total, pause_ms)) {
        stalls->total = UINT32_MAX;
    }

    if (pause_ms >= SIGHTED_PAUSE_MS) {
        (void)count_sighting(dossier, now, SIGHTING_PAUSED);
        dossier->seen[SIGHTING_PAUSED].first_us -= pause_ms * UINT64_C(1000);
    }
}

static void sight_note(struct sightings *s, uint64_t now, const char *name, const struct hearsay_cause *cause)
{
    if (cause->reason == HEARSAY_BECAUSE_PAUSED) {
        sight_pause(open_dossier(s, name), now, cause->own_pause_ms);
    } else if (cause->reason == HEARSAY_BECAUSE_PROBE_FAILED && cause->probe.stream != HEARSAY_PATH_ANSWERED) {
        sightings_add(s, now, SIGHTING_SILENT, name);
        forget_sighting(find_dossier(s, name), SIGHTING_RELAYED); /* the detector counts anew, so no later note would end it */
    } else if (cause->reason == HEARSAY_BECAUSE_RELAYED) {
        sightings_add(s, now, SIGHTING_RELAYED, name);
    } else if (cause->reason == HEARSAY_BECAUSE_ANSWERED) {
        forget_sighting(find_dossier(s, name), SIGHTING_RELAYED);
    }
}

/* A peer's word that a member has left looks like that member's own goodbye. So a silence before the leave stays on record. */
static void sight_leave(struct dossier *dossier, uint64_t now, const struct hearsay_cause *cause)
{
    bool was_suspected = cause->timer_max_ms > 0;
    forget_sighting(dossier, SIGHTING_RESTARTED);

    if (cause->reason == HEARSAY_BECAUSE_LEAVE_INTENT) {
        forget_sighting(count_sighting(dossier, now, SIGHTING_REMOVED), SIGHTING_CYCLED);
    } else if (cause->reason == HEARSAY_BECAUSE_SAID_GOODBYE || cause->reason == HEARSAY_BECAUSE_SELF) {
        (void)count_sighting(dossier, now, SIGHTING_GOODBYE);
        if (!was_suspected) {
            forget_sighting(dossier, SIGHTING_SILENT);
        }
    } else {
        (void)count_sighting(dossier, now, SIGHTING_SILENT);
    }
}

void sightings_on_record(struct sightings *s, uint64_t now, enum hearsay_event_type type, const char *name,
                         const struct hearsay_cause *cause)
{
    if (cause->reason == HEARSAY_BECAUSE_NAME_RECLAIMED && type != HEARSAY_MEMBER_SUSPECT) {
        sightings_add(s, now, SIGHTING_MOVED, name);
    }

    switch (type) {
    case HEARSAY_MEMBER_JOIN:
        if (cause->reason == HEARSAY_BECAUSE_SELF) {
            sightings_add(s, now, SIGHTING_STARTED, name);
        } else {
            forget_sighting(count_sighting(find_dossier(s, name), now, SIGHTING_BACK), SIGHTING_SILENT);
        }
        break;
    case HEARSAY_MEMBER_SUSPECT:
        if (cause->reason != HEARSAY_BECAUSE_SAID_GOODBYE) { /* such a suspicion only waits for a denial */
            sightings_add(s, now, SIGHTING_SILENT, name);
        }
        break;
    case HEARSAY_MEMBER_ALIVE:
        forget_sighting(count_sighting(open_dossier(s, name), now, SIGHTING_REFUTED), SIGHTING_SILENT);
        break;
    case HEARSAY_MEMBER_FAILED:
        sight_failure(s, now, name, cause);
        break;
    case HEARSAY_MEMBER_LEAVE:
        sight_leave(open_dossier(s, name), now, cause);
        break;
    case HEARSAY_RECORDER_NOTE:
        sight_note(s, now, name, cause);
        break;
    default:
        break;
    }
}

void sightings_on_burst(struct sightings *s, uint64_t now, const char *name, uint32_t lost, uint32_t sent)
{
    if (lost == 0 || lost == sent) { /* the path is fine now, or broken */
        forget_sighting(find_dossier(s, name), SIGHTING_PINGS);
        return;
    }

    struct dossier *dossier = open_dossier(s, name);
    if (dossier != NULL) {
        struct sighting *pings = continue_series(dossier, now, SIGHTING_PINGS);
        uint32_t divisor = pings->total >= SIGHTED_PINGS_MAX ? 2 : 1;
        pings->count = pings->count / divisor + lost;
        pings->total = pings->total / divisor + sent;
    }
}

void sightings_on_eviction(struct sightings *s, uint64_t now, const char *name, struct hearsay_bytes by)
{
    struct dossier *dossier = count_sighting(open_dossier(s, name), now, SIGHTING_EVICTED);
    if (dossier == NULL) {
        return;
    }

    memory_free(s->memory, dossier->evicted_by);
    dossier->evicted_by = by.size <= HEARSAY_NAME_MAX ? memory_zeros(s->memory, by.size + 1) : NULL;
    if (dossier->evicted_by != NULL) {
        bytes_copy(dossier->evicted_by, by.data, by.size);
    }
}

bool sightings_is_evicted(const struct sightings *s, const char *name)
{
    for (uint32_t i = 0; i < s->count; i++) {
        const struct dossier *dossier = s->places[i].dossier;
        const struct sighting *eviction = &dossier->seen[SIGHTING_EVICTED];
        if (eviction->total > 0 && bytes_equal(bytes_of_string(dossier->name), bytes_of_string(name))) {
            return eviction->last_us >= dossier->seen[SIGHTING_BACK].last_us;
        }
    }
    return false;
}

void sightings_on_outsider(struct sightings *s, uint64_t now, const struct hearsay_address *host)
{
    /* Takes the host's own entry or a free one, and otherwise the oldest. */
    struct outsider *entry = s->outsiders;
    for (struct outsider *other = entry; other < s->outsiders + SIGHTINGS_OUTSIDERS; other++) {
        if (other->host.size == 0 || address_same_host(&other->host, host)) {
            entry = other;
            break;
        }
        if (other->last_us < entry->last_us) {
            entry = other;
        }
    }

    *entry = (struct outsider){*host, now};
}
