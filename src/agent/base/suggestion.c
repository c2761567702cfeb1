/* SPDX-License-Identifier: MIT
 *
 * See suggestion.h.
 */
#include "agent/base/suggestion.h"

#include "agent/base/text.h"
#include "core/base/print.h"

#include <ctype.h>

enum fit { FIT_NONE, FIT_PART, FIT_TWO_ERRORS, FIT_ONE_ERROR, FIT_SAME };

static void normalise(char out[SUGGESTION_SIZE], const char *word)
{
    snprintf(out, SUGGESTION_SIZE, "%.*s", (int)strcspn(word, "="), word);
    for (; *out != '\0'; out++) {
        *out = (char)(*out == '-' ? '_' : tolower((unsigned char)*out));
    }
}

static bool has_swapped_letters(const char *word, const char *name)
{
    while (*word != '\0' && *word == *name) {
        word++;
        name++;
    }
    return word[0] != '\0' && name[0] != '\0' && word[0] == name[1] && word[1] == name[0] && strcmp(word + 2, name + 2) == 0;
}

static bool is_part(const char *word, const char *name)
{
    size_t length = strlen(word);
    for (const char *at = strstr(name, word); at != NULL; at = strstr(at + 1, word)) {
        bool is_whole = (at == name || at[-1] == '_') && (at[length] == '\0' || at[length] == '_');
        if (is_whole || (at == name && length >= 4)) {
            return true;
        }
    }
    return false;
}

static enum fit fit_of(const char *word, const char *known)
{
    char name[SUGGESTION_SIZE];
    normalise(name, known);
    uint32_t errors = has_swapped_letters(word, name) ? 1 : text_distance(word, name);
    if (errors == 0) {
        return FIT_SAME;
    }

    if (strlen(word) < 3) {
        return FIT_NONE;
    }
    if (errors == 1) {
        return FIT_ONE_ERROR;
    }
    if (errors == 2 && strlen(word) >= 8) {
        return FIT_TWO_ERRORS;
    }
    return is_part(word, name) ? FIT_PART : FIT_NONE;
}

struct suggestion suggestion_for(const char *word)
{
    struct suggestion s = {.fit = FIT_PART};
    normalise(s.word, word);
    return s;
}

void suggestion_offer(struct suggestion *s, const char *name, const char *shown)
{
    unsigned fit = fit_of(s->word, name);
    if (fit > s->fit) {
        s->fit = fit;
        s->count = 0;
    }

    if (fit < s->fit || s->count == SUGGESTIONS_MAX) {
        return;
    }
    for (size_t i = 0; i < s->count; i++) {
        if (strcmp(s->best[i], shown) == 0) {
            return;
        }
    }

    snprintf(s->best[s->count++], SUGGESTION_SIZE, "%s", shown);
}

void suggestion_offer_synonym(struct suggestion *s, const char *synonym, const char *shown)
{
    if (fit_of(s->word, synonym) == FIT_SAME) {
        suggestion_offer(s, synonym, shown);
    }
}

const char *suggestion_text(struct suggestion *s)
{
    struct printer out = print_begin(s->text, sizeof s->text);
    for (size_t i = 0; i < s->count; i++) {
        bool is_last = i + 1 == s->count;
        const char *separator = is_last ? " or " : ", ";
        print_text(&out, i == 0 ? "; did you mean " : separator);
        print_text(&out, s->best[i]);
        print_text(&out, is_last ? "?" : "");
    }
    return s->text;
}
