/* SPDX-License-Identifier: MIT
 *
 * The catalog: the entries of all owners (value.c), joined with what the node believes of the owners. Three lists: places (nodes that own
 * something), instances by their key, and offers (services by name), whose instances are kept in the order in which they are shown. It asks
 * the node through its public calls only, and catches up when it is asked itself, so an event costs it next to nothing.
 */
#include "core/abi/inside.h"
#include "core/services/roll.h"
#include <hearsay/network.h>
#include <hearsay/services.h>

#define REFRESH_US 5000000u /* estimated round trips are asked for this often, while somebody looks */
enum { BAND_UNKNOWN = 254, BAND_NO_PATH = 255, RTT_NO_PATH = -2 };

struct place {
    struct instance *first;
    struct hearsay_address address;
    enum hearsay_status status; /* HEARSAY_NONE: no member, or one that leaves: its services are not shown */
    double rtt;
    uint8_t band; /* of rtt: 0 = here, then each is twice the one before */
    bool is_stale;
    uint8_t name_size;
    char name[];
};

struct instance {
    struct place *place;
    struct offer *offer;
    struct instance *next;       /* of the place */
    struct instance **here;      /* what points to it in that list */
    struct hearsay_service view; /* points into data; node, address, status and round trip are filled in when it is shown */
    bool is_seen;                /* by a listing under way */
    uint16_t key_size, value_size;
    uint8_t data[]; /* "NODE/ID", then the value */
};

struct offer {
    struct instance **list; /* by band, then by key, once sorted_for is the catalog's order */
    uint32_t count, capacity, shown, healthy;
    uint64_t sorted_for, change;
    uint8_t name_size;
    char name[];
};

struct hearsay_services {
    struct hearsay_allocator memory;
    const struct hearsay_node *node;
    struct roll places, instances, offers;
    uint64_t number;   /* of the store's changes */
    uint64_t change;   /* our own newest */
    uint64_t vanished; /* the change with which the last offer went */
    uint64_t order;    /* grows when a place changes its band */
    uint64_t refresh_at;
    uint64_t bytes, skipped;
    hearsay_services_observer observer;
    void *observer_context;
    bool has_listed, has_stale, wants_refresh;
};

/* ---- rolls --------------------------------------------------------------------------------------------------------------------- */

static struct hearsay_bytes place_key(const void *owner, uint32_t number)
{
    const struct place *place = ((const struct roll *)owner)->at[number];
    return bytes_of(place->name, place->name_size);
}

static struct hearsay_bytes instance_key(const void *owner, uint32_t number)
{
    const struct instance *instance = ((const struct roll *)owner)->at[number];
    return bytes_of(instance->data, instance->key_size);
}

static struct hearsay_bytes offer_key(const void *owner, uint32_t number)
{
    const struct offer *offer = ((const struct roll *)owner)->at[number];
    return bytes_of(offer->name, offer->name_size);
}

/* Room for one more in an array. */
static bool reserve(struct hearsay_services *s, void **array, uint32_t count, uint32_t *capacity)
{
    uint32_t wanted = *capacity == 0 ? 8 : *capacity * 2;
    if (count < *capacity) {
        return true;
    }
    void *more = memory_resize(&s->memory, *array, wanted * sizeof(void *));
    if (more == NULL) {
        return false;
    }
    s->bytes += (wanted - *capacity) * sizeof(void *);
    *array = more;
    *capacity = wanted;
    return true;
}

static bool roll_reserve(struct hearsay_services *s, struct roll *roll)
{
    void *array = roll->at;
    bool is_ready = reserve(s, &array, roll->count, &roll->capacity) && table_reserve(&roll->names);
    roll->at = array;
    return is_ready;
}

static void *allocate(struct hearsay_services *s, size_t size)
{
    void *thing = memory_zeros(&s->memory, size);
    s->bytes += thing == NULL ? 0 : size;
    return thing;
}

static void release(struct hearsay_services *s, void *thing, size_t size)
{
    s->bytes -= size;
    memory_free(&s->memory, thing);
}

