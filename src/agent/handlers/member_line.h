/* SPDX-License-Identifier: MIT
 *
 * A member as one line of a handler's input, in Serf's form.
 */
#ifndef HEARSAY_AGENT_HANDLERS_MEMBER_LINE_H
#define HEARSAY_AGENT_HANDLERS_MEMBER_LINE_H

#include "agent/base/text.h"
#include <hearsay/hearsay.h>

void member_line_put(struct text *out, const struct hearsay_member *member);

#endif
