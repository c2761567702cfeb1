/* SPDX-License-Identifier: MIT
 *
 * A name of DNS as text: dots between labels; whatever is not printable, and dots and backslashes within labels, as \DDD.
 */
#ifndef HEARSAY_TESTS_DNS_TEXT_H
#define HEARSAY_TESTS_DNS_TEXT_H

#include "agent/dns/message.h"

#include <stdio.h>

static inline void dns_name_text(const struct dns_name *name, char *text, size_t size)
{
    struct hearsay_bytes label;
    size_t used = 0;
    for (size_t position = 0; dns_name_next(name, &position, &label);) {
        for (size_t i = 0; i < label.size && used + 6 < size; i++) {
            uint8_t c = label.data[i];
            bool is_plain = c > ' ' && c < 0x7f && c != '.' && c != '\\';
            used += (size_t)snprintf(text + used, size - used, is_plain ? "%c" : "\\%03u", c);
        }
        if (used + 2 < size) {
            text[used++] = '.';
        }
    }
    if (used == 0 && size > 1) {
        text[used++] = '.';
    }
    text[used] = '\0';
}

#endif
