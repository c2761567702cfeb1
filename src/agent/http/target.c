/* SPDX-License-Identifier: MIT
 *
 * See target.h.
 */
#include "agent/http/target.h"

#include <stdlib.h>
#include <string.h>

static int digit(char c)
{
    static const char digits[] = "0123456789abcdefABCDEF";
    const char *at = c == '\0' ? NULL : strchr(digits, c);
    return at == NULL ? -1 : at - digits < 16 ? (int)(at - digits) : (int)(at - digits) - 6;
}

/* In place. Nobody may hide a NUL: what follows it would be lost. */
static bool decode(char *text, bool is_form)
{
    char *to = text;
    for (const char *at = text; *at != '\0'; at++) {
        int high = at[0] == '%' ? digit(at[1]) : 0, low = at[0] == '%' && high >= 0 ? digit(at[2]) : 0;
        if (high < 0 || low < 0 || (at[0] == '%' && high + low == 0)) {
            return false;
        }
        bool is_coded = at[0] == '%';
        char c = at[0];
        if (is_coded) {
            uint8_t byte = (uint8_t)(high * 16 + low);
            memcpy(&c, &byte, 1);
        } else if (c == '+' && is_form) {
            c = ' ';
        }
        *to++ = c;
        at += is_coded ? 2 : 0;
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

void target_deinit(struct target *target)
{
    free(target->text);
    *target = (struct target){.text = NULL};
}
