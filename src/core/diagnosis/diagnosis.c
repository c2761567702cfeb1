/* SPDX-License-Identifier: MIT
 *
 * Answers the queries by which `status`, `why` and `spread` ask a member, and writes its problems and facts as JSON.
 * internals/membership-wire.md describes the pages of documents, and doc/problems.md the list of problems.
 */
#include "core/diagnosis/diagnosis.h"

#include "core/base/print.h"
#include "core/wire/msgpack.h"

#define RESPONSE_HEAD_BYTES 64 /* Serf's message adds this much to an answer, besides our name */
#define DOCUMENT_HEAD_BYTES 12 /* each page has this much before its content */

struct vital diagnosis_vitals(const struct hearsay_node *node)
{
    const struct hearsay_counters *c = hearsay_counters(node);
    struct hearsay_stats stats;
    hearsay_get_stats(node, &stats);
    return (struct vital){stats.health_score, hearsay_rumors_waiting(node), c->pauses, c->paused_ms, c->probes_failed};
}

size_t diagnosis_put_vitals(const struct vital *vital, uint8_t *out, size_t size)
{
    struct writer w = writer_of(out, size);
    const uint64_t figures[] = {VITALS_VERSION, vital->score, vital->waiting, vital->pauses, vital->paused_ms, vital->probes_failed};

    msgpack_put_array(&w, sizeof figures / sizeof figures[0]);
    for (size_t i = 0; i < sizeof figures / sizeof figures[0]; i++) {
        msgpack_put_uint(&w, figures[i]);
    }
    return w.is_full ? 0 : w.size;
}

/* Writes the requested page of a document. Returns its size, or 0 if this node should not answer. */
static size_t answer_with_page(const struct diagnosis *d, struct hearsay_bytes question, uint8_t *out, size_t size)
{
    struct reader r = reader_of(question);
    bool is_known = msgpack_get_array(&r) >= 4 && msgpack_get_uint(&r, UINT64_MAX) == DOCUMENT_VERSION;
    struct hearsay_bytes name = msgpack_get_raw(&r);
    uint64_t stamp = msgpack_get_uint(&r, UINT64_MAX), page = msgpack_get_uint(&r, DOCUMENT_BYTES_MAX);
    if (!is_known || r.is_bad || size <= DOCUMENT_HEAD_BYTES) {
        return 0;
    }

    struct hearsay_bytes content = d->document(d->context, name, stamp, page);
    size_t page_bytes = size - DOCUMENT_HEAD_BYTES, pages = content.data == NULL ? 0 : content.size / page_bytes + 1;
    if (page > 0 && page >= pages) {
        return 0; /* all members get the same query, and our document has no such page */
    }

    size_t from = (size_t)page * page_bytes, left = content.size - from;
    struct writer w = writer_of(out, size);
    msgpack_put_array(&w, 3);
    msgpack_put_uint(&w, DOCUMENT_VERSION);
    msgpack_put_uint(&w, pages);
    msgpack_put_raw(&w, left == 0 ? bytes_of("", 0) : bytes_of(content.data + from, left < page_bytes ? left : page_bytes));
    return w.size;
}

bool diagnosis_answer(const struct diagnosis *d, const struct hearsay_event *event, uint8_t out[DIAGNOSIS_ANSWER_MAX], size_t *size)
{
    struct hearsay_bytes name = bytes_of_string(event->type == HEARSAY_QUERY ? event->name : "");
    size_t most = *size < DIAGNOSIS_ANSWER_MAX ? *size : DIAGNOSIS_ANSWER_MAX, head = RESPONSE_HEAD_BYTES + strlen(d->name);
    most = most > head ? most - head : 0;

    if (msgpack_is(name, DOCUMENT_QUERY)) {
        *size = answer_with_page(d, event->payload, out, most);
    } else if (msgpack_is(name, RECALL_QUERY)) {
        *size = why_answer(d, event->payload, out, most);
    } else if (msgpack_is(name, HEARING_QUERY)) {
        *size = hearing_answer(d, event->payload, out, most);
    } else if (msgpack_is(name, VITALS_QUERY)) {
        *size = diagnosis_put_vitals((struct vital[]){diagnosis_vitals(d->node)}, out, most);
    } else {
        return false;
    }
    return true;
}

/* Appends the text as the content of a JSON string. Bytes that are not UTF-8 count as Latin-1. */
static bool put_json_text(struct buffer *out, const char *text)
{
    bool is_good = true;
    for (struct hearsay_bytes left = bytes_of_string(text); left.size > 0;) {
        uint8_t c = left.data[0];
        bool is_special = c < ' ' || c == '"' || c == '\\';
        size_t size = is_special ? 0 : utf8_size(left.data, left.size);

        if (size > 0) {
            is_good &= buffer_append(out, left.data, size);
        } else {
            uint8_t escape[] = {'\\', 'u', '0', '0', "0123456789abcdef"[c >> 4], "0123456789abcdef"[c & 15]};
            is_good &= buffer_append(out, escape, sizeof escape);
            size = 1;
        }
        left = bytes_of(left.data + size, left.size - size);
    }
    return is_good;
}

