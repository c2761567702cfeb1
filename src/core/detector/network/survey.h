/* SPDX-License-Identifier: MIT
 *
 * Surveys find out what is wrong with the path to a member that lives but missed a ping. A survey begins with one ping. If that is lost,
 * bursts of 16 datagrams follow, each with one ping over TCP. An outage or a pause swallows a whole burst, while a lossy link swallows a
 * part of it. Bursts are repeated slowly until the path is fine.
 *
 * After a burst without any answer, the next one also asks through relays and through a tunnel. An answer from there tells a broken path
 * from a member that is gone.
 *
 * A quiet cluster opens no connections and would not notice blocked TCP. So each node also dials its neighbour on the ring now and then.
 */
#ifndef HEARSAY_DETECTOR_SURVEY_H
#define HEARSAY_DETECTOR_SURVEY_H

#include "core/turn/turn.h"

#define SURVEY_UDP_ONLY 0x10000u    /* in a ping: answer with a datagram only, and without rumours */
#define SURVEY_NO_TCP 0x20000u      /* in a ping: I cannot connect to you; in an ack: somebody cannot connect to me */
#define SURVEY_NO_ANSWER 0x8000000u /* in a ping: neither UDP nor TCP gets an answer at your address */

struct detector;

struct surveys {
    uint64_t neighbour_as_of; /* members.changes when the neighbour was chosen; choosing walks through all members */
    uint32_t neighbour;
    uint64_t dial_at;    /* when the neighbour is dialled next */
    uint64_t udp_ack_at; /* when the last ack came as a datagram */
    uint32_t rounds;
    uint32_t lossy;  /* the number of lossy paths to living members */
    bool has_no_udp; /* nobody answers datagrams, but somebody answers over TCP */
};

/* The member lives, although a ping to it was lost. */
void survey_begin(struct detector *d, struct turn *turn, uint32_t slot);
/* The member says that somebody cannot connect to it, so we try too. */
void survey_on_complaint(struct detector *d, struct turn *turn, uint32_t slot);
/* The member was pinged at this time and answered over TCP only. */
void survey_on_tcp_only(struct detector *d, struct turn *turn, uint32_t slot, uint64_t pinged_at);
/* Any ack came as a datagram. */
void survey_on_udp(struct detector *d, const struct turn *turn);
/* The ack to a ping of a survey came as a datagram. */
void survey_on_ack(struct detector *d, struct turn *turn, uint32_t slot, uint32_t sequence);
/* The ack to a PING_DETOUR came, from a relay or through the member's tunnel. */
void survey_on_detour_ack(struct detector *d, uint32_t slot, uint32_t sequence, bool is_relayed);
/* Pings the member over TCP, if the options and the member's version allow that. */
void survey_connect(struct detector *d, struct turn *turn, uint32_t slot, uint64_t until);
/* Repeats a ping over TCP if datagrams do not reach the member. */
void survey_repeat_over_tcp(struct detector *d, struct turn *turn, uint32_t slot, uint32_t sequence);
void survey_on_tcp_ack(struct detector *d, uint32_t slot);
void survey_on_round(struct detector *d, struct turn *turn);
/* Should datagrams to this member also go over TCP? */
bool survey_needs_tunnel(const struct detector *d, uint32_t slot);

#endif
