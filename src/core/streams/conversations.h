/* SPDX-License-Identifier: MIT
 *
 * Keeps the list of conversations over streams. Each has a purpose, one stream at a time, and a deadline. The purpose supplies the
 * messages, so that joins, syncs, pings and links share one way to open, time out and close a stream.
 */
#ifndef HEARSAY_STREAMS_CONVERSATIONS_H
#define HEARSAY_STREAMS_CONVERSATIONS_H

#include "core/base/join_fault.h"
#include "core/streams/streams.h"
#include "core/wire/frames.h"

/* A connection through a hub gets at least this long to open, because the hub may fail meanwhile. With much less, streams and reliable
 * messages would give up during a change of hub. */
#define CONVERSATION_FAILOVER_US 10000000u

struct push_pull;

struct conversation_failure {
    const char *text;
    enum hearsay_close how; /* if is_closed */
    bool is_closed;         /* the host has closed the stream already */
    enum join_fault fault;
    bool is_refusal; /* the other side answered with this text */
};

/* The callbacks of a conversation that we begin. After an answer or a failure, the callback drops the conversation or restarts it. */
struct purpose {
    void (*on_connected)(struct streams *s, struct turn *turn, struct conversation *c);
    /* One of these two is set. */
    void (*on_answer)(struct streams *s, struct turn *turn, struct conversation *c, struct hearsay_bytes body);
    void (*on_list)(struct streams *s, struct turn *turn, struct conversation *c, const struct push_pull *theirs);
    /* If this is NULL, a failure drops the conversation. */
    void (*on_failure)(struct streams *s, struct turn *turn, struct conversation *c, const struct conversation_failure *failure);
    bool waits_for_room; /* the conversation waits instead of being dropped while too many streams are open */
    bool is_exempt;      /* see conversation_exempt */
};

enum stage { STAGE_WAITING, STAGE_CONNECTING, STAGE_TALKING };

struct conversation {
    struct conversation *next, *previous;
    struct timer timer;            /* the deadline; timer.number is the id of the stream */
    const struct purpose *purpose; /* NULL = the other side began, and we answer */
    enum stage stage;
    struct hearsay_address address;
    struct hearsay_address first_address; /* stays when an introduction replaces `address` */
    /*
     * The member on the other side, held in the pool. On an inbound link it is NULL until the listener sets it. In a join it is the member
     * that had the address before, or NULL.
     */
    const struct identity *target;
    struct stream_reader reader;
    uint32_t ticket;                  /* of the join to which the conversation belongs */
    bool is_acked;                    /* the target has just answered a ping by its name */
    bool was_lone;                    /* in a join: the first look found an unknown node that had met nobody */
    bool has_asked;                   /* in a join: the seed's list had no cluster id, so we have asked its members for one */
    bool only_asks;                   /* in a state sync: we fetch their list without sending ours */
    bool is_looking;                  /* in a join or a heal: this stream only checks which cluster answers */
    uint64_t began_at, trusted_until; /* host time; see cluster_check_trust */
    uint64_t patience_us;             /* how long the last look took, or else the first connection */
    uint32_t attempts;
    size_t place;                         /* in a join: the index in its list of addresses */
    uint32_t sequence;                    /* of the ping whose ack we wait for */
    bool is_merged;                       /* in a heal: the first exchange is over */
    struct frames frames;                 /* of a link, whichever side has opened it */
    const struct link_listener *listener; /* of the frames; NULL until the first one arrived on an inbound link */
    uint64_t queued, unsent;              /* bytes in the outbox (without frames: of the request), and at the host */
    uint64_t moved_at;                    /* see conversation_on_progress */
    bool was_full;                        /* the link was full, and resumes when it has room */
    bool has_frames, has_spoken;          /* it is a link; we need not send the label any more */
    bool is_inbound;
    bool has_hub;   /* it is a link that we have opened through a hub */
    bool is_ping;   /* it has its own deadline, and silence is no fault */
    bool is_held;   /* see conversation_hold */
    bool is_exempt; /* see conversation_exempt */
    bool is_open;   /* has a stream, so it is counted and must be closed */
    bool is_member; /* the inbound stream comes from a member's host; we look this up only when streams are scarce */
};

void conversations_deinit(struct streams *s, struct hearsay_pool *pool, const struct hearsay_allocator *memory);
struct conversation *conversation_find(struct streams *s, uint32_t id);
/* Returns NULL if memory is out, and counts that. */
struct conversation *conversation_add(struct streams *s, struct turn *turn, const struct purpose *purpose,
                                      const struct hearsay_address *address);
/* Asks the host for the stream. If too many are open, the conversation waits or is dropped, so look it up again afterwards. */
void conversation_begin(struct streams *s, struct turn *turn, struct conversation *c);
/* Lets the conversation wait, and then begin under a new id, so that reports about the old stream do not reach it. */
void conversation_again(struct streams *s, struct turn *turn, struct conversation *c, uint64_t delay, bool has_stream);
/* Ends the conversation. If has_stream, the host is told to close the stream. */
void conversation_drop(struct streams *s, struct turn *turn, struct conversation *c, bool has_stream);
/* Begins a conversation with a member. Returns its id, or 0. */
uint32_t conversation_start(struct streams *s, struct turn *turn, const struct purpose *purpose, const struct identity *target);
/* The same for a ping that ends at `until`. */
uint32_t conversation_ping(struct streams *s, struct turn *turn, const struct purpose *purpose, const struct identity *target,
                           uint32_t sequence, uint64_t until);
/* So many bytes have arrived or left. Each buys LINKS_BYTE_US, up to the present, and the deadline stays patience_us behind that. */
void conversation_on_progress(struct turn *turn, struct conversation *c, uint64_t bytes, uint64_t patience_us);
/* Keeps the stream open without a deadline. It no longer counts against streams_max. Any bytes go to the purpose's on_answer. */
void conversation_hold(struct streams *s, struct turn *turn, struct conversation *c, const struct purpose *purpose);
/* The open stream no longer counts against streams_max. The caller allows one for each living member and direction. */
void conversation_exempt(struct streams *s, struct conversation *c);
/* The host is about to open the stream, but through a hub, or to this address instead. */
void conversation_on_hub(struct conversation *c);
void conversation_redirect(struct conversation *c, const struct hearsay_address *address);
/* A join accepts whoever answers at its address, and not only the member that had it before. */
void conversation_forget_target(struct streams *s, struct conversation *c);

#endif
