/* SPDX-License-Identifier: MIT
 *
 * See credentials.h.
 */
#include "agent/config/credentials.h"

#include "common/input/secret.h"
#include <sys/stat.h>
#include <limits.h>
#include <unistd.h>

static bool is_filled(const char *path)
{
    char letter;
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    setvbuf(file, nullptr, _IONBF, 0); /* a buffer would keep the secret */
    bool has_letter = fscanf(file, " %c", &letter) == 1;
    fclose(file);
    return has_letter;
}

static bool is_filled_but_unreadable(const char *path)
{
    struct stat facts;
    return stat(path, &facts) == 0 && facts.st_size > 0 && access(path, R_OK) != 0;
}

/* With uses_stand_ins, a file that this user cannot read gives a made-up secret of the right form. A key for TLS cannot be made up, so TLS
 * is then left out. */
static void apply_folder(struct config *config, const char *folder, bool uses_stand_ins)
{
    const struct {
        const char *file, *mark;
        char **setting;
        const char *stand_in;
    } known[] = {
        {"cluster.key", "@", &config->encrypt_key, "AAAAAAAAAAAAAAAAAAAAAA=="},
        {"store.secret", "@", &config->store_secret, "stand-in for store.secret"},
        {"rpc.token", "@", &config->rpc_auth, "stand-in for rpc.token"},
        {"http.token", "@", &config->http_token, "stand-in for http.token"},
        {"http-read.token", "@", &config->http_read_token, "stand-in for http-read.token"},
        {"http.key", "", &config->http_tls_key, NULL},
        {"http.crt", "", &config->http_tls_cert, NULL},
    };

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        struct text value = {0};
        char **setting = known[i].setting;
        text_printf(&value, "%s%s/%s", known[i].mark, folder, known[i].file);
        const char *path = value.data + strlen(known[i].mark);

        /* The file http.crt counts only where a key lacks its certificate. */
        bool is_wanted = setting != &config->http_tls_cert || (*setting == NULL && config->http_tls_key != NULL);
        bool is_hidden = is_wanted && uses_stand_ins && is_filled_but_unreadable(path);
        if (is_hidden && known[i].stand_in == NULL) {
            free(config->http_tls_key);
            free(config->http_tls_cert);
            config->http_tls_key = config->http_tls_cert = NULL;
        } else if (is_hidden || (is_wanted && is_filled(path))) {
            bool is_overriding = *setting != NULL && **setting != '\0' && strstr(*setting, known[i].file) == NULL;
            config->overriding = is_overriding ? known[i].file : config->overriding;
            secret_forget(*setting);
            *setting = must(strdup(is_hidden ? known[i].stand_in : value.data));
        }

        text_deinit(&value);
    }
}

void credentials_apply(struct config *config)
{
    const char *folder = getenv("HEARSAY_SECRETS");
    if (folder != NULL) {
        apply_folder(config, folder, false);
    }
}

void credentials_assume(struct config *config, const char *folder)
{
    apply_folder(config, folder, true);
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
