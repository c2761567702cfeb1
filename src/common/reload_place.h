/* SPDX-License-Identifier: MIT
 *
 * Where `hearsay reload --pid` meets the agent. A unit knows neither the agent's RPC address nor the token that is still in use, but all
 * its commands get the same runtime directory from systemd. The socket is named after the process, because an agent's scripts inherit
 * that directory. A connection asks for a reload. The answer is one line, which is empty if all settings are in force.
 */
#ifndef HEARSAY_RELOAD_PLACE_H
#define HEARSAY_RELOAD_PLACE_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>

/* False if there is no runtime directory, or if its path is too long. */
[[nodiscard]] static inline bool reload_place_of(pid_t agent, struct sockaddr_un *place)
{
    const char *folders = getenv("RUNTIME_DIRECTORY"); /* separated by colons */
    if (folders == nullptr || folders[0] != '/') {
        return false;
    }

    *place = (struct sockaddr_un){.sun_family = AF_UNIX};
    int size = snprintf(place->sun_path, sizeof place->sun_path, "%.*s/hearsay-%d.sock", (int)strcspn(folders, ":"), folders, (int)agent);
    return size > 0 && (size_t)size < sizeof place->sun_path;
}

#endif
