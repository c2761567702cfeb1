/* SPDX-License-Identifier: MIT
 *
 * See target.h.
 */
#include "agent/config/target.h"

#include "common/address.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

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
    if (strncasecmp(text, "https://", 8) == 0) {
        snprintf(error, size, "'http' cannot speak TLS: use a script, such as \"curl -fsS https://…\"");
        return false;
    }
    const char *place = strncasecmp(text, "http://", 7) == 0 ? text + 7 : "", *path = place + strcspn(place, "/?");
    char host[TARGET_HOST_MAX + 10];
    int length = snprintf(host, sizeof host, "%.*s", (int)(path - place), place);
    if (length >= (int)sizeof host || !is_clean(text) || !address_split(host, 80, t->host, &t->port) || t->host[0] == '\0' || t->port == 0 ||
        strlen(path) + (*path != '/') >= sizeof t->path) {
        snprintf(error, size, "'http' must be http://HOST[:PORT][/PATH]");
        return false;
    }
    t->path[0] = '/'; /* a query may follow the host at once */
    strcpy(t->path + 1, path + (*path == '/'));
    return true;
}
