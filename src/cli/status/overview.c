/* SPDX-License-Identifier: MIT
 *
 * See overview.h. Names and tags are strangers' bytes and come out tamed.
 */
#include "cli/status/overview.h"

#include "cli/base/plain.h"
#include "common/rpc/fields.h"
#include "core/wire/msgpack.h"

#include <stdlib.h>
#include <string.h>

const char *const overview_orders[OVERVIEW_ORDERS + 1] = {"status", "name", "rtt", "since", "event", "health", NULL};

/* An owned copy that is safe for a terminal, or NULL if the text is missing. */
static char *copy(struct hearsay_bytes text)
{
    return text.data == NULL ? NULL : plain_tame_copy(text);
}

static bool read_node(struct reader r, struct overview *o)
{
    struct hearsay_bytes name = {NULL, 0}, version = {NULL, 0};
    bool is_read = FIELDS_READ(&r, INTO("Name", &name), INTO("Version", &version), INTO("Now", &o->now_ms), INTO("Health", &o->health),
                               INTO("PacketsIn", &o->packets_in), INTO("PacketsOut", &o->packets_out), INTO("BytesIn", &o->bytes_in),
                               INTO("BytesOut", &o->bytes_out), INTO("Probes", &o->probes), INTO("ProbesFailed", &o->probes_failed),
                               INTO("Waiting", &o->waiting), INTO("Entries", &o->entries), INTO("StoreBytes", &o->store_bytes),
                               INTO("Store", &o->has_store));
    o->name = copy(name);
    o->version = copy(version);
    return is_read && o->name != NULL && o->version != NULL;
}

static bool read_member(struct reader *r, struct overview_member *m)
{
    struct hearsay_bytes name = {NULL, 0}, address = {NULL, 0}, status = {NULL, 0}, tags = {NULL, 0};
    m->score = UINT64_MAX;
    bool is_read = FIELDS_READ(r, INTO("Name", &name), INTO("Address", &address), INTO("Status", &status), INTO("Tags", &tags),
                               INTO("Since", &m->since_ms), INTO("RoundTrip", &m->rtt_us), INTO("Score", &m->score),
                               INTO("ScoreAge", &m->score_age_ms), INTO("Self", &m->is_self));
    m->name = copy(name);
    m->address = copy(address);
    m->status = copy(status);
    m->tags = copy(tags);
    return is_read && m->name != NULL && m->address != NULL && m->status != NULL && m->tags != NULL;
}

static bool read_members(struct reader r, struct overview *o)
{
    uint32_t count = msgpack_get_array(&r);
    o->members = count > reader_left(&r) ? NULL : calloc(count + 1, sizeof *o->members);
    bool is_read = !r.is_bad && o->members != NULL;
    while (is_read && o->count < count) {
        is_read = read_member(&r, &o->members[o->count++]);
    }
    return is_read;
}

static bool read_spread(struct reader r, struct overview_spread *s)
{
    struct hearsay_bytes name = {NULL, 0};
    bool is_read = FIELDS_READ(&r, INTO("Name", &name), INTO("Ago", &s->ago_ms), INTO("Members", &s->members), INTO("Answered", &s->answered),
                               INTO("Heard", &s->heard), INTO("Hops", &s->hops), INTO("HalfUs", &s->half_us), INTO("LastUs", &s->last_us));
    s->name = copy(name);
    return is_read;
}

/* A probe may still be under way when its target falls, and its note comes after: it does not hide how the member went. */
static bool is_news(const struct overview_member *m, const char *event)
{
    bool is_gone = m->event != NULL && (strcmp(m->event, "member-failed") == 0 || strcmp(m->event, "member-leave") == 0);
    return !is_gone || event == NULL || strcmp(event, "note") != 0;
}

/* Oldest first, so that the last one about a member stays. */
static bool read_records(struct reader r, struct overview *o)
{
    for (uint32_t n = msgpack_get_array(&r); n > 0 && !r.is_bad; n--) {
        struct hearsay_bytes name = {NULL, 0}, event = {NULL, 0}, reason = {NULL, 0}, accuser = {NULL, 0};
        uint64_t ago_ms = 0;
        struct reader cause = FIELD_MISSING;
        (void)FIELDS_READ(&r, INTO("Name", &name), INTO("Event", &event), INTO("Reason", &reason), INTO("Accuser", &accuser),
                          INTO("Ago", &ago_ms), INTO("Cause", &cause));
        char *about = copy(name), *what = copy(event);
        size_t i = 0;
        while (i < o->count && (about == NULL || strcmp(o->members[i].name, about) != 0)) {
            i++;
        }
        free(about);
        if (i == o->count || !is_news(&o->members[i], what)) {
            free(what);
            continue;
        }
        struct overview_member *m = &o->members[i];
        free(m->event);
        free(m->reason);
        free(m->accuser);
        m->event = what;
        m->reason = copy(reason);
        m->accuser = copy(accuser);
        m->ago_ms = ago_ms;
        free(m->evidence);
        if ((m->evidence = calloc(1, sizeof *m->evidence)) != NULL) {
            story_read_cause(&cause, m->evidence, plain_into);
        }
    }
    return !r.is_bad;
}

bool overview_read(struct overview *o, struct hearsay_bytes object)
{
    struct reader r = reader_of(object), node = FIELD_MISSING, members = FIELD_MISSING, records = FIELD_MISSING, spread = FIELD_MISSING;
    *o = (struct overview){.name = NULL};
    struct hearsay_bytes problems = {NULL, 0};
    bool is_read = FIELDS_READ(&r, INTO("Node", &node), INTO("Members", &members), INTO("Records", &records), INTO("Spread", &spread),
                               INTO("Asking", &o->is_asking), INTO("Problems", &problems)) &&
                   read_node(node, o) && read_members(members, o) && read_records(records, o) && read_spread(spread, &o->spread);
    o->problems = json_loadb((const char *)problems.data, problems.size, 0, NULL);
    if (!is_read) {
        overview_free(o);
    }
    return is_read;
}

