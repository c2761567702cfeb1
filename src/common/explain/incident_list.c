/* SPDX-License-Identifier: MIT
 *
 * The list of incidents, and the questions that all rules ask. See incident_rules.h and incidents.h.
 */
#include "common/explain/incident_rules.h"

#include <stdarg.h>

#define MISS_COUNTS_MS 30000
#define PROOF_BYTES 1024

struct tally tally_of(const struct evidence *e, uint32_t party, uint64_t kinds, int64_t from_ms)
{
    struct tally t = {.first_ms = ANY_TIME, .last_ms = ANY_TIME};
    EACH_FACT (f, e, party) {
        if ((kinds >> f->kind & 1) == 0 || f->last_ms < from_ms) {
            continue;
        }

        t.first_ms = t.facts == 0 || f->first_ms < t.first_ms ? f->first_ms : t.first_ms;
        t.facts++;
        t.count += f->count;
        if (t.newest == NULL || f->last_ms > t.last_ms) {
            t.last_ms = f->last_ms;
            t.newest = f;
        }
    }
    return t;
}

bool party_is_absent(const struct evidence *e, uint32_t party)
{
    const struct party *p = &e->parties[party];
    if (p->status == HEARSAY_FAILED) {
        return p->reply != REPLY_GIVEN;
    }
    if (p->reply != REPLY_MISSING || !party_is_listed(p)) {
        return false;
    }
    return p->status == HEARSAY_SUSPECT || tally_of(e, party, FACTS(SILENT) | FACTS(FAILED), e->now_ms - MISS_COUNTS_MS).facts > 0 ||
           tally_of(e, e->asker, FACTS(ISOLATED), ANY_TIME).facts > 0;
}

int64_t party_silent_since(const struct evidence *e, uint32_t party)
{
    const struct party *p = &e->parties[party];
    int64_t known_ms = p->status == HEARSAY_ALIVE ? e->now_ms : p->since_ms;
    int64_t well_ms = tally_of(e, party, FACTS(BACK) | FACTS(REFUTED) | FACTS(RESTARTED), ANY_TIME).last_ms, since_ms = known_ms;
    EACH_FACT (f, e, party) {
        bool is_miss = f->kind == FACT_FAILED || f->kind == FACT_SILENT;
        bool is_current_miss = is_miss && f->first_ms > well_ms && f->last_ms > known_ms - MISS_COUNTS_MS;
        if (is_current_miss && f->first_ms < since_ms) {
            since_ms = f->first_ms;
        }
    }
    return since_ms;
}

struct tally party_connections(const struct evidence *e, uint32_t party, uint64_t kinds)
{
    int64_t from_ms = party_silent_since(e, party) - NEWS_MS;
    int64_t back_ms = tally_of(e, party, FACTS(BACK) | FACTS(RESTARTED), ANY_TIME).last_ms;
    return tally_of(e, party, kinds, from_ms > back_ms ? from_ms : back_ms);
}

const struct fact *party_longest_series(const struct evidence *e, uint32_t party, uint64_t kinds, int64_t from_ms)
{
    const struct fact *longest = NULL;
    EACH_FACT (f, e, party) {
        bool is_wanted = (kinds >> f->kind & 1) != 0 && f->last_ms >= from_ms;
        if (is_wanted && (longest == NULL || f->count > longest->count)) {
            longest = f;
        }
    }
    return longest;
}

int64_t party_started_at(const struct evidence *e, uint32_t party)
{
    return tally_of(e, party, FACTS(STARTED), ANY_TIME).last_ms;
}

uint32_t parties_listed(const struct evidence *e)
{
    uint32_t listed = 0;
    for (uint32_t p = 0; p < e->party_count; p++) {
        listed += party_is_listed(&e->parties[p]);
    }
    return listed;
}

struct incident *incidents_open(struct incidents *all, enum cause cause)
{
    if (all->count == INCIDENTS_MAX) {
        return NULL;
    }
    struct incident *incident = &all->at[all->count++];
    *incident = (struct incident){.cause = cause,
                                  .roles = must(calloc(all->evidence->party_count, 1)),
                                  .since_ms = all->evidence->now_ms,
                                  .weight = causes[cause].is_over ? WEIGHT_NOTE : WEIGHT_WARNING};
    text_puts(&incident->proof, "");
    return incident;
}

struct incident *incidents_share(struct incidents *all, enum cause cause)
{
    for (size_t i = 0; i < all->count; i++) {
        if (all->at[i].cause == cause) {
            return &all->at[i];
        }
    }
    return incidents_open(all, cause);
}

void incident_add(struct incident *incident, uint32_t party, enum role role, int64_t since_ms)
{
    if (incident == NULL) {
        return;
    }
    if (incident->roles[party] < role) {
        incident->member_count += role == ROLE_MEMBER;
        incident->roles[party] = (uint8_t)role;
    }
    incident->since_ms = since_ms < incident->since_ms ? since_ms : incident->since_ms;
}

