/* SPDX-License-Identifier: MIT
 *
 * Reads an encryption key in the form in which people keep it: base64, as `hearsay keygen` and `serf keygen` print it.
 */
#include "driver/system.h"

#include <hearsay/hearsay_uv.h>

#include <nettle/base64.h>
#include <string.h>

#define BYTE_ORDER_MARK "\xef\xbb\xbf" /* some editors put it before a text */

/* Returns false unless all of the text is base64 that fits into the key. Nettle skips white space. */
static bool decode_key_text(const char *text, struct hearsay_key *key)
{
    struct base64_decode_ctx decoder;
    base64_decode_init(&decoder);

    bool is_valid = true;
    for (; is_valid && *text != '\0'; text++) {
        uint8_t byte;
        int count = base64_decode_single(&decoder, &byte, *text);
        is_valid = count == 0 || (count == 1 && key->size < sizeof key->bytes);
        if (is_valid && count == 1) {
            key->bytes[key->size++] = byte;
        }
    }

    is_valid = is_valid && base64_decode_final(&decoder);
    system_wipe(&decoder, sizeof decoder);
    return is_valid;
}

bool hearsay_uv_parse_key(const char *text, struct hearsay_key *key)
{
    *key = (struct hearsay_key){.size = 0};
    if (text == NULL) {
        return false;
    }

    bool has_mark = strncmp(text, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0;
    bool is_base64 = decode_key_text(has_mark ? text + strlen(BYTE_ORDER_MARK) : text, key);
    bool is_key = is_base64 && (key->size == 16 || key->size == 24 || key->size == 32);
    if (!is_key) {
        system_wipe(key, sizeof *key);
    }
    return is_key;
}