/* ---- order: nearest first --------------------------------------------------------------------------------------------------------- */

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

static int compare(const struct instance *a, const struct instance *b)
{
    if (a->place->band != b->place->band) {
        return a->place->band < b->place->band ? -1 : 1;
    }
    size_t shorter = a->key_size < b->key_size ? a->key_size : b->key_size;
    int order = memcmp(a->data, b->data, shorter);
    return order != 0 ? order : (a->key_size > b->key_size) - (a->key_size < b->key_size);
}

/* Shell's sort with Gonnet's gaps. It is fastest if only a few places have changed their band. */
static void sort(struct hearsay_services *s, struct offer *offer)
{
    for (uint32_t gap = offer->sorted_for == s->order ? 0 : offer->count / 2; gap > 0; gap = gap == 2 ? 1 : gap * 5 / 11) {
        for (uint32_t i = gap, at; i < offer->count; i++) {
            struct instance *moved = offer->list[i];
            for (at = i; at >= gap && compare(offer->list[at - gap], moved) > 0; at -= gap) {
                offer->list[at] = offer->list[at - gap];
            }
            offer->list[at] = moved;
        }
    }
    offer->sorted_for = s->order;
}

/* The first place in the sorted list that is not before the instance. */
static uint32_t rank_of(const struct offer *offer, const struct instance *instance)
{
    uint32_t from = 0, to = offer->count;
    while (from < to) {
        uint32_t middle = from + (to - from) / 2;
        if (compare(offer->list[middle], instance) < 0) {
            from = middle + 1;
        } else {
            to = middle;
        }
    }
    return from;
}

/* Where the band that begins at `from` ends. */
static uint32_t band_end(const struct offer *offer, uint32_t from)
{
    uint8_t band = offer->list[from]->place->band;
    uint32_t to = offer->count;
    for (from++; from < to;) {
        uint32_t middle = from + (to - from) / 2;
        if (offer->list[middle]->place->band == band) {
            from = middle + 1;
        } else {
            to = middle;
        }
    }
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
    if (place != NULL && !trouble->is_self && (trouble->kind == HEARSAY_TROUBLE_NO_DIRECT_PATH || trouble->kind == HEARSAY_TROUBLE_ADDRESS)) {
        set_rtt(s, place, RTT_NO_PATH);
    }
}

static void refresh_rtt(struct hearsay_services *s, uint64_t now)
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

/* ---- what is shown ----------------------------------------------------------------------------------------------------------------- */

static bool is_up(const struct place *place)
{
    return place->status == HEARSAY_ALIVE || place->status == HEARSAY_SUSPECT;
}

static bool is_healthy(const struct instance *instance, const struct place *place)
{
    return instance->view.state <= HEARSAY_SERVICE_WARNING && is_up(place);
}

/* Adds the instance to the figures of its offer, or with -1 takes it out. */
static void tally(const struct instance *instance, const struct place *place, int sign)
{
    instance->offer->shown += (uint32_t)(sign * (place->status != HEARSAY_NONE));
    instance->offer->healthy += (uint32_t)(sign * is_healthy(instance, place));
}

/* Fills in *seen for the instance at a place, and returns it. NULL if it is not shown there. */
static const struct hearsay_service *as_shown(const struct instance *instance, const struct place *place, struct hearsay_service *seen)
{
    if (place->status == HEARSAY_NONE) {
        return NULL;
    }
    *seen = instance->view;
    seen->node = instance->place->name;
    seen->node_status = place->status;
    seen->is_healthy = is_healthy(instance, place);
    seen->rtt = place->rtt;
    if (seen->address.size == 0) {
        seen->address = place->address;
        seen->address.port = instance->view.address.port;
    }
    return seen;
}

/* Either instance may be NULL. former: the place as it was. */
static void tell_observer(const struct hearsay_services *s, const struct instance *old, const struct place *former,
                          const struct instance *fresh)
{
    struct hearsay_service room[2];
    const struct hearsay_service *before = old == NULL ? NULL : as_shown(old, former, &room[0]);
    const struct hearsay_service *after = fresh == NULL ? NULL : as_shown(fresh, fresh->place, &room[1]);
    if (s->observer != NULL && (before != NULL || after != NULL)) {
        s->observer(s->observer_context, before, after);
    }
}

