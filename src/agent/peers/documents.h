/* SPDX-License-Identifier: MIT
 *
 * Named documents that agents fetch from each other, such as the list of problems or the log. A query asks for one page, of one member or
 * of all at once, so the number of queries depends on the longest document and not on the size of the cluster.
 *
 * The question is the array [version, name, stamp, page, span]. The answer is [version, number of pages, bytes]; no pages means that there
 * is no such document. A member keeps what it wrote for page 0 under the asker's stamp, so all pages show one moment.
 *
 * With Linux's usual limit, the asker's socket holds only 180 pages. So each member answers at a random moment within `span` milliseconds.
 * Library nodes ignore the span.
 */
#ifndef HEARSAY_AGENT_DOCUMENTS_H
#define HEARSAY_AGENT_DOCUMENTS_H

#include "agent/agent.h"
#include "agent/base/fields.h"
#include "core/diagnosis/diagnosis.h"

#define DOCUMENT_NAME_MAX 63
#define DOCUMENT_SPAN_MS_MAX 250 /* less than EVIDENCE_LATE_MS, and than the time until the first reminder */
#define DOCUMENTS_FULL "this agent is fetching 64 MiB of documents already; try again later"

typedef void (*document_writer)(void *part, struct text *out);
/* name must outlive the agent. Every member may read the document, so it must not contain secrets. */
void documents_offer(struct agent *agent, const char *name, document_writer write, void *part);
/* The same for one that ends with a long list in JSON. */
void documents_offer_list(struct agent *agent, const char *name, listing_writer *begin);
/* Begins our own document, which listing_write continues. False if there is none of this name. */
bool documents_begin(struct agent *agent, struct hearsay_bytes name, struct listing *rows, struct text *out);
/* Answers the queries for documents and the others of diagnosis.h. They reach no listener. False for all other events. */
bool documents_answer(struct agent *agent, const struct hearsay_event *event);

/* Gets a whole document, or error says why not. */
typedef void (*document_reader)(void *user, struct hearsay_bytes content, const char *error);
/* Asks another member. Calls done exactly once, possibly before it returns or while the agent ends. */
void documents_fetch(struct agent *agent, const char *member, const char *name, document_reader done, void *user);

/* The same for each other living member. It is called with member NULL at the end. */
typedef void (*documents_reader)(void *user, const char *member, struct hearsay_bytes content, const char *error);
void documents_fetch_all(struct agent *agent, const char *name, documents_reader each, void *user);

/* The same for a client. Such fetches take turns, and share a limit on memory that is separate from that of the agent's own. */
struct documents_order {
    const char *name;
    const struct words *members;         /* sorted; empty = all */
    bool (*is_wanted)(const void *user); /* if not, the fetch ends before its next question */
};
void documents_fetch_for_client(struct agent *agent, struct documents_order order, documents_reader each, void *user);

/* Calls visit for each member that such a fetch is waiting for. Returns how many members have sent a page. */
size_t documents_visit_awaited(struct agent *agent, documents_reader each, void (*visit)(struct agent *agent, const char *member));
void documents_deinit(struct agent *agent);

#endif
