/* SPDX-License-Identifier: MIT
 *
 * See suggest.h.
 */
#include "cli/suggest.h"

#include "agent/base/text.h"

static const struct {
    const char *group, *word, *command;
} synonyms[] = {
    {"", "agent", "agent"},
    {"", "start", "agent"},
    {"", "run", "agent"},
    {"", "stop", "leave"},
    {"", "kv", "kv"},
    {"", "store", "kv"},
    {"", "get", "kv get"},
    {"", "put", "kv put"},
    {"", "backup", "kv backup"},
    {"", "sim", "sim"},
    {"", "simulate", "sim"},
    {"", "service", "service"},
    {"", "services", "service list"},
    {"", "catalog", "service list"},
    {"", "log", "monitor"},
    {"", "logs", "monitor"},
    {"", "health", "status"},
    {"", "problems", "status"},
    {"", "ls", "members"},
    {"", "list", "members"},
    {"", "nodes", "members"},
    {"", "keyring", "keys"},
    {"kv", "ls", "kv list"},
    {"kv", "keys", "kv list"},
    {"kv", "set", "kv put"},
    {"kv", "rm", "kv delete"},
    {"kv", "del", "kv delete"},
    {"kv", "health", "kv status"},
    {"service", "ls", "service list"},
    {"service", "status", "service list"},
    {"service", "health", "service list --unhealthy"},
    {"service", "add", "service register"},
    {"service", "rm", "service deregister"},
    {"service", "delete", "service deregister"},
};

const char *suggest_command(const char *group, const struct command *const *commands, const char *word)
{
    const char *nearest = NULL;
    uint32_t best = 2 + (uint32_t)strlen(word) / 3;
    for (; *commands != NULL; commands++) {
        if (text_is_nearer(word, (*commands)->name + strlen(group) + (group[0] != '\0'), &best)) {
            nearest = (*commands)->name;
        }
    }
    for (size_t i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++) {
        if (strcmp(synonyms[i].group, group) == 0 && text_is_nearer(word, synonyms[i].word, &best)) {
            nearest = synonyms[i].command;
        }
    }
    return nearest;
}

const char *suggest_flag(const struct command *command, const char *token, uint32_t distance_max)
{
    char word[64];
    const char *name = token + strspn(token, "-"), *nearest = NULL;
    uint32_t best = distance_max + 1;
    snprintf(word, sizeof word, "%.*s", (int)strcspn(name, "="), name);
    for (const struct flag *flag = command->flags; flag->name != NULL; flag++) {
        if (text_is_nearer(word, flag->name, &best)) {
            nearest = flag->name;
        }
    }
    return nearest;
}
