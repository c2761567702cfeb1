/* SPDX-License-Identifier: MIT
 *
 * The sentences of incidents. See incidents.h.
 */
#include "common/escape.h"
#include "common/explain/plain_remedy.h"
#include "common/explain/incident_rules.h"

#include <stdarg.h>

#define LINE_BYTES 4096
#define NAMED_MAX 8
#define REFUTED_SHOWN_MS 300000

const char *span_words(char out[32], int64_t ms)
{
    long long s = ms < 1000 ? 1 : (ms + 500) / 1000;
    if (s < 120) {
        snprintf(out, 32, "%lld s", s);
    } else if (s < 7200) {
        snprintf(out, 32, "%lld min", s / 60);
    } else {
        snprintf(out, 32, "%lld h", s / 3600);
    }
    return out;
}

const char *incident_site(const struct evidence *e, const struct incident *incident)
{
    const char *site = e->parties[incident_first(e, incident)].site;
    for (uint32_t p = 0; p < e->party_count && site != NULL; p++) {
        const struct party *party = &e->parties[p];
        bool is_there = party->site != NULL && strcmp(party->site, site) == 0;
        bool rules_out_site = incident->roles[p] == ROLE_MEMBER ? !is_there : is_there && party_is_listed(party);
        if (rules_out_site) {
            return NULL;
        }
    }
    return incident->member_count > 1 ? site : NULL;
}

static void put_names(const struct evidence *e, const struct incident *incident, struct text *out)
{
    const char *last = NULL;
    uint32_t named = 0;

    for (; named < incident->member_count && named < NAMED_MAX; named++) {
        const struct party *next = NULL;
        for (const struct party *p = e->parties; p < e->parties + e->party_count; p++) {
            bool is_due = incident->roles[p - e->parties] == ROLE_MEMBER && (last == NULL || strcmp(p->name, last) > 0);
            next = is_due && (next == NULL || strcmp(p->name, next->name) < 0) ? p : next;
        }

        if (next != NULL) {
            const char *separator = named + 1 == incident->member_count ? " and " : ", ";
            text_printf(out, "%s%s", named == 0 ? "" : separator, next->shown);
            last = next->name;
        }
    }

    if (named < incident->member_count) {
        text_printf(out, " and %u more", incident->member_count - named);
    }
}

void incident_sentence(const struct evidence *e, const struct incident *incident, struct text *out)
{
    const char *sentence = incident->member_count == 1 ? causes[incident->cause].one : causes[incident->cause].many;
    const char *site = incident_site(e, incident);
    size_t before = strcspn(sentence, "@");
    text_put(out, sentence, before);
    if (site != NULL && incident->member_count == 2) {
        text_printf(out, "%s members of site %s (", before == 0 ? "Both" : "both", site);
    } else if (site != NULL) {
        text_printf(out, "%s %u members of site %s (", before == 0 ? "All" : "all", incident->member_count, site);
    }
    put_names(e, incident, out);
    text_printf(out, "%s%s", site != NULL ? ")" : "", sentence + before + 1);
}

void incident_remedy(const struct evidence *e, const struct incident *incident, struct text *out)
{
    const char *usual = causes[incident->cause].remedy;
    char *plain = e->is_plain ? plain_remedy(usual) : NULL;

    text_puts(out, "");
    text_remedy(out, plain != NULL ? plain : usual, incident->member_count == 1 ? e->parties[incident_first(e, incident)].name : "");
    free(plain);
}

