/* SPDX-License-Identifier: MIT
 *
 * AES-GCM for long messages, by OpenSSL 3 if the system has it: that is twice as fast as Nettle 3.8. Loading it costs milliseconds and
 * megabytes, so only a node that moves a large item does so. Until then, and without the library, Nettle does all the work.
 */
#ifndef HEARSAY_DRIVER_CIPHER_BULK_H
#define HEARSAY_DRIVER_CIPHER_BULK_H

#include <hearsay/types.h>

#define CIPHER_BULK_TAG_BYTES 16

enum cipher_bulk_result { CIPHER_BULK_DECLINED, CIPHER_BULK_DONE, CIPHER_BULK_FORGED };

struct cipher_bulk_job {
    struct hearsay_bytes key, aad, in;
    const uint8_t *nonce;
    uint8_t *out, *tag; /* sealing writes the tag, and opening compares it */
    bool seals;
};

/* It reads from the disk, so call it on a worker. Returns whether the library is there. */
bool cipher_bulk_load(void);
enum cipher_bulk_result cipher_bulk_run(const struct cipher_bulk_job *job);

#endif
