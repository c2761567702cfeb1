/* SPDX-License-Identifier: MIT
 *
 * Converts addresses from and to text, without the system's socket library. It reads IPv6 as in RFC 4291, section 2.2, and writes it as in
 * RFC 5952.
 */
#include "core/base/print.h"

#include <hearsay/hearsay.h>

#define GROUPS 8

static void print_v4(struct printer *p, const uint8_t *bytes)
{
    for (size_t i = 0; i < 4; i++) {
        print_text(p, i == 0 ? "" : ".");
        print_number(p, bytes[i], 10);
    }
}

static void print_v6(struct printer *p, const uint8_t *bytes)
{
    size_t gap = GROUPS, gap_size = 1; /* the first of the longest runs of zeros */
    for (size_t i = 0, zeros = 0; i < GROUPS; i++) {
        zeros = bytes_get_u16(bytes + 2 * i) == 0 ? zeros + 1 : 0;
        if (zeros > gap_size) {
            gap = i + 1 - zeros;
            gap_size = zeros;
        }
    }

    if (gap == 0 && gap_size == 6) { /* an IPv4-compatible address, which inet_ntop prints as ::1.2.3.4 */
        print_text(p, "::");
        print_v4(p, bytes + 12);
        return;
    }

    for (size_t i = 0; i < GROUPS; i++) {
        if (i == gap) {
            print_text(p, "::");
        } else if (i < gap || i >= gap + gap_size) {
            print_text(p, i == 0 || i == gap + gap_size ? "" : ":");
            print_number(p, bytes_get_u16(bytes + 2 * i), 16);
        }
    }
}

void hearsay_address_text(const struct hearsay_address *address, char *text, size_t size)
{
    struct printer p = print_begin(text, size);
    if (address->size != 4 && address->size != 16) {
        print_text(&p, "none");
        return;
    }

    struct hearsay_address normal = address_normal(address);
    if (normal.size == 4) {
        print_v4(&p, normal.bytes);
    } else {
        print_text(&p, "[");
        print_v6(&p, normal.bytes);
        print_text(&p, "]");
    }
    print_text(&p, ":");
    print_number(&p, normal.port, 10);
}

/* Each scanner returns the rest of the text, or NULL if the text does not begin with what it reads. */
static const char *scan_number(const char *text, unsigned base, size_t digits_max, uint32_t *value)
{
    size_t digits = 0;
    for (*value = 0; digits < digits_max && (unsigned)hex_digit(text[digits]) < base; digits++) {
        *value = *value * base + (unsigned)hex_digit(text[digits]);
    }
    return digits > 0 ? text + digits : NULL;
}

static const char *scan_v4(const char *text, uint8_t *bytes)
{
    for (size_t i = 0; i < 4; i++) {
        uint32_t value;
        if (i > 0) {
            if (*text != '.') {
                return NULL;
            }
            text++;
        }

        text = scan_number(text, 10, *text == '0' ? 1 : 3, &value); /* other programs read 053 as octal */
        if (text == NULL || value > UINT8_MAX) {
            return NULL;
        }
        bytes[i] = (uint8_t)value;
    }
    return text;
}

/* Reads groups with single colons between them, perhaps none. An IPv4 address may end the text. */
static const char *scan_groups(const char *text, uint8_t bytes[16], size_t *size)
{
    for (*size = 0; *size == 0 || (*size < 16 && *text == ':'); *size += 2) {
        uint32_t value;
        const char *group = text + (*size > 0);
        const char *rest = *size <= 12 ? scan_v4(group, bytes + *size) : NULL;
        if (rest != NULL && *rest != ':') {
            *size += 4;
            return rest;
        }

        rest = scan_number(group, 16, 4, &value);
        if (rest == NULL) {
            break;
        }
        bytes_put_u16(bytes + *size, (uint16_t)value);
        text = rest;
    }
    return text;
}

static const char *scan_v6(const char *text, uint8_t bytes[16])
{
    uint8_t tail[16];
    size_t head_size, tail_size;
    text = scan_groups(text, bytes, &head_size);
    if (text[0] != ':' || text[1] != ':') {
        return head_size == 16 ? text : NULL;
    }

    text = scan_groups(text + 2, tail, &tail_size);
    memcpy(bytes + 16 - tail_size, tail, tail_size);
    return head_size + tail_size < 16 ? text : NULL;
}

static const char *scan_host(const char *text, struct hearsay_address *address)
{
    *address = (struct hearsay_address){.size = 4};
    const char *rest = scan_v4(text, address->bytes);
    if (rest != NULL) {
        return rest;
    }

    *address = (struct hearsay_address){.size = 16};
    return scan_v6(text, address->bytes);
}

bool hearsay_address_parse(const char *text, uint16_t default_port, struct hearsay_address *address)
{
    struct hearsay_address parsed;
    uint32_t port = default_port;
    if (text == NULL) {
        return false;
    }

    bool has_brackets = *text == '[';
    text = scan_host(text + has_brackets, &parsed);
    if (text == NULL || (has_brackets && *text != ']')) {
        return false;
    }
    text += has_brackets;

    if (*text == ':' && (has_brackets || parsed.size == 4)) {
        text = scan_number(text + 1, 10, 5, &port);
    }
    if (text == NULL || *text != '\0' || port > UINT16_MAX) {
        return false;
    }

    parsed.port = (uint16_t)port;
    *address = parsed;
    return true;
}
