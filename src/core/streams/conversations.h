/* SPDX-License-Identifier: MIT
 *
 * The list of conversations over streams: each has a purpose, one stream at a time, and a deadline. What is said in them is up to
 * streams.c.
 */
#ifndef HEARSAY_STREAMS_CONVERSATIONS_H
#define HEARSAY_STREAMS_CONVERSATIONS_H

#include "core/streams/streams.h"
#include "core/wire/frames.h"

struct hearsay_pool;

enum purpose {
    PURPOSE_ANSWER,
    PURPOSE_JOIN,
    PURPOSE_EXCHANGE,
    PURPOSE_LOOK,
    PURPOSE_MEET,
    PURPOSE_PING,
    PURPOSE_RIVAL,
    PURPOSE_LINK,
    PURPOSE_WATCH
};
enum stage { STAGE_WAITING, STAGE_CONNECTING, STAGE_TALKING };

struct conversation {
    struct conversation *next;
    struct timer timer; /* number: id */
    enum purpose purpose;
    enum stage stage;
    struct hearsay_address address;
    const struct identity *target; /* held; healing, stream ping and exchanges; of frames: the other side, NULL until it said hello;
                                    * JOIN: who was there before, until we have looked who is there now */
    struct stream_reader reader;
    uint32_t ticket; /* JOIN */
    bool is_acked;   /* the target has just answered a ping by its name */
    bool was_lone;   /* JOIN: the first look found a stranger that had met nobody */
    bool only_asks;  /* EXCHANGE: for a list, without telling ours */
    uint32_t attempts;
    size_t place;                         /* JOIN: in the list of addresses */
    uint32_t sequence;                    /* PING */
    uint32_t rounds_left;                 /* MEET */
    struct frames frames;                 /* LINK, and answers that turned out to be links */
    const struct link_listener *listener; /* of the frames; NULL until the first one arrived on an inbound link */
    uint64_t queued, unsent;              /* bytes of frames in the outbox, and at the host */
    bool was_full;                        /* it continues when it has room */
    bool has_frames, has_spoken;
    bool holds, is_held; /* WATCH: it is to stay open; WATCH and ANSWER: it does, without a word */
    bool is_open;        /* has a stream, so it is counted and must be closed */
    bool is_member;      /* ANSWER: a member's host, known since places were short */
};

void conversations_deinit(struct streams *s, struct hearsay_pool *pool, const struct hearsay_allocator *memory);
struct conversation *conversation_find(struct streams *s, uint32_t id);
/* NULL without memory (counted). */
struct conversation *conversation_add(struct streams *s, struct turn *turn, enum purpose purpose, const struct hearsay_address *address);
/* Asks for its stream. When too many are open, some purposes wait, the others are dropped: look with conversation_find. */
void conversation_begin(struct streams *s, struct turn *turn, struct conversation *c);
/* Lets the conversation wait, then begin anew under a new id (the old stream's reports must not reach it). */
void conversation_again(struct streams *s, struct turn *turn, struct conversation *c, uint64_t delay, bool has_stream);
/* has_stream: the host is told to close it. */
void conversation_drop(struct streams *s, struct turn *turn, struct conversation *c, bool has_stream);

#endif
