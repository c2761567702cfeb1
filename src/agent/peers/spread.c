/* SPDX-License-Identifier: MIT
 *
 * See spread.h.
 */
#include "agent/peers/spread.h"

#include "agent/base/lists.h"

#define UNSEEN (UINT32_MAX - 1)

void spread_add(struct spread *s, const char *name, const struct hearing_answer *answer, int64_t arrived_at_us)
{
    s->answered++;
    if (!answer->has_heard) {
        return;
    }
    if (s->count == s->capacity) {
        s->capacity = s->capacity == 0 ? 64 : s->capacity * 2;
        s->nodes = must(realloc(s->nodes, s->capacity * sizeof *s->nodes));
    }
    s->nodes[s->count++] =
        (struct spread_node){.name = must(strdup(name)),
                             .from = answer->from.size == 0 ? NULL : must(strndup((const char *)answer->from.data, answer->from.size)),
                             .how = answer->how,
                             .hops = UNSEEN,
                             .at_us = arrived_at_us - (int64_t)answer->age_us};
}

void spread_clear(struct spread *s)
{
    for (size_t i = 0; i < s->count; i++) {
        free(s->nodes[i].name);
        free(s->nodes[i].from);
    }
    free(s->nodes);
    *s = (struct spread){.count = 0};
}

static int by_time(const void *left, const void *right)
{
    const struct spread_node *a = left, *b = right;
    if (a->after_us != b->after_us) {
        return a->after_us < b->after_us ? -1 : 1;
    }
    return a->hops == b->hops ? lists_compare_names(a, b) : a->hops < b->hops ? -1 : 1;
}

static struct spread_node *teller_of(const struct spread *s, const struct spread_node *node)
{
    bool is_first = node->from == NULL || node->how == HEARSAY_HEARD_OURS;
    return is_first ? NULL : bsearch(&node->from, s->nodes, s->count, sizeof *node, lists_compare_names);
}

/* From each the way back to the sender, or to one whose way is known already. Liars may lead in a circle: that leads nowhere.
 * On the way forward again, a node that seems to have heard before its teller is moved to the teller's time. */
static void count_hops(struct spread *s)
{
    struct spread_node **way = must(malloc((s->count + 1) * sizeof(struct spread_node *)));
    for (size_t i = 0; i < s->count; i++) {
        size_t length = 0;
        struct spread_node *at = &s->nodes[i];
        while (at != NULL && at->hops == UNSEEN && at->how != HEARSAY_HEARD_OURS) {
            at->hops = SPREAD_NO_HOPS; /* until the way's end is known; who comes here again goes in a circle */
            way[length++] = at;
            at = teller_of(s, at);
        }
        if (at != NULL && at->hops == UNSEEN) {
            at->hops = 0;
        }
        uint32_t hops = at == NULL ? SPREAD_NO_HOPS : at->hops;
        while (length > 0 && hops != SPREAD_NO_HOPS) {
            int64_t told_at_us = at->at_us;
            at = way[--length];
            at->hops = ++hops;
            if (told_at_us > at->at_us) {
                s->moved_us = told_at_us - at->at_us > s->moved_us ? told_at_us - at->at_us : s->moved_us;
                at->at_us = told_at_us;
            }
        }
    }
    free(way);
}

static int64_t time_of(const struct spread *s, uint32_t tenths)
{
    size_t wanted = ((size_t)(s->answered - s->excused) * tenths + 9) / 10;
    return wanted == 0 || wanted > s->count ? -1 : s->nodes[wanted - 1].after_us;
}

void spread_finish(struct spread *s)
{
    const struct spread_node *first = NULL;
    if (s->count > 0) {
        qsort(s->nodes, s->count, sizeof s->nodes[0], lists_compare_names);
    }
    count_hops(s);
    for (size_t i = 0; i < s->count; i++) {
        const struct spread_node *n = &s->nodes[i];
        bool is_better = first == NULL || (n->how == HEARSAY_HEARD_OURS) > (first->how == HEARSAY_HEARD_OURS) ||
                         ((n->how == HEARSAY_HEARD_OURS) == (first->how == HEARSAY_HEARD_OURS) && n->at_us < first->at_us);
        first = is_better ? n : first;
        s->hops = n->hops != SPREAD_NO_HOPS && n->hops > s->hops ? n->hops : s->hops;
    }
    s->has_origin = first != NULL && first->how == HEARSAY_HEARD_OURS;
    s->began_at_us = first == NULL ? 0 : first->at_us;
    for (size_t i = 0; i < s->count; i++) {
        int64_t after = s->nodes[i].at_us - s->began_at_us;
        s->moved_us = -after > s->moved_us ? -after : s->moved_us;
        s->nodes[i].after_us = after < 0 ? 0 : after;
    }
    if (s->count > 0) {
        qsort(s->nodes, s->count, sizeof s->nodes[0], by_time);
    }
    spread_excuse(s, 0);
}

void spread_excuse(struct spread *s, uint32_t count)
{
    s->excused = count;
    s->half_us = time_of(s, 5);
    s->most_us = time_of(s, 9);
    s->all_us = time_of(s, 10);
}
