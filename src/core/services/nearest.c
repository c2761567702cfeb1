/* SPDX-License-Identifier: MIT
 *
 * See catalog.h: keeps the instances of each service in the order in which they are shown, nearest first.
 */
#include "core/services/catalog.h"

#include "core/base/search.h"
#include <hearsay/network.h>

#define REFRESH_US 5000000u /* estimated round trips are asked for this often, while somebody looks */

static uint8_t band_of(double rtt)
{
    uint8_t band = 1;
    if (rtt <= 0) {
        return rtt <= RTT_NO_PATH ? BAND_NO_PATH : rtt < 0 ? BAND_UNKNOWN : 0;
    }
    for (double edge = 0.001; rtt > edge && band < 20; edge *= 2) {
        band++;
    }
    return band;
}

/* The other instance has this place and id. Nodes are compared as the start of their keys, so a '/' follows each name. */
static int compare(const struct instance *a, const struct place *place, struct hearsay_bytes id)
{
    if (a->place == place) {
        return bytes_compare(a->view.id, id);
    }
    if (a->place->band != place->band) {
        return a->place->band - place->band;
    }
    size_t size = a->place->name_size < place->name_size ? a->place->name_size : place->name_size;
    int order = memcmp(a->place->name, place->name, size); /* which spares a look at the keys */
    return order != 0 ? order
                      : bytes_compare(bytes_of(a->data, a->place->name_size + 1u), bytes_of(place->first->data, place->name_size + 1u));
}

static bool is_in_run(const struct instance *instance, const struct place *place, bool is_of_node)
{
    return is_of_node ? instance->place == place : instance->place->band == place->band;
}

/* A galloping search, since most runs are short. */
uint32_t nearest_run_end(const struct offer *offer, uint32_t from, bool is_of_node)
{
    const struct place *place = offer->list[from]->place;
    uint32_t step = 1;
    for (from++; from + step <= offer->count && is_in_run(offer->list[from + step - 1], place, is_of_node); step *= 4) {
        from += step;
    }
    LOWER_BOUND(from, from + step <= offer->count ? from + step - 1 : offer->count, is_in_run(offer->list[middle], place, is_of_node));
    return from;
}

/* The instances of a node stay together, so only the first of each is sorted: by binary insertion, since few have moved. */
void nearest_sort(struct hearsay_services *s, struct offer *offer)
{
    struct instance **list = offer->list, **former = s->spare;
    uint32_t nodes = 0;
    if (offer->sorted_for == s->order) {
        return;
    }
    bytes_copy(former, list, offer->count * sizeof(struct instance *));
    for (uint32_t from = 0; from < offer->count; nodes++) {
        struct instance *first = list[from];
        struct place *place = first->place;
        uint32_t at = nodes > 0 && compare(list[nodes - 1], place, first->view.id) < 0 ? nodes : 0;
        place->run_start = from;
        from = nearest_run_end(offer, from, true);
        place->run_size = from - place->run_start;
        LOWER_BOUND(at, nodes, compare(list[middle], place, first->view.id) < 0);
        memmove(list + at + 1, list + at, (nodes - at) * sizeof(struct instance *));
        list[at] = first;
    }
    for (uint32_t at = offer->count; nodes > 0; nodes--) {
        const struct place *place = list[nodes - 1]->place;
        at -= place->run_size;
        memcpy(list + at, former + place->run_start, place->run_size * sizeof(struct instance *));
    }
    offer->sorted_for = s->order;
}

uint32_t nearest_rank_after(struct hearsay_services *s, struct offer *offer, const struct place *place, struct hearsay_bytes id)
{
    uint32_t from = 0;
    nearest_sort(s, offer);
    LOWER_BOUND(from, offer->count, compare(offer->list[middle], place, id) <= 0);
    return from;
}

static void set_rtt(struct hearsay_services *s, struct place *place, double rtt)
{
    uint8_t band = band_of(rtt);
    place->rtt = rtt;
    s->order += band != place->band;
    place->band = band;
}

static void put_unreached_last(void *context, const struct hearsay_trouble *trouble)
{
    struct hearsay_services *s = context;
    struct place *place = roll_find(&s->places, bytes_of_string(trouble->name));
    if (place != NULL && !trouble->is_self &&
        (trouble->kind == HEARSAY_TROUBLE_NO_DIRECT_PATH || trouble->kind == HEARSAY_TROUBLE_ADDRESS)) {
        set_rtt(s, place, RTT_NO_PATH);
    }
}

void nearest_refresh(struct hearsay_services *s, uint64_t now)
{
    struct hearsay_member self;
    struct hearsay_coordinate own, other;
    if (now < s->refresh_at && !s->wants_refresh) {
        return;
    }
    s->refresh_at = now + REFRESH_US;
    s->wants_refresh = false;
    bool is_known = hearsay_inside_next_member(s->node, &(size_t){0}, &self);
    bool is_placed = is_known && hearsay_get_coordinate(s->node, self.name, &own);
    for (uint32_t i = 0; i < s->places.count; i++) {
        struct place *place = s->places.at[i];
        bool is_here = is_known && bytes_equal(bytes_of_string(self.name), bytes_of(place->name, place->name_size));
        bool is_there = !is_here && is_placed && hearsay_get_coordinate(s->node, place->name, &other);
        set_rtt(s, place, is_here ? 0 : is_there ? hearsay_round_trip(&own, &other) : -1);
    }
    hearsay_each_trouble(s->node, put_unreached_last, s);
}
