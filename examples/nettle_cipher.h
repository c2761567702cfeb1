/* SPDX-License-Identifier: MIT
 *
 * For poll.c: AES-GCM from Nettle, and random bytes from the system. A port replaces this file, for example with calls of Mbed TLS.
 */
#include <hearsay/types.h>

#include <nettle/base64.h>
#include <nettle/gcm.h>
#include <nettle/memops.h>
#include <nettle/nettle-meta.h>
#include <nettle/version.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

/* The bytes must differ after each boot, because a repeated nonce breaks AES-GCM. */
static void fill_random(void *bytes, size_t size)
{
    if (getentropy(bytes, size) != 0) {
        perror("cannot get random bytes");
        abort();
    }
}

static void run_gcm(bool is_sealing, struct hearsay_bytes key, const uint8_t nonce[12], struct hearsay_bytes aad, struct hearsay_bytes in,
                    uint8_t *out, uint8_t *tag)
{
    const struct nettle_aead *by_size[] = {&nettle_gcm_aes128, &nettle_gcm_aes192, &nettle_gcm_aes256};
    const struct nettle_aead *gcm = by_size[(key.size - 16) / 8];
    nettle_crypt_func *transform = is_sealing ? gcm->encrypt : gcm->decrypt;
    static struct gcm_aes256_ctx state; /* the largest of the three */

    gcm->set_encrypt_key(&state, key.data);
    gcm->set_nonce(&state, nonce);
    gcm->update(&state, aad.size, aad.data);
    transform(&state, in.size, out, in.data);
#if NETTLE_VERSION_MAJOR >= 4
    gcm->digest(&state, tag);
#else
    gcm->digest(&state, GCM_DIGEST_SIZE, tag);
#endif
}

static void seal(void *, struct hearsay_bytes key, const uint8_t nonce[12], struct hearsay_bytes aad, struct hearsay_bytes plain,
                 uint8_t *out)
{
    run_gcm(true, key, nonce, aad, plain, out, out + plain.size);
}

static bool unseal(void *, struct hearsay_bytes key, const uint8_t nonce[12], struct hearsay_bytes aad, struct hearsay_bytes sealed,
                   uint8_t *out)
{
    uint8_t tag[GCM_DIGEST_SIZE];
    sealed.size -= sizeof tag;
    run_gcm(false, key, nonce, aad, sealed, out, tag);
    return memeql_sec(tag, sealed.data + sealed.size, sizeof tag);
}

static void draw_nonce(void *, uint8_t out[12])
{
    fill_random(out, 12);
}

/* Reads base64, as `hearsay keygen` prints it. */
static bool parse_key(const char *text, struct hearsay_key *key)
{
    struct base64_decode_ctx decoder;
    base64_decode_init(&decoder);

    for (; text != nullptr && *text != '\0'; text++) {
        uint8_t byte;
        int count = base64_decode_single(&decoder, &byte, *text);
        if (count < 0 || key->size + count > 32) {
            return false;
        }
        if (count == 1) {
            key->bytes[key->size++] = byte;
        }
    }
    return base64_decode_final(&decoder) && (key->size == 16 || key->size == 24 || key->size == 32);
}
