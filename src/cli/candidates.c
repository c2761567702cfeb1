/* SPDX-License-Identifier: MIT
 *
 * See candidates.h.
 */
#include "cli/candidates.h"

#include "cli/kv/kv.h"
#include "cli/base/plain.h"
#include "cli/members/roster.h"
#include "cli/service/service.h"
#include "common/rpc/fields.h"

#include <signal.h>
#include <unistd.h>

#define WAIT_S 2 /* a frozen agent must not freeze the shell */
#define KEYS_MAX 1000

/* Leaves out names that a terminal cannot show. */
static void offer(const char *prefix, struct hearsay_bytes name)
{
    char text[KV_KEY_MAX + 1];
    plain_tame_into(text, sizeof text, name);
    if (bytes_equal(bytes_of_string(text), name) && strncmp(text, prefix, strlen(prefix)) == 0) {
        puts(text);
    }
}

static void offer_members(const char *prefix)
{
    struct client client;
    struct roster roster = {0};
    if (!client_open(&client)) {
        return;
    }
    (void)roster_ask(&roster, &client, "members", bytes_of(NULL, 0));
    for (size_t i = 0; i < roster.count; i++) {
        offer(prefix, bytes_of_string(roster.at[i].name));
    }
    roster_free(&roster);
    client_close(&client);
}

static void offer_services(const char *prefix, const char *request, struct hearsay_bytes body, const char *field)
{
    struct client client;
    if (!client_open(&client)) {
        return;
    }
    json_t *answer = client_ask(&client, request, body) ? service_next(&client) : NULL, *list = json_object_get(answer, "services");
    for (size_t i = 0; i < json_array_size(list); i++) {
        offer(prefix, bytes_of_string(json_string_value(json_object_get(json_array_get(list, i), field))));
    }
    json_decref(answer);
    client_close(&client);
}

static void offer_service_names(const char *prefix)
{
    uint8_t room[16];
    struct writer w = writer_of(room, sizeof room);
    fields_write(&w, FIELDS(field_str("Name", "")));
    offer_services(prefix, "service-list", writer_bytes(&w), "name");
}

static void offer_service_ids(const char *prefix)
{
    offer_services(prefix, "service-checks", bytes_of(NULL, 0), "id");
}

static bool offer_key(void *context, const struct kv_item *item)
{
    unsigned *count = context;
    offer("", item->key);
    return ++*count < KEYS_MAX;
}

static void offer_keys(const char *prefix)
{
    unsigned count = 0;
    (void)kv_walk(bytes_of_string(prefix), false, offer_key, &count);
    if (count == KEYS_MAX) {
        puts(prefix); /* or the shell would complete what only the first keys have in common */
    }
}

static const struct {
    const struct command *command;
    int arguments; /* so many of its first arguments are names */
    void (*offer)(const char *prefix);
} takers[] = {
    {&command_force_leave, 1, offer_members},
    {&command_evict, 1, offer_members},
    {&command_repair, 1, offer_members},
    {&command_rtt, 2, offer_members},
    {&command_why, 1, offer_members},
    {&command_query, 0, offer_members},
    {&command_members, 0, offer_members},
    {&command_kv_delete, 1, offer_keys},
    {&command_kv_export, 1, offer_keys},
    {&command_kv_get, 1, offer_keys},
    {&command_kv_list, 1, offer_keys},
    {&command_kv_put, 1, offer_keys},
    {&command_kv_watch, 1, offer_keys},
    {&command_service_drain, 1, offer_service_names},
    {&command_service_list, 1, offer_service_names},
    {&command_service_watch, 1, offer_service_names},
    {&command_service_deregister, 1, offer_service_ids},
    {&command_service_fail, 1, offer_service_ids},
    {&command_service_maint, 1, offer_service_ids},
    {&command_service_pass, 1, offer_service_ids},
    {&command_service_warn, 1, offer_service_ids},
};

static void give_up(int)
{
    _exit(EXIT_DONE);
}

bool candidates_print(int count, char **words)
{
    char pair[64];
    if (count < 2 || words[count - 1][0] == '-') {
        return false;
    }

    const char *prefix = words[count - 1];
    snprintf(pair, sizeof pair, "%s %s", words[0], count > 2 ? words[1] : "");

    signal(SIGALRM, give_up);
    alarm(WAIT_S);

    for (size_t i = 0; i < sizeof takers / sizeof takers[0]; i++) {
        int in_group = strcmp(takers[i].command->name, pair) == 0;
        if (!in_group && strcmp(takers[i].command->name, words[0]) != 0) {
            continue;
        }

        bool is_member_flag = strcmp(words[count - 2], "--node") == 0 || strcmp(words[count - 2], "--name") == 0;
        count -= 1 + is_member_flag;
        words[count] = NULL;
        int position = command_read_flags(takers[i].command, count - in_group, words + in_group);
        if (position < 0 || (!is_member_flag && position >= takers[i].arguments)) {
            return false;
        }

        (is_member_flag ? offer_members : takers[i].offer)(prefix);
        return true;
    }
    return false;
}