void hearsay_services_observe(struct hearsay_services *s, hearsay_services_observer observer, void *context)
{
    s->observer = observer;
    s->observer_context = context;
}

/* ---- places and offers --------------------------------------------------------------------------------------------------------------- */

static uint64_t next_change(struct hearsay_services *s)
{
    s->change = s->change < s->number ? s->number : s->change + 1;
    return s->change;
}

static void touch(struct hearsay_services *s, struct instance *instance)
{
    tally(instance, instance->place, 1); /* it is new, or its place has changed */
    instance->view.change = instance->offer->change = next_change(s);
}

/* What the node believes of it now. */
static void look_at(struct hearsay_services *s, struct place *place)
{
    struct hearsay_member member;
    struct hearsay_address address = {.size = 0};
    enum hearsay_status status = HEARSAY_NONE;
    bool is_member = hearsay_inside_find_member(s->node, place->name, &member);
    if (is_member && member.status != HEARSAY_LEAVING && member.status != HEARSAY_LEFT) {
        status = member.status;
        address = member.address;
    }
    place->is_stale = is_member && member.status == HEARSAY_LEAVING; /* no event says that it refuted a forced leave */
    s->has_stale |= place->is_stale;
    if (status == place->status && address_equal(&address, &place->address)) {
        return;
    }
    struct place former = *place;
    place->status = status;
    place->address = address;
    for (struct instance *i = place->first; i != NULL; i = i->next) {
        tally(i, &former, -1);
        touch(s, i);
        tell_observer(s, i, &former, i);
    }
}

static struct place *place_of(struct hearsay_services *s, struct hearsay_bytes name)
{
    struct place *place = roll_find(&s->places, name);
    if (place != NULL) {
        return place;
    }
    if (!roll_reserve(s, &s->places) || (place = allocate(s, sizeof *place + name.size + 1)) == NULL) {
        return NULL;
    }
    place->name_size = (uint8_t)name.size;
    bytes_copy(place->name, name.data, name.size);
    place->rtt = -1;
    place->band = BAND_UNKNOWN;
    s->wants_refresh = true;
    roll_add(&s->places, place);
    look_at(s, place);
    return place;
}

static struct offer *find_offer(const struct hearsay_services *s, struct hearsay_bytes name)
{
    uint8_t folded[ROLL_FOLD_MAX];
    return roll_find(&s->offers, roll_fold(name, folded));
}

static struct offer *offer_of(struct hearsay_services *s, struct hearsay_bytes name)
{
    struct offer *offer = find_offer(s, name);
    if (offer != NULL) {
        return offer;
    }
    if (!roll_reserve(s, &s->offers) || (offer = allocate(s, sizeof *offer + name.size + 1)) == NULL) {
        return NULL;
    }
    offer->name_size = (uint8_t)name.size;
    (void)roll_fold(name, (uint8_t *)offer->name);
    offer->sorted_for = s->order;
    roll_add(&s->offers, offer);
    return offer;
}

static void drop_place(struct hearsay_services *s, struct place *place)
{
    if (place->first == NULL) {
        roll_remove(&s->places, bytes_of(place->name, place->name_size));
        release(s, place, sizeof *place + place->name_size + 1);
    }
}

static void drop_offer(struct hearsay_services *s, struct offer *offer)
{
    if (offer->count == 0) {
        s->vanished = next_change(s);
        roll_remove(&s->offers, bytes_of(offer->name, offer->name_size));
        release(s, offer->list, offer->capacity * sizeof *offer->list);
        release(s, offer, sizeof *offer + offer->name_size + 1);
    }
}

/* ---- instances ------------------------------------------------------------------------------------------------------------------- */

static size_t instance_bytes(const struct instance *instance)
{
    return sizeof *instance + instance->key_size + instance->value_size;
}

