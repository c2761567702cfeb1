/* SPDX-License-Identifier: MIT
 *
 * What agents add to the entry of a service, beyond the library's fields. Other readers skip these keys.
 *
 *   "host":   the name that the service was registered with; "address" is what it resolved to
 *   "node_maintenance": the reason, while the whole node is in maintenance
 *   "checks": [[id, name, notes, type, state], …]. An empty id or name stands for Consul's default.
 */
#ifndef HEARSAY_AGENT_EXTRAS_H
#define HEARSAY_AGENT_EXTRAS_H

#include "agent/config/definition.h"

struct extra_check {
    struct hearsay_bytes id, name, notes, type;
    enum hearsay_service_state state;
};

struct extras {
    struct hearsay_bytes host, node_maintenance;
    size_t check_count;
    struct extra_check checks[DEFINITION_CHECKS_MAX];
};

/* Appends them to a value, with so many of the texts id, name and notes of each check. Returns its new size, or 0 if they do not fit. */
size_t extras_write(const struct extras *extras, unsigned texts, uint8_t value[HEARSAY_SERVICE_VALUE_MAX], size_t size);
/* Borrows from the value. They are empty if it has none, or if they are malformed. */
void extras_read(struct hearsay_bytes value, struct extras *extras);

#endif
