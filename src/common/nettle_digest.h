/* SPDX-License-Identifier: MIT
 *
 * One way to finish a hash or an AEAD with Nettle 3 and 4. Nettle 4 has no length argument and always writes the whole digest.
 */
#ifndef HEARSAY_DRIVER_NETTLE_DIGEST_H
#define HEARSAY_DRIVER_NETTLE_DIGEST_H

#include <nettle/version.h>

/* `size` is the algorithm's full digest size, and `out` has room for it. */
#if NETTLE_VERSION_MAJOR >= 4
#define WHOLE_DIGEST(algorithm, context, size, out) algorithm##_digest(context, out)
#else
#define WHOLE_DIGEST(algorithm, context, size, out) algorithm##_digest(context, size, out)
#endif

#endif
