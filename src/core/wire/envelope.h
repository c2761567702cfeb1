/* SPDX-License-Identifier: MIT
 *
 * The settings that wrap packets and streams alike: label, keyring, compression. One envelope per node; packet.h and stream.h
 * apply it. AES-GCM blocks are version | nonce 12 | ciphertext | tag 16; version 0 pads to 16 bytes.
 */
#ifndef HEARSAY_WIRE_ENVELOPE_H
#define HEARSAY_WIRE_ENVELOPE_H

#include "core/base/memory.h"

struct envelope_label {
    uint8_t size, bytes[HEARSAY_LABEL_MAX];
};

/* While labels are not checked (skip_label_check), messages with our label and with none are believed, and with any label if we have none: so a
 * label can be introduced on a running cluster, and somebody in front of us may take it off. */
struct envelope {
    const struct hearsay_allocator *memory;
    struct hearsay_cipher cipher;
    uint8_t label[HEARSAY_LABEL_MAX];
    uint8_t label_size;
    struct hearsay_key keys[HEARSAY_KEYS_MAX]; /* [0] encrypts */
    size_t key_count;
    uint64_t *sealed; /* counts what keys[0] seals; may be NULL */
    struct envelope_label heard; /* while labels are not checked: the last one in a packet */
    bool compression, verify_incoming, verify_outgoing, skip_label_check;
    uint8_t encryption_version;
};

/* What was wrong with bytes from the world. Order matches the drop_ counters of the node. */
enum envelope_fault {
    ENVELOPE_OK,
    ENVELOPE_LABEL,     /* another label, or a truncated one */
    ENVELOPE_PLAINTEXT, /* not encrypted although a key is set (with packets an informed guess) */
    ENVELOPE_CIPHER,    /* no key opens it, or encrypted without a keyring */
    ENVELOPE_CRC,
    ENVELOPE_LZW,       /* broken, empty or above the limit */
    ENVELOPE_NESTED,    /* an envelope where none may be */
    ENVELOPE_TRUNCATED,
    ENVELOPE_UNKNOWN_TYPE,
    ENVELOPE_MALFORMED, /* streams: a body that is no msgpack, or with impossible numbers */
    ENVELOPE_NO_MEMORY,
    ENVELOPE_TOO_LARGE  /* streams: an encrypted block above STREAM_ENCRYPTED_MAX */
};

static inline bool envelope_blames_settings(enum envelope_fault fault)
{
    return fault == ENVELOPE_LABEL || fault == ENVELOPE_PLAINTEXT || fault == ENVELOPE_CIPHER;
}

/* Bytes that encryption and label add to a packet: 0, 29 or 45, plus 2 + label. */
size_t envelope_overhead(const struct envelope *e);
static inline bool envelope_encrypts(const struct envelope *e)
{
    return e->key_count > 0 && e->verify_outgoing;
}

/* Appends the encrypted block of plain to out. False when memory is out. */
bool envelope_seal(const struct envelope *e, struct hearsay_bytes aad, struct hearsay_bytes plain, struct buffer *out);
/* Appends the plaintext of block to out, trying all keys in order. */
enum envelope_fault envelope_open(const struct envelope *e, struct hearsay_bytes aad, struct hearsay_bytes block, struct buffer *out);
/* Could a stream or a datagram begin like this? A monitor's request must not pass for gossip with another key or label. */
bool envelope_may_be_gossip(struct hearsay_bytes in, bool is_stream);
/* May a message with this label ("" = none) be believed? */
bool envelope_admits(const struct envelope *e, struct hearsay_bytes label);
void envelope_hear(struct envelope *e, struct hearsay_bytes label);
/* As envelope_open, for what came with this label. It was authenticated with the label of the sender, after head. */
enum envelope_fault envelope_open_from(const struct envelope *e, struct hearsay_bytes label, struct hearsay_bytes head, struct hearsay_bytes block,
                                       struct buffer *out);
/* Appends `09` + {Algo, Buf} of in to out. False when memory is out. */
bool envelope_compress(struct hearsay_bytes in, struct buffer *out);
/* in starts after the 09. Appends the decompressed bytes, at most limit of them. */
enum envelope_fault envelope_decompress(struct hearsay_bytes in, size_t limit, struct buffer *out);

#endif