static void remove_instance(struct hearsay_services *s, struct instance *instance)
{
    struct offer *offer = instance->offer;
    tally(instance, instance->place, -1);
    *instance->here = instance->next;
    if (instance->next != NULL) {
        instance->next->here = instance->here;
    }
    sort(s, offer);
    uint32_t rank = rank_of(offer, instance);
    offer->count--;
    memmove(offer->list + rank, offer->list + rank + 1, (offer->count - rank) * sizeof *offer->list);
    offer->change = next_change(s);
    roll_remove(&s->instances, bytes_of(instance->data, instance->key_size));
    struct place *place = instance->place;
    release(s, instance, instance_bytes(instance));
    drop_offer(s, offer);
    drop_place(s, place);
}

/* "NODE/ID"; the node's name may have a '/', the id has none. */
static bool split(struct hearsay_bytes key, struct hearsay_bytes *node, struct hearsay_bytes *id)
{
    size_t at = key.size;
    while (at > 0 && key.data[at - 1] != '/') {
        at--;
    }
    if (at < 2 || at == key.size || at - 1 > HEARSAY_NAME_MAX || memchr(key.data, '\0', at - 1) != NULL) { /* no name has a NUL */
        return false;
    }
    *node = bytes_of(key.data, at - 1);
    *id = bytes_of(key.data + at, key.size - at);
    return true;
}

static struct instance *create_instance(struct hearsay_services *s, struct hearsay_bytes key, struct hearsay_bytes value)
{
    struct instance *instance = allocate(s, sizeof *instance + key.size + value.size);
    if (instance == NULL) {
        return NULL;
    }
    instance->key_size = (uint16_t)key.size;
    instance->value_size = (uint16_t)value.size;
    bytes_copy(instance->data, key.data, key.size);
    bytes_copy(instance->data + key.size, value.data, value.size);
    (void)hearsay_inside_service_decode(bytes_of(instance->data + key.size, value.size), &instance->view);
    return instance;
}

/* Puts it where it belongs. False when memory is out. */
static bool add_instance(struct hearsay_services *s, struct instance *instance, struct hearsay_bytes node)
{
    struct place *place = place_of(s, node);
    struct offer *offer = place == NULL ? NULL : offer_of(s, instance->view.name);
    void *list = offer == NULL ? NULL : offer->list;
    bool has_room = offer != NULL && reserve(s, &list, offer->count, &offer->capacity);
    if (offer != NULL) {
        offer->list = list;
    }
    if (!has_room || !roll_reserve(s, &s->instances)) {
        if (offer != NULL) {
            drop_offer(s, offer);
        }
        if (place != NULL) {
            drop_place(s, place);
        }
        return false;
    }
    instance->place = place;
    instance->offer = offer;
    instance->next = place->first;
    instance->here = &place->first;
    if (instance->next != NULL) {
        instance->next->here = &instance->next;
    }
    place->first = instance;
    sort(s, offer);
    uint32_t rank = rank_of(offer, instance);
    memmove(offer->list + rank + 1, offer->list + rank, (offer->count - rank) * sizeof *offer->list);
    offer->list[rank] = instance;
    offer->count++;
    roll_add(&s->instances, instance);
    touch(s, instance);
    return true;
}

/* False when memory is out; then what was known of the key is forgotten. */
static bool take(struct hearsay_services *s, const struct hearsay_entry *entry)
{
    struct hearsay_bytes node, id, key = entry->key;
    struct hearsay_service view;
    key.data += sizeof HEARSAY_SERVICE_PREFIX - 1;
    key.size -= sizeof HEARSAY_SERVICE_PREFIX - 1;
    struct instance *known = roll_find(&s->instances, key);
    bool is_sound = !entry->is_tombstone && split(key, &node, &id) && hearsay_inside_service_decode(entry->value, &view);
    s->skipped += !is_sound && !entry->is_tombstone;
    if (is_sound && known != NULL && bytes_equal(bytes_of(known->data + key.size, known->value_size), entry->value)) {
        known->is_seen = true;
        return true;
    }
    struct instance *fresh = is_sound ? create_instance(s, key, entry->value) : NULL;
    bool is_fine = !is_sound || fresh != NULL;
    bool is_new = known == NULL;
    if (fresh != NULL) {
        fresh->is_seen = true;
        fresh->view.id = bytes_of(fresh->data + (node.size + 1), id.size);
        fresh->place = is_new ? NULL : known->place;
    }
    if (known != NULL) {
        if (known->place->is_stale) { /* the place may go with its only instance */
            look_at(s, known->place);
        }
        tell_observer(s, known, known->place, fresh);
        remove_instance(s, known);
    }
    if (fresh != NULL) {
        is_fine = add_instance(s, fresh, node);
        if (!is_fine) {
            release(s, fresh, instance_bytes(fresh));
        } else if (is_new) {
            tell_observer(s, NULL, NULL, fresh);
        }
    }
    return is_fine;
}

