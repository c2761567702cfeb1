/* SPDX-License-Identifier: MIT
 *
 * hearsay version.
 */
#include "cli/base/command.h"

#include <hearsay/hearsay.h>
#include <stdio.h>

/* The program replaces this with a value from a generated file of its own. A new commit thus changes no library. */
__attribute__((weak)) const char *version_commit = "";

static int run(void)
{
    printf("hearsay %s\nmemberlist protocol 2 (understands 1 to 5), Serf protocol 5 (understands 2 to 5)\n", hearsay_version());
    if (version_commit[0] != '\0') {
        printf("commit %s\n", version_commit);
    }
    return EXIT_DONE;
}

static const struct flag flags[] = {{.name = NULL}};

const struct command command_version = {
    .name = "version",
    .summary = "print versions of program and protocols",
    .usage = "version",
    .text = "  Prints the version of the program, the protocols that it speaks and, if the build knew it, the commit.\n"
            "  Example: hearsay version\n",
    .flags = flags,
    .run_bare = run,
};
