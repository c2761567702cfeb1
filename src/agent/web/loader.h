/* SPDX-License-Identifier: MIT
 *
 * Finds and loads the HTTP module, for the agent and for `hearsay sim play`.
 */
#ifndef HEARSAY_AGENT_WEB_LOADER_H
#define HEARSAY_AGENT_WEB_LOADER_H

#include "agent/http/http.h"

/* NULL with a line in error. If the module is missing, the line says what to install, and ends with `alternative`. */
const struct http_module *loader_open_http(const char *alternative, char *error, size_t size);

#endif
