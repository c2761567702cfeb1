/* SPDX-License-Identifier: MIT
 *
 * The input as the definition of a service, as the extras of an entry, and as a trusted network of DNS. A definition that is taken fits
 * into an entry, and its host name comes out again.
 */
#include "fuzz.h"

#include "agent/config/definition.h"
#include "agent/dns/clients.h"
#include "agent/services/extras.h"
#include "core/base/bytes.h"

static void try_definition(const json_t *object)
{
    struct definition d;
    struct complaint complaint;
    if (definition_read(&d, object, &complaint)) {
        uint8_t value[HEARSAY_SERVICE_VALUE_MAX];
        struct hearsay_service_definition service = definition_service(&d);
        struct hearsay_service decoded;
        struct extras extras = {.host = bytes_of_string(d.host), .check_count = d.check_count}, again;
        for (size_t i = 0; i < d.check_count; i++) {
            extras.checks[i] = (struct extra_check){.id = bytes_of_string(d.checks[i].id), .notes = bytes_of_string(d.checks[i].notes)};
        }
        size_t size = hearsay_service_add_weights(&d.weights, value, hearsay_service_value(&service, value));
        struct hearsay_bytes entry = bytes_of(value, extras_write(&extras, 0, value, size));
        extras_read(entry, &again);
        struct hearsay_service_weights weights = hearsay_service_decode_weights(entry);
        FUZZ_CHECK(weights.passing == d.weights.passing && weights.warning == d.weights.warning &&
                   weights.is_standby == d.weights.is_standby);
        FUZZ_CHECK(hearsay_service_decode(entry, &decoded) && bytes_equal(again.host, extras.host) && again.check_count == d.check_count);
    } else {
        FUZZ_CHECK(complaint.text[0] != '\0');
    }
    definition_free(&d);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct extras extras;
    struct dns_clients clients;
    char error[200], *text = must(strndup(size == 0 ? "" : (const char *)data, size));
    json_t *object = json_loads(text, 0, NULL);
    try_definition(object);
    (void)hearsay_service_decode_weights(bytes_of(data, size));
    struct complaint complaint;
    json_t *spelled = definition_spell_out(object, &complaint); /* as Consul's API does */
    try_definition(spelled);
    json_decref(spelled);
    extras_read(bytes_of(data, size), &extras);
    FUZZ_CHECK(extras.check_count <= DEFINITION_CHECKS_MAX);
    if (dns_clients_init(&clients, &(struct words){.at = &text, .count = 1}, error, sizeof error)) {
        struct hearsay_address first;
        memcpy(&first, clients.trusted.data, sizeof first);
        FUZZ_CHECK(dns_clients_trust(&clients, &first));
    }
    dns_clients_deinit(&clients);
    free(text);
    return 0;
}
