/* SPDX-License-Identifier: MIT
 *
 * The command line: flags in any spelling, before, between and behind arguments, and "--" before what looks like one.
 */
#include "property.h"

#include "cli/base/command.h"

#include <stdio.h>
#include <string.h>

#define ARGUMENTS_MAX 6
#define WORDS_MAX 32

static const char *text;
static struct flag_list list;
static bool is_on;
static int seen_count;
static const char *seen[WORDS_MAX];

static int run(int count, char **arguments)
{
    seen_count = count;
    memcpy(seen, arguments, (size_t)count * sizeof seen[0]);
    return EXIT_DONE;
}

static const struct flag flags[] = {
    {"text", FLAG_TEXT, &text, "TEXT", ""}, {"list", FLAG_LIST, &list, "WORD", ""}, {"on", FLAG_SWITCH, &is_on, NULL, ""}, {.name = NULL}};

static int read_words(bool flags_anywhere, int count, const char *const *words)
{
    const struct command command = {
        .name = "test", .usage = "test", .text = "", .flags = flags, .most = -1, .flags_anywhere = flags_anywhere, .run = run};
    static char copies[WORDS_MAX][64];
    char *argv[WORDS_MAX + 2] = {"test"};
    for (int i = 0; i < count; i++) {
        snprintf(copies[i], sizeof copies[i], "%s", words[i]);
        argv[i + 1] = copies[i];
    }
    text = NULL;
    list.count = 0;
    is_on = false;
    seen_count = -1;
    return command_run(&command, count + 1, argv);
}

/* What was written in any order is what is read. */
static void what_is_meant_is_read(struct rng *rng)
{
    static const char *const values[] = {"", "x", "-5", "--", "-x", "a=b", "--on"}, *const plain[] = {"k", "-5", "-", "a=b", "", "-.5"};
    static const char *const dashed[] = {"-x", "--on", "--", "--text", "-5", "v"};
    static char joined[ARGUMENTS_MAX][64];
    const char *words[WORDS_MAX], *arguments[2 * ARGUMENTS_MAX], *meant = NULL;
    int count = 0, argument_count = 0, lists = 0;
    bool switched = false;
    for (int i = 0; i < ARGUMENTS_MAX; i++) {
        const char *value = PICK(rng, values), *dashes = rng_below(rng, 2) == 0 ? "-" : "--";
        uint64_t kind = rng_below(rng, 4);
        if (kind == 0) {
            arguments[argument_count++] = words[count++] = PICK(rng, plain);
        } else if (kind == 1) {
            words[count++] = rng_below(rng, 2) == 0 ? "--on" : "-on=true";
            switched = true;
        } else if (rng_below(rng, 2) == 0) {
            snprintf(joined[i], sizeof joined[i], "%s%s=%s", dashes, kind == 2 ? "text" : "list", value);
            words[count++] = joined[i];
        } else {
            words[count++] = kind == 2 ? "-text" : "--list";
            words[count++] = value;
        }
        meant = kind == 2 ? value : meant;
        lists += kind == 3;
    }
    if (rng_below(rng, 2) == 0) {
        words[count++] = "--";
        for (uint64_t more = rng_below(rng, 4); more > 0; more--) {
            arguments[argument_count++] = words[count++] = PICK(rng, dashed);
        }
    }
    HOLDS(read_words(rng_below(rng, 2) == 0, count, words) == EXIT_DONE, "refused");
    HOLDS(seen_count == argument_count, "%d arguments instead of %d", seen_count, argument_count);
    for (int i = 0; i < argument_count; i++) {
        HOLDS(strcmp(seen[i], arguments[i]) == 0, "argument %d is '%s' instead of '%s'", i, seen[i], arguments[i]);
    }
    HOLDS((meant == NULL) == (text == NULL) && (meant == NULL || strcmp(meant, text) == 0), "--text is %s", text);
    HOLDS(is_on == switched && (int)list.count == lists, "--on is %d, --list was read %zu times", is_on, list.count);
}

/* A payload that looks like a flag is one, where Serf's commands have it so. */
static void payloads_may_begin_with_a_dash(struct rng *)
{
    HOLDS(read_words(false, 2, (const char *const[]){"deploy", "-x"}) == EXIT_DONE && seen_count == 2, "a payload was refused");
    HOLDS(freopen("/dev/null", "w", stderr) != NULL, "no /dev/null");
    HOLDS(read_words(true, 2, (const char *const[]){"deploy", "-x"}) == EXIT_USAGE, "a misspelt flag became an argument");
    HOLDS(read_words(false, 2, (const char *const[]){"-x", "deploy"}) == EXIT_USAGE, "a misspelt flag became an argument");
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {{"what is meant is read", what_is_meant_is_read},
                                                 {"payloads may begin with a dash", payloads_may_begin_with_a_dash}};
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