/* Appends the pattern, with the next text in the place of each question mark. */
static bool put_json(struct buffer *out, const char *pattern, const char *const *texts)
{
    bool is_good = true;
    for (; *pattern != '\0'; pattern++) {
        is_good &= *pattern == '?' ? put_json_text(out, *texts++) : buffer_append(out, pattern, 1);
    }
    return is_good;
}

#define SIGHTING_WORD(kind, word, series_s) word,

/* A report stops listing its observations of members at this size, so that they leave room for the rest. With much less, `status` and `why`
 * would lack evidence in a large incident. */
#define FACTS_BYTES_MAX (HEARSAY_REPORT_MAX / 2)

#define FACT_SITE_BYTES 128

/* Lists what this node has observed about members (turn/sightings.h), in at most `rows` rows. */
static bool put_sightings(const struct sightings *s, uint64_t now, size_t rows, struct buffer *out)
{
    static const char *const words[] = {SIGHTINGS(SIGHTING_WORD)};
    bool is_good = true;
    for (size_t kind = 0, count = 0; kind < SIGHTING_KINDS; kind++) {
        size_t end = count + rows / 4 < rows ? count + rows / 4 : rows; /* no kind crowds out the others */
        for (uint32_t i = s->count; i-- > 0 && count < end && out->size < FACTS_BYTES_MAX;) {
            const struct dossier *member = s->places[i].dossier;
            const struct sighting *seen = &member->seen[kind];
            if (seen->total > 0) {
                is_good &= put_json(
                    out, "?[\"?\",\"?\",?,?,?,?,\"?\"]",
                    (const char *[]){count++ == 0 ? "" : ",", words[kind], member->name, NUMBER_PIECE((now - seen->first_us) / 1000),
                                     NUMBER_PIECE((now - seen->last_us) / 1000), NUMBER_PIECE(seen->count), NUMBER_PIECE(seen->total),
                                     kind == SIGHTING_EVICTED && member->evicted_by != NULL ? member->evicted_by : ""});
            }
        }
    }
    return is_good;
}

/* Lists this node and its failed members, in at most `rows` rows. State syncs soon leave failed members out, so an inspector cannot learn
 * of them there. */
static bool put_whereabouts(const struct hearsay_node *node, uint64_t now, size_t rows, struct buffer *out)
{
    struct hearsay_member m;
    bool is_good = true;
    for (size_t position = 0, count = 0; count < rows && out->size < FACTS_BYTES_MAX && hearsay_next_member(node, &position, &m);) {
        if (m.is_self || m.status == HEARSAY_FAILED) {
            char address[HEARSAY_ADDRESS_TEXT_MAX], site[FACT_SITE_BYTES] = "";
            struct hearsay_bytes tag = views_site_of(node, &m);
            bytes_copy(site, tag.data, tag.size < sizeof site ? tag.size : 0);
            hearsay_address_text(&m.address, address, sizeof address);
            is_good &=
                put_json(out, "?[\"?\",\"?\",\"?\",?]",
                         (const char *[]){count++ == 0 ? "" : ",", m.name, address, site, NUMBER_PIECE((now - m.status_since_us) / 1000)});
        }
    }
    return is_good;
}

bool diagnosis_write_facts(const struct hearsay_node *node, uint64_t now, size_t rows, struct buffer *out)
{
    struct hearsay_store_stats store;
    hearsay_get_store_stats(node, &store);
    const char *writes = NUMBER_PIECE(store.unsettled);

    /* An answer to a query of all members must be small, so it lists only this node. Only the last pattern reads `writes`. */
    return put_json(out, "{\"members\":[", &writes) && put_whereabouts(node, now, rows > FACTS_FOR_MEMBERS ? rows : 1, out) &&
           put_json(out, "],\"seen\":[", &writes) && put_sightings(views_sightings(node), now, rows, out) &&
           put_json(out, "],\"writes\":?}", &writes);
}

bool diagnosis_write_problems(const struct diagnosis *d, uint64_t unix_ms, size_t rows, struct buffer *out)
{
    buffer_clear(out);
    bool is_ready = true, is_good = put_json(out, "{\"node\":\"?\",\"problems\":[", &d->name);

    const struct hearsay_problem *first = hearsay_problems_next(d->problems, NULL);
    for (const struct hearsay_problem *p = first; p != NULL; p = hearsay_problems_next(d->problems, p)) {
        const char *ms = NUMBER_PIECE(unix_ms - (d->now - p->since_us) / 1000);
        is_ready &= !p->kind->blocks_readiness;
        is_good &= put_json(
            out, "?{\"id\":\"?\",\"severity\":\"?\",\"blocks_readiness\":?,\"about\":\"?\",\"since_ms\":?,\"text\":\"?\",\"remedy\":\"?\"}",
            (const char *[]){p == first ? "" : ",", p->kind->id, p->kind->severity == HEARSAY_CRITICAL ? "critical" : "warning",
                             p->kind->blocks_readiness ? "true" : "false", p->about, ms, p->text, p->kind->remedy});
    }

    is_good &= put_json(out, "],\"facts\":", &d->name) && diagnosis_write_facts(d->node, d->now, rows, out);
    return put_json(out, ",\"time_ms\":?,\"ready\":?}\n", (const char *[]){NUMBER_PIECE(unix_ms), is_ready ? "true" : "false"}) && is_good;
}
