/* SPDX-License-Identifier: MIT
 *
 * What the agent does with keys and tokens that src/common/input/secret.h has read: keeps, compares and wipes them.
 */
#ifndef HEARSAY_AGENT_SECRET_H
#define HEARSAY_AGENT_SECRET_H

#include "agent/base/lists.h"
#include "common/input/secret.h"

/* Replaces *value, unless that is NULL, by the secret that it is or names. */
bool secret_resolve(char **value, enum secret_form form, const char *what, char *error, size_t size);
/* Adds path to the list if its mode lets every user read it. A group may, as in Kubernetes. path may be NULL. */
void secret_note_readable(struct words *list, const char *path);
/* Moves an environment variable into *value unless that is set; the variable and its memory are wiped. */
void secret_from_environment(char **value, const char *name);
/* Sixteen bytes that tell nothing about the key: what sha256sum begins with for its base64. */
void secret_digest(const struct hearsay_key *key, uint8_t digest[16]);
/* The content of a keyring file. It is secret. */
void secret_put_keyring(struct text *out, const struct hearsay_key *keys, size_t count);
/* Replaces the file atomically; only its owner may read it. */
bool secret_write_keyring(const char *path, const struct hearsay_key *keys, size_t count, char *error, size_t size);
/* Is it the token that a client shows, in UTF-8 or, as browsers send it, in Latin-1? Compares in a time that does not depend on how much is right. */
bool secret_equal(const char *secret, struct hearsay_bytes given);

#endif
