/* SPDX-License-Identifier: MIT
 *
 * Two lists of the configuration: words in order, and tags by key. Both own their strings.
 */
#ifndef HEARSAY_AGENT_LISTS_H
#define HEARSAY_AGENT_LISTS_H

#include "agent/base/text.h"

struct words {
    char **at; /* NULL-terminated once something was added */
    size_t count;
};

/* Both add a copy. The second ends it at a NUL, and returns it. */
void lists_add_word(struct words *words, const char *word);
const char *lists_add_bytes(struct words *words, struct hearsay_bytes word);
const char *lists_take_word(struct words *words, char *word); /* without a copy */
void lists_copy_words(struct words *to, const struct words *from);
bool lists_has_word(const struct words *words, const char *word);
/* Is name in this list with commas? An item that begins with '/' stands for all that begins so. */
bool lists_has_name(const char *list, struct hearsay_bytes name);
/* For qsort and bsearch, of strings and of structs that begin with one. */
int lists_compare_names(const void *a, const void *b);
void lists_sort_words(struct words *words);
void lists_free_words(struct words *words);
/* The next name of a list with commas, without the blanks around it; *list moves behind it. False at the end. */
bool lists_next_name(const char **list, struct hearsay_bytes *name);
/* Is it this word, in whatever letter case? */
bool lists_is_name(struct hearsay_bytes name, const char *word);

struct taglist {
    struct hearsay_tag *at; /* sorted by key */
    size_t count;
};

/* Sets or replaces one tag. */
void lists_set_tag(struct taglist *tags, const char *key, const char *value);
void lists_set_tag_bytes(struct taglist *tags, struct hearsay_bytes key, struct hearsay_bytes value);
void lists_delete_tag(struct taglist *tags, struct hearsay_bytes key);
void lists_copy_tags(struct taglist *to, const struct taglist *from);
void lists_free_tags(struct taglist *tags);
/* {"k":"v",…} as Serf writes its tags file. */
void lists_tags_json(const struct taglist *tags, struct text *out);

#endif
