/* SPDX-License-Identifier: MIT
 *
 * JSON files: the line of every value is found, also in the second object of a list, and errors name line and cause.
 */
#include "property.h"

#include "common/input/document.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define PLACES_MAX 200

static char json[60000];
static size_t used;
static unsigned line, place_count;
static struct {
    struct document_path path;
    unsigned line;
} places[PLACES_MAX];

static void put(const char *text)
{
    for (; *text != '\0'; text++) {
        json[used++] = *text;
        line += *text == '\n';
    }
    json[used] = '\0';
}

static void put_blanks(struct rng *rng)
{
    static const char *const blanks[] = {"", "", " ", "\n", "\r\n\t", "  \n\n"};
    put(PICK(rng, blanks));
}

static void put_value(struct rng *rng, const struct document_path *path, unsigned depth)
{
    static const char *const plain[] = {"1", "-2.5e3", "true", "null", "\"\"", "\"a,]}{[:\"", "\"\\\"}\\\\\""};
    static const char *const keys[] = {"a", "tags", "a b", "0", "x/y", "\xc3\xbc"};
    bool is_object = rng_below(rng, 2) == 0;
    uint64_t count = depth > 3 || (depth > 0 && rng_below(rng, 2) == 0) ? 0 : 1 + rng_below(rng, 4);
    if (count == 0 && rng_below(rng, 4) != 0) {
        put(PICK(rng, plain));
        return;
    }
    put(is_object ? "{" : "[");
    for (uint64_t i = 0; i < count; i++) {
        struct document_path inner = *path;
        put_blanks(rng);
        if (is_object) {
            document_down(&inner, keys[i]);
        } else {
            document_down_to(&inner, i);
        }
        if (place_count < PLACES_MAX) {
            places[place_count].path = inner;
            places[place_count++].line = line;
        }
        if (is_object) {
            put("\"");
            put(keys[i]);
            put("\"");
            put_blanks(rng);
            put(":");
            put_blanks(rng);
        }
        put_value(rng, &inner, depth + 1);
        put_blanks(rng);
        put(i + 1 < count ? "," : "");
    }
    put_blanks(rng);
    put(is_object ? "}" : "]");
}

static void make(struct rng *rng)
{
    struct document_path root = {""};
    used = place_count = 0;
    line = 1;
    put_blanks(rng);
    put_value(rng, &root, 0);
    put_blanks(rng);
}

static void every_value_has_its_line(struct rng *rng)
{
    struct document d;
    char error[300] = "";
    make(rng);
    HOLDS(document_parse(&d, "x.json", json, used, JSON_REJECT_DUPLICATES, error, sizeof error), "%s in %s", error, json);
    for (unsigned i = 0; i < place_count; i++) {
        unsigned found = document_line(d.text, &places[i].path);
        HOLDS(found == places[i].line, "place %u is in line %u, not %u, of\n%s", i, places[i].line, found, json);
    }
    document_close(&d);
}

static void damage_is_refused_with_its_line(struct rng *rng)
{
    struct document d;
    char error[300] = "";
    make(rng);
    unsigned before = line;
    put(rng_below(rng, 2) == 0 ? "\n}" : "\n,");
    HOLDS(!document_parse(&d, "x.json", json, used, 0, error, sizeof error), "taken: %s", json);
    unsigned told = 0;
    HOLDS(sscanf(error, "x.json:%u: ", &told) == 1 && told == before + 1, "line %u instead of %u: %s", told, before + 1, error);
    make(rng); /* cut anywhere: a line, or a shorter document */
    if (document_parse(&d, "x.json", json, rng_below(rng, used), 0, error, sizeof error)) {
        document_close(&d);
    } else {
        HOLDS(strncmp(error, "x.json:", 7) == 0 && strchr(error, '\n') == NULL, "%s", error);
    }
}

static void frequent_mistakes_are_explained(struct rng *rng)
{
    static const char *const mistakes[][2] = {
        {"{\"a\": 1,\n}", "x.json:2: string or '}' expected near '}'; remove the comma before it"},
        {"[1,]", "; remove the comma before it"},
        {"{\n// mine\n\"a\": 1}", "x.json:2: string or '}' expected; JSON has no comments"},
        {"{\n# mine\n\"a\": 1}", "; JSON has no comments"},
        {"{'a': 1}", "; strings need double quotes"},
        {"{\"a\": \"\xfc\"}", "; save the file as UTF-8"},
        {"{\"a\": hush}", "x.json:1: invalid token; text needs double quotes"},
        {"{\"a\": True}", "; text needs double quotes, and true and false small letters"},
        {"{\"a\": 05}", "x.json:1: invalid token; write numbers as 5, -5 or 0.5"},
        {"{hush: 1}", "string or '}' expected; text needs double quotes"},
        {"{\"a\": 30s}", "'}' expected; text needs double quotes"},
        {"{\u201ca\u201d: 1}", "; write straight double quotes and plain blanks"},
        {"{\n\u00a0 \"a\": 1}", "x.json:2: string or '}' expected; write straight double quotes and plain blanks"},
        {"{\"a\": 1\n \"b\": 2}", "x.json:2: '}' expected; is a comma missing before it?"},
        {"{\"a\": \"C:\\Users\"}", "invalid escape; write two backslashes for one"},
        {"{\"a\": \"hush\n}", "x.json:1: unexpected newline; is the quote at the end of the line missing?"},
        {"a = hush", "x.json:1: '[' or '{' expected; this is no JSON"},
        {"{\"a\": \"\\u0000\"}", "x.json:1: \\u0000 is not allowed"},
        {"\n", "x.json:1: the file is empty"},
        {"{\"a\": 1, \"a\": 2}", "\"a\""}};
    const char *const *mistake = mistakes[rng_below(rng, sizeof mistakes / sizeof mistakes[0])];
    struct document d;
    char error[300] = "";
    HOLDS(!document_parse(&d, "x.json", mistake[0], strlen(mistake[0]), JSON_REJECT_DUPLICATES, error, sizeof error), "taken: %s",
          mistake[0]);
    HOLDS(strstr(error, mistake[1]) != NULL && strstr(error, "hush") == NULL && strstr(error, "JSON_") == NULL, "%s: %s", mistake[0],
          error);
}

static void values_are_counted_whatever_strings_hold(struct rng *rng)
{
    static const char *const items[] = {"0", "\",[{\"", "\"\\\",\"", "\"\\\\\""};
    static char text[8 * DOCUMENT_VALUES_MAX];
    if (rng_below(rng, 100) != 0) { /* a round costs as much as a hundred others */
        return;
    }
    size_t count = DOCUMENT_VALUES_MAX + rng_below(rng, 2), size = 0;
    for (size_t i = 0; i < count; i++) {
        size += (size_t)sprintf(text + size, "%c%s", i == 0 ? '[' : ',', items[rng_below(rng, 4)]);
    }
    text[size++] = ']';
    json_t *list = document_load_request(text, size, 0, NULL);
    HOLDS((list != NULL) == (count <= DOCUMENT_VALUES_MAX), "%zu values", count);
    json_decref(list);
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {{"every value has its line", every_value_has_its_line},
                                                 {"damage is refused with its line", damage_is_refused_with_its_line},
                                                 {"values are counted whatever strings hold", values_are_counted_whatever_strings_hold},
                                                 {"frequent mistakes are explained", frequent_mistakes_are_explained}};
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
