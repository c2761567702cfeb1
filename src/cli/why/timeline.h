/* SPDX-License-Identifier: MIT
 *
 * The timeline of `hearsay why`. It tells each piece of evidence once and counts the members that say the same, so its length does not
 * grow with the cluster. An episode lasts until the member gets into trouble or out of it, and each episode has entries of its own.
 */
#ifndef HEARSAY_CLI_TIMELINE_H
#define HEARSAY_CLI_TIMELINE_H

#include "common/explain/recall.h"
#include "common/text.h"

#define TIMELINE_CLOCK_WIDTH 14
#define TIMELINE_SAYS " says:" /* follows the observer, whose bare name would read as the subject of the sentence behind it */

/* The time with which an entry begins, and two blanks. */
void timeline_clock(struct text *out, uint64_t at_ms);
/* As story_sentence, but it names Lifeguard's score. JSON and the event log keep the other wording. */
void timeline_sentence(struct text *out, const struct story_record *record);
/* The sorted records about this member. To stay within lines_max, it leaves out the oldest episodes, but never the latest trouble. */
void timeline_write(struct text *out, const struct recall *recall, const char *name, int width, int lines_max);

#endif
