/* SPDX-License-Identifier: MIT
 *
 * See lost_services.h.
 */
#include "agent/ops/lost_services.h"

#include "agent/log/failures.h"
#include "agent/services/registry.h"
#include "common/rpc/json.h"

#include <hearsay/services.h>
#include <strings.h>

#define REMEMBERED 64
#define NAME_SIZE 64
#define NOTES_LISTED 8
#define LOOKUPS_LEAST 5       /* as for clients-failing */
#define DOWN_MS 3000          /* as for service-down; a service that stops and then deregisters is down for less */
#define REMEMBERED_MS 3600000 /* after that, it counts as retired */

static struct lost {
    char name[NAME_SIZE];
    uint64_t first_down_ms; /* 0 = it has vanished without being down */
    uint64_t last_down_ms;  /* or when it vanished */
    struct streak lookups;
} lost[REMEMBERED];
static size_t count;

static uint64_t clock_ms(const struct agent *agent)
{
    return hearsay_uv_now(agent->uv) / 1000;
}

static struct lost *find(struct hearsay_bytes name)
{
    for (struct lost *one = lost; one < lost + count && name.size > 0 && name.size < NAME_SIZE; one++) {
        if (one->name[name.size] == '\0' && strncasecmp(one->name, (const char *)name.data, name.size) == 0) {
            return one;
        }
    }
    return NULL;
}

static void forget(struct lost *one)
{
    failures_end_service(one->name);
    *one = lost[--count];
}

/* Services that nobody asks for go first, and the oldest of them. */
static struct lost *find_least_wanted(void)
{
    struct lost *least = lost;
    for (struct lost *one = lost + 1; one < lost + count; one++) {
        bool is_tie = one->lookups.last_ms == least->lookups.last_ms;
        if (is_tie ? one->last_down_ms < least->last_down_ms : one->lookups.last_ms < least->lookups.last_ms) {
            least = one;
        }
    }
    return least;
}

static struct lost *remember(const char *name)
{
    struct lost *one = find(bytes_of_string(name));
    if (one == NULL) {
        if (count == REMEMBERED) {
            forget(find_least_wanted());
        }
        one = &lost[count++];
        *one = (struct lost){};
        snprintf(one->name, sizeof one->name, "%s", name);
    }
    return one;
}

static void note_down(const char *name, uint64_t now_ms)
{
    struct lost *one = remember(name);
    one->first_down_ms = one->first_down_ms == 0 ? now_ms : one->first_down_ms;
    one->last_down_ms = now_ms;
    failures_end_service(name); /* service-down reports it */
}

static bool was_down(const struct lost *one)
{
    return one->first_down_ms != 0 && one->last_down_ms - one->first_down_ms >= DOWN_MS;
}

static bool has_instances(const struct agent *agent, const char *name)
{
    return hearsay_services_count(agent->catalog, bytes_of_string(name)).instances > 0;
}

static void note_vanished(const struct agent *agent, struct words *removed, uint64_t now_ms)
{
    for (size_t i = 0; i < removed->count; i++) {
        struct lost *one = has_instances(agent, removed->at[i]) ? nullptr : remember(removed->at[i]);
        if (one != nullptr && !was_down(one)) {
            one->first_down_ms = 0;
            one->last_down_ms = now_ms;
        }
    }
    lists_free_words(removed);
}

static bool is_over(const struct agent *agent, const struct lost *one, uint64_t now_ms)
{
    struct hearsay_services_counts counts = hearsay_services_count(agent->catalog, bytes_of_string(one->name));
    if (counts.instances > 0) {
        return counts.healthy > 0 || counts.maintenance == counts.instances;
    }
    return now_ms - one->last_down_ms > REMEMBERED_MS;
}

void lost_services_check(void *part)
{
    const struct agent *agent = part;
    uint64_t now_ms = clock_ms(agent);
    (void)hearsay_services_update(agent->catalog);

    const char *name = hearsay_services_next_down(agent->catalog, NULL);
    for (size_t i = 0; i < REMEMBERED && name != NULL; i++, name = hearsay_services_next_down(agent->catalog, name)) {
        note_down(name, now_ms);
    }
    if (agent->registry != nullptr) {
        note_vanished(agent, &agent->registry->instances.removed, now_ms);
    }

    for (size_t i = count; i-- > 0;) {
        if (is_over(agent, &lost[i], now_ms)) {
            forget(&lost[i]);
        }
    }
}

/* The streak grows while the service is only down, so that one problem follows the other without a gap. False if a client is served. */
static bool note_client(const struct agent *agent, struct lost *one)
{
    uint64_t now_ms = clock_ms(agent);
    if (is_over(agent, one, now_ms)) {
        return false;
    }

    streak_add(&one->lookups, now_ms);
    if (was_down(one) && !has_instances(agent, one->name)) {
        failures_report_service(one->name, &one->lookups);
    }
    return true;
}

void lost_services_on_lookup(const struct agent *agent, struct hearsay_bytes name)
{
    struct lost *one = find(name);
    if (one != NULL && note_client(agent, one)) {
        failures_count(FAILURE_NO_INSTANCE);
    }
}

void lost_services_find_watchers(const struct agent *agent, bool (*is_watched)(void *part, const char *name), void *part)
{
    for (struct lost *one = lost; one < lost + count; one++) {
        if (is_watched(part, one->name)) {
            (void)note_client(agent, one);
        }
    }
}

static bool is_missed(const struct agent *agent, const struct lost *one, uint64_t now_ms)
{
    bool is_asked_for =
        streak_is_lasting(&one->lookups, LOOKUPS_LEAST) && now_ms - one->lookups.last_ms <= streak_patience_ms(&one->lookups);
    return is_asked_for && !has_instances(agent, one->name);
}

const char *lost_services_next_missed(const struct agent *agent, size_t *position)
{
    while (*position < count) {
        const struct lost *one = &lost[(*position)++];
        if (is_missed(agent, one, clock_ms(agent))) {
            return one->name;
        }
    }
    return nullptr;
}

uint64_t lost_services_list(const struct agent *agent, struct text *items)
{
    uint64_t digest = 0;
    unsigned listed = 0;

    for (const struct lost *one = lost; one < lost + count && listed < NOTES_LISTED; one++) {
        uint64_t now_ms = clock_ms(agent);
        if (was_down(one) || !is_missed(agent, one, now_ms)) {
            continue;
        }

        listed++;
        digest += bytes_hash(bytes_of_string(one->name), 0);
        if (items != nullptr) {
            char *text = text_format("Clients keep asking for the service %s, whose last instance has gone.", one->name);
            json_item(items,
                      FIELDS(field_str("text", text), field_uint("age_ms", now_ms - one->last_down_ms), field_str("service", one->name)));
            free(text);
        }
    }
    return digest;
}
