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
#define CONTROLS "\1\2\3\4\5\6\a\b\t\n\v\f\r\16\17\20\21\22\23\24\25\26\27\30\31\32\33\34\35\36\37\177"

/* Cuts off a port that is a name, or that is empty in a URL. The names are built in, because the loop reads no file. */
static uint16_t take_port_name(char *host, enum check_kind kind, uint16_t default_port)
{
    static const struct {
        const char *name;
        uint16_t port;
    } known[] = {{"ftp", 21},    {"ssh", 22},   {"smtp", 25},    {"domain", 53},       {"http", 80},   {"pop3", 110},
                 {"imap", 143},  {"ldap", 389}, {"https", 443},  {"submission", 587},  {"ldaps", 636}, {"imaps", 993},
                 {"pop3s", 995}, {"nfs", 2049}, {"mysql", 3306}, {"postgresql", 5432}, {"amqp", 5672}, {"redis", 6379}};
    char *colon = strchr(host[0] == '[' ? host + strcspn(host, "]") : host, ':');
    if (colon == NULL) {
        return default_port;
    }
    if (kind == CHECK_HTTP) {
        *colon = colon[1] == '\0' ? '\0' : ':';
        return default_port;
    }
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (strcasecmp(colon + 1, known[i].name) == 0) {
            *colon = '\0';
            return known[i].port;
        }
    }
    return default_port;
}

bool target_read(struct target *t, enum check_kind kind, const char *text, char *error, size_t size)
{
    static const char *const forms[] = {
        [CHECK_TCP] = "'tcp' must be HOST:PORT, such as 127.0.0.1:5432",
        [CHECK_GRPC] = "'grpc' must be HOST:PORT[/SERVICE], such as 127.0.0.1:9090",
        [CHECK_HTTP] =
            "'http' must be http://[USER:PASSWORD@]HOST[:PORT][/PATH] or the same with https; percent-encode / ? # in a password"};
    uint16_t port = 0;
    *t = (struct target){.host_end = strcspn(text, kind == CHECK_GRPC ? "/" : "")};
    if (kind == CHECK_HTTP) {
        t->is_tls = strncasecmp(text, "https://", 8) == 0;
        t->host_at = t->is_tls ? 8 : strncasecmp(text, "http://", 7) == 0 ? 7 : strlen(text);
        t->host_end = t->host_at + strcspn(text + t->host_at, "/?#");
        for (size_t at = t->host_at; at < t->host_end; at++) { /* the last @ ends the password */
            t->host_at = text[at] == '@' ? at + 1 : t->host_at;
        }
        port = t->is_tls ? 443 : 80;
    }
    char host[TARGET_HOST_MAX + 10];
    bool is_here = text[t->host_at] == ':' && text[t->host_at + 1] != ':';
    int length = snprintf(host, sizeof host, "%s%.*s", is_here ? "127.0.0.1" : "", (int)(t->host_end - t->host_at), text + t->host_at);
    port = take_port_name(host, kind, port);
    if (length >= (int)sizeof host || strpbrk(text, CONTROLS) != NULL || strlen(text) > URL_BYTES_MAX || strpbrk(host, "@ ") != NULL ||
        !address_split(host, port, t->host, &t->port) || t->host[0] == '\0' || t->port == 0) {
        snprintf(error, size, "%s", forms[kind]);
        return false;
    }
    return true;
}
