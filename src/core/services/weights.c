/* SPDX-License-Identifier: MIT
 *
 * Answers the catalog's questions about weights and standbys. struct hearsay_service is frozen and has no room for them, so each answer
 * looks the instance up again. A service with only the default weights spares that.
 */
#include "core/services/weights.h"

#include "core/base/cursor.h"
#include "core/services/catalog.h"

bool hearsay_services_has_weights(const struct hearsay_services *s, struct hearsay_bytes name)
{
    uint8_t folded[ROLL_FOLD_MAX];
    const struct offer *offer = roll_find(&s->offers, roll_fold(name, folded));
    return offer != NULL && offer->weighted > 0;
}

/* Returns NULL if the instance is gone, or if its service has only the default weights. */
static const struct instance *find_weighted(const struct hearsay_services *s, const struct hearsay_service *service)
{
    if (!hearsay_services_has_weights(s, service->name)) {
        return NULL;
    }

    uint8_t key[HEARSAY_KEY_MAX];
    struct writer w = writer_of(key, sizeof key);
    struct hearsay_bytes node = bytes_of_string(service->node);
    writer_put(&w, node.data, node.size);
    writer_u8(&w, '/');
    writer_put(&w, service->id.data, service->id.size);
    return roll_find(&s->instances, writer_bytes(&w));
}

struct hearsay_service_weights hearsay_services_weights(const struct hearsay_services *s, const struct hearsay_service *service)
{
    const struct instance *instance = find_weighted(s, service);
    return instance == NULL ? WEIGHTS_DEFAULT : instance->weights;
}

bool hearsay_services_is_offered(const struct hearsay_services *s, const struct hearsay_service *service)
{
    const struct instance *instance = find_weighted(s, service);
    return service->is_healthy && (instance == NULL || !catalog_is_idle_standby(instance));
}
