/* SPDX-License-Identifier: MIT
 *
 * Remedies in the words of the product that was examined. Each remedy is written once, with hearsay's commands and flags. For a cluster of
 * another product, a table replaces these. A sentence goes if the product has nothing like its command.
 */
#ifndef HEARSAY_CLI_DIALECT_H
#define HEARSAY_CLI_DIALECT_H

#include "cli/doctor/product.h"

#define DIALECT_HEARSAY PRODUCT_KINDS

/* Returns the remedy for this product or DIALECT_HEARSAY. The caller frees it. */
char *dialect_translate(enum product_kind product, const char *remedy);

#endif
