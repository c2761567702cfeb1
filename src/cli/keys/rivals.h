/* SPDX-License-Identifier: MIT
 *
 * What a key rotation concludes about other rotations from the lists of keys. Members have no lock, so rotations see each other only there.
 * `known` is the list from the start of the rotation. A key that has appeared since belongs to a rival.
 */
#ifndef HEARSAY_CLI_RIVALS_H
#define HEARSAY_CLI_RIVALS_H

#include "cli/keys/keyring.h"

enum rivals {
    RIVALS_NONE,
    RIVALS_YIELD, /* there are some, and they will stop when they see our key */
    RIVALS_WIN,
};

/* Is this the key of a rival? */
bool rivals_own(const struct keyring *known, const char *key);
/* Do all members have a rival's key? If only some do, they may instead have brought it along when they joined. */
bool rivals_are_certain(const struct keyring *known, const struct keyring *now, const char *key);
/* Before we switch to our key: a rival that has switched already wins, and otherwise the lowest key does. */
enum rivals rivals_before_switch(const struct keyring *known, const struct keyring *now, const char *key);
/* Afterwards: if some members use another key, the later rotation wins, unless its key is missing somewhere. */
enum rivals rivals_after_switch(const struct keyring *known, const struct keyring *now, const char *key);

#endif
