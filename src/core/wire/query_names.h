/* SPDX-License-Identifier: MIT
 *
 * The names of the queries behind the diagnosis. core/diagnosis/diagnosis.h describes their payloads and answers, and serf_inner.h has
 * Serf's own queries.
 */
#ifndef HEARSAY_WIRE_QUERY_NAMES_H
#define HEARSAY_WIRE_QUERY_NAMES_H

#define VITALS_QUERY "hearsay-vitals"
#define DOCUMENT_QUERY "hearsay-document"
#define DOCUMENT_VERSION 1         /* of its payload and its answer */
#define RECALL_QUERY "hearsay-why" /* its payload is the name of the member */
#define HEARING_QUERY "hearsay-spread"
#define ITEM_QUERY "hearsay-item" /* HEARSAY_ITEM_QUERY of items_uv.h */

#endif
