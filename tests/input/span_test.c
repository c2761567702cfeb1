/* SPDX-License-Identifier: MIT
 *
 * Durations: whatever mixture of units one is written in, it is read as what it is; what is none is refused.
 */
#include "property.h"

#include "common/input/span.h"

#include <stdio.h>
#include <string.h>

static const struct {
    const char *word;
    int64_t ms;
} units[] = {{"d", 86400000}, {"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}};

static void any_mixture_of_units_is_read(struct rng *rng)
{
    int64_t meant = 0, read = -1;
    char text[200] = "";
    for (size_t i = 0; i < 5; i++) {
        int64_t count = (int64_t)rng_below(rng, 1000);
        const char *before = rng_below(rng, 4) == 0 ? " " : "", *after = rng_below(rng, 8) == 0 ? " " : "";
        if (i == 4 || rng_below(rng, 2) == 0) {
            snprintf(text + strlen(text), sizeof text - strlen(text), "%s%lld%s%s", before, (long long)count, after, units[i].word);
            meant += count * units[i].ms;
        }
    }
    HOLDS(span_read(text, SPAN_UNIT_NEEDED, &read) && read == meant, "'%s' is %lld instead of %lld ms", text, (long long)read,
          (long long)meant);
    HOLDS(span_read(text, SPAN_BARE_SECONDS, &read) && read == meant, "'%s' depends on what a bare number means", text);
}

static void bare_numbers_have_the_unit_of_their_flag(struct rng *rng)
{
    char text[40];
    int64_t count = 1 + (int64_t)rng_below(rng, 1000000), read = -1;
    snprintf(text, sizeof text, "%lld%s", (long long)count, rng_below(rng, 2) == 0 ? "" : "\n");
    HOLDS(span_read(text, SPAN_BARE_MS, &read) && read == count, "'%s' is %lld ms", text, (long long)read);
    HOLDS(span_read(text, SPAN_BARE_SECONDS, &read) && read == count * 1000, "'%s' s is %lld ms", text, (long long)read);
    HOLDS(!span_read(text, SPAN_UNIT_NEEDED, &read), "'%s' needs no unit", text);
    snprintf(text, sizeof text, "%lld.5s", (long long)count);
    HOLDS(span_read(text, SPAN_UNIT_NEEDED, &read) && read == count * 1000 + 500, "'%s' is %lld ms", text, (long long)read);
}

static void a_little_is_not_nothing(struct rng *rng)
{
    static const char *const tiny[] = {"1ns", "0.1ms", "400us", "400\u00b5s", ".001s"}, *const none[] = {"0", "0s", " 0 ", "0h0m", "0.0"};
    const char *text = PICK(rng, tiny), *zero = PICK(rng, none);
    int64_t read = -1;
    HOLDS(span_read(text, SPAN_UNIT_NEEDED, &read) && read == 1, "'%s' is %lld ms", text, (long long)read);
    HOLDS(span_read(zero, SPAN_UNIT_NEEDED, &read) && read == 0, "'%s' is %lld ms", zero, (long long)read);
}

static void everything_else_is_refused(struct rng *rng)
{
    static const char *const bad[] = {"",       " ",        "s",        "-1s", "+1s",  "1x",   "1s2",  "1..s",
                                      "1.2.3s", "1e3s",     "inf",      "nan", "0x10", "1,5s", "5min", "99999999h",
                                      "1s,2m",  "1 000s 5", "\xc2\xa0", "5S",  "1M",   "1h-1m"};
    const char *text = PICK(rng, bad);
    int64_t read = 4711;
    HOLDS(!span_read(text, SPAN_UNIT_NEEDED, &read), "'%s' was read as %lld ms", text, (long long)read);
    HOLDS(read == 4711, "'%s' changed the value", text);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {{"any mixture of units is read", any_mixture_of_units_is_read},
                                                 {"bare numbers have the unit of their flag", bare_numbers_have_the_unit_of_their_flag},
                                                 {"a little is not nothing", a_little_is_not_nothing},
                                                 {"everything else is refused", everything_else_is_refused}};
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
