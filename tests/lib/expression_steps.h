/* SPDX-License-Identifier: MIT
 *
 * The work of expression_match, which tests hold to a budget. The counters are private, so this file includes the matcher's source.
 */
#ifndef HEARSAY_TESTS_EXPRESSION_STEPS_H
#define HEARSAY_TESTS_EXPRESSION_STEPS_H

#include "common/regex/expression.c" /* NOLINT(bugprone-suspicious-include) */

struct expression_steps {
    uint64_t compiling, matching;
};

static struct expression_steps expression_count_steps(struct hearsay_bytes expression, struct hearsay_bytes text)
{
    struct expression e = {.program = NULL};
    uint64_t matching = 0;
    if (build(&e, expression)) {
        (void)search(&e, text, &matching);
    }

    free(e.program);
    free(e.ranges);
    return (struct expression_steps){.compiling = e.steps, .matching = matching};
}

#endif