void overview_free(struct overview *o)
{
    for (size_t i = 0; i < o->count; i++) {
        char *texts[] = {o->members[i].name,  o->members[i].address, o->members[i].status, o->members[i].tags,
                         o->members[i].event, o->members[i].reason,  o->members[i].accuser};
        for (size_t k = 0; k < sizeof texts / sizeof texts[0]; k++) {
            free(texts[k]);
        }
        free(o->members[i].evidence);
    }
    free(o->members);
    free(o->name);
    free(o->version);
    free(o->spread.name);
    json_decref(o->problems);
    *o = (struct overview){.name = NULL};
}

/* Trouble first. */
static int rank(const char *status)
{
    static const char *const order[] = {"failed", "suspect", "leaving", "alive", "left"};
    int i = 0;
    while (i < 5 && strcmp(status, order[i]) != 0) {
        i++;
    }
    return i;
}

/* Members with a smaller key come first. */
static uint64_t key_of(const struct overview_member *m, enum overview_order order)
{
    switch (order) {
    case BY_STATUS:
        return (uint64_t)rank(m->status);
    case BY_RTT:
        return UINT64_MAX - m->rtt_us;
    case BY_SINCE:
        return m->since_ms;
    case BY_EVENT:
        return m->event == NULL ? UINT64_MAX : m->ago_ms;
    case BY_HEALTH: /* the sick first, then those who say nothing: unknown becomes 1 */
        return UINT64_MAX - (m->score == 0 ? 0 : m->score + 2);
    default:
        return 0;
    }
}

static int compare(const void *a, const void *b, void *order)
{
    const struct overview_member *x = a, *y = b;
    uint64_t left = key_of(x, *(enum overview_order *)order), right = key_of(y, *(enum overview_order *)order);
    return left == right ? strverscmp(x->name, y->name) : left < right ? -1 : 1;
}

void overview_sort(struct overview *o, enum overview_order order)
{
    qsort_r(o->members, o->count, sizeof *o->members, compare, &order);
}

bool overview_matches(const struct overview_member *m, const char *filter)
{
    return strcasestr(m->name, filter) != NULL || strcasestr(m->address, filter) != NULL || strcasestr(m->status, filter) != NULL ||
           strcasestr(m->tags, filter) != NULL;
}

static void add_member(struct text *members, const struct overview_member *m)
{
    const struct field *health = FIELDS(field_uint("score", m->score), field_uint("age_ms", m->score_age_ms));
    const struct field *event = FIELDS(field_str("event", m->event), field_str_or_nil("reason", m->reason),
                                       field_str_or_nil("accuser", m->accuser == NULL || m->accuser[0] == '\0' ? NULL : m->accuser),
                                       field_uint("ago_ms", m->ago_ms));
    json_item(members, FIELDS(field_str("name", m->name), field_str("addr", m->address), field_str("status", m->status),
                              field_bool("self", m->is_self), field_uint("since_ms", m->since_ms), field_str("tags", m->tags),
                              FIELD_IF(m->rtt_us > 0, field_uint("rtt_us", m->rtt_us)),
                              FIELD_IF(m->score != UINT64_MAX, field_map("health", health)),
                              FIELD_IF(m->event != NULL, field_map("last_event", event))));
}

void overview_print_json(const struct overview *o, const char *filter)
{
    const struct overview_spread *s = &o->spread;
    const struct field *store = FIELDS(field_uint("entries", o->entries), field_uint("bytes", o->store_bytes));
    const struct field *spread = FIELDS(field_str("name", s->name), field_uint("ago_ms", s->ago_ms), field_uint("members", s->members),
                                        field_uint("answered", s->answered), field_uint("heard", s->heard), field_uint("hops", s->hops),
                                        field_int("half_us", (int64_t)s->half_us), field_int("last_us", (int64_t)s->last_us));
    char *problems = json_dumps(json_object_get(o->problems, "problems"), JSON_COMPACT); /* NULL from Serf */
    char *silent = json_dumps(json_object_get(o->problems, "silent"), JSON_COMPACT);
    char *incidents = json_dumps(json_object_get(o->problems, "incidents"), JSON_COMPACT);
    struct text members = {0};
    for (size_t i = 0; i < o->count; i++) {
        if (overview_matches(&o->members[i], filter)) {
            add_member(&members, &o->members[i]);
        }
    }
    plain_print_json(FIELDS(field_str("name", o->name), field_str("version", o->version), field_uint("health", o->health),
                            field_uint("packets_in", o->packets_in), field_uint("packets_out", o->packets_out),
                            field_uint("bytes_in", o->bytes_in), field_uint("bytes_out", o->bytes_out),
                            field_uint("rumors_waiting", o->waiting), field_uint("probes", o->probes),
                            field_uint("probes_failed", o->probes_failed), o->has_store ? field_map("store", store) : field_nil("store"),
                            s->name != NULL ? field_map("newest_event", spread) : field_nil("newest_event"),
                            FIELD_IF(incidents != NULL, field_json("incidents", incidents)),
                            FIELD_IF(problems != NULL, field_json("problems", problems)),
                            FIELD_IF(silent != NULL, field_json("silent", silent)), field_list("members", &members)),
                     2);
    text_deinit(&members);
    free(problems);
    free(silent);
    free(incidents);
}
