/* SPDX-License-Identifier: MIT
 *
 * See value.h.
 */
#include "cli/base/value.h"

#include "cli/base/command.h"
#include "common/input/span.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VALUE_FILE_MAX (1u << 20)

bool value_number(const char *flag, const char *text, uint64_t least, uint64_t most, uint64_t *value)
{
    char *end;
    errno = 0;
    *value = strtoull(text, &end, 10);
    if (text[0] < '0' || text[0] > '9' || *end != 0 || errno != 0 || *value < least || *value > most) {
        return command_misused("--%s %s: give a whole number from %llu to %llu", flag, text, (unsigned long long)least, (unsigned long long)most);
    }
    return true;
}

bool value_is_bare(const char *text)
{
    return text[strspn(text, "0123456789.")] == '\0';
}

bool value_span(const char *flag, const char *text, uint64_t *ms)
{
    int64_t span;
    if (!span_read(text, SPAN_BARE_SECONDS, &span)) {
        bool is_too_long = text[0] != '-' && text[0] != '+' && span_read_signed(text, &span);
        return command_misused("--%s %s: give a time %s", flag, text,
                               is_too_long ? "of at most 277777h, about 31 years" : "such as 30s, 5m or 1h30m");
    }
    if (span <= 0) {
        return command_misused("--%s %s: it must be longer than 0", flag, text);
    }
    if (span >= 500 * 1000 && value_is_bare(text) && (strcmp(flag, "timeout") == 0 || strcmp(flag, "interval") == 0)) {
        command_fail("--%s %s means %s seconds; write %sms for milliseconds", flag, text, text, text);
    }
    *ms = (uint64_t)span;
    return true;
}

bool value_span_within(const char *flag, const char *text, uint64_t least_s, uint64_t most_s, uint64_t *ms)
{
    if (!value_span(flag, text, ms)) {
        return false;
    }
    if (*ms < 1000 * least_s || *ms > 1000 * most_s) {
        return command_misused("--%s %s: it must be from %llu to %llu seconds", flag, text, (unsigned long long)least_s, (unsigned long long)most_s);
    }
    return true;
}

bool value_file(const char *path, struct hearsay_bytes *value)
{
    static uint8_t data[VALUE_FILE_MAX + 1];
    bool is_stdin = strcmp(path, "-") == 0;
    const char *name = is_stdin ? "standard input" : path;
    FILE *in = is_stdin ? stdin : fopen(path, "rb");
    *value = (struct hearsay_bytes){data, in == NULL ? 0 : fread(data, 1, sizeof data, in)};
    bool is_read = (in != NULL && !ferror(in)) || COMMAND_FAIL_FALSE("cannot read %s: %s", name, strerror(errno));
    if (in != NULL && !is_stdin) {
        fclose(in);
    }
    return is_read && (value->size <= VALUE_FILE_MAX ||
                       COMMAND_FAIL_FALSE("%s is longer than %u bytes, the most that a value can have", name, VALUE_FILE_MAX));
}
