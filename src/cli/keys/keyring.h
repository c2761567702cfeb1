/* SPDX-License-Identifier: MIT
 *
 * Key requests over RPC and what the members answered: how many did, who refused and why, and for lists who has which key.
 */
#ifndef HEARSAY_CLI_KEYRING_H
#define HEARSAY_CLI_KEYRING_H

#include "cli/base/client.h"

struct keyring_pair {
    char *name; /* first, for sorting. Of a key, or of a member; both are safe for a terminal */
    char *text; /* a member's message */
    uint32_t count;
};

struct keyring {
    uint32_t members, answers, failures;
    struct keyring_pair *keys, *messages; /* sorted by name */
    struct keyring_pair *unkept;          /* members that have their keys in memory only; of list-keys */
    struct keyring_pair *primaries;       /* the keys that members encrypt with. Serf does not say */
    size_t key_count, message_count, unkept_count, primary_count;
    char error[512]; /* the agent's, "" = all is well */
};

/* command is install-key, use-key, remove-key with a key, or list-keys with NULL. False after saying why there is no answer; a refusal
 * of members is an answer, with error set. */
bool keyring_ask(struct client *client, const char *command, const char *key, struct keyring *k);
void keyring_free(struct keyring *k);
/* On how many members the key is; of list-keys. */
uint32_t keyring_count(const struct keyring *k, const char *key);
/* Does any member encrypt with the key, as far as the list shows? */
bool keyring_is_primary(const struct keyring *k, const char *key);
/* Prints what members remarked, such as that they told only a part of their keys. */
void keyring_print_messages(const struct keyring *k, const char *heading);
/* Warns of members whose restart undoes a change of keys. */
void keyring_warn_of_unkept(const struct keyring *k);

#endif
