/* SPDX-License-Identifier: MIT
 *
 * See target.h.
 */
#include "agent/config/target.h"

#include "common/address.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#define URL_BYTES_MAX 4096

static bool is_clean(const char *text)
{
    for (; *text != '\0'; text++) {
        if ((unsigned char)*text <= ' ' || (unsigned char)*text >= 0x7f) {
            return false;
        }
    }
    return true;
}

bool target_read(struct target *t, enum check_kind kind, const char *text, char *error, size_t size)
{
    if (kind == CHECK_TCP) {
        if (is_clean(text) && address_split(text, 0, t->host, &t->port) && t->host[0] != '\0' && t->port != 0) {
            return true;
        }
        snprintf(error, size, "'tcp' must be HOST:PORT, such as 127.0.0.1:5432");
        return false;
    }
    t->is_tls = strncasecmp(text, "https://", 8) == 0;
    t->host_at = t->is_tls ? 8 : strncasecmp(text, "http://", 7) == 0 ? 7 : strlen(text);
    t->host_end = t->host_at + strcspn(text + t->host_at, "/?#");
    const char *sign = memchr(text + t->host_at, '@', t->host_end - t->host_at);
    t->host_at = sign == NULL ? t->host_at : (size_t)(sign + 1 - text);
    char host[TARGET_HOST_MAX + 10];
    int length = snprintf(host, sizeof host, "%.*s", (int)(t->host_end - t->host_at), text + t->host_at);
    if (length >= (int)sizeof host || !is_clean(text) || strlen(text) > URL_BYTES_MAX || strchr(host, '@') != NULL ||
        !address_split(host, t->is_tls ? 443 : 80, t->host, &t->port) || t->host[0] == '\0' || t->port == 0) {
        snprintf(error, size, "'http' must be http://[USER:PASSWORD@]HOST[:PORT][/PATH] or the same with https; percent-encode spaces, "
                              "and @ / ? # in a password");
        return false;
    }
    return true;
}
