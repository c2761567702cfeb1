/* SPDX-License-Identifier: MIT
 *
 * See store.h.
 */
#include "agent/storage/store.h"

#include "agent/log/log.h"

#include <stdio.h>

void store_on_fault(struct store *store, const char *error)
{
    if (error != NULL && store->fault[0] == '\0') {
        log_put(LOG_ERR, "agent: %s; writes are refused until this is fixed", error);
    } else if (error == NULL && store->fault[0] != '\0') {
        log_put(LOG_INFO, "agent: the store can be written again");
    }
    snprintf(store->fault, sizeof store->fault, "%s", error == NULL ? "" : error);
}
