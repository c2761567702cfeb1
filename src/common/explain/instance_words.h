/* SPDX-License-Identifier: MIT
 *
 * The sentence in which `why` and `doctor` name an unhealthy instance, with its host and the output of its check.
 */
#ifndef HEARSAY_COMMON_INSTANCE_WORDS_H
#define HEARSAY_COMMON_INSTANCE_WORDS_H

#include "common/text.h"

struct unhealthy_instance {
    struct hearsay_bytes name, id, output;
    const char *node, *node_status, *state;
};

/* Appends one line without its newline. It is safe for a terminal. */
void instance_words(const struct unhealthy_instance *instance, struct text *out);

#endif
