/* SPDX-License-Identifier: MIT
 *
 * The bits that crash detection sets in the field "Hearsay" of pings and acks. Several files of the detector share them.
 * internals/membership-wire.md lists all bits of the field.
 */
#ifndef HEARSAY_DETECTOR_WATCH_WORDS_H
#define HEARSAY_DETECTOR_WATCH_WORDS_H

#define WATCH_SAYS_REFUSED 0x1000u /* in an ack: the member refuses my connection too */
#define WATCH_CANNOT_SAY 0x2000u   /* in an ack: it refuses me, but I have never reached it */
#define WATCH_ASKS_CHECK 0x4000u   /* in an indirect ping: connect to that member, and say whether you are refused */
#define WATCH_HOLDS 0x8000u        /* in a ping on a stream: keep this connection open; in its ack: I do */

#endif
