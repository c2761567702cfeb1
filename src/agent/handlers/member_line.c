/* SPDX-License-Identifier: MIT
 *
 * See member_line.h.
 */
#include "agent/handlers/member_line.h"

static void put_clean(struct text *out, struct hearsay_bytes bytes)
{
    for (size_t i = 0; i < bytes.size; i++) {
        char c = (char)bytes.data[i];
        text_put(out, c == '\t' ? "\\t" : c == '\n' ? "\\n" : &c, c == '\t' || c == '\n' ? 2 : 1);
    }
}

/* name, address, role and tags, tabs between. */
void member_line_put(struct text *out, const struct hearsay_member *member)
{
    struct hearsay_bytes key, value;
    struct text role = {0}, tags = {0};

    for (size_t position = 0; hearsay_next_tag(member, &position, &key, &value);) {
        if (key.size == 4 && memcmp(key.data, "role", 4) == 0) {
            put_clean(&role, value);
        }
        text_puts(&tags, tags.size == 0 ? "" : ",");
        put_clean(&tags, key);
        text_puts(&tags, "=");
        put_clean(&tags, value);
    }

    put_clean(out, (struct hearsay_bytes){(const uint8_t *)member->name, strlen(member->name)});
    text_printf(out, "\t%s\t", HOST_TEXT(&member->address));
    text_put(out, role.data, role.size);
    text_puts(out, "\t");
    text_put(out, tags.data, tags.size);
    text_puts(out, "\n");

    text_deinit(&role);
    text_deinit(&tags);
}