void incident_prove(struct incident *incident, const char *format, ...)
{
    char sentence[PROOF_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(sentence, sizeof sentence, format, arguments);
    va_end(arguments);
    if (incident != NULL) {
        text_printf(&incident->proof, "%s%s", incident->proof.size > 0 ? " " : "", sentence);
    }
}

struct incident *incidents_blame(struct incidents *all, enum cause cause, uint32_t party, int64_t since_ms)
{
    bool is_own = causes[cause].is_over && party == all->evidence->focus;
    struct incident *incident = is_own ? incidents_open(all, cause) : incidents_share(all, cause);
    incident_add(incident, party, ROLE_MEMBER, since_ms);
    return incident != NULL && incident->proof.size == 0 ? incident : NULL;
}

bool party_is_unexplained(const struct incidents *all, uint32_t party)
{
    return !incidents_cover(all, FACT_ABSENCE, NOBODY, party);
}

void incident_quote(const struct evidence *e, struct incident *incident, const struct fact *f)
{
    if (f->text != NULL) {
        bool has_full_stop = f->text[0] != '\0' && f->text[strlen(f->text) - 1] == '.'; /* the findings of doctor have none */
        incident_prove(incident, "%s reports: %s%s", e->parties[f->observer].shown, f->text, has_full_stop ? "" : ".");
    }
}

uint32_t incident_first(const struct evidence *e, const struct incident *incident)
{
    uint32_t party = 0;
    while (party + 1 < e->party_count && incident->roles[party] != ROLE_MEMBER) {
        party++;
    }
    return party;
}

/* That the observer is a poor witness counts only if no other incident explains the fact. */
static int index_of_explanation(const struct incidents *all, enum fact_kind kind, uint32_t observer, uint32_t subject)
{
    int of_witness = -1;
    for (size_t i = 0; i < all->count; i++) {
        const struct cause_row *row = &causes[all->at[i].cause];
        uint64_t kinds = row->anywhere;
        kinds |= subject != NOBODY && all->at[i].roles[subject] != ROLE_NONE ? row->absorbs : 0;

        if ((kinds >> kind & 1) != 0) {
            return (int)i;
        }
        bool is_of_member = observer != NOBODY && all->at[i].roles[observer] == ROLE_MEMBER;
        if (of_witness < 0 && is_of_member && (row->of_witness >> kind & 1) != 0) {
            of_witness = (int)i;
        }
    }
    return of_witness;
}

bool incidents_cover(const struct incidents *all, enum fact_kind kind, uint32_t observer, uint32_t subject)
{
    return index_of_explanation(all, kind, observer, subject) >= 0;
}

/* The entry "..." stands for further failed members. It is explained if all of them are. */
static int explain_all_failures(const struct incidents *all)
{
    int index = -1;
    for (uint32_t p = 0; p < all->evidence->party_count; p++) {
        if (all->evidence->parties[p].status == HEARSAY_FAILED) {
            index = index_of_explanation(all, FACT_ABSENCE, NOBODY, p);
            if (index < 0) {
                break;
            }
        }
    }
    return index;
}

int incidents_explain(const struct incidents *all, const char *id, const char *reporter, const char *about)
{
    const struct evidence *e = all->evidence;
    const struct symptom *symptom = symptom_of(id);
    if (symptom->kind == FACT_ABSENCE && strcmp(about, "...") == 0) {
        return explain_all_failures(all);
    }
    return index_of_explanation(all, symptom->kind, evidence_find(e, reporter),
                                evidence_find(e, symptom_subject(symptom, reporter, about)));
}

void incidents_absorb(struct incidents *all, int index, enum weight weight)
{
    if (index >= 0) {
        all->at[index].has_symptoms = true;
        all->at[index].weight = weight > all->at[index].weight ? weight : all->at[index].weight;
    }
}

static void free_incident(struct incident *incident)
{
    free(incident->roles);
    text_deinit(&incident->proof);
}

static bool comes_before(const struct incident *a, const struct incident *b)
{
    if (a->weight != b->weight) {
        return a->weight > b->weight;
    }
    return a->weight == WEIGHT_NOTE && a->since_ms > b->since_ms + NEWS_MS;
}

void incidents_select(struct incidents *all)
{
    uint32_t party = all->evidence->focus;
    size_t kept = 0;

    for (size_t i = 0; i < all->count; i++) {
        struct incident one = all->at[i];
        bool is_irrelevant = party != NOBODY ? one.roles[party] == ROLE_NONE : causes[one.cause].is_over && !one.has_symptoms;
        if (is_irrelevant) {
            free_incident(&one);
            continue;
        }

        size_t place = kept++;
        for (; place > 0 && comes_before(&one, &all->at[place - 1]); place--) {
            all->at[place] = all->at[place - 1];
        }
        all->at[place] = one;
    }

    all->count = kept;
}

void incidents_drop_notes(struct incidents *all)
{
    while (all->count > 0 && all->at[all->count - 1].weight == WEIGHT_NOTE) {
        free_incident(&all->at[--all->count]);
    }
}

void incidents_deinit(struct incidents *all)
{
    while (all->count > 0) {
        free_incident(&all->at[--all->count]);
    }
}
