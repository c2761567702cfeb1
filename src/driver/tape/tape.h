/* SPDX-License-Identifier: MIT
 *
 * The tape: every input of a node in a file, and what came out of it, so that replay.c can live the same life again. It keeps no
 * keys: packets stand on it as they were received, and the key of a wish is sealed with the first key of the options, as its query is on
 * the wire (in clear where all of that is).
 *
 * Format: "hearsay-tape", a version byte, then records: one byte of kind and its fields. The kinds are the inputs of inputs.h, and those
 * below. Numbers are LEB128; bytes and texts are a number, 0 for NULL and else one more than their size, and the bytes; an address is its
 * size (one byte), its bytes, its port; a list is the number of its items and what each consists of; a key is bytes, which are 12 of nonce
 * and the sealed key. Each input begins with `when`: microseconds since the last `when`.
 */
#ifndef HEARSAY_DRIVER_TAPE_H
#define HEARSAY_DRIVER_TAPE_H

#include "driver/tape/inputs.h"

#include <hearsay/hearsay_uv.h>

#define TAPE_MAGIC "hearsay-tape"
#define TAPE_VERSION 3

enum tape_kind {
    TAPE_OPTIONS = 1, /* when, option_fields, numbers (how many, then name and value each) */
    TAPE_TAKEN = 16,  /* outputs taken since the last record, 1 if then there were none left, digest of all so far (8 bytes) */
    TAPE_NONCE = 17,  /* 12 bytes that the cipher drew */
    TAPE_MATCH = 20   /* 1 if the matcher found a match, else 0 */
};

/* Folds an output into a digest of all outputs before it. Starts with TAPE_DIGEST_START. */
#define TAPE_DIGEST_START 0xcbf29ce484222325u
uint64_t tape_digest(uint64_t digest, const struct hearsay_output *output);

/* *inner with other nonces. Its context is inner, and so also the struct that begins with it. */
struct hearsay_cipher tape_cipher(struct hearsay_cipher *inner, void (*nonce)(void *context, uint8_t out[12]));

struct tape;

/* An earlier tape is renamed to PATH.1, and replaces the one before it. NULL on failure, with errno set. */
[[nodiscard]] struct tape *tape_open(const char *path);
/* The errno of the last write to the file, or 0. tape may be NULL. */
int tape_error(const struct tape *tape);
/* tape_close calls on_incomplete if the file lacks its end. */
void tape_on_incomplete(struct tape *tape, void (*on_incomplete)(void *user, const char *cause), void *user);
void tape_close(struct tape *tape);
/* Wraps the matcher of the options, and their cipher if they have one, so that the answers and the nonces are recorded. */
void tape_listen(struct tape *tape, struct hearsay_options *options);
/* Records what the node is created with. First of all records. */
void tape_options(struct tape *tape, uint64_t now, const struct hearsay_options *options);

/* What is buffered goes to the system once a second. */
void tape_input(struct tape *tape, uint64_t now, const struct input *input);
/* The node gave this output; NULL = it had none. */
void tape_output(struct tape *tape, const struct hearsay_output *output);

#endif
