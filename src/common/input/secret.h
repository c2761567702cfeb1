/* SPDX-License-Identifier: MIT
 *
 * Keys and tokens as people hand them over: behind a flag, in a variable, in a file, in JSON. It says what is wrong with a secret, never a
 * part of it.
 */
#ifndef HEARSAY_INPUT_SECRET_H
#define HEARSAY_INPUT_SECRET_H

#include <hearsay/types.h>

enum secret_form {
    SECRET_KEY,   /* in one line: blanks around it, empty lines and lines of comment (#) do not belong to it */
    SECRET_TOKEN, /* the same, but it may begin with @: what cannot be a path is not told in errors */
    SECRET_TEXT   /* a passphrase of any length: all that a file has, but for blanks around it */
};

/* Does value name a file that has the secret: "@FILE", "file:FILE"? "@@…" is a secret that itself begins with @. */
bool secret_is_path(const char *value);
/* The file that it names, or NULL. */
const char *secret_path(const char *value);
/* Is value the path of a file, with the @ before it forgotten? */
bool secret_lacks_at_sign(const char *value);
/* The secret that value is or names, to be wiped and freed with secret_forget. An empty value is an empty secret, an empty file is a
 * mistake. what is for error lines. NULL with a line in error. */
[[nodiscard]] char *secret_read(const char *value, enum secret_form form, const char *what, char *error, size_t size);
void secret_forget(char *secret);

/* `docker run --env-file` passes the quotes around a value on. */
bool secret_is_quoted(struct hearsay_bytes base64);
/* base64 of 16, 24 or 32 bytes. */
bool secret_parse_key(const char *base64, const char *what, struct hearsay_key *key, char *error, size_t size);
/* A JSON array of base64 keys, the first encrypts; a key that is there twice counts once. *is_open tells that others may read the file. */
bool secret_read_keyring(const char *path, struct hearsay_key keys[HEARSAY_KEYS_MAX], size_t *count, bool *is_open, char *error,
                         size_t size);
/* For commands that read what a cluster encrypted: a key, or a file with a key or a keyring. */
bool secret_read_keys(const char *value, const char *what, struct hearsay_key keys[HEARSAY_KEYS_MAX], size_t *count, char *error,
                      size_t size);

#endif
