/* SPDX-License-Identifier: MIT
 *
 * hearsay kv SUBCOMMAND: the commands of the shared store, whose names begin with "kv ", and what they have in common: how an entry is
 * asked for and read, and how keys and versions are written for people and for programs.
 */
#ifndef HEARSAY_CLI_KV_H
#define HEARSAY_CLI_KV_H

#include "cli/base/client.h"
#include "cli/base/command.h"
#include "common/input/lines.h"
#include "common/rpc/json.h"

#include <stdio.h>

#define KV_KEY_MAX 512u
#define KV_VALUE_MAX (1u << 20)
#define KV_UNSUPPORTED "this agent does not support the shared store: it is a Serf agent"

/* The word that follows a number. */
static inline const char *kv_entries(uint64_t count)
{
    return count == 1 ? "entry" : "entries";
}

struct kv_item {
    struct hearsay_bytes key, value; /* borrowed from the answer */
    uint64_t size, hlc, origin;
    uint64_t ttl_ms; /* what is left of it; 0 = it stays */
    uint64_t copies; /* of a put */
    uint64_t change; /* of kv-watch: where to go on */
    struct hearsay_bytes event;
    struct hearsay_bytes writer; /* empty if the agent does not know the name */
    struct hearsay_bytes gap;    /* of "listed": why entries may be missing */
};

/* Its table; ends with NULL. */
extern const struct command *const kv_commands[];
/* argv[0] is "kv". Answers the exit code. */
int kv_run(int argc, char **argv);

/* As client_ask, and says what it means when the agent knows no store. */
bool kv_ask(struct client *client, const char *command, struct hearsay_bytes body);
bool kv_ask_fields(struct client *client, const char *command, const struct field *fields);
/* Reads a map of named fields; what it does not know it skips. */
void kv_read_item(struct reader *r, struct kv_item *item);
/* The next object of an answer as an item; it borrows that object. False after saying why. */
bool kv_next_item(struct client *client, struct kv_item *item);
/* "0193a0b1c2d3e4f5-89abcdef01234567"; later versions sort after earlier ones. */
const char *kv_version(const struct kv_item *item, char out[34]);
#define KV_VERSION(item) kv_version(item, (char[34]){})
/* Fields for JSON: "key" or "key_base64"; "ttl_s" if the entry expires; "writer", which is null if it is unknown. */
struct field kv_field_key(struct hearsay_bytes key);
struct field kv_field_ttl(const struct kv_item *item);
struct field kv_field_writer(const struct kv_item *item);
/* The writer's name for people, or "unknown". To be freed. */
char *kv_writer_text(const struct kv_item *item);
/* The time of the write in UTC. Returns out. */
const char *kv_written_text(const struct kv_item *item, char out[32]);
/* Is the key of a possible length? False after saying why not. */
bool kv_check_key(struct hearsay_bytes key);

/* The flag --stale: what an agent has after a restart without its cluster will do. */
extern bool kv_accepts_stale;
#define KV_STALE_FLAG {"stale", FLAG_SWITCH, &kv_accepts_stale, NULL, "accept the entries of a restarted agent that has reached nobody for 30s"}

/* Waits until the agent has all entries, or with --stale until it is stranded. False after saying why it has not, and `outcome`. */
bool kv_await_complete(uint64_t timeout_ms, const char *outcome, bool *is_stale);
/* Shows every entry whose key begins with prefix, in the order of the keys, until visit answers false. False when not all were shown. */
typedef bool (*kv_visit)(void *context, const struct kv_item *item);
bool kv_walk(struct hearsay_bytes prefix, bool has_values, kv_visit visit, void *context);
/* Writes all entries as lines, counts them, and adds up their checksums. False after saying why, with name as the name of the file. */
bool kv_export(FILE *out, const char *name, uint64_t *count, uint32_t *sum);
/* Puts such lines, or those of a backup; answers the exit code. */
struct puts_goal;
int kv_import(struct lines *in, const char *name, bool is_backup, const struct puts_goal *goal);

extern const struct command command_kv_backup;
extern const struct command command_kv_delete;
extern const struct command command_kv_export;
extern const struct command command_kv_get;
extern const struct command command_kv_import;
extern const struct command command_kv_list;
extern const struct command command_kv_put;
extern const struct command command_kv_restore;
extern const struct command command_kv_status;
extern const struct command command_kv_tune;
extern const struct command command_kv_watch;

#endif
