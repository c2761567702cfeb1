/* SPDX-License-Identifier: MIT
 *
 * Blanks around what people paste, or what other programs print. Nobody sees them, and nobody means them.
 */
#ifndef HEARSAY_INPUT_BLANKS_H
#define HEARSAY_INPUT_BLANKS_H

#include <string.h>

/* Cuts them off the end of text, and answers where it begins without them. */
static inline char *blanks_cut(char *text)
{
    static const char blanks[] = " \t\r\n";
    char *begin = text + strspn(text, blanks);
    for (size_t length = strlen(begin); length > 0 && strchr(blanks, begin[length - 1]) != NULL;) {
        begin[--length] = '\0';
    }
    return begin;
}

#endif
