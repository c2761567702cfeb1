/* SPDX-License-Identifier: MIT
 *
 * See check_http.h. All requests share one multi handle, which keeps the trusted certificates. It needs no timer: each socket is connected
 * already, so only sockets have news.
 */
#include "agent/services/check_http.h"

#include "agent/config/target.h"

#define CURL_DISABLE_TYPECHECK
#include <curl/curl.h>
#include <dlfcn.h>
#include <strings.h>
#include <unistd.h>

#define OUTPUT_BYTES 4095
#define LINE_BYTES 200

/* clang-format off */
#define FUNCTIONS(X) \
    X(easy_init) X(easy_setopt) X(easy_getinfo) X(easy_cleanup) X(easy_strerror) X(slist_append) X(slist_free_all) \
    X(multi_init) X(multi_setopt) X(multi_add_handle) X(multi_remove_handle) X(multi_socket_action) X(multi_timeout) X(multi_info_read)
/* clang-format on */

static struct {
#define DECLARE(name) __typeof__(curl_##name) *name; /* NOLINT(bugprone-macro-parentheses) */
    FUNCTIONS(DECLARE)
    CURLM *multi;
} curl;

struct check_http {
    uv_poll_t poll;
    int fd;
    bool is_begun, is_given;
    CURL *easy;
    struct curl_slist *headers;
    struct check_http_answer answer;
    void (*on_news)(void *user);
    void *user;
    char error[CURL_ERROR_SIZE];
};

/* ---- what libcurl calls ---- */

static curl_socket_t give_socket(void *user, curlsocktype purpose, struct curl_sockaddr *address)
{
    struct check_http *http = user;
    (void)purpose, (void)address;
    bool is_first = !http->is_given;
    http->is_given = true;
    return is_first ? http->fd : CURL_SOCKET_BAD;
}

static int say_connected(void *user, curl_socket_t fd, curlsocktype purpose)
{
    (void)user, (void)fd, (void)purpose;
    return CURL_SOCKOPT_ALREADY_CONNECTED;
}

static int keep_socket(void *user, curl_socket_t fd)
{
    (void)user, (void)fd;
    return 0;
}

static size_t on_header(char *line, size_t one, size_t size, void *user)
{
    struct check_http_answer *answer = user;
    char first[LINE_BYTES];
    (void)one;
    snprintf(first, sizeof first, "%.*s", (int)size, line);
    const char *space = answer->code == 0 && strncmp(first, "HTTP/", 5) == 0 ? strchr(first, ' ') : NULL;
    unsigned long code = space == NULL ? 0 : strtoul(space, NULL, 10);
    if (code >= 200 && code <= 999) {
        answer->code = (unsigned)code;
        text_printf(&answer->output, "%.*s\n", (int)strcspn(first, "\r\n"), first);
    }
    return size;
}

static size_t on_body(char *data, size_t one, size_t size, void *user)
{
    struct check_http_answer *answer = user;
    size_t room = OUTPUT_BYTES - answer->output.size;
    (void)one;
    text_put(&answer->output, data, size < room ? size : room);
    return size < room || answer->code / 100 == 3 ? size : 0; /* libcurl tells the location only of a whole answer */
}

static void on_ready(uv_poll_t *poll, int status, int events);

static int on_socket(CURL *easy, curl_socket_t fd, int what, void *user, void *socket_user)
{
    char *own = NULL;
    (void)fd, (void)user, (void)socket_user;
    curl.easy_getinfo(easy, CURLINFO_PRIVATE, &own);
    struct check_http *http = (void *)own;
    int events = (what == CURL_POLL_IN || what == CURL_POLL_INOUT ? UV_READABLE : 0) |
                 (what == CURL_POLL_OUT || what == CURL_POLL_INOUT ? UV_WRITABLE : 0);
    if (http != NULL && events != 0) {
        uv_poll_start(&http->poll, events, on_ready);
    }
    return 0;
}

/* ---- a request ---- */

