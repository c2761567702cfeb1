/* SPDX-License-Identifier: MIT
 *
 * The server of `hearsay sim play`. It listens on loopback, and keeps nothing between requests:
 *
 *     GET /, /ui/…           the page
 *     GET /opening           the saved run with which the page opens, or null
 *     GET /version           that of this program, as a JSON string
 *     POST /film?from=US     the film of the scenario in the body (sim/film/film.h)
 *     POST /measurement      the spread model's figures for the setting in the body (measurement.h)
 *
 * A refusal is one line of text.
 */
#ifndef HEARSAY_CLI_PLAY_SERVER_H
#define HEARSAY_CLI_PLAY_SERVER_H

#include "agent/http/http.h"

#define PLAY_SCENARIO_BYTES_MAX 65536

struct play_server {
    const char *opening; /* JSON */
    int port;            /* 0 asks for a free one; play_server_open sets it */
    const struct http_module *module;
    struct http *http;
};

/* False with a line in error. */
bool play_server_open(struct play_server *server, uv_loop_t *loop, char *error, size_t size);
/* The loop must run once more. */
void play_server_close(struct play_server *server);

#endif
