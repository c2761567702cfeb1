/* SPDX-License-Identifier: MIT
 *
 * See text.h.
 */
#include "agent/base/text.h"

#include "common/address.h"

#include <stdarg.h>

char *text_format(const char *format, ...)
{
    char *text;
    va_list list;
    va_start(list, format);
    int size = vasprintf(&text, format, list);
    va_end(list);
    return must(size < 0 ? NULL : text);
}

const char *text_address(const struct hearsay_address *address, bool has_port, char room[56])
{
    if (has_port) {
        hearsay_address_text(address, room, HEARSAY_ADDRESS_TEXT_MAX);
    } else {
        address_host_text(address, room);
    }
    return room;
}

uint32_t text_distance(const char *a, const char *b)
{
    uint32_t row[64];
    size_t n = strlen(b) < 63 ? strlen(b) : 63;
    for (size_t j = 0; j <= n; j++) {
        row[j] = (uint32_t)j;
    }
    for (size_t i = 0; a[i] != '\0' && i < 63; i++) {
        uint32_t corner = row[0];
        row[0] = (uint32_t)i + 1;
        for (size_t j = 0; j < n; j++) {
            uint32_t change = corner + (a[i] != b[j]);
            corner = row[j + 1];
            uint32_t least = row[j + 1] < row[j] ? row[j + 1] + 1 : row[j] + 1;
            row[j + 1] = least < change ? least : change;
        }
    }
    return row[n];
}