void conclusion_add(struct text *lines, const char *format, ...)
{
    char line[LINE_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    text_tame(line, "");
    text_printf(lines, "%s%s", line, line[0] != '\0' ? "\n" : "");
}

/* What was seen of a member that no open incident explains. It guesses no cause. */
static void put_observation(const struct evidence *e, uint32_t member, struct text *out)
{
    const struct party *p = &e->parties[member];
    if (p->status == HEARSAY_FAILED) {
        conclusion_add(out, "%s has failed. No member that answered has seen why.", p->shown);
    } else if (p->status == HEARSAY_LEFT) {
        conclusion_add(out, "%s counts as left. No member that answered got its leave message.", p->shown);
    } else if (p->status == HEARSAY_LEAVING) {
        conclusion_add(out, "A leave or force-leave of %s was announced, but it is still a member.", p->shown);
    } else if (p->status == HEARSAY_NONE) {
        conclusion_add(out, "%s is not a member; `hearsay members` lists all names.", p->shown);
    } else if (p->status == HEARSAY_SUSPECT || p->reply == REPLY_MISSING) {
        conclusion_add(out, "%s does not answer. The cause is not known yet: ask again in a few seconds.", p->shown);
    }
}

/* Only the member's own report tells a pause or a restart from a cut. Without it, the connections to it still say something. */
static const char *cause_of_past_failure(const struct evidence *e, uint32_t member, int64_t silent_ms)
{
    if (tally_of(e, member, FACTS(REFUSED), silent_ms).facts > 0) {
        return "Its host refused connections meanwhile, so its process was gone, or a firewall rejected them.";
    }
    if (tally_of(e, member, FACTS(TIMED_OUT), silent_ms).facts > 0) {
        return "It answered on no path meanwhile, so its host was down or cut off.";
    }
    return "The cause is not known.";
}

static void put_health(const struct evidence *e, uint32_t member, struct text *out)
{
    const char *part = e->instances.size > 0 ? "The agent of " : "";
    const char *name = e->parties[member].shown;
    struct tally failed = tally_of(e, member, FACTS(FAILED), ANY_TIME);
    struct tally refuted = tally_of(e, member, FACTS(REFUTED), e->now_ms - REFUTED_SHOWN_MS);
    const struct fact *relayed = tally_of(e, member, FACTS(RELAYED), ANY_TIME).newest;

    if (relayed != NULL) {
        conclusion_add(out, "%s is alive, but answers %s only through relays.", name, e->parties[relayed->observer].shown);
    } else if (failed.facts > 0) {
        conclusion_add(out, "%s failed %s ago, and is back. %s", name, SPAN_WORDS(e->now_ms - failed.last_ms),
                       cause_of_past_failure(e, member, failed.newest->first_ms));
    } else if (refuted.facts > 0) {
        conclusion_add(out, "%s%s is well now. It refuted a suspicion %s ago.", part, name, SPAN_WORDS(e->now_ms - refuted.last_ms));
    } else if (e->parties[member].reply == REPLY_UNHEARD) {
        conclusion_add(out, "%s counts as alive, but has not answered a probe of this agent yet: ask again in a few seconds.", name);
    } else {
        conclusion_add(out, "%s%s is well.", part, name);
    }
}

static void put_incidents(const struct incidents *all, bool is_over, struct text *out)
{
    for (const struct incident *i = all->at; i < all->at + all->count; i++) {
        if (causes[i->cause].is_over != is_over) {
            continue;
        }

        struct text sentence = {0}, remedy = {0};
        incident_sentence(all->evidence, i, &sentence);
        incident_remedy(all->evidence, i, &remedy);

        conclusion_add(out, "%s", sentence.data);
        conclusion_add(out, "%s", i->proof.data);
        conclusion_add(out, "%s", remedy.data);
        conclusion_add(out, "%s %s ago.", is_over ? "That was" : "This began", SPAN_WORDS(all->evidence->now_ms - i->since_ms));

        text_deinit(&sentence);
        text_deinit(&remedy);
    }
}

void incidents_conclusion(const struct incidents *all, const struct text *symptoms, struct text *out)
{
    const struct evidence *e = all->evidence;
    uint32_t party = e->focus;
    if (!incidents_cover(all, FACT_ABSENCE, NOBODY, party)) {
        put_observation(e, party, out);
    }

    put_incidents(all, false, out);
    text_put(out, symptoms->data, symptoms->size);
    put_incidents(all, true, out);

    if (out->size == 0) {
        put_health(e, party, out);
    }
    text_put(out, e->instances.data, e->instances.size);
    out->data[--out->size] = '\0';
}
