/* SPDX-License-Identifier: MIT
 *
 * Recognises the addresses that never leave a host.
 */
#ifndef HEARSAY_CORE_BASE_LOOPBACK_H
#define HEARSAY_CORE_BASE_LOOPBACK_H

#include "core/base/bytes.h"

static inline bool loopback_contains(const struct hearsay_address *address)
{
    static const uint8_t one[16] = {[15] = 1};
    struct hearsay_address normal = address_normal(address);
    return normal.size == 4 ? normal.bytes[0] == 127 : normal.size == 16 && bytes_same(normal.bytes, one, 16);
}

#endif