/* ---- catching up ----------------------------------------------------------------------------------------------------------------- */

/* Everything anew; what did not change keeps its number. */
static void list_all(struct hearsay_services *s)
{
    struct hearsay_bytes prefix = bytes_of_string(HEARSAY_SERVICE_PREFIX), after = {NULL, 0};
    struct hearsay_entry entry;
    bool is_fine = true;
    for (uint32_t i = 0; i < s->instances.count; i++) {
        ((struct instance *)s->instances.at[i])->is_seen = false;
    }
    while (is_fine && hearsay_next_entry(s->node, prefix, &after, &entry)) {
        is_fine = take(s, &entry);
    }
    for (uint32_t i = 0; is_fine && i < s->instances.count;) {
        struct instance *instance = s->instances.at[i];
        if (instance->is_seen) {
            i++;
        } else {
            tell_observer(s, instance, instance->place, NULL);
            remove_instance(s, instance); /* another takes its number */
        }
    }
    s->has_listed = is_fine; /* else once more, when there may be memory again */
}

uint64_t hearsay_services_update(struct hearsay_services *s)
{
    struct hearsay_bytes prefix = bytes_of_string(HEARSAY_SERVICE_PREFIX);
    struct hearsay_entry entry;
    enum hearsay_change change;
    while ((change = hearsay_next_change(s->node, prefix, &s->number, &entry)) == HEARSAY_CHANGE_FOUND && s->has_listed) {
        s->has_listed = take(s, &entry);
    }
    if (change == HEARSAY_CHANGE_TOO_OLD || !s->has_listed) {
        list_all(s);
    }
    bool has_stale = s->has_stale;
    s->has_stale = false;
    for (uint32_t i = 0; has_stale && i < s->places.count; i++) {
        struct place *place = s->places.at[i];
        if (place->is_stale) {
            look_at(s, place);
        }
    }
    return s->change;
}

void hearsay_services_on_event(struct hearsay_services *s, const struct hearsay_event *event)
{
    bool is_about_member = event->type <= HEARSAY_MEMBER_REAP || event->type == HEARSAY_MEMBER_LEARNED;
    struct place *place = is_about_member ? roll_find(&s->places, bytes_of_string(event->member.name)) : NULL;
    if (place != NULL) {
        place->is_stale = s->has_stale = true;
    }
}

/* ---- answers --------------------------------------------------------------------------------------------------------------------- */

struct showing {
    const struct hearsay_services_query *query;
    hearsay_services_visit visit;
    void *context;
    size_t shown;
};

/* False: enough. */
static bool show(struct showing *showing, const struct instance *instance)
{
    const struct place *place = instance->place;
    const struct hearsay_services_query *q = showing->query;
    bool is_wanted = place->status != HEARSAY_NONE && (!q->is_healthy_only || is_healthy(instance, place)) &&
                     (q->tag.size == 0 || hearsay_service_has_tag(&instance->view, q->tag));
    if (!is_wanted) {
        return true;
    }
    struct hearsay_service seen;
    showing->shown++;
    return showing->visit(showing->context, as_shown(instance, place, &seen));
}