static void conclude(struct check_http *http, CURLcode result)
{
    struct check_http_answer *answer = &http->answer;
    answer->is_over = true;
    if (answer->code != 0) {
        curl.easy_getinfo(http->easy, CURLINFO_REDIRECT_URL, &answer->location);
    } else if (result == CURLE_OK || result == CURLE_UNSUPPORTED_PROTOCOL || result == CURLE_GOT_NOTHING ||
               result == CURLE_WEIRD_SERVER_REPLY) {
        text_puts(&answer->output, "the answer is not HTTP");
    } else {
        text_printf(&answer->output, "no answer: %s%s", http->error[0] != '\0' ? http->error : curl.easy_strerror(result),
                    result == CURLE_PEER_FAILED_VERIFICATION ? "; see tls_server_name, SSL_CERT_FILE and tls_skip_verify" : "");
    }
}

/* A request begins here too, so libcurl never has work for another one than this. */
static void on_ready(uv_poll_t *poll, int status, int events)
{
    struct check_http *http = poll->data;
    unsigned code = http->answer.code;
    int count;
    long ms;
    if (http->is_begun) {
        int flags = status < 0 ? CURL_CSELECT_IN | CURL_CSELECT_OUT
                               : (events & UV_READABLE ? CURL_CSELECT_IN : 0) | (events & UV_WRITABLE ? CURL_CSELECT_OUT : 0);
        curl.multi_socket_action(curl.multi, http->fd, flags, &count);
    } else if (curl.multi_add_handle(curl.multi, http->easy) != CURLM_OK) {
        conclude(http, CURLE_OUT_OF_MEMORY);
    }
    http->is_begun = true;
    while (curl.multi_timeout(curl.multi, &ms) == CURLM_OK && ms == 0) {
        curl.multi_socket_action(curl.multi, CURL_SOCKET_TIMEOUT, 0, &count);
    }
    for (CURLMsg *done; (done = curl.multi_info_read(curl.multi, &count)) != NULL;) {
        char *own = NULL;
        curl.easy_getinfo(done->easy_handle, CURLINFO_PRIVATE, &own);
        struct check_http *ended = (void *)own;
        conclude(ended, done->data.result);
        if (ended != http) {
            ended->on_news(ended->user);
        }
    }
    if (status < 0 && !http->answer.is_over) { /* libuv polls no longer */
        conclude(http, CURLE_RECV_ERROR);
    }
    if (http->easy != NULL && (http->answer.is_over || http->answer.code != code)) {
        http->on_news(http->user);
    }
}

static void add_header(struct check_http *http, const char *line)
{
    http->headers = must(curl.slist_append(http->headers, line));
}

/* libcurl takes the name for TLS from the URL, so that gets the other name, and the header Host keeps the first. */
static void set_url(struct check_http *http, const struct check_http_order *order)
{
    struct target t;
    char error[200];
    const char *url = order->url, *name = order->check == NULL ? NULL : order->check->tls_server_name;
    struct text text = {0};
    if (name != NULL && target_read(&t, CHECK_HTTP, url, error, sizeof error) && t.is_tls) {
        text_printf(&text, "Host: %.*s", (int)(t.host_end - t.host_at), url + t.host_at);
        add_header(http, text.data); /* libcurl sends only the first Host */
        text_clear(&text);
        text_printf(&text, "%.*s%s:%u%s", (int)t.host_at, url, name, t.port, url + t.host_end);
        url = text.data;
    }
    curl.easy_setopt(http->easy, CURLOPT_URL, url);
    text_deinit(&text);
}

static void set_request(struct check_http *http, const struct check_http_order *order)
{
    const struct check_definition *check = order->check;
    for (size_t i = 0; check != NULL && i < check->headers.count; i++) {
        add_header(http, check->headers.at[i]);
    }
    set_url(http, order);
    add_header(http, "Connection: close");
    add_header(http, "Expect:");
    curl.easy_setopt(http->easy, CURLOPT_HTTPHEADER, http->headers);
    const char *method = check == NULL || check->method == NULL ? "GET" : check->method;
    if (strcasecmp(method, "HEAD") == 0) {
        curl.easy_setopt(http->easy, CURLOPT_NOBODY, 1L);
    } else if (order->has_body && check != NULL) {
        if (check->body != NULL || strcmp(method, "POST") == 0 || strcmp(method, "PUT") == 0) {
            curl.easy_setopt(http->easy, CURLOPT_COPYPOSTFIELDS, check->body == NULL ? "" : check->body);
        }
        curl.easy_setopt(http->easy, CURLOPT_CUSTOMREQUEST, method);
    }
}

