/* SPDX-License-Identifier: MIT
 *
 * See letter_case.h.
 */
#include "agent/base/letter_case.h"

#include <ctype.h>
#include <limits.h>
#include <locale.h>
#include <wchar.h>
#include <wctype.h>

#define SHARP_S 0xdf

/* Folds one character beyond ASCII, and returns its new size. Upper case comes first, because Greek has two small sigmas. */
static size_t fold_letter(struct hearsay_bytes letter, char *out)
{
    wchar_t c;
    char folded[MB_LEN_MAX] = "ss";
    size_t size = SIZE_MAX;
    if (mbrtowc(&c, (const char *)letter.data, letter.size, &(mbstate_t){0}) == letter.size) {
        c = (wchar_t)towlower(towupper((wint_t)c));
        size = c == SHARP_S ? strlen(folded) : wcrtomb(folded, c, &(mbstate_t){0});
    }

    struct hearsay_bytes result = size <= letter.size ? bytes_of(folded, size) : letter;
    memcpy(out, result.data, result.size);
    return result.size;
}

size_t letter_case_fold(struct hearsay_bytes text, char *out)
{
    static locale_t utf8;
    utf8 = utf8 != NULL ? utf8 : newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
    locale_t before = uselocale(utf8);

    size_t written = 0;
    for (size_t at = 0; at < text.size;) {
        size_t size = utf8_size(text.data + at, text.size - at);
        if (size > 1) {
            written += fold_letter(bytes_of(text.data + at, size), out + written);
            at += size;
        } else {
            out[written++] = (char)tolower(text.data[at++]);
        }
    }

    uselocale(before);
    return written;
}
