/* SPDX-License-Identifier: MIT
 *
 * Names to addresses, off the loop. A name server may take half a minute to say nothing. libuv would ask it on the four threads that also
 * write to the disk, so each lookup has a thread of its own here, up to a limit.
 */
#ifndef HEARSAY_DRIVER_LOOKUP_H
#define HEARSAY_DRIVER_LOOKUP_H

#include <hearsay/types.h>
#include <uv.h>

/* All addresses of a host, in the order in which to try them; or why there are none. Borrowed until the callback returns. */
struct lookup_answer {
    const struct hearsay_address *addresses;
    const struct host_label *labels; /* see names.h */
    size_t count;
    const char *error;   /* NULL if count > 0 */
    const char *missing; /* why another host of the service has no address, or NULL */
    bool is_shortage;    /* nobody was asked, because this host has no thread, memory or descriptor left */
};

struct lookup;
typedef void (*lookup_done)(void *user, const struct lookup_answer *answer);

/* The addresses of a host, all with this port. done is called once, later, on the loop, unless lookup_forget comes first. NULL when out of
 * memory or descriptors; then done is never called. */
struct lookup *lookup_host(uv_loop_t *loop, const char *host, uint16_t port, lookup_done done, void *user);
/* The same for the hosts and ports that the SRV records of a service name (RFC 2782), the most preferred first. */
struct lookup *lookup_service(uv_loop_t *loop, const char *service, lookup_done done, void *user);
/* Nobody waits for the answer any more. The loop does not wait for it either. */
void lookup_forget(struct lookup *lookup);

#endif
