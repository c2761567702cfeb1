/* SPDX-License-Identifier: MIT
 *
 * `hearsay agent` whose store is as complete as the variable COMPLETENESS says. Real stores stay checking or behind only for moments.
 * The store becomes complete when the file exists that COMPLETE_IF names.
 */
#include "agent/process/process.h"

#include <hearsay/store.h>
#include <stdlib.h>
#include <unistd.h>

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's name */
enum hearsay_completeness __wrap_hearsay_store_completeness(const struct hearsay_node *node);

enum hearsay_completeness __wrap_hearsay_store_completeness(const struct hearsay_node *)
{
    const char *number = getenv("COMPLETENESS");
    const char *file = getenv("COMPLETE_IF");
    if (file != NULL && access(file, F_OK) == 0) {
        return HEARSAY_STORE_COMPLETE;
    }
    return number == NULL ? HEARSAY_STORE_COMPLETE : (enum hearsay_completeness)(number[0] - '0');
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

int main(int argc, char **argv)
{
    return agent_main(argc - 1, argv + 1);
}
