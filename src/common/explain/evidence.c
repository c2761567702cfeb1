/* SPDX-License-Identifier: MIT
 *
 * See evidence.h.
 */
#include "common/explain/evidence.h"

/* The array, with room for one more. */
static void *grown(void *array, uint32_t count, size_t size)
{
    return (count & (count - 1)) == 0 ? must(realloc(array, (2 * (size_t)count + 1) * size)) : array;
}

static struct hearsay_bytes party_key(const void *owner, uint32_t number)
{
    return bytes_of_string(((const struct evidence *)owner)->parties[number].name);
}

struct evidence *evidence_create(const char *asker, int64_t now_ms)
{
    struct evidence *e = must(calloc(1, sizeof *e));
    table_init(&e->by_name, &memory_system, (uint64_t)now_ms, party_key, e);
    e->now_ms = now_ms;
    e->focus = NOBODY;
    e->asker = evidence_party(e, asker);
    return e;
}

void evidence_destroy(struct evidence *e)
{
    if (e == NULL) {
        return;
    }

    for (uint32_t i = 0; i < e->party_count; i++) {
        free(e->parties[i].name);
        free(e->parties[i].address);
        free(e->parties[i].host);
        free(e->parties[i].site);
    }
    for (uint32_t i = 0; i < e->fact_count; i++) {
        free((void *)(uintptr_t)e->facts[i].text);
        free((void *)(uintptr_t)e->facts[i].service);
    }

    table_deinit(&e->by_name);
    text_deinit(&e->instances);
    free(e->parties);
    free(e->facts);
    free(e);
}

uint32_t evidence_find(const struct evidence *e, const char *name)
{
    return table_find(&e->by_name, bytes_of_string(name));
}

uint32_t evidence_party(struct evidence *e, const char *name)
{
    uint32_t number = evidence_find(e, name);
    if (number != NOBODY || e->party_count == EVIDENCE_PARTIES_MAX || strlen(name) > (size_t)3 * HEARSAY_NAME_MAX) {
        return number;
    }
    char *copy = must(strdup(name));
    e->parties = grown(e->parties, e->party_count, sizeof *e->parties);
    e->parties[e->party_count] = (struct party){.name = copy, .shown = copy, .since_ms = e->now_ms, .first_fact = NOBODY};
    (void)must(table_reserve(&e->by_name) ? e : NULL);
    table_insert(&e->by_name, e->party_count);
    return e->party_count++;
}

void evidence_place(struct evidence *e, uint32_t party, const char *address, struct hearsay_bytes site)
{
    struct party *p = &e->parties[party];
    const char *colon = address == NULL ? NULL : strrchr(address, ':');
    if (p->host == NULL && colon != NULL && strlen(address) < HEARSAY_ADDRESS_TEXT_MAX) {
        p->address = must(strdup(address));
        p->host = must(strndup(address, (size_t)(colon - address)));
    }
    if (p->site == NULL && site.size > 0 && site.size <= HEARSAY_NAME_MAX) {
        p->site = must(strndup((const char *)site.data, site.size));
    }
}

void evidence_add(struct evidence *e, struct fact fact)
{
    bool is_common = fact.kind == FACT_ABSENCE || (fact.kind >= FACT_TIMED_OUT && fact.kind <= FACT_REFUTED); /* all members repeat these */
    bool is_usable = fact.kind != FACT_OTHER && fact.observer != NOBODY && fact.subject != NOBODY;
    if (!is_usable || e->fact_count >= (is_common ? EVIDENCE_FACTS_MAX / 2 : EVIDENCE_FACTS_MAX)) {
        return;
    }

    struct hearsay_bytes text = bytes_of_string(fact.text);
    fact.text = is_common || text.size == 0 || text.size > HEARSAY_PROBLEM_TEXT_MAX ? NULL : must(strdup(fact.text));
    struct hearsay_bytes service = bytes_of_string(fact.service);
    fact.service = service.size == 0 || service.size > HEARSAY_NAME_MAX ? nullptr : must(strdup(fact.service));

    fact.next = e->parties[fact.subject].first_fact;
    e->parties[fact.subject].first_fact = e->fact_count;
    e->facts = grown(e->facts, e->fact_count, sizeof *e->facts);
    e->facts[e->fact_count++] = fact;
}

void evidence_merge(struct evidence *e, const struct evidence *other)
{
    if (other == NULL) {
        return;
    }

    uint32_t *numbers = must(calloc(other->party_count, sizeof *numbers));
    for (uint32_t i = 0; i < other->party_count; i++) {
        numbers[i] = evidence_party(e, other->parties[i].name);
        if (numbers[i] != NOBODY) {
            evidence_place(e, numbers[i], other->parties[i].address, bytes_of_string(other->parties[i].site));
        }
    }

    for (uint32_t i = 0; i < other->fact_count; i++) {
        struct fact fact = other->facts[i];
        fact.observer = numbers[fact.observer];
        fact.subject = numbers[fact.subject];
        evidence_add(e, fact);
    }

    e->writes = other->writes > e->writes ? other->writes : e->writes;
    free(numbers);
}

void evidence_add_members(struct evidence *e, const struct hearsay_node *node, uint64_t now_us)
{
    struct hearsay_member m;
    char address[HEARSAY_ADDRESS_TEXT_MAX];
    for (size_t position = 0; hearsay_next_member(node, &position, &m);) {
        uint32_t party = evidence_party(e, m.name);
        if (party != NOBODY) {
            hearsay_address_text(&m.address, address, sizeof address);
            evidence_place(e, party, address, views_site_of(node, &m));
            e->parties[party].status = m.status;
            e->parties[party].since_ms = e->now_ms - (int64_t)((now_us - m.status_since_us) / 1000);
        }
    }
}
