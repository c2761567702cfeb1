/* SPDX-License-Identifier: MIT
 *
 * JSON files that people write: read whatever editor saved them, with errors that name file, line and cause and never quote a string, which
 * may be a secret.
 */
#ifndef HEARSAY_INPUT_DOCUMENT_H
#define HEARSAY_INPUT_DOCUMENT_H

#include <jansson.h>
#include <stddef.h>

struct document {
    json_t *root;
    char *text; /* UTF-8, for document_line */
    size_t length;
};

/* Parsing a megabyte of tiny values would take longer than gossip can wait, so they are counted first. A request may have so many
 * values. So may each item of a file's lists, such as a service, and each of these lists may have so many items. */
#define DOCUMENT_VALUES_MAX 16384
/* Many values and much text together take longest. A list or map whose strings have more than so many bytes has at most so many items.
 * The headers of a check stay below that size even if each byte is escaped. */
#define DOCUMENT_LONG_BYTES ((size_t)128 << 10)
#define DOCUMENT_LONG_ITEMS_MAX 1024
/* jansson reads 2,048 levels. The agent puts what it accepts into other documents, and must be able to read those. */
#define DOCUMENT_DEPTH_MAX 2032
/* The limits of services that the count must know: of a file, of a service, and of the headers and body of a check. */
#define DOCUMENT_SERVICES_MAX 4096
#define DOCUMENT_CHECKS_MAX 16
#define DOCUMENT_CHECK_BYTES_MAX 16384

#define DOCUMENT_UNCOUNTED ((size_t)1 << 30) /* a flag for files that the agent wrote */

/* As json_loadb, within the limit. problem may be NULL. */
json_t *document_load_request(const void *text, size_t length, size_t flags, json_error_t *problem);
/* flags are jansson's. False with a line in error. */
bool document_read(struct document *d, const char *path, size_t most, size_t flags, char *error, size_t size);
/* The same for text that is there already and has a NUL beyond length; name is for error lines. */
[[nodiscard]] bool document_parse(struct document *d, const char *name, const char *text, size_t length, size_t flags, char *error,
                                  size_t size);
/* What is wrong with a text that jansson refused, and how to mend it; without its place. */
void document_explain(const char *text, size_t length, const json_error_t *problem, char *out, size_t size);
/* What a file says may stand in an error: it must not break the line or speak to the terminal. */
void document_keep_in_line(char *text);
/* Wipes all strings: there may be secrets among them. */
void document_close(struct document *d);

/* A whole number, also one that is written as 5.0. */
bool document_whole(const json_t *value, json_int_t *number);

/* The place of a value: keys and indices from the root, each behind DOCUMENT_STEP. */
#define DOCUMENT_STEP '\x1f'
#define DOCUMENT_PATH_MAX 400
struct document_path {
    char text[DOCUMENT_PATH_MAX];
};
/* Goes one step down, to a member or element; or puts a step before the others. What is too long is left out. */
void document_down(struct document_path *path, const char *key);
void document_down_to(struct document_path *path, size_t index);
void document_under(struct document_path *path, const char *key);
/* The line where it stands, or the nearest above it that is there. */
unsigned document_line(const char *text, const struct document_path *path);
/* The lines of all elements of the array at path, in one pass. */
void document_lines(const char *text, const struct document_path *path, unsigned *lines, size_t count);

#endif
