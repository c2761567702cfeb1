/* SPDX-License-Identifier: MIT
 *
 * See incident_json.h.
 */
#include "common/explain/incident_json.h"

#include "common/rpc/json.h"

#define AGE_MAX_MS (INT64_C(1) << 48)

static int64_t number_of(const json_t *value, int64_t most)
{
    json_int_t number = json_integer_value(value);
    return number < 0 || number > most ? 0 : number;
}

static const char *text_of(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "";
}

static void read_sighting(struct evidence *e, uint32_t observer, const json_t *row, int64_t written_ms)
{
    struct fact fact = {.kind = symptom_of(text_of(json_array_get(row, 0)))->kind,
                        .observer = observer,
                        .first_ms = written_ms - number_of(json_array_get(row, 2), AGE_MAX_MS),
                        .last_ms = written_ms - number_of(json_array_get(row, 3), AGE_MAX_MS),
                        .count = (uint32_t)number_of(json_array_get(row, 4), UINT32_MAX),
                        .total = (uint32_t)number_of(json_array_get(row, 5), UINT32_MAX),
                        .text = text_of(json_array_get(row, 6))};

    if (fact.kind < FACT_ABSENCE && fact.first_ms <= fact.last_ms) {
        bool is_own = fact.kind == FACT_STARTED || fact.kind == FACT_PAUSED || fact.kind == FACT_STALLED;
        fact.subject = is_own ? observer : evidence_party(e, text_of(json_array_get(row, 1)));
        evidence_add(e, fact);
    }
}

static void read_problem(struct evidence *e, uint32_t observer, const json_t *problem, int64_t their_ms, int64_t written_ms)
{
    const struct symptom *symptom = symptom_of(text_of(json_object_get(problem, "id")));
    int64_t age_ms = their_ms - number_of(json_object_get(problem, "since_ms"), AGE_MAX_MS);
    if (symptom->kind > FACT_ABSENCE && symptom->kind != FACT_OTHER) {
        uint32_t subject =
            evidence_party(e, symptom_subject(symptom, e->parties[observer].name, text_of(json_object_get(problem, "about"))));
        evidence_add(e, (struct fact){symptom->kind, observer, subject, written_ms - (age_ms > 0 ? age_ms : 0), e->now_ms, 1, 1,
                                      .text = text_of(json_object_get(problem, "text"))});
    }
}

static void read_address_book(struct evidence *e, uint32_t observer, const json_t *book, int64_t written_ms)
{
    const json_t *rows = json_object_get(book, "missing");
    int64_t dated_ms = written_ms - number_of(json_object_get(book, "age_ms"), AGE_MAX_MS);
    uint32_t total = (uint32_t)number_of(json_object_get(book, "missing_count"), UINT32_MAX);
    evidence_add(e, (struct fact){FACT_BOOK, observer, observer, dated_ms, dated_ms, (uint32_t)json_array_size(rows), .total = total});

    for (size_t i = 0; i < json_array_size(rows) && i < FACTS_MAX; i++) {
        const json_t *row = json_array_get(rows, i);
        const char *name = text_of(json_array_get(row, 0));
        uint32_t party = name[0] == '\0' ? NOBODY : evidence_party(e, name);
        int64_t seen_ms = written_ms - number_of(json_array_get(row, 2), AGE_MAX_MS);
        if (party != NOBODY) {
            evidence_place(e, party, text_of(json_array_get(row, 1)), bytes_of("", 0));
            evidence_add(e, (struct fact){FACT_MISSED, observer, party, seen_ms, seen_ms, .count = 1, .total = 1});
        }
    }
}

static void read_removals(struct evidence *e, uint32_t observer, const json_t *list, int64_t written_ms)
{
    for (size_t i = 0; i < json_array_size(list) && i < FACTS_MAX; i++) {
        const json_t *one = json_array_get(list, i);
        const char *name = text_of(json_object_get(one, "name"));
        int64_t at_ms = written_ms - number_of(json_object_get(one, "age_ms"), AGE_MAX_MS);
        if (name[0] != '\0') {
            evidence_add(e, (struct fact){FACT_REMOVED, observer, evidence_party(e, name), at_ms, at_ms, .count = 1, .total = 1});
        }
    }
}

static void read_notes(struct evidence *e, uint32_t observer, enum cause cause, const json_t *list, int64_t written_ms)
{
    for (size_t i = 0; i < json_array_size(list) && i < FACTS_MAX; i++) {
        const json_t *one = json_array_get(list, i);
        int64_t since_ms = written_ms - number_of(json_object_get(one, "age_ms"), AGE_MAX_MS);
        const char *text = text_of(json_object_get(one, "text")), *service = text_of(json_object_get(one, "service"));
        evidence_add(
            e, (struct fact){FACT_NOTE, observer, observer, since_ms, e->now_ms, 1, 1, .text = text, .cause = cause, .service = service});
    }
}

