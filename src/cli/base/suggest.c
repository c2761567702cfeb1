/* SPDX-License-Identifier: MIT
 *
 * See suggest.h.
 */
#include "cli/base/suggest.h"

#include "agent/base/text.h"
#include "agent/config/setup.h"

static const struct {
    const char *group, *word, *command;
} synonyms[] = {
    {"", "start", "agent"},
    {"", "run", "agent"},
    {"", "stop", "leave"},
    {"", "store", "kv"},
    {"", "get", "kv get"},
    {"", "put", "kv put"},
    {"", "backup", "kv backup"},
    {"", "simulate", "sim"},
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
    {"", "peers", "members"},
    {"", "set", "kv put"},
    {"", "restore", "kv restore"},
    {"", "register", "service register"},
    {"", "check", "validate"},
    {"", "config", "validate"},
    {"", "configtest", "validate"},
    {"kv", "push", "kv put"},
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

void suggest_commands(struct suggestion *s, const char *group, const struct command *const *commands)
{
    for (; *commands != NULL; commands++) {
        suggestion_offer(s, (*commands)->name + strlen(group) + (group[0] != '\0'), (*commands)->name);
    }
    for (size_t i = 0; i < sizeof synonyms / sizeof synonyms[0]; i++) {
        if (strcmp(synonyms[i].group, group) == 0) {
            suggestion_offer_synonym(s, synonyms[i].word, synonyms[i].command);
        }
    }
}

struct suggestion suggest_flag(const struct command *command, const char *token)
{
    struct suggestion s = suggestion_for(token + strspn(token, "-"));
    for (const struct flag *flag = command->flags; flag->name != NULL; flag++) {
        char shown[SUGGESTION_SIZE];
        snprintf(shown, sizeof shown, "--%s", flag->name);
        suggestion_offer(&s, flag->name, shown);
        if (strcmp(flag->name, "format") == 0 && strstr(flag->argument, "json") != NULL) {
            suggestion_offer_synonym(&s, "json", "--format json");
        }
        if (strcmp(flag->name, "set") == 0 && strcmp(flag->argument, "OPTION=VALUE") == 0) {
            config_offer_options(&s, true);
        }
    }
    suggestion_offer(&s, "help", "--help");
    return s;
}
