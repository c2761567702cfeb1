/* SPDX-License-Identifier: MIT
 *
 * Saying something to a peer: one message after the other is filled with sections and sent when full, as datagrams of at most
 * EXCHANGE_PACKET_MAX bytes or as frames of a stream. An answer in parts is numbered here. What does not fit into a message by itself is offered
 * instead of told.
 *
 * An answer is bounded. Once it is long, the caller only says what is left, and the peer asks for that. Beyond a hard limit the rest is
 * counted and left out; the next repair finds it.
 */
#ifndef HEARSAY_REPLICATION_TALK_H
#define HEARSAY_REPLICATION_TALK_H

#include "core/replication/exchange.h"

#define TALK_STREAM_SOFT (32u << 10) /* frames are sent when this full */
#define TALK_VALUE_MAX (64u << 10)   /* larger values are offered even on streams */
#define TALK_FRAME_MAX (128u << 10)  /* holds a frame of TALK_STREAM_SOFT bytes and one more value */
#define TALK_DATAGRAMS_MAX 20        /* in answer to one input */
#define TALK_ASK_AGAIN UINT64_MAX    /* the clock of an offer for an entry that did not fit into the answer */

struct talk {
    struct exchange *x;
    struct turn *turn;
    uint32_t peer, stream;   /* stream 0: datagrams */
    enum store_message_kind kind;
    const struct store_message_session *session; /* of an answer: its parts are numbered */
    void *asks;              /* of questions: they go to queue() and wait there for their turn */
    void (*queue)(void *asks, struct turn *turn, struct hearsay_bytes message, size_t session_end);
    bool is_whole;           /* values of any size are told, on a stream */
    uint16_t part;
    uint16_t lists;          /* groups and numbers in this message */
    uint32_t groups;         /* of the other side, answered so far */
    uint32_t sent;
    uint64_t bytes;          /* sent */
    struct writer w;
    size_t empty;            /* size of the message when nothing is in it yet */
    size_t soft;             /* sent when fuller */
    enum store_message_section_type open; /* the list section that is open, 0 = none */
    size_t begun;
    uint32_t next;           /* of groups */
    uint8_t level;
    uint8_t bytes_of_packet[EXCHANGE_PACKET_MAX];
};

/* session NULL: no parts. False when memory is out: say nothing. */
bool talk_begin(struct talk *t, struct exchange *x, struct turn *turn, uint32_t peer, uint32_t stream, enum store_message_kind kind,
                const struct store_message_session *session);
/* Directly after talk_begin, on a stream: there is room for the largest value. False when memory is out. */
bool talk_make_whole(struct talk *t);
void talk_beacon(struct talk *t);
/* When we came with nothing, and rows of the tombstones' table: the one about the peer, and some others by turns. */
void talk_rows(struct talk *t, bool has_others, uint32_t round);
void talk_status(struct talk *t, enum store_message_status status, uint32_t retry_ms);
void talk_range(struct talk *t, const struct store_message_range *range);
void talk_number(struct talk *t, enum store_message_section_type type, uint64_t number);
void talk_offer(struct talk *t, uint64_t place, uint64_t hlc);
void talk_nodes(struct talk *t, uint8_t level, const struct store_message_nodes *group);
void talk_prints(struct talk *t, enum store_message_section_type type, uint8_t level, uint32_t index, const uint32_t *prints, size_t count);
/* flags: STORE_MESSAGE_ENTRY_RECEIPT or 0. Returns false if the value is only offered. */
bool talk_entry(struct talk *t, const struct entry *entry, uint8_t flags);
bool talk_is_long(const struct talk *t);
/* Counts a group of the other side. False: a hard limit is reached, so ignore it. */
bool talk_takes_group(struct talk *t);
/* Sends what is there, even if it is only the head when is_needed; of an answer this is the last part. */
void talk_end(struct talk *t, bool is_needed);

#endif
