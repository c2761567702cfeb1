/* SPDX-License-Identifier: MIT
 *
 * See places.h.
 */
#include "agent/base/places.h"

#include "agent/base/tree_walk.h"

#include <hearsay/hearsay_uv.h>
#include <search.h>

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct place *)a)->name, ((const struct place *)b)->name);
}

static struct place *make(const char *name)
{
    size_t length = strlen(name) + 1;
    struct place *place = must(calloc(1, sizeof *place + length));
    memcpy(place->name, name, length);
    return place;
}

struct place *places_find(const struct places *places, const char *name)
{
    struct place *key = make(name);
    struct place **found = tfind(key, &places->tree, by_name);
    free(key);
    return found == NULL ? NULL : *found;
}

void places_set(struct places *places, const char *name, const struct hearsay_address *address, bool is_alive, uint64_t seen_s)
{
    struct place *place = places_find(places, name);
    if (place == NULL) {
        place = make(name);
        must(tsearch(place, &places->tree, by_name));
        places->count++;
    }
    places->alive += (size_t)is_alive - (size_t)place->is_alive;
    place->address = *address;
    place->is_alive = is_alive;
    place->seen_s = seen_s > place->seen_s ? seen_s : place->seen_s;
}

void places_mark_gone(struct places *places, const char *name)
{
    struct place *place = places_find(places, name);
    if (place != NULL && place->is_alive) {
        place->is_alive = false;
        places->alive--;
    }
}

void places_remove(struct places *places, const char *name)
{
    struct place *place = places_find(places, name);
    if (place != NULL) {
        tdelete(place, &places->tree, by_name);
        places->count--;
        places->alive -= place->is_alive;
        free(place);
    }
}

void places_deinit(struct places *places)
{
    tdestroy(places->tree, free);
    *places = (struct places){0};
}

void places_visit(const struct places *places, void (*visit)(void *context, void *place), void *context)
{
    tree_walk(places->tree, visit, context);
}

bool places_parse(const char *text, struct hearsay_address *address)
{
    return hearsay_address_parse(text, 0, address) && address->port != 0;
}

bool places_can_write(const char *name)
{
    const char *at = name;
    while ((unsigned char)*at >= 0x20) {
        at++;
    }
    return at != name && *at == '\0';
}
