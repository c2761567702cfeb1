/* SPDX-License-Identifier: MIT
 *
 * The names that may complete a command line: members, services and keys, as the agent knows them now.
 */
#ifndef HEARSAY_CLI_CANDIDATES_H
#define HEARSAY_CLI_CANDIDATES_H

/* words follow "hearsay", and the last one is unfinished. Prints one name a line. Returns false if no name belongs there. */
bool candidates_print(int count, char **words);

#endif
