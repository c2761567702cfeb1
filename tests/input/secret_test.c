/* SPDX-License-Identifier: MIT
 *
 * Keys and tokens: however a file with one was saved, the same secret comes out of it, and no message tells a part of it.
 */
#include "property.h"

#include "agent/config/secret.h"
#include "common/input/secret.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static char path[64];
static int file = -1;

static void save(const void *data, size_t size)
{
    if (file < 0) {
        file = memfd_create("secret", MFD_CLOEXEC);
        snprintf(path, sizeof path, "@/proc/self/fd/%d", file);
    }
    HOLDS(ftruncate(file, 0) == 0 && pwrite(file, data, size, 0) == (ssize_t)size, "no file");
}

/* UTF-8 of at most three bytes a letter to UTF-16 with a mark. */
static size_t to_utf16(const char *text, bool is_big, uint8_t *out)
{
    size_t size = 0;
    uint32_t unit = 0xfeff;
    for (const uint8_t *p = (const uint8_t *)text;;) {
        out[size++] = (uint8_t)(is_big ? unit >> 8 : unit);
        out[size++] = (uint8_t)(is_big ? unit : unit >> 8);
        if (*p == '\0') {
            return size;
        }
        unit = *p < 0x80 ? p[0] : *p < 0xe0 ? (p[0] & 31u) << 6 | (p[1] & 63u) : (p[0] & 15u) << 12 | (p[1] & 63u) << 6 | (p[2] & 63u);
        p += *p < 0x80 ? 1 : *p < 0xe0 ? 2 : 3;
    }
}

/* 8 to 19 letters; blanks inside only. */
static void make_secret(struct rng *rng, char out[64])
{
    static const char *const letters[] = {"a", "B", "7", "@", "#", "=", "/", "\"", "\\", "%", " ", "\u00fc", "\u20ac", ":"};
    out[0] = '\0';
    for (uint64_t i = 0, count = 8 + rng_below(rng, 12); i < count; i++) {
        strcat(out, i == 0 || i + 1 == count ? letters[rng_below(rng, 10)] : PICK(rng, letters));
    }
}

static void any_editor_may_have_saved_it(struct rng *rng)
{
    static const char *const ends[] = {"", "\n", "\r\n", " \n", "\n\n", "\t\r\n\r\n", "\n# of web-7\n", "\r\n#old-one\r\n"};
    static const char *const begins[] = {"", "\n", " ", "\r\n \r\n", "# made by hand\n"};
    char secret[64], content[300], error[500] = "";
    uint8_t wide[700];
    make_secret(rng, secret);
    const char *begin = secret[0] == '#' ? "" : PICK(rng, begins), *end = secret[0] == '#' ? "\n" : PICK(rng, ends);
    snprintf(content, sizeof content, "%s%s%s", begin, secret, end);
    uint64_t encoding = rng_below(rng, 4);
    if (encoding < 2) {
        save(wide, to_utf16(content, encoding == 0, wide));
    } else {
        snprintf((char *)wide, sizeof wide, "%s%s", encoding == 2 ? "\xef\xbb\xbf" : "", content);
        save(wide, strlen((char *)wide));
    }
    char *read = secret_read(path, SECRET_TOKEN, "--rpc-auth", error, sizeof error);
    HOLDS(read != NULL && strcmp(read, secret) == 0, "'%s' was read as '%s' (%s)", secret, read, error);
    secret_forget(read);
}

static void typed_ones_are_taken_as_they_are(struct rng *rng)
{
    char secret[64], given[80], error[500] = "";
    make_secret(rng, secret);
    snprintf(given, sizeof given, "%s%s%s", secret[0] == '@' ? "@" : "", secret, rng_below(rng, 2) == 0 ? "" : "\n");
    char *read = secret_read(given, SECRET_TOKEN, "--rpc-auth", error, sizeof error);
    HOLDS(!secret_is_path(given) && read != NULL && strcmp(read, secret) == 0, "'%s' was read as '%s' (%s)", given, read, error);
    secret_forget(read);
}

static void messages_tell_nothing(struct rng *rng)
{
    char secret[64], given[160], error[500] = "";
    struct hearsay_key keys[HEARSAY_KEYS_MAX];
    size_t count;
    bool is_open;
    make_secret(rng, secret);
    snprintf(given, sizeof given, "@%s", secret + strspn(secret, "@"));
    char *read = secret_read(given, SECRET_TOKEN, "--rpc-auth", error, sizeof error);
    HOLDS(read == NULL && error[0] != '\0' && strstr(error, given + 1) == NULL, "'%s' leaks: %s", given, error);
    snprintf(given, sizeof given, "%s\n%s", secret, secret);
    save(given, strlen(given));
    read = secret_read(path, SECRET_TOKEN, "--rpc-auth", error, sizeof error);
    HOLDS((read == NULL || secret[0] == '#') && strstr(error, secret) == NULL, "'%s' leaks: %s", secret, error);
    secret_forget(read);
    snprintf(given, sizeof given, rng_below(rng, 2) == 0 ? "[\"%s\"]" : "[\"x\", %s", secret);
    save(given, strlen(given));
    HOLDS(!secret_read_keyring(path + 1, keys, &count, &is_open, error, sizeof error), "'%s' is no key", given);
    HOLDS(strstr(error, secret) == NULL, "'%s' leaks: %s", secret, error);
}

static void browsers_send_latin_1(struct rng *rng)
{
    static const char *const tokens[][2] = {{"Schl\u00fcssel-7", "Schl\xfcssel-7"}, {"caf\u00e9", "caf\xe9"}, {"plain", "plain"}};
    const char *const *token = tokens[rng_below(rng, 3)];
    for (int i = 0; i < 4; i++) {
        struct hearsay_bytes shown = {(const uint8_t *)token[i & 1], strlen(token[i & 1])};
        HOLDS(secret_equal(token[i >> 1], shown), "form %d of %s is not taken", i, token[0]);
        shown.size--;
        HOLDS(!secret_equal(token[i >> 1], shown), "a piece of %s is taken", token[0]);
    }
    HOLDS(!secret_equal(token[0], (struct hearsay_bytes){NULL, 0}), "nothing is taken for %s", token[0]);
    HOLDS(!secret_equal("plain", (struct hearsay_bytes){(const uint8_t *)"plain", 6}), "a NUL behind it is no matter");
}

int main(int argc, char **argv)
{
    static const struct property properties[] = {{"any editor may have saved it", any_editor_may_have_saved_it},
                                                 {"typed ones are taken as they are", typed_ones_are_taken_as_they_are},
                                                 {"messages tell nothing", messages_tell_nothing},
                                                 {"browsers send Latin-1", browsers_send_latin_1}};
    return property_main(argc, argv, properties, sizeof properties / sizeof properties[0]);
}
