/* SPDX-License-Identifier: MIT
 *
 * A TCP connection to a host by name. All its addresses are tried, each a moment after the one before, and the first that answers is taken
 * (RFC 8305): "localhost" may be ::1 first, and an address of another family may lead nowhere.
 */
#ifndef HEARSAY_DRIVER_DIAL_H
#define HEARSAY_DRIVER_DIAL_H

#include <hearsay/types.h>
#include <uv.h>

struct dial;
#define DIAL_FAILED (-1)
#define DIAL_SHORTAGE (-2) /* this host lacks descriptors, ports, memory or threads, so the other may be well */
/* fd: connected and non-blocking, the caller's from now on; or one of the above, and error says why in a few words. */
typedef void (*dial_done)(void *user, int fd, const char *error);

/* host: a name or an address. done is called once, later, on the loop, unless dial_forget comes first. There is no time limit but the
 * system's. NULL when out of memory. */
[[nodiscard]] struct dial *dial_start(uv_loop_t *loop, const char *host, uint16_t port, dial_done done, void *user);
void dial_forget(struct dial *dial);

#endif