size_t hearsay_inside_services_find(struct hearsay_services *s, uint64_t now, const struct hearsay_services_query *query,
                             hearsay_services_visit visit, void *context)
{
    struct showing showing = {query, visit, context, 0};
    (void)hearsay_services_update(s);
    struct offer *offer = find_offer(s, query->name);
    if (offer == NULL) {
        return 0;
    }
    refresh_rtt(s, now);
    sort(s, offer);
    for (uint32_t from = 0, to; from < offer->count; from = to) {
        to = band_end(offer, from);
        uint32_t first = query->turn % (to - from);
        for (uint32_t i = from; i < to; i++) {
            uint32_t at = i + first < to ? i + first : i + first - (to - from);
            if (!show(&showing, offer->list[at])) {
                return showing.shown;
            }
        }
    }
    return showing.shown;
}

void hearsay_services_of_node(struct hearsay_services *s, uint64_t now, struct hearsay_bytes node, hearsay_services_visit visit, void *context)
{
    struct showing showing = {&(struct hearsay_services_query){.turn = 0}, visit, context, 0};
    (void)hearsay_services_update(s);
    refresh_rtt(s, now);
    const struct place *place = roll_find(&s->places, node);
    for (const struct instance *i = place == NULL ? NULL : place->first; i != NULL && show(&showing, i);) {
        i = i->next;
    }
}

uint64_t hearsay_services_change(struct hearsay_services *s, struct hearsay_bytes name)
{
    (void)hearsay_services_update(s);
    const struct offer *offer = find_offer(s, name);
    return offer == NULL ? s->vanished : offer->change;
}

bool hearsay_inside_services_next_name(struct hearsay_services *s, size_t *position, struct hearsay_services_name *name)
{
    if (*position == 0) {
        (void)hearsay_services_update(s);
    }
    while (*position < s->offers.count) {
        const struct offer *offer = s->offers.at[(*position)++];
        *name = (struct hearsay_services_name){bytes_of(offer->name, offer->name_size), offer->shown, offer->healthy, offer->change};
        if (name->instances > 0) {
            return true;
        }
    }
    return false;
}

void hearsay_inside_services_get_stats(const struct hearsay_services *s, struct hearsay_services_stats *stats)
{
    uint64_t slots = (uint64_t)s->places.names.capacity + s->instances.names.capacity + s->offers.names.capacity;
    *stats = (struct hearsay_services_stats){.names = s->offers.count,
                                             .instances = s->instances.count,
                                             .nodes = s->places.count,
                                             .memory = sizeof *s + s->bytes + slots * sizeof(uint32_t),
                                             .skipped = s->skipped};
}

/* ---- life ------------------------------------------------------------------------------------------------------------------------ */

struct hearsay_services *hearsay_services_create(const struct hearsay_node *node, const struct hearsay_allocator *allocator)
{
    const struct hearsay_allocator *memory = allocator == NULL || allocator->resize == NULL ? &memory_system : allocator;
    struct hearsay_services *s = memory_zeros(memory, sizeof *s);
    if (s == NULL) {
        return NULL;
    }
    s->memory = *memory;
    s->node = node;
    s->number = UINT64_MAX; /* from now on; what is there already is listed first */
    table_init(&s->places.names, &s->memory, 1, place_key, &s->places);
    table_init(&s->instances.names, &s->memory, 2, instance_key, &s->instances);
    table_init(&s->offers.names, &s->memory, 3, offer_key, &s->offers);
    return s;
}

static void free_roll(struct hearsay_services *s, struct roll *roll)
{
    for (uint32_t i = 0; i < roll->count; i++) {
        memory_free(&s->memory, roll->at[i]);
    }
    memory_free(&s->memory, roll->at);
    table_deinit(&roll->names);
}

void hearsay_services_destroy(struct hearsay_services *s)
{
    if (s == NULL) {
        return;
    }
    for (uint32_t i = 0; i < s->offers.count; i++) {
        memory_free(&s->memory, ((struct offer *)s->offers.at[i])->list);
    }
    free_roll(s, &s->places);
    free_roll(s, &s->instances);
    free_roll(s, &s->offers);
    struct hearsay_allocator memory = s->memory;
    memory_free(&memory, s);
}
