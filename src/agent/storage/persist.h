/* SPDX-License-Identifier: MIT
 *
 * What survives the process: the snapshot, the address book and the keyring, kept up to date from events. Without any of them it
 * remembers nothing and costs nothing.
 */
#ifndef HEARSAY_AGENT_PERSIST_H
#define HEARSAY_AGENT_PERSIST_H

#include "agent/base/disk_queue.h"
#include "agent/config/config.h"
#include "agent/storage/book.h"
#include "agent/storage/snapshot.h"

#include <hearsay/hearsay_uv.h>

struct persist {
    struct places places;
    struct snapshot snapshot;
    struct config *config;
    struct worker *disk;
    char *book_path; /* NULL = none */
    bool is_kept, rejoins, has_left;
    bool is_writing, is_due; /* the snapshot: a step is under way, and another is wanted after it */
    bool is_failing; /* and the log knows */
    bool is_closing;
    bool is_book_failing; /* it could not be written last time: try again soon */
    struct words rejoin; /* "name/addr:port" of those alive in the former life, in random order */
};

/* Opens what the configuration names; damaged lines are reported in the log. From then on disk does all the writing. */
bool persist_open(struct persist *p, struct worker *disk, struct config *config, char *error, size_t size);
/* The Lamport times of the former life, and how much the key in use has sealed in it. An agent that was given a key and a data folder also gets its
 * keys from there, and keeps them there: the configuration names that keyring file afterwards. */
void persist_set_clocks(const struct persist *p, struct hearsay_options *options);
/* Gives everybody from the former life to the node's healing. */
void persist_remember(const struct persist *p, struct hearsay_uv *uv);
/* Answers whether persist_flush should be called soon. */
bool persist_event(struct persist *p, const struct hearsay_event *event);
/* Notes the clocks of the node. */
void persist_clocks(struct persist *p, const struct hearsay_node *node);
void persist_leave(struct persist *p);
/* Snapshot lines, soon; failures are logged. */
void persist_flush(struct persist *p);
/* The address book, soon; failures are logged. */
void persist_flush_book(struct persist *p);
/* Writes everything, then forgets it; the loop runs until then. */
void persist_close(struct persist *p);
/* Forgets without writing: the agent could not start. */
void persist_abandon(struct persist *p);

#endif
