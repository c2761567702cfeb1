/* SPDX-License-Identifier: MIT
 *
 * See loader.h. The module stays loaded until the process ends.
 */
#include "agent/web/loader.h"

#include <dlfcn.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define MODULE "hearsay-http.so"

/* Writes the path of the module: that of the build tree, the one beside the program, or the installed one. False if there is none. */
static bool find_module(char *path, size_t size)
{
    static const char *const near[] = {"/src/agent/http/" MODULE, "/" MODULE};
    size_t length = size - strlen(near[0]);
    char *slash = uv_exepath(path, &length) == 0 ? strrchr(path, '/') : NULL;
    for (size_t i = 0; slash != NULL && i < sizeof near / sizeof near[0]; i++) {
        strcpy(slash, near[i]);
        if (access(path, F_OK) == 0) {
            return true;
        }
    }

    snprintf(path, size, "%s", HEARSAY_MODULES "/" MODULE);
    return access(path, F_OK) == 0;
}

const struct http_module *loader_open_http(const char *alternative, char *error, size_t size)
{
    char path[4096];
    const char *remedy = find_module(path, sizeof path) ? "libmicrohttpd and GnuTLS" : "the package hearsay-http";
    void *library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) {
        snprintf(error, size, "HTTP needs a module that cannot be loaded (%s): install %s%s", dlerror(), remedy, alternative);
        return NULL;
    }

    const struct http_module *module = dlsym(library, HTTP_MODULE_SYMBOL);
    if (module == NULL || module->door != HTTP_DOOR) {
        snprintf(error, size, "the HTTP module is of another version than this agent: install both from one release");
        return NULL;
    }
    return module;
}
