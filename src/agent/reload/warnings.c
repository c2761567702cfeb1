/* SPDX-License-Identifier: MIT
 *
 * See warnings.h.
 */
#include "agent/reload/warnings.h"

#include "agent/config/definition.h"
#include "agent/config/exposure.h"
#include "agent/handlers/handlers.h"
#include "agent/handlers/watcher.h"
#include "agent/join/reach.h"
#include "agent/log/log.h"
#include "agent/log/problems.h"
#include "agent/rpc/server.h"
#include "agent/services/own.h"
#include "agent/views/settings.h"

/* A refusal is only a warning here, since a flag or a variable may bring the key. */
static bool warn_of_reach(struct config *config, struct hearsay_uv_options *options)
{
    char error[512];
    if (!reach_limit(config, &(struct places){0}, options, error, sizeof error)) {
        log_put(LOG_WARN, "agent: with these files alone, the agent does not start: %s", error);
        return false;
    }

    exposure_warn_of_no_key(config, config->bind);
    return config->loopback[0] == '\0';
}

static void warn_of_exposure(struct config *config)
{
    char error[512];
    struct hearsay_address rpc;
    if (server_check(config->rpc_addr, true, &rpc, error, sizeof error)) {
        exposure_sift(config);
        exposure_report(config, &rpc);
    }
}

static void warn_of_selector(void *, const char *filter, const char *)
{
    struct hearsay_bytes word = bytes_of_string(filter);
    struct watcher *watcher = watcher_is_selector(word) ? watcher_create(word) : NULL;

    if (watcher != NULL) {
        watcher_warn_of_typo(watcher);
        watcher_destroy_all(watcher);
    }
}

static void warn_of_scripts(const struct config *config)
{
    char error[512];
    struct handlers handlers = {0};
    struct own *services = NULL, **end = &services;

    if (handlers_set(&handlers, &config->event_handlers, error, sizeof error)) {
        handlers_visit(&handlers, warn_of_selector, NULL);
    }
    for (size_t i = 0; i < config->services.count; i++, end = &(*end)->next) {
        *end = registry_parse_configured(NULL, config->services.at[i]);
        definition_warn_of_ignored(&(*end)->d);
    }

    settings_check_scripts(config, &handlers, services);

    (void)handlers_set(&handlers, &(struct words){0}, error, sizeof error);
    for (struct own *next; services != NULL; services = next) {
        next = services->next;
        registry_free(services);
    }
}

/* The node reports the options that it corrects or cannot use. Its other problems are those of any node that has just begun. */
static void warn_of_options(struct hearsay_options options)
{
    static const char about_settings[] = "setting-";
    struct hearsay_problems *found = must(hearsay_problems_create(NULL, NULL, NULL));
    struct hearsay_node *node = hearsay_cipher_nettle(&options.cipher) ? hearsay_create(&options, 0, NULL) : NULL;

    if (node != NULL) {
        hearsay_problems_check(found, 0, node, NULL);
    }
    for (const struct hearsay_problem *p = hearsay_problems_next(found, NULL); p != NULL; p = hearsay_problems_next(found, p)) {
        if (strncmp(p->kind->id, about_settings, strlen(about_settings)) == 0 || strcmp(p->kind->id, "hub-disabled") == 0) {
            problem_begin(p->kind, p->about, "%s", p->text);
        }
    }

    hearsay_problems_destroy(found);
    hearsay_destroy(node);
    hearsay_cipher_nettle_free(&options.cipher);
    explicit_bzero(&options, sizeof options);
}

bool warnings_log(struct config *config, struct hearsay_uv_options *options)
{
    bool has_serfs_reach = warn_of_reach(config, options);
    warn_of_exposure(config);
    settings_report(config);
    warn_of_scripts(config);
    warn_of_options(options->node);

    problems_free();
    return has_serfs_reach;
}
