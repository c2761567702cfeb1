/* SPDX-License-Identifier: MIT
 *
 * See credentials.h.
 */
#include "agent/config/credentials.h"

#include "common/input/secret.h"
#include <sys/stat.h>
#include <limits.h>

static bool is_filled(const char *path)
{
    char letter;
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    setbuf(file, NULL); /* a buffer would keep the secret */
    bool has_letter = fscanf(file, " %c", &letter) == 1;
    fclose(file);
    return has_letter;
}

void credentials_apply(struct config *config)
{
    const struct {
        const char *file, *mark;
        char **setting;
    } known[] = {
        {"cluster.key", "@", &config->encrypt_key},
        {"store.secret", "@", &config->store_secret},
        {"rpc.token", "@", &config->rpc_auth},
        {"http.token", "@", &config->http_token},
        {"http-read.token", "@", &config->http_read_token},
        {"http.key", "", &config->http_tls_key},
        {"http.crt", "", &config->http_tls_cert},
    };

    const char *folder = getenv("HEARSAY_SECRETS");
    for (size_t i = 0; folder != NULL && i < sizeof known / sizeof known[0]; i++) {
        struct text value = {0};
        char **setting = known[i].setting;
        text_printf(&value, "%s%s/%s", known[i].mark, folder, known[i].file);

        /* The file http.crt counts only where a key lacks its certificate. */
        bool is_wanted = setting != &config->http_tls_cert || (*setting == NULL && config->http_tls_key != NULL);
        if (is_wanted && is_filled(value.data + strlen(known[i].mark))) {
            config->overriding = *setting != NULL && strstr(*setting, known[i].file) == NULL ? known[i].file : config->overriding;
            secret_forget(*setting);
            *setting = must(strdup(value.data));
        }

        text_deinit(&value);
    }
}

void credentials_name_originals(char *text, size_t size)
{
    const char *copies = getenv("HEARSAY_SECRETS"), *originals = getenv("HEARSAY_SECRETS_ORIGIN"), *rest = text;
    struct text out = {0};
    if (copies == NULL || copies[0] == '\0' || originals == NULL) {
        return;
    }

    for (const char *found; (found = strstr(rest, copies)) != NULL; rest = found + strlen(copies)) {
        text_printf(&out, "%.*s%s", (int)(found - rest), rest, originals);
    }
    text_printf(&out, "%s", rest);
    snprintf(text, size, "%s", out.data);
    text_deinit(&out);
}

int64_t credentials_written_at(const char *path)
{
    char original[PATH_MAX];
    struct stat facts;
    snprintf(original, sizeof original, "%s", path);
    credentials_name_originals(original, sizeof original);
    return stat(original, &facts) == 0 ? (int64_t)facts.st_mtim.tv_sec * 1000 + facts.st_mtim.tv_nsec / 1000000 : 0;
}
