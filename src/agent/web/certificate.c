/* SPDX-License-Identifier: MIT
 *
 * See certificate.h.
 */
#include "agent/web/certificate.h"

#include "agent/config/credentials.h"
#include "agent/log/log.h"
#include "agent/log/problems.h"

#include <limits.h>
#include <sys/stat.h>
#include <time.h>

#define WATCH_MS 5000
#define NOTICE_S ((int64_t)14 * 24 * 3600)

static const struct hearsay_problem_kind expiring = {"certificate-expiring", HEARSAY_WARNING, false, "Renew it and reload the agent."};
static const struct hearsay_problem_kind expired = {"certificate-expired", HEARSAY_CRITICAL, false, "Renew it and reload the agent."};
static const struct hearsay_problem_kind not_loaded = {"certificate-not-loaded", HEARSAY_WARNING, false,
                                                       "Reload the agent when certificate and key are in place."};

static const char *expiry_text(const struct certificate *c, char text[32])
{
    struct tm parts = {0};
    time_t until = (time_t)c->module->validity(c->http).until;
    gmtime_r(&until, &parts);
    strftime(text, 32, "%Y-%m-%d %H:%M UTC", &parts);
    return text;
}

/* Tools renew when a third of the lifetime is left, so a short-lived certificate gets a shorter notice. */
static void check_expiry(void *part)
{
    struct certificate *c = part;
    struct http_validity valid = c->module->validity(c->http);
    int64_t left_s = valid.until - (int64_t)(agent_unix_ms(c->agent) / 1000);
    char when[32];

    if (left_s < 0) {
        problem_begin(&expired, c->path, "The certificate %s expired at %s.", c->path, expiry_text(c, when));
    } else {
        problem_end(&expired, c->path);
    }

    if (left_s >= 0 && left_s < NOTICE_S && left_s < (valid.until - valid.from) / 5) {
        problem_begin(&expiring, c->path, "The certificate %s expires at %s.", c->path, expiry_text(c, when));
    } else {
        problem_end(&expiring, c->path);
    }
}

static void on_file_changed(uv_fs_poll_t *watch, int status, const uv_stat_t *, const uv_stat_t *now)
{
    struct certificate *c = watch->data;
    bool has_changed = status == 0 && (now->st_mtim.tv_sec != c->mtime.tv_sec || now->st_mtim.tv_nsec != c->mtime.tv_nsec);
    if (has_changed) {
        problem_begin(&not_loaded, c->path, "%s has changed, but the old certificate is still served.", c->path);
    }
}

static struct timespec mtime_of(const char *path)
{
    struct stat facts;
    return stat(path, &facts) == 0 ? facts.st_mtim : (struct timespec){0};
}

static void read_certificate(void *part)
{
    struct certificate *c = part;
    const struct config *config = c->agent->config;
    c->module->use_pair(NULL, c->fresh);
    c->fresh_mtime = mtime_of(c->path);
    c->fresh = c->module->read_pair(config->http_tls_cert, config->http_tls_key, c->error, sizeof c->error);
}

static void use_certificate(void *part)
{
    struct certificate *c = part;
    char when[32];
    c->mtime = c->fresh_mtime;

    if (c->fresh != NULL) {
        c->module->use_pair(c->http, c->fresh);
        c->fresh = NULL;
        log_put(LOG_INFO, "agent: loaded the certificate %s, which is valid until %s", c->path, expiry_text(c, when));
        problem_end(&not_loaded, c->path);
    } else {
        credentials_name_originals(c->error, sizeof c->error);
        problem_begin(&not_loaded, c->path, "The old certificate is still served: %s.", c->error);
    }
}

void certificate_open(struct certificate *c, struct agent *agent, const struct http_module *module, struct http *http)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s", agent->config->http_tls_cert);
    credentials_name_originals(path, sizeof path);
    *c = (struct certificate){.agent = agent, .module = module, .http = http, .path = must(strdup(path))};
    c->mtime = mtime_of(c->path);
    uv_fs_poll_init(agent->loop, &c->watch);
    c->watch.data = c;
    uv_fs_poll_start(&c->watch, on_file_changed, path, WATCH_MS);
    agent_on(agent, AGENT_CHECK, check_expiry, c);
    agent_on(agent, AGENT_READING, read_certificate, c);
    agent_on(agent, AGENT_HANGUP, use_certificate, c);
}

void certificate_close(struct certificate *c)
{
    if (c->agent != NULL) {
        uv_close((uv_handle_t *)&c->watch, NULL);
    }
}

void certificate_deinit(struct certificate *c)
{
    if (c->agent != NULL) {
        c->module->use_pair(NULL, c->fresh);
        free(c->path);
    }
}
