/* SPDX-License-Identifier: MIT
 *
 * libuv aborts if the kernel refuses to watch a descriptor, as it does without memory or above fs.epoll.max_user_watches. The program has
 * its own epoll_ctl for that reason: it accepts such a watch and sets it later. Open connections go on meanwhile.
 *
 * That prevents a crash with Debian 12's libuv 1.44. Later versions bypass it wherever io_uring is allowed, so it can go with the support
 * for Debian 12.
 */
#ifndef HEARSAY_AGENT_WATCHES_H
#define HEARSAY_AGENT_WATCHES_H

#include <uv.h>

/* Call on the loop's thread, before the loop runs. */
void watches_guard(const uv_loop_t *loop);
/* Tries the refused watches again. Returns 0, or the errno with which the kernel still refuses. */
int watches_retry(void);

#endif
