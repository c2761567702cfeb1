/* SPDX-License-Identifier: MIT
 *
 * hearsay keys: the encryption keys of the whole cluster. What is printed for install, use, remove and list is what `serf keys` prints.
 */
#include "core/base/memory.h"
#include "cli/base/columns.h"
#include "cli/base/command.h"
#include "cli/keys/keyring.h"
#include "cli/base/plain.h"
#include "cli/keys/rotation.h"
#include "core/base/base64.h"
#include "common/input/secret.h"

#include <stdio.h>
#include <string.h>
#include <sys/random.h>

static char *installed, *used, *removed;
static bool is_listing, keeps_old, ignores_failed;

struct deed {
    const char *verb, *command, *begin, *done, *failure;
};

static const struct deed deeds[] = {
    {"install", "install-key", "Installing key on all members...", "Successfully installed key!", "Error installing key"},
    {"use", "use-key", "Changing primary key on all members...", "Successfully changed primary key!", "Error changing primary key"},
    {"remove", "remove-key", "Removing key on all members...", "Successfully removed key!", "Error removing key"},
    {"list", "list-keys", "Asking all members for installed keys...", "Keys gathered, listing cluster keys...", "Failed to gather member keys"},
    {"rotate", NULL, NULL, NULL, NULL},
};

static void print_refusals(const struct keyring *k)
{
    int width = 0;
    for (size_t i = 0; i < k->message_count; i++) {
        int length = columns_width(k->messages[i].name);
        width = length > width ? length : width;
    }
    for (size_t i = 0; i < k->message_count; i++) {
        printf("failed:  %s%*s  %s\n", k->messages[i].name, width - columns_width(k->messages[i].name), "", k->messages[i].text);
    }
}

static void print_keys(const struct keyring *k, bool is_json)
{
    struct text keys = {0}, messages = {0}; /* such as: only a part of the keys was told */
    for (size_t i = 0; i < k->key_count; i++) {
        if (is_json) {
            json_add(&keys, FIELDS(field_uint(k->keys[i].name, k->keys[i].count)));
        } else {
            printf("%s  [%u/%u]\n", k->keys[i].name, k->keys[i].count, k->members);
        }
    }
    if (is_json) {
        for (size_t i = 0; i < k->message_count; i++) {
            json_set_pair(&messages, bytes_of_string(k->messages[i].name), bytes_of_string(k->messages[i].text));
        }
        plain_print_json(FIELDS(field_object("keys", &keys), field_uint("members", k->members),
                                FIELD_IF(k->message_count > 0, field_object("messages", &messages))), 2);
    }
    text_deinit(&keys);
    text_deinit(&messages);
}

/* Before a change: whose restart would undo it? What else may be wrong, the change itself will tell. */
static bool warn_of_unkept(struct client *client)
{
    struct keyring k;
    if (!keyring_ask(client, "list-keys", NULL, &k)) {
        return false;
    }
    if (k.error[0] == 0) {
        keyring_warn_of_unkept(&k);
    }
    keyring_free(&k);
    return true;
}

static int run_deed(struct client *client, const struct deed *deed, const char *key, bool is_json)
{
    struct keyring k;
    if (key != NULL && !warn_of_unkept(client)) {
        return EXIT_FAILED;
    }
    if (!is_json) {
        printf("==> %s\n", deed->begin);
        fflush(stdout);
    }
    if (!keyring_ask(client, deed->command, key, &k)) {
        return EXIT_FAILED;
    }
    bool is_done = k.error[0] == 0;
    if (!is_done) {
        print_refusals(&k);
        command_fail("%s: %s", deed->failure, k.error);
    } else if (!is_json) {
        printf("==> %s\n%s", deed->done, key == NULL ? "\n" : "");
    }
    if (is_done && key == NULL) {
        print_keys(&k, is_json);
        fflush(stdout);
        keyring_print_messages(&k, "warning");
    }
    keyring_free(&k);
    return is_done ? EXIT_DONE : EXIT_FAILED;
}

