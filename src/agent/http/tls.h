/* SPDX-License-Identifier: MIT
 *
 * A certificate and its key, checked before anybody connects, because libmicrohttpd says nothing of what is wrong with them. Each
 * connection holds the pair with which it began, so a renewal disturbs none.
 */
#ifndef HEARSAY_HTTP_TLS_H
#define HEARSAY_HTTP_TLS_H

#include "agent/http/http.h"

#include <gnutls/gnutls.h>

struct tls_pair {
    char *certificate, *key; /* PEM */
    gnutls_certificate_credentials_t credentials;
    struct http_validity validity;
    unsigned holders;
};

/* Reads two PEM files, however an editor saved them. NULL with one line in error that names the file, what is wrong with it and what to
 * do. The caller holds the pair. */
[[nodiscard]] struct tls_pair *tls_read(const char *certificate, const char *key, char *error, size_t size);
/* Gives the pair to a session before its handshake, and returns it with one more holder. */
struct tls_pair *tls_serve(struct tls_pair *pair, gnutls_session_t session);
/* NULL is fine. */
void tls_release(struct tls_pair *pair);

#endif
