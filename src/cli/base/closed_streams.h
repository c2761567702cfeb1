/* SPDX-License-Identifier: MIT
 *
 * A script may close a command's standard streams, as in `hearsay kv get KEY >&-`. The command's next socket or file would then get the
 * stream's number, and receive whatever the command prints.
 */
#ifndef HEARSAY_CLI_CLOSED_STREAMS_H
#define HEARSAY_CLI_CLOSED_STREAMS_H

/* Fills the place of each closed stream. Reading it, writing it and opening it by a name such as /dev/stdin still fail. */
void closed_streams_reserve(void);
/* From now on, output to a closed stream is discarded, since a script that closes it only wants the exit code. */
void closed_streams_discard_output(void);
/* For a command whose output is its purpose: closed_streams_discard_output does nothing from now on. */
void closed_streams_keep_failing(void);
/* The same for standard output. Returns false, after saying so, if it is closed. */
bool closed_streams_require_output(void);

#endif
