/* SPDX-License-Identifier: MIT
 *
 * The metrics of a node in Prometheus' text format (version 0.0.4). The agent adds its own.
 */
#include "core/diagnosis/diagnosis.h"

#include "core/base/print.h"
#include "core/turn/hub_view.h"

struct metrics_page {
    struct printer printer;
    size_t length; /* also of what did not fit */
};

#define PUT_TEXTS(page, ...) put_texts(page, (const char *[]){__VA_ARGS__, NULL})
static void put_texts(struct metrics_page *p, const char *const *texts)
{
    for (; *texts != NULL; texts++) {
        print_text(&p->printer, *texts);
        p->length += strlen(*texts);
    }
}

static void begin_metric(struct metrics_page *p, const char *name, const char *help)
{
    bool is_counter = strlen(name) > 6 && memcmp(name + strlen(name) - 6, "_total", 6) == 0;
    PUT_TEXTS(p, "# HELP hearsay_", name, " ", help, "\n# TYPE hearsay_", name, is_counter ? " counter\n" : " gauge\n");
}

static void put_numbers(struct metrics_page *p, const char *name, const char *help, const char *const *labels, const uint64_t *values)
{
    begin_metric(p, name, help);
    for (; *labels != NULL; labels++) {
        PUT_TEXTS(p, "hearsay_", name, *labels, " ", NUMBER_PIECE(*values++), "\n");
    }
}

static void put_metric(struct metrics_page *p, const char *name, const char *help, uint64_t value)
{
    put_numbers(p, name, help, (const char *[]){"", NULL}, &value);
}

static void put_seconds(struct metrics_page *p, const char *name, const char *help, int64_t ms)
{
    uint64_t size = ms < 0 ? 0 - (uint64_t)ms : (uint64_t)ms;
    const char *whole = NUMBER_PIECE(size / 1000), *part = NUMBER_PIECE(1000 + size % 1000);
    begin_metric(p, name, help);
    PUT_TEXTS(p, "hearsay_", name, ms < 0 ? " -" : " ", whole, ".", part + 1, "\n");
}

/* One series for each kind, so that names of members and strangers make no series. */
static void put_problem_kinds(struct metrics_page *page, const struct hearsay_problems *list)
{
    begin_metric(page, "problem", "1 while this node has a problem of this kind; see `hearsay status`");
    for (const struct hearsay_problem *p = NULL; list != NULL && (p = hearsay_problems_next(list, p)) != NULL;) {
        const struct hearsay_problem *first = hearsay_problems_next(list, NULL);
        while (!bytes_equal(bytes_of_string(first->kind->id), bytes_of_string(p->kind->id))) {
            first = hearsay_problems_next(list, first);
        }
        if (first == p) {
            PUT_TEXTS(page, "hearsay_problem{id=\"", p->kind->id, "\",severity=\"",
                      p->kind->severity == HEARSAY_CRITICAL ? "critical" : "warning", "\"} 1\n");
        }
    }
}

static void put_store_metrics(struct metrics_page *p, const struct hearsay_node *node, const struct hearsay_store_stats *s)
{
    put_metric(p, "store_entries", "keys in the store", s->entries);
    put_metric(p, "store_tombstones", "deleted keys that are still remembered", s->tombstones);
    put_metric(p, "store_bytes", "bytes of keys and values", s->bytes);
    put_metric(p, "store_pending", "writes that wait for the disk", s->pending);
    put_metric(p, "store_disk_failing", "1 when the last writes did not reach the disk", s->is_disk_failing);
    put_metric(p, "store_synchronised", "0 while this node lacks entries that others have", s->is_synchronised);
    put_metric(p, "store_refused_total", "entries of others for which there was no room", s->refused);
    put_seconds(p, "clock_ahead_seconds", "how far the median of the other clocks is ahead of this host's", s->clock_ahead_ms);
    struct hearsay_store_peer peer;
    uint64_t equal = 0, behind = 0, unknown = 0;
    for (size_t position = 0; hearsay_next_store_peer(node, &position, &peer);) {
        *(peer.equal_epoch == 0 ? &unknown : peer.root_epoch > peer.equal_epoch ? &behind : &equal) += peer.name != NULL && peer.is_up;
    }
    put_numbers(p, "store_holders", "living members with a store: equal to ours when last compared, or not",
                (const char *[]){"{state=\"equal\"}", "{state=\"different\"}", "{state=\"unknown\"}", NULL},
                (uint64_t[]){equal, behind, unknown});
}

size_t metrics_print(const struct hearsay_node *node, const struct hearsay_problems *problems, char *text, size_t size)
{
    struct metrics_page page = {.printer = print_begin(text, size)}, *p = &page;
    const struct hearsay_counters *c = hearsay_counters(node);
    struct hearsay_stats s;
    struct hearsay_store_stats store;
    hearsay_get_stats(node, &s);
    hearsay_get_store_stats(node, &store);
    begin_metric(p, "info", "version of hearsay");
    PUT_TEXTS(p, "hearsay_info{version=\"", hearsay_version(), "\"} 1\n");
    put_problem_kinds(p, problems);
    put_numbers(p, "members", "members by status as this node sees them",
                (const char *[]){"{status=\"alive\"}", "{status=\"suspect\"}", "{status=\"failed\"}", "{status=\"left\"}", NULL},
                (uint64_t[]){s.alive, s.suspect, s.failed, s.left});
    put_metric(p, "health_score", "Lifeguard's score of this node itself; 0 is healthy", s.health_score);
    put_metric(p, "streams", "streams open now", s.streams);
    put_metric(p, "hub_attached_members", "members that are attached to this hub, without other hubs", views_attached_members(node));
    put_metric(p, "encrypted", "1 when packets are encrypted", s.is_encrypted);
    put_metric(p, "key_messages", "estimate of the messages that the cluster has encrypted with the current key",
               s.sealed * (s.alive + s.suspect));
    put_metric(p, "isolated", "1 while almost no other member answers this node", s.isolated_ms > 0);
    put_metric(p, "leaving", "1 while this node leaves", s.is_leaving);
    put_numbers(p, "clock", "Lamport clocks", (const char *[]){"{of=\"members\"}", "{of=\"events\"}", "{of=\"queries\"}", NULL},
                (uint64_t[]){s.member_time, s.event_time, s.query_time});
    put_numbers(p, "queue", "messages in the gossip queue",
                (const char *[]){"{of=\"members\"}", "{of=\"intents\"}", "{of=\"events\"}", "{of=\"queries\"}", NULL},
                (uint64_t[]){s.member_queue, s.intent_queue, s.event_queue, s.query_queue});
    /* Prometheus wants seconds, and its linter takes _us_ for microseconds. */
    put_seconds(p, "paused_seconds_total", "seconds of pauses that were not counted against others", (int64_t)c->paused_ms);
    /* The linker drops these arrays from a program without metrics. Literals would share a section with words that other code uses. */
#define PUT_COUNTER(field, sentence)                                                                                                       \
    if (&c->field != &c->paused_ms) {                                                                                                      \
        static const char help[] = sentence;                                                                                               \
        put_metric(p, &c->field == &c->drop_not_for_us ? "drop_misdirected_total" : #field "_total", help, c->field);                      \
    }
    HEARSAY_COUNTERS(PUT_COUNTER)
    if (store.is_on) {
        put_store_metrics(p, node, &store);
    }
    return page.length;
}
