/* SPDX-License-Identifier: MIT
 *
 * See target.h.
 */
#include "agent/http/target.h"

#include <stdlib.h>
#include <ctype.h>
#include <string.h>

/* In place. Nobody may hide a NUL: what follows it would be lost. But a note is the output of a check, whose result must count: there a
 * NUL becomes U+FFFD, and a stray % stays. */
static bool decode(char *text, bool is_form)
{
    bool is_note = strncmp(text, "note=", strlen("note=")) == 0;
    char *to = text;
    for (const char *at = text; *at != '\0'; at++, to++) {
        if (*at != '%') {
            *to = (char)(*at == '+' && is_form ? ' ' : *at);
        } else if (isxdigit((unsigned char)at[1]) && isxdigit((unsigned char)at[2]) && strncmp(at, "%00", 3) != 0) {
            *to = (char)strtoul((char[]){at[1], at[2], '\0'}, NULL, 16);
            at += 2;
        } else if (is_note && strncmp(at, "%00", 3) == 0) {
            *to++ = '\xef';
            *to++ = '\xbf';
            *to = '\xbd';
            at += 2;
        } else if (is_note) {
            *to = '%';
        } else {
            return false;
        }
    }
    *to = '\0';
    return true;
}

bool target_read(struct target *target, const char *raw)
{
    const char *slashes = raw[0] == '/' ? NULL : strstr(raw, "://"), *path = slashes == NULL ? raw : strchr(slashes + 3, '/');
    *target = (struct target){.text = path == NULL || path[0] != '/' ? NULL : strdup(path)};
    if (target->text == NULL) {
        return false;
    }
    char *next = strchr(target->text, '?');
    for (size_t i = 0; next != NULL && i < HTTP_ARGUMENTS;) {
        char *argument = next + 1;
        *next = '\0';
        next = strchr(argument, '&');
        if (next != NULL) {
            *next = '\0';
        }
        if (argument[0] != '\0') { /* programs that put a query together leave a '&' at its end */
            target->arguments[i++] = argument;
        }
    }
    for (size_t i = 0; i < HTTP_ARGUMENTS && target->arguments[i] != NULL; i++) {
        if (!decode((char *)(uintptr_t)target->arguments[i], true)) {
            return false;
        }
    }
    return (next == NULL || next[1 + strspn(next + 1, "&")] == '\0') && decode(target->text, false); /* no argument is ignored */
}
