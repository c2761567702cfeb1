/* SPDX-License-Identifier: MIT
 *
 * See plain_remedy.h.
 */
#include "common/explain/plain_remedy.h"

#include "common/text.h"

#include <string.h>

static const struct {
    const char *command, *sentence;
} replacements[] = {
    {"`hearsay force-leave",
     "Memberlist's protocol cannot remove a member that is gone for good, so it is forgotten after reconnect_timeout."},
    {"`hearsay keys list", "All members of this cluster need the same key."},
    {"`hearsay keys rotate", "Memberlist's protocol cannot rotate keys, so give all members a new key and restart them."},
    {"`hearsay items retry", "See `hearsay items` there, remove the cause, and send the file again with --no-wait."},
};

/* Includes the full stop. Members' names stand between backticks, and end no sentence. */
static size_t length_of_sentence(const char *text)
{
    size_t length = 0;
    for (bool is_quoted = false; text[length] != '\0'; length++) {
        is_quoted ^= text[length] == '`';
        if (!is_quoted && strncmp(text + length, ". ", 2) == 0) {
            return length + 1;
        }
    }
    return length;
}

/* NULL if the sentence stays. */
static const char *replacement_of(const char *sentence, size_t length)
{
    for (size_t i = 0; i < sizeof replacements / sizeof replacements[0]; i++) {
        const char *command = strstr(sentence, replacements[i].command);
        if (command != NULL && command < sentence + length) {
            return replacements[i].sentence;
        }
    }
    return NULL;
}

char *plain_remedy(const char *remedy)
{
    struct text out = {0};
    text_puts(&out, "");

    while (*remedy != '\0') {
        size_t length = length_of_sentence(remedy);
        const char *replacement = replacement_of(remedy, length);
        if (replacement != NULL) {
            text_puts(&out, replacement);
        } else {
            text_put(&out, remedy, length);
        }

        remedy += length;
        if (*remedy == ' ') {
            text_put(&out, remedy++, 1);
        }
    }
    return out.data;
}