static void read_refused_leavers(struct evidence *e, const json_t *list, int64_t written_ms)
{
    for (size_t i = 0; i < json_array_size(list) && i < FACTS_MAX; i++) {
        const json_t *one = json_array_get(list, i);
        const char *name = text_of(json_object_get(one, "name"));
        uint32_t p = name[0] == '\0' ? NOBODY : evidence_party(e, name);

        if (p != NOBODY && (e->parties[p].status == HEARSAY_NONE || e->parties[p].status == HEARSAY_LEFT)) {
            evidence_place(e, p, text_of(json_object_get(one, "address")), bytes_of("", 0));
            e->parties[p].status = HEARSAY_LEFT;
            e->parties[p].since_ms = written_ms - number_of(json_object_get(one, "age_ms"), AGE_MAX_MS);
        }
    }
}

static void read_passive_host(struct evidence *e, uint32_t observer, const char *address)
{
    char host[HEARSAY_ADDRESS_TEXT_MAX];
    const char *colon = strrchr(address, ':');
    if (colon != NULL && snprintf(host, sizeof host, "%.*s", (int)(colon - address), address) > 0) {
        evidence_add(e, (struct fact){FACT_PASSIVE, observer, evidence_find(e, host), e->now_ms, e->now_ms, .count = 1, .total = 1});
    }
}

void evidence_read(struct evidence *e, const char *member, const json_t *document, int64_t written_ms)
{
    const json_t *problems = json_object_get(document, "problems"), *facts = json_object_get(document, "facts");
    const json_t *seen = json_object_get(facts, "seen"), *passive = json_object_get(document, "passive_hosts");
    uint32_t observer = evidence_party(e, member), writes = (uint32_t)number_of(json_object_get(facts, "writes"), UINT32_MAX);

    for (size_t i = 0; i < json_array_size(problems) && i < FACTS_MAX && observer != NOBODY; i++) {
        read_problem(e, observer, json_array_get(problems, i), number_of(json_object_get(document, "time_ms"), AGE_MAX_MS), written_ms);
    }
    for (size_t i = 0; i < json_array_size(seen) && i < FACTS_MAX; i++) {
        read_sighting(e, observer, json_array_get(seen, i), written_ms);
    }
    for (size_t i = 0; i < json_array_size(passive) && i < FACTS_MAX; i++) {
        read_passive_host(e, observer, text_of(json_array_get(passive, i)));
    }

    if (json_is_object(json_object_get(document, "address_book"))) {
        read_address_book(e, observer, json_object_get(document, "address_book"), written_ms);
    }

    read_notes(e, observer, CAUSE_SERVICE_VANISHED, json_object_get(document, "vanished_services"), written_ms);
    read_notes(e, observer, CAUSE_CHECK_FLAPPING, json_object_get(document, "flapping_checks"), written_ms);
    read_notes(e, observer, CAUSE_ORPHAN, json_object_get(document, "orphaned_scripts"), written_ms);
    read_notes(e, observer, CAUSE_HANDLER_TIMEOUT, json_object_get(document, "timed_out_handlers"), written_ms);
    read_notes(e, observer, CAUSE_HANDLER_FAILED, json_object_get(document, "failed_handlers"), written_ms);
    read_notes(e, observer, CAUSE_HANDLER_BUSY, json_object_get(document, "busy_handlers"), written_ms);
    read_refused_leavers(e, json_object_get(document, "refused_leavers"), written_ms);
    read_removals(e, observer, json_object_get(document, "removed"), written_ms);

    e->writes = writes > e->writes ? writes : e->writes;
}

/* Those that the notes of its members are about, each once. */
static void list_services(const struct evidence *e, const struct incident *incident, struct text *items)
{
    json_t *listed = must(json_object());
    for (const struct fact *f = e->facts; f < e->facts + e->fact_count; f++) {
        bool is_about = f->service != nullptr && f->cause == incident->cause;
        if (is_about && incident->roles[f->subject] == ROLE_MEMBER && json_object_get(listed, f->service) == nullptr) {
            json_object_set_new_nocheck(listed, f->service, json_null());
            json_item_str(items, f->service);
        }
    }
    json_decref(listed);
}

void incidents_json(const struct incidents *all, struct text *items)
{
    static const char *const severities[] = {"note", "warning", "critical"};
    const struct evidence *e = all->evidence;
    for (const struct incident *i = all->at; i < all->at + all->count; i++) {
        struct text members = {0}, services = {}, sentence = {0}, remedy = {0};
        for (uint32_t p = 0; p < e->party_count; p++) {
            if (i->roles[p] == ROLE_MEMBER) {
                json_item_str(&members, e->parties[p].name);
            }
        }

        list_services(e, i, &services);
        incident_sentence(e, i, &sentence);
        incident_remedy(e, i, &remedy);
        json_item(items, FIELDS(field_str("cause", causes[i->cause].id), field_str("severity", severities[i->weight]),
                                field_list("members", &members), field_str_if_any("site", incident_site(e, i)),
                                FIELD_IF(services.size > 0, field_list("services", &services)), field_int("since_ms", i->since_ms),
                                field_bool("is_over", causes[i->cause].is_over), field_str("text", sentence.data),
                                field_str("proof", i->proof.data), field_str("remedy", remedy.data)));

        text_deinit(&members);
        text_deinit(&services);
        text_deinit(&sentence);
        text_deinit(&remedy);
    }
}
