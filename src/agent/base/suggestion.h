/* SPDX-License-Identifier: MIT
 *
 * The one rule for "did you mean": commands, flags, keys and options all use it. Letter case does not count, and - equals _.
 * A known name fits a word in one of these ways, of which only the best is offered:
 *
 *   1. The word is the name, or a synonym.
 *   2. It has one typing error, or two if it has at least eight letters.
 *   3. It is a part of the name: whole words, or at least the first four letters.
 */
#ifndef HEARSAY_AGENT_SUGGESTION_H
#define HEARSAY_AGENT_SUGGESTION_H

#include <stddef.h>

#define SUGGESTION_SIZE 64
#define SUGGESTIONS_MAX 3

struct suggestion {
    char word[SUGGESTION_SIZE];
    unsigned fit; /* of the best names so far */
    size_t count;
    char best[SUGGESTIONS_MAX][SUGGESTION_SIZE];
    char text[(SUGGESTIONS_MAX + 1) * SUGGESTION_SIZE];
};

/* The word ends at a "=", since a value may be a secret. */
struct suggestion suggestion_for(const char *word);
/* `shown` is what the user should write if the name fits. */
void suggestion_offer(struct suggestion *s, const char *name, const char *shown);
/* A synonym fits only if it is the word. */
void suggestion_offer_synonym(struct suggestion *s, const char *synonym, const char *shown);
/* "; did you mean A, B or C?", or "" if nothing fits. */
const char *suggestion_text(struct suggestion *s);

#endif
