/* SPDX-License-Identifier: MIT
 *
 * The list of conversations over streams: each has a purpose, one stream at a time, and a deadline. What is said in them is up to
 * the purpose.
 */
#ifndef HEARSAY_STREAMS_CONVERSATIONS_H
#define HEARSAY_STREAMS_CONVERSATIONS_H

#include "core/base/join_fault.h"
#include "core/streams/streams.h"
#include "core/wire/frames.h"

struct hearsay_pool;

struct push_pull;

struct conversation_failure {
    const char *text;
    enum hearsay_close how; /* if is_closed */
    bool is_closed;         /* the host has closed the stream already */
    enum join_fault fault;
    bool is_refusal; /* the other side answered with this text */
};

/* What a conversation that we begin is for. After an answer or a failure the function drops the conversation, or begins it again. */
struct purpose {
    void (*on_connected)(struct streams *s, struct turn *turn, struct conversation *c);
    /* One of these two is set. */
    void (*on_answer)(struct streams *s, struct turn *turn, struct conversation *c, struct hearsay_bytes body);
    void (*on_list)(struct streams *s, struct turn *turn, struct conversation *c, const struct push_pull *theirs);
    /* NULL = the conversation is dropped. */
    void (*on_failure)(struct streams *s, struct turn *turn, struct conversation *c, const struct conversation_failure *failure);
    bool waits_for_room; /* if too many streams are open */
    bool is_exempt;      /* see conversation_exempt */
};

enum stage { STAGE_WAITING, STAGE_CONNECTING, STAGE_TALKING };

struct conversation {
    struct conversation *next, *previous;
    struct timer timer;            /* number: id */
    const struct purpose *purpose; /* NULL = we answer */
    enum stage stage;
    struct hearsay_address address;
    const struct identity *target; /* held; healing, stream ping and exchanges; of frames: the other side, NULL until it said hello;
                                    * JOIN: who was there before */
    struct stream_reader reader;
    uint32_t ticket;                  /* JOIN */
    bool is_acked;                    /* the target has just answered a ping by its name */
    bool was_lone;                    /* JOIN: the first look found a stranger that had met nobody */
    bool has_asked;                   /* JOIN: members of a list without an id were asked for theirs */
    bool only_asks;                   /* EXCHANGE: for a list, without telling ours */
    bool is_looking;                  /* JOIN, MEET: this stream only asks who is there */
    uint64_t began_at, trusted_until; /* host time; see cluster_check_trust */
    uint64_t patience_us;             /* how long the last look took, or else the first connection */
    uint32_t attempts;
    size_t place;                         /* JOIN: in the list of addresses */
    uint32_t sequence;                    /* PING */
    bool is_merged;                       /* MEET: the first exchange is over */
    struct frames frames;                 /* LINK, and answers that turned out to be links */
    const struct link_listener *listener; /* of the frames; NULL until the first one arrived on an inbound link */
    uint64_t queued, unsent;              /* bytes of frames in the outbox, and at the host */
    bool was_full;                        /* it continues when it has room */
    bool has_frames, has_spoken;
    bool is_inbound;
    bool is_ping;   /* it has its own deadline, and silence is no fault */
    bool is_held;   /* see conversation_hold */
    bool is_exempt; /* see conversation_exempt */
    bool is_open;   /* has a stream, so it is counted and must be closed */
    bool is_member; /* ANSWER: a member's host, known since places were short */
};

void conversations_deinit(struct streams *s, struct hearsay_pool *pool, const struct hearsay_allocator *memory);
struct conversation *conversation_find(struct streams *s, uint32_t id);
/* NULL without memory (counted). */
struct conversation *conversation_add(struct streams *s, struct turn *turn, const struct purpose *purpose,
                                      const struct hearsay_address *address);
/* Asks for its stream. When too many are open, some purposes wait, the others are dropped: look with conversation_find. */
void conversation_begin(struct streams *s, struct turn *turn, struct conversation *c);
/* Lets the conversation wait, then begin anew under a new id (the old stream's reports must not reach it). */
void conversation_again(struct streams *s, struct turn *turn, struct conversation *c, uint64_t delay, bool has_stream);
/* has_stream: the host is told to close it. */
void conversation_drop(struct streams *s, struct turn *turn, struct conversation *c, bool has_stream);
/* Begins a conversation with a member. Returns its id, or 0. */
uint32_t conversation_start(struct streams *s, struct turn *turn, const struct purpose *purpose, const struct identity *target);
/* The same for a ping that ends at `until`. */
uint32_t conversation_ping(struct streams *s, struct turn *turn, const struct purpose *purpose, const struct identity *target,
                           uint32_t sequence, uint64_t until);
/* Keeps the stream open without a deadline. It no longer counts against streams_max. Any bytes go to the purpose's on_answer. */
void conversation_hold(struct streams *s, struct turn *turn, struct conversation *c, const struct purpose *purpose);
/* The open stream no longer counts against streams_max. The caller allows one for each living member and direction. */
void conversation_exempt(struct streams *s, struct conversation *c);

#endif