static void set_connection(struct check_http *http, bool skips_verify)
{
    static char anywhere[] = "::127.0.0.1:"; /* numeric, so nothing is resolved; give_socket ignores it */
    static struct curl_slist connect_to = {anywhere, NULL};
    const char *trusted = getenv("SSL_CERT_FILE");
    CURL *easy = http->easy;
    curl.easy_setopt(easy, CURLOPT_CONNECT_TO, &connect_to);
    curl.easy_setopt(easy, CURLOPT_PROXY, "");
    curl.easy_setopt(easy, CURLOPT_OPENSOCKETFUNCTION, give_socket);
    curl.easy_setopt(easy, CURLOPT_OPENSOCKETDATA, http);
    curl.easy_setopt(easy, CURLOPT_SOCKOPTFUNCTION, say_connected);
    curl.easy_setopt(easy, CURLOPT_CLOSESOCKETFUNCTION, keep_socket);
    curl.easy_setopt(easy, CURLOPT_FRESH_CONNECT, 1L);
    curl.easy_setopt(easy, CURLOPT_FORBID_REUSE, 1L);
    curl.easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl.easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
    curl.easy_setopt(easy, CURLOPT_SSL_SESSIONID_CACHE, 0L); /* each check sees the certificate */
    curl.easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, skips_verify ? 0L : 1L);
    curl.easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, skips_verify ? 0L : 2L);
    curl.easy_setopt(easy, CURLOPT_CAPATH, NULL); /* with a folder, libcurl reads all certificates again for each connection */
    if (skips_verify || trusted != NULL) {
        curl.easy_setopt(easy, CURLOPT_CAINFO, skips_verify ? NULL : trusted);
    }
}

struct check_http *check_http_start(uv_loop_t *loop, int fd, const struct check_http_order *order)
{
    struct check_http *http = must(calloc(1, sizeof *http));
    if (uv_poll_init(loop, &http->poll, fd) != 0) {
        close(fd);
        free(http);
        return NULL;
    }
    http->poll.data = http;
    http->fd = fd;
    http->on_news = order->on_news;
    http->user = order->user;
    CURL *easy = http->easy = must(curl.easy_init());
    curl.easy_setopt(easy, CURLOPT_PRIVATE, http);
    curl.easy_setopt(easy, CURLOPT_ERRORBUFFER, http->error);
    curl.easy_setopt(easy, CURLOPT_USERAGENT, "hearsay");
    curl.easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_header);
    curl.easy_setopt(easy, CURLOPT_HEADERDATA, &http->answer);
    curl.easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_body);
    curl.easy_setopt(easy, CURLOPT_WRITEDATA, &http->answer);
    set_connection(http, order->skips_verify);
    set_request(http, order);
    uv_poll_start(&http->poll, UV_WRITABLE, on_ready);
    return http;
}

const struct check_http_answer *check_http_answer(const struct check_http *http)
{
    return &http->answer;
}

static void on_closed(uv_handle_t *handle)
{
    struct check_http *http = handle->data;
    text_deinit(&http->answer.output);
    free(http);
}

void check_http_close(struct check_http *http)
{
    curl.multi_remove_handle(curl.multi, http->easy);
    curl.easy_cleanup(http->easy);
    curl.slist_free_all(http->headers);
    http->easy = NULL;
    uv_close((uv_handle_t *)&http->poll, on_closed);
    close(http->fd);
}

const char *check_http_load(void)
{
    if (curl.multi != NULL) {
        return NULL;
    }
    void *library = dlopen("libcurl.so.4", RTLD_LAZY | RTLD_LOCAL);
    library = library != NULL ? library : dlopen("libcurl-gnutls.so.4", RTLD_LAZY | RTLD_LOCAL);
    bool is_whole = library != NULL;
#define FIND(name) is_whole = is_whole && (*(void **)&curl.name = dlsym(library, "curl_" #name)) != NULL;
    FUNCTIONS(FIND)
    if (!is_whole || (curl.multi = curl.multi_init()) == NULL) {
        return "HTTP checks need libcurl.so.4, which cannot be loaded: install it (Debian: libcurl4)";
    }
    curl.multi_setopt(curl.multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    return NULL;
}
