/* SPDX-License-Identifier: MIT
 *
 * The analysis runs on the agent's loop, and every member reports the same trouble. So it must not walk over the facts about a member once
 * for each of them. The linker leads the rules' calls of tally_of through this file, which counts the facts that they visit.
 */
#include "common/explain/incident_rules.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define NOW_MS 10000000
#define SUBJECT 1

static uint64_t visits;

struct tally __real_tally_of(const struct evidence *e, uint32_t party, uint64_t kinds, int64_t from_ms);
struct tally __wrap_tally_of(const struct evidence *e, uint32_t party, uint64_t kinds, int64_t from_ms);

struct tally __wrap_tally_of(const struct evidence *e, uint32_t party, uint64_t kinds, int64_t from_ms)
{
    EACH_FACT (f, e, party) {
        visits++;
    }
    return __real_tally_of(e, party, kinds, from_ms);
}

static uint64_t count_visits(uint32_t members, enum fact_kind kind, enum hearsay_status status)
{
    struct evidence *e = evidence_create("n0", NOW_MS);
    for (uint32_t i = 0; i < members; i++) {
        char name[16];
        snprintf(name, sizeof name, "n%u", i);
        assert_int_equal(evidence_party(e, name), i);
        e->parties[i].status = i == SUBJECT ? status : HEARSAY_ALIVE;
    }
    for (uint32_t i = 0; i < members; i++) {
        evidence_add(e, (struct fact){kind, i, SUBJECT, NOW_MS - 5000, NOW_MS - 5000, .count = 1, .total = 1});
    }

    struct incidents found;
    visits = 0;
    incidents_find(e, &found);

    incidents_deinit(&found);
    evidence_destroy(e);
    return visits;
}

static void four_times_the_witnesses_cost_about_four_times_as_much(void **)
{
    for (enum fact_kind kind = 0; kind < FACT_OTHER; kind++) {
        for (int has_failed = 0; has_failed <= 1; has_failed++) {
            enum hearsay_status status = has_failed ? HEARSAY_FAILED : HEARSAY_ALIVE;
            uint64_t few = count_visits(50, kind, status), many = count_visits(200, kind, status);
            if (few == 0 || many > 5 * few) {
                fail_msg("facts of kind %d: %lu visits among 50 members, and %lu among 200", kind, (unsigned long)few, (unsigned long)many);
            }
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(four_times_the_witnesses_cost_about_four_times_as_much),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
