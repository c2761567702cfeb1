/* SPDX-License-Identifier: MIT
 *
 * See check_script.h.
 */
#include "agent/services/check_script.h"

#include "agent/services/checks.h"
#include "core/base/bytes.h"

#include <ctype.h>

#define LAST_LINE_BYTES 200
#define GAP " ... "
#define BETWEEN_WORDS " \t'\""
#define BETWEEN_COMMANDS ";&|()`\n"

static bool has_failed(const struct script_result *result)
{
    return result->was_stopped || result->signal != 0 || result->exit_code != 0;
}

static struct hearsay_bytes skip(struct hearsay_bytes text, size_t count)
{
    return count == 0 ? text : bytes_of(text.data + count, text.size - count);
}

static struct hearsay_bytes trim(struct hearsay_bytes text)
{
    while (text.size > 0 && isspace(text.data[0])) {
        text = skip(text, 1);
    }
    while (text.size > 0 && isspace(text.data[text.size - 1])) {
        text.size--;
    }
    return text;
}

/* Removes the last line that is not blank, and returns it. A progress meter ends its lines with a carriage return. */
static struct hearsay_bytes take_last_line(struct hearsay_bytes *text)
{
    struct hearsay_bytes all = *text = trim(*text);
    while (text->size > 0 && text->data[text->size - 1] != '\n' && text->data[text->size - 1] != '\r') {
        text->size--;
    }
    return trim(skip(all, text->size));
}

/* ---- the text ---- */

/* Cuts between the characters of UTF-8. */
static struct hearsay_bytes shorten(struct hearsay_bytes text, size_t most)
{
    while (most > 0 && most < text.size && (text.data[most] & 0xc0) == 0x80) {
        most--;
    }
    return bytes_of(text.data, most < text.size ? most : text.size);
}

/* It fits into the part of the output that is published. */
static void put_headline(const struct script_result *result, uint64_t timeout_ms, struct text *out)
{
    struct hearsay_bytes first = bytes_of_string(result->summary), before = result->output, last = take_last_line(&before);
    bool is_only_line = before.size == 0 && result->printed == result->output.size;
    bool shows_last = has_failed(result) && !is_only_line && !bytes_equal(last, first);
    last = shorten(last, shows_last ? LAST_LINE_BYTES : 0);

    if (result->was_stopped) {
        text_printf(out, "stopped after its time limit of %.1f s", (double)timeout_ms / 1000);
    } else if (result->signal != 0) {
        text_printf(out, "ended by signal %d", result->signal);
    } else if (result->exit_code != 0 && first.size == 0) {
        text_printf(out, "exit status %d", result->exit_code);
    }

    text_puts(out, out->size > 0 && first.size > 0 ? ": " : "");
    first = shorten(first, CHECKS_TEXT_BYTES - out->size - strlen(GAP) - last.size);
    text_put(out, first.data, first.size);
    text_puts(out, last.size > 0 ? GAP : "");
    text_put(out, last.data, last.size);
}

void check_script_describe(const struct script_result *result, uint64_t timeout_ms, struct text *out)
{
    struct hearsay_bytes rest = result->output, bare = trim(rest);
    put_headline(result, timeout_ms, out);

    bool begins_so = bare.size >= out->size && bytes_equal(bytes_of(bare.data, out->size), text_bytes(out));
    if (begins_so && rest.size <= CHECKS_OUTPUT_BYTES) {
        text_clear(out);
        rest = skip(rest, (size_t)(bare.data - rest.data));
    } else {
        text_puts(out, "\n");
    }

    size_t room = CHECKS_OUTPUT_BYTES - out->size;
    rest = skip(rest, rest.size > room ? rest.size - room : 0);
    text_put(out, rest.data, rest.size);
}

/* ---- a lack of processes ---- */

static struct hearsay_bytes base_name(struct hearsay_bytes path)
{
    const uint8_t *slash = path.size == 0 ? NULL : memrchr(path.data, '/', path.size);
    return skip(path, slash == NULL ? 0 : (size_t)(slash + 1 - path.data));
}

/* Does a program follow this word, which runs on this host and with the agent's limits? Not so after ssh or docker. */
static bool leads_to_program(struct hearsay_bytes word)
{
    static const char starters[] = "exec,env,nice,timeout,sh,bash,dash,ash,if,then,else,!,{";
    bool is_argument = word.data[0] == '-' || isdigit(word.data[0]) || memchr(word.data, '=', word.size) != NULL;
    return is_argument || lists_has_name(starters, base_name(word));
}

static bool runs_program(const char *command, struct hearsay_bytes path)
{
    bool is_program = true;
    for (const char *at = command; *at != '\0';) {
        struct hearsay_bytes word = bytes_of(at, strcspn(at, BETWEEN_WORDS BETWEEN_COMMANDS));
        if (word.size == 0) {
            is_program |= strchr(BETWEEN_COMMANDS, *at++) != NULL;
            continue;
        }

        bool is_whole_path = path.size > word.size && strncmp(at, (const char *)path.data, path.size) == 0; /* it has spaces */
        if (is_program && (is_whole_path || bytes_equal(base_name(word), base_name(path)))) {
            return true;
        }
        is_program = is_program && leads_to_program(word);
        at += word.size;
    }
    return false;
}

/* Returns the script or shell that says so, or nothing. These are the words of dash, Bash and BusyBox:
 *     NAME: 2: Cannot fork        NAME: fork: retry: ...        NAME: line 2: can't fork: ... */
static struct hearsay_bytes who_cannot_fork(struct hearsay_bytes line)
{
    const uint8_t *colon = line.size == 0 ? NULL : memchr(line.data, ':', line.size);
    struct hearsay_bytes name = bytes_of(line.data, colon == NULL ? 0 : (size_t)(colon - line.data)), words = skip(line, name.size);

    words = skip(words, bytes_begin_with(words, ": line ") ? strlen(": line ") : 0);
    while (words.size > 0 && (words.data[0] == ':' || words.data[0] == ' ' || isdigit(words.data[0]))) {
        words = skip(words, 1);
    }

    bool is_so = bytes_begin_with(words, "Cannot fork") || bytes_begin_with(words, "fork: ") || bytes_begin_with(words, "can't fork");
    return is_so ? name : bytes_of(NULL, 0);
}

bool check_script_could_not_fork(const struct script_result *result, const char *command)
{
    bool is_so = bytes_equal(who_cannot_fork(bytes_of_string(result->summary)), bytes_of_string("/bin/sh"));
    for (struct hearsay_bytes rest = result->output; !is_so && rest.size > 0;) {
        struct hearsay_bytes name = who_cannot_fork(take_last_line(&rest));
        is_so = name.size > 0 && runs_program(command, name);
    }
    return is_so && has_failed(result);
}
