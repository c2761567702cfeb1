/* SPDX-License-Identifier: MIT
 *
 * With HTTP/2 or TLS, libcurl reads for as long as data arrives, and calls nobody meanwhile. A service that never stops sending would stop
 * the loop. The program therefore has its own recv, which ends such a call.
 *
 * Debian 12's libcurl 7.88 stalls in this way, and Debian 13's libcurl 8.14 does not. So this recv can go with the support for Debian 12.
 *
 * A local socket between libcurl and the network cannot do this job. libcurl 7.88 refuses one of socketpair(), and does not keep a
 * connection to an abstract address.
 */
#ifndef HEARSAY_AGENT_CHECK_READS_H
#define HEARSAY_AGENT_CHECK_READS_H

#include "agent/base/slice.h"

/* Call it before each call of libcurl that may read, and with NULL afterwards. Once the slice is over, the reads of this thread find no
 * data. */
void check_reads_limit(struct slice *slice);

#endif