/* Makes a new key when none was given. */
static int rotate(struct client *client, const char *key)
{
    char room[48];
    uint8_t fresh[32];
    struct rotation rotation = {.key = key, .is_random = key == NULL, .keeps_old = keeps_old, .ignores_failed = ignores_failed};
    if (key == NULL) {
        if (getrandom(fresh, sizeof fresh, 0) != sizeof fresh) {
            return command_fail("the system provided no random bytes");
        }
        base64_encode(room, fresh, sizeof fresh);
        memory_wipe(fresh, sizeof fresh);
        rotation.key = room;
    }
    int result = rotation_run(client, &rotation);
    memory_wipe(room, sizeof room);
    return result;
}

/* "install KEY" as well as Serf's "-install KEY". */
static bool choose(int count, char **arguments, const struct deed **deed, char **key)
{
    char *const given[] = {installed, used, removed};
    unsigned chosen = is_listing;
    *deed = is_listing ? &deeds[3] : NULL;
    *key = NULL;
    for (unsigned i = 0; i < 3; i++) {
        if (given[i] != NULL) {
            chosen++;
            *deed = &deeds[i];
            *key = given[i];
        }
    }
    for (size_t i = 0; chosen == 0 && count > 0 && i < sizeof deeds / sizeof deeds[0]; i++) {
        *deed = strcmp(arguments[0], deeds[i].verb) == 0 ? &deeds[i] : *deed;
    }
    if (chosen > 1 || (chosen == 1 && count > 0)) {
        return command_misused("give only one of install, use, remove, list and rotate");
    }
    if (*deed == NULL) {
        return command_misused("give one of install KEY, use KEY, remove KEY, list and rotate");
    }
    if (count > 1) {
        command_secret(key, arguments[1]);
    }
    bool needs_key = *deed < &deeds[3], takes_key = needs_key || *deed == &deeds[4];
    if (needs_key != (*key != NULL) && !(takes_key && !needs_key)) {
        return command_misused(needs_key ? "%s needs a key" : "%s takes no key", (*deed)->verb);
    }
    return true;
}

static int run(int count, char **arguments)
{
    const struct deed *deed;
    char *key;
    if (!choose(count, arguments, &deed, &key)) {
        return EXIT_FAILED;
    }
    struct client *client = client_connect();
    int result = deed->command == NULL ? rotate(client, key) : run_deed(client, deed, key, command_is_json && deed == &deeds[3]);
    secret_forget(key);
    return result;
}

static const struct flag flags[] = {
    {"install", FLAG_SECRET, &installed, "KEY|@FILE", "Serf's spelling of install"},
    {"use", FLAG_SECRET, &used, "KEY|@FILE", "Serf's spelling of use"},
    {"remove", FLAG_SECRET, &removed, "KEY|@FILE", "Serf's spelling of remove"},
    {"list", FLAG_SWITCH, &is_listing, NULL, "Serf's spelling of list"},
    {"keep-old", FLAG_SWITCH, &keeps_old, NULL, "rotate: stop before old keys are removed"},
    {"ignore-failed", FLAG_SWITCH, &ignores_failed, NULL, "rotate: continue although that locks failed members out"},
    COMMAND_FORMAT_FLAG("how to print a list (default text)"),
    COMMAND_RPC_FLAGS,
    {.name = NULL},
};

const struct command command_keys = {
    .name = "keys",
    .summary = "manage the encryption keys of the whole cluster",
    .usage = "keys [flags] install|use|remove KEY | list | rotate [KEY]",
    .text = "  install  every member can decrypt with KEY from now on\n"
            "  use      every member encrypts with KEY, which all must have\n"
            "  remove   every member deletes KEY, which must not be in use\n"
            "  list     which keys are on how many members\n"
            "  rotate   installs KEY (a new one if none is given), uses it, removes all others; it stops as soon as a member\n"
            "           does not confirm, and removes nothing while a member is failed. While a device behind hubs is failed,\n"
            "           it stops before it uses KEY, unless --keep-old or --ignore-failed is given\n\n"
            "  A failed member is not asked, and misses the change.\n\n"
            "  A key is base64, or @FILE. Members keep a changed key over a restart if they were started with --keyring-file\n"
            "  or --data-dir; the command warns of those that do not.\n\n"
            "    hearsay keygen > new.key; hearsay keys rotate @new.key\n",
    .flags = flags,
    .flags_anywhere = true,
    .most = 2,
    .run = run,
};
