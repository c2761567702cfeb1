/* SPDX-License-Identifier: MIT
 *
 * What messages of crash detection say in their field "Hearsay"; doc/wire-policy.md has all of its bits.
 */
#ifndef HEARSAY_DETECTOR_WATCH_WORDS_H
#define HEARSAY_DETECTOR_WATCH_WORDS_H

#define WATCH_SAYS_REFUSED 0x1000u /* in an ack: I am refused too */
#define WATCH_CANNOT_SAY 0x2000u   /* … I know nothing for sure */
#define WATCH_ASKS_CHECK 0x4000u   /* in an indirect ping: connect to that member, and say whether you are refused */
#define WATCH_HOLDS 0x8000u        /* in a ping on a stream: keep this connection open; in its ack: I do */

#endif
