/* SPDX-License-Identifier: MIT
 *
 * See span.h. The units are Go's, as Serf's files have them, and days.
 */
#include "common/input/span.h"

#include <string.h>

#define BLANKS " \t\r\n"
#define SPAN_MS_MAX 1e12
#define GO_MS_MAX 9.3e12 /* 2^63 ns */

/* "12", "1.5", ".5"; at least one digit. Answers what follows, or NULL. */
static const char *read_decimal(const char *text, double *value)
{
    double place = 1;
    unsigned digits = 0;
    bool is_fraction = false;

    *value = 0;
    for (; (*text >= '0' && *text <= '9') || (*text == '.' && !is_fraction); text++) {
        if (*text == '.') {
            is_fraction = true;
            continue;
        }

        digits++;
        place = is_fraction ? place * 10 : place;
        *value = is_fraction ? *value + (*text - '0') / place : *value * 10 + (*text - '0');
    }
    return digits > 0 ? text : NULL;
}

/* The milliseconds of the unit at the beginning of text; 0 if there is none. */
static double read_unit(const char **text)
{
    static const struct {
        const char *word;
        double ms;
    } units[] = {{"ns", 1e-6}, {"us", 1e-3}, {"\u00b5s", 1e-3}, {"\u03bcs", 1e-3}, {"ms", 1},
                 {"s", 1e3},   {"m", 6e4},   {"h", 3.6e6},      {"d", 8.64e7}};

    size_t letters = strcspn(*text, "0123456789." BLANKS);
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        if (strlen(units[i].word) == letters && memcmp(*text, units[i].word, letters) == 0) {
            *text += letters;
            return units[i].ms;
        }
    }
    return 0;
}

static bool read_sum(const char *text, enum span_bare bare, double most_ms, int64_t *ms)
{
    double sum = 0, value;

    text += strspn(text, BLANKS);
    const char *begin = text;
    do {
        bool is_first = text == begin;
        text = read_decimal(text, &value);
        if (text == NULL) {
            return false;
        }

        text += strspn(text, BLANKS);
        bool is_bare = is_first && *text == '\0';
        double unit = is_bare ? (double)bare : read_unit(&text);
        if (unit == 0 && !(is_bare && value == 0)) {
            return false;
        }

        sum += value * unit;
        text += strspn(text, BLANKS);
    } while (*text != '\0');

    if (!(sum <= most_ms)) {
        return false;
    }
    *ms = sum > 0 && sum < 1 ? 1 : (int64_t)(sum + 0.5);
    return true;
}

bool span_read(const char *text, enum span_bare bare, int64_t *ms)
{
    return read_sum(text, bare, SPAN_MS_MAX, ms);
}

bool span_read_signed(const char *text, int64_t *ms)
{
    bool is_negative = text[0] == '-';
    if (!read_sum(text + (is_negative || text[0] == '+'), SPAN_UNIT_NEEDED, GO_MS_MAX, ms)) {
        return false;
    }
    *ms = is_negative ? -*ms : *ms;
    return true;
}
