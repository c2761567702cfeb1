/* SPDX-License-Identifier: MIT
 *
 * Encodes and decodes base64. Keys pass through here, so the code computes each letter instead of looking it up. No branch and no memory
 * address then depends on a key, and timing reveals nothing.
 */
#include "core/base/base64.h"

static char letter_of(int value)
{
    return (char)('A' + value + (value > 25) * 6 - (value > 51) * 75 - (value > 61) * 15 + (value > 62) * 3);
}

void base64_encode(char *text, const uint8_t *data, size_t size)
{
    for (size_t i = 0; i < size; i += 3) {
        size_t left = size - i;
        int bits = data[i] << 16 | (left > 1 ? data[i + 1] << 8 : 0) | (left > 2 ? data[i + 2] : 0);

        *text++ = letter_of(bits >> 18);
        *text++ = letter_of(bits >> 12 & 63);
        *text++ = left > 1 ? letter_of(bits >> 6 & 63) : '=';
        *text++ = left > 2 ? letter_of(bits & 63) : '=';
    }

    *text = '\0';
}

/* Returns offset + c if c is between first and last, otherwise 0. */
static int value_between(int c, int first, int last, int offset)
{
    return -((c >= first) & (c <= last)) & (c + offset);
}

/* Returns 1 to 64 for a letter of the alphabet, otherwise 0. */
static int value_of(int c)
{
    return value_between(c, 'A', 'Z', 1 - 'A') | value_between(c, 'a', 'z', 27 - 'a') | value_between(c, '0', '9', 53 - '0') |
           value_between(c, '+', '+', 63 - '+') | value_between(c, '/', '/', 64 - '/');
}

int base64_decode(struct hearsay_bytes text, uint8_t *data, size_t capacity)
{
    uint32_t bits = 0;
    int bit_count = 0;
    size_t size = 0;
    bool is_padded = false;

    for (size_t i = 0; i < text.size; i++) {
        int c = text.data[i], value = value_of(c);
        if (value > 0 && !is_padded) {
            bits = bits << 6 | (uint32_t)(value - 1);
            bit_count += 6;
        } else if (c == '=' && bit_count % 6 != 0 && (bits & ((1u << bit_count) - 1)) == 0) {
            /* Padding stands for the two or four spare bits after the last byte, which must be zero. */
            is_padded = true;
            bit_count -= 2;
        } else if (c != ' ' && (c < '\t' || c > '\r')) {
            return -1;
        }

        if (bit_count >= 8) {
            if (size == capacity) {
                return -1;
            }
            bit_count -= 8;
            data[size++] = (uint8_t)(bits >> bit_count);
        }
    }

    return bit_count == 0 ? (int)size : -1;
}
